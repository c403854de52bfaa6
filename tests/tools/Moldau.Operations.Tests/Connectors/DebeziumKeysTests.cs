using Moldau.Operations.Connectors;

namespace Moldau.Operations.Tests.Connectors;

public sealed class DebeziumKeysTests
{
    private const string Headers = "extended.headers.enabled=false";

    [Theory]
    [InlineData("2.7", "ours", "", $"{Headers} u.delete.handling.mode=drop u.drop.tombstones=true")]
    [InlineData(
        "2.7",
        "ours",
        "u.drop.tombstones=false table.whitelist=t u.replace.null.with.default=false",
        $"{Headers} u.drop.tombstones=false"
    )]
    [InlineData("2.4", "ours", "u.delete.tombstone.handling.mode=rewrite", $"{Headers} u.delete.handling.mode=drop u.drop.tombstones=true")]
    [InlineData(
        "1.9",
        "ours",
        "topic.prefix=p table.whitelist=t u.drop.tombstones=false value.converter=Avro",
        $"{Headers} field.name.adjustment.mode=avro table.whitelist=t u.drop.tombstones=false value.converter=Avro"
    )]
    [InlineData("3.7", "ours", "u.drop.tombstones=true u.delete.handling.mode=rewrite", "")]
    [InlineData("ours", "2.7", "", "u.delete.tombstone.handling.mode=tombstone")]
    [InlineData("ours", "2.7", "u.drop.tombstones=false", "u.drop.tombstones=false")]
    [InlineData(
        "ours",
        "3.7",
        "u.delete.handling.mode=rewrite u.drop.tombstones=false table.whitelist=t",
        "table.include.list=t u.delete.tombstone.handling.mode=rewrite-with-tombstone"
    )]
    [InlineData("2.7", "3.7", "", $"{Headers} u.delete.tombstone.handling.mode=drop")]
    public void A_move_keeps_what_the_old_version_did(string old, string next, string before, string after)
    {
        Dictionary<string, string> config = Parse(before);

        new DebeziumKeys(config, Plugin(old), Plugin(next)).Adapt();

        Assert.Equal(Parse(after), config);
    }

    [Fact]
    public void A_key_that_the_new_version_would_ignore_and_that_has_no_equal_is_refused() =>
        Assert.Throws<UsageException>(() => new DebeziumKeys(Parse("sanitize.field.names=true"), Plugin("ours"), Plugin("3.7")).Adapt());

    [Fact]
    public void Only_differences_between_the_two_versions_are_named()
    {
        Assert.Empty(new DebeziumKeys([], Plugin("3.7"), Plugin("ours")).Remaining);
        Assert.Equal(2, new DebeziumKeys([], Plugin("ours"), Plugin("3.4")).Remaining.Count());
    }

    private static PluginVersion Plugin(string version) =>
        version == "ours" ? new(new(3, 7), IsMoldau: true) : new(Version.Parse(version), IsMoldau: false);

    private static Dictionary<string, string> Parse(string settings) =>
        $"transforms=u u.type=io.debezium.transforms.ExtractNewRecordState {settings}"
            .Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(static setting => setting.Split('='))
            .ToDictionary(
                static pair => pair[0].StartsWith("u.", StringComparison.Ordinal) ? "transforms." + pair[0] : pair[0],
                static pair => pair[1]
            );
}
