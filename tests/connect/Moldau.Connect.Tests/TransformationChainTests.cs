using Moldau.Connect.Data;
using Moldau.Connect.Sinks;
using Moldau.Connect.Transforms;
using static Moldau.Connect.Tests.ConfigDefTests;

namespace Moldau.Connect.Tests;

public sealed class TransformationChainTests
{
    private static readonly SinkRecord Tombstone = new(new("orders", 0), 5);

    [Theory]
    [InlineData(false, "RecordIsTombstone")]
    [InlineData(true, "TopicNameMatches", "predicates.p.pattern=order")]
    [InlineData(false, "TopicNameMatches", "predicates.p.pattern=\\p{Lower}++")]
    [InlineData(true, "HasHeaderKey", "predicates.p.name=trace")]
    [InlineData(true, "RecordIsTombstone", "transforms.drop.negate=true")]
    public void A_predicate_decides_whether_a_transformation_applies(bool isKept, string predicate, params string[] settings)
    {
        TransformationChain chain = TransformationChain.Create(
            new(),
            Settings([
                "transforms=drop",
                "transforms.drop.type=Filter",
                "transforms.drop.predicate=p",
                "predicates=p",
                $"predicates.p.type={predicate}",
                .. settings,
            ])
        );

        Assert.Equal(isKept, chain.Apply(Tombstone) is not null);
    }

    [Fact]
    public void A_transformation_of_ones_own_runs_under_a_Java_name_and_keeps_the_origin()
    {
        ConnectPlugins plugins = new ConnectPlugins().AddTransformation("com.acme.Upper", static record =>
            record with
            {
                Topic = record.Topic.ToUpperInvariant(),
            }
        );

        SinkRecord record = TransformationChain
            .Create(plugins, Settings("transforms=u", "transforms.u.type=com.acme.Upper"))
            .Apply(Tombstone)!;

        Assert.Equal(("ORDERS", Tombstone.Origin, 5L), (record.Topic, record.Origin, record.Offset));
    }

    [Fact]
    public void A_masked_decimal_keeps_the_scale_of_its_schema()
    {
        Schema schema = Schema.Struct(("salary", Schema.Decimal(2)));
        Transformation mask = new ConnectPlugins().CreateTransformation("MaskField$Value", Settings("fields=salary"));

        ConnectRecord masked = mask(
            Tombstone with
            {
                ValueSchema = schema,
                Value = new Struct(schema).Put("salary", BigDecimal.Parse("10.50")),
            }
        )!;

        Assert.Equal(BigDecimal.Parse("0.00"), ((Struct)masked.Value!).Get("salary"));
    }
}
