using System.Text.Json;

namespace Moldau.Registry.Tests;

/// <summary>Clients that send descriptors go on working with the texts that the release 7739db3 made of them.</summary>
public sealed class ReducedSchemaTests
{
    // proto2 with json_name.
    private const string Common = "Cgxjb21tb24ucHJvdG8SBHNob3AiFwoCSWQSEQoFdmFsdWUYASABKANSAmlk";

    // proto2 with an import, optimize_for, a map, a group, a default of bytes and a service.
    private const string Order =
        "CgtvcmRlci5wcm90bxIEc2hvcBoMY29tbW9uLnByb3RvItUBCgVPcmRlchIYCgJpZBgBIAEoCzIILnNob3AuSWRSAmlkEi8KBnBvaW50cxgCIAMoCzIXLnNo"
        + "b3AuT3JkZXIuUG9pbnRzRW50cnlSBnBvaW50cxIkCgRub3RlGAMgASgKMhAuc2hvcC5PcmRlci5Ob3RlUgRub3RlGjkKC1BvaW50c0VudHJ5EhAKA2tleRgB"
        + "IAEoCVIDa2V5EhQKBXZhbHVlGAIgASgFUgV2YWx1ZToCOAEaIAoETm90ZRIYCgR0ZXh0GAEgASgMOgRcMzc3UgR0ZXh0MiYKBk9yZGVycxIcCgNHZXQSCC5z"
        + "aG9wLklkGgsuc2hvcC5PcmRlckICSAI=";

    private const string StoredCommon = "package shop;\n\nmessage Id {\n  int64 value = 1;\n}\n";

    private const string Start = "package shop;\n\nimport \"common.proto\";\n\nmessage Order {\n  .shop.Id id = 1;\n";
    private const string End = "  message Note {\n    bytes text = 1 [default = \"\\\\377\"];\n  }\n}\n";

    private const string StoredOrder =
        Start
        + "  repeated .shop.Order.PointsEntry points = 2;\n  .shop.Order.Note note = 3;\n\n"
        + "  message PointsEntry {\n    option map_entry = true;\n  \n    string key = 1;\n    int32 value = 2;\n  }\n"
        + End;

    private const string StoredNormalOrder = Start + "  map<string, int32> points = 2;\n  .shop.Order.Note note = 3;\n\n" + End;

    private readonly LoggedRegistry registry = new();

    [Theory]
    [InlineData(StoredOrder, "")]
    [InlineData(StoredNormalOrder, "?normalize=true")]
    public void A_descriptor_finds_its_reduced_form_until_it_is_registered_again(string stored, string query)
    {
        registry.Ok("PUT", "/config", """{"compatibility":"FULL_TRANSITIVE"}""");
        registry.Register("common.proto", StoredCommon, "PROTOBUF");
        Assert.Equal((2, 1), Post("orders-value/versions", stored, import: 1));
        Assert.Equal((1, 1), Post($"common.proto{query}", Common));
        Assert.Equal((2, 1), Post($"orders-value{query}", Order, import: 1));

        // Another service registers the import again, whose version look-ups then name.
        Assert.Equal((3, 2), Post($"common.proto/versions{query}", Common));
        Assert.Equal((3, 2), Post($"common.proto{query}", Common));
        Assert.Equal((2, 1), Post($"orders-value{query}", Order, import: 2));

        Assert.Equal((4, 2), Post($"orders-value/versions{query}", Order, import: 2));
        Assert.Equal((4, 2), Post($"orders-value{query}", Order, import: 2));
        Assert.Contains("service Orders", registry.Ok("GET", "/schemas/ids/4"));
        Assert.Equal((2, 1), Post("orders-value", stored, import: 1));
    }

    [Fact]
    public void A_changed_import_is_another_schema()
    {
        registry.Register("common.proto", StoredCommon, "PROTOBUF");
        Post("orders-value/versions", StoredOrder, import: 1);
        registry.Register("common.proto", StoredCommon + "message More {}", "PROTOBUF");
        Assert.Equal(40403, registry.Fails("POST", "/subjects/orders-value", Body(Order, import: 2)).Code);
    }

    [Fact]
    public void A_text_finds_the_normal_form_that_merged_its_repeated_options()
    {
        const string Head = """
            import "google/protobuf/descriptor.proto"; message Rule { optional string id = 1; }
            extend .google.protobuf.FileOptions { repeated .Rule rule = 5000; }
            """;
        registry.Register("rules", Head + "option (rule) = { id: ['a', 'b'] };", "PROTOBUF");
        Assert.Equal((1, 1), Post("rules?normalize=true", Head + "option (rule) = { id: 'a' }; option (rule) = { id: 'b' };"));
    }

    [Fact]
    public void A_text_with_more_options_is_not_found()
    {
        registry.Register("common.proto", StoredCommon, "PROTOBUF");
        Assert.Equal(
            40403,
            registry.Fails("POST", "/subjects/common.proto", Body(StoredCommon + "option optimize_for = SPEED;", null)).Code
        );
    }

    private (int Id, int Version) Post(string path, string schema, int? import = null)
    {
        JsonElement answer = JsonElement.Parse(registry.Ok("POST", $"/subjects/{path}", Body(schema, import)));
        return (answer.GetProperty("id").GetInt32(), answer.GetProperty("version").GetInt32());
    }

    private static string Body(string schema, int? import) =>
        LoggedRegistry.Body(
            schema,
            "PROTOBUF",
            import is null ? null : $$""" "references":[{"name":"common.proto","subject":"common.proto","version":{{import}}}]"""
        );
}
