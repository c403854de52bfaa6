using Moldau.Operations.Connectors;

namespace Moldau.Operations.Tests.Connectors;

public sealed class LosslessDefaultsTests
{
    private const string Source = "connector.class=PostgresConnector";
    private const string Unknown = "event.converting.failure.handling.mode=warn include.unknown.datatypes=false";

    [Theory]
    [InlineData("4.3", Source, Unknown + " skipped.operations=t")]
    [InlineData("4.3", Source + " skipped.operations=u include.unknown.datatypes=true", "event.converting.failure.handling.mode=warn")]
    [InlineData("4.3", Source + " truncate.handling.mode=include", Unknown)]
    [InlineData("4.3", "connector.class=io.confluent.connect.s3.S3SinkConnector", "replace.null.with.default=true")]
    [InlineData(
        "4.3",
        "key.converter=org.apache.kafka.connect.json.JsonConverter value.converter=io.confluent.connect.avro.AvroConverter",
        "key.converter.replace.null.with.default=true value.converter.ignore.default.for.nullables=false"
    )]
    [InlineData("4.3", "value.converter=JsonConverter value.converter.replace.null.with.default=false key.converter=StringConverter", "")]
    [InlineData(
        "4.3",
        "transforms=a,b,c transforms.a.type=org.apache.kafka.connect.transforms.Cast$Value transforms.b.type=RegexRouter transforms.c.type=Flatten$Key",
        "transforms.a.replace.null.with.default=true transforms.c.replace.null.with.default=true"
    )]
    [InlineData("3.9", "transforms=a transforms.a.type=Cast$Value transforms.a.replace.null.with.default=false", "")]
    [InlineData(
        "3.8",
        "transforms=a transforms.a.type=Cast$Value transforms.a.replace.null.with.default=false",
        "transforms.a.replace.null.with.default=true"
    )]
    public void A_connector_from_Java_keeps_the_defaults_that_it_had(string kafka, string keys, string changed) =>
        Assert.Equal(changed, Changes(keys, defaults => defaults.KeepLossy(Version.Parse(kafka), isDebezium1: false)));

    [Fact]
    public void A_connector_that_goes_to_Java_keeps_its_nulls_and_truncations() =>
        Assert.Equal(
            "skipped.operations=none value.converter.replace.null.with.default=false",
            Changes(Source + " value.converter=JsonConverter", static defaults => Assert.Single(defaults.KeepLossless()))
        );

    private static string Changes(string keys, Action<LosslessDefaults> change)
    {
        string[] before = keys.Split(' ');
        Dictionary<string, string> config = before
            .Select(static entry => entry.Split('='))
            .ToDictionary(static pair => pair[0], static pair => pair[1]);
        change(new(config));
        return string.Join(' ', config.Select(static entry => $"{entry.Key}={entry.Value}").Except(before).Order(StringComparer.Ordinal));
    }
}
