using System.Text.Json;

namespace Moldau.Registry.Tests;

/// <summary>Tags within a schema are changed by requests. Each change is a new version.</summary>
public sealed class TagTests
{
    private const string Order = """{"type":"record","name":"Order","namespace":"acme","fields":[{"name":"number","type":"long"}]}""";

    private readonly LoggedRegistry registry = new();

    [Fact]
    public void Tags_are_added_and_removed_in_new_versions()
    {
        registry.Register("s", Order);
        JsonElement first = JsonElement.Parse(
            registry.Ok("POST", "/subjects/s/versions/latest/tags", Tags("tagsToAdd", "acme.Order.number", "sr_field", "PII", "PRIVATE"))
        );
        Assert.Equal(2, first.GetProperty("version").GetInt32());
        Assert.Equal("2", first.GetProperty("metadata").GetProperty("properties").GetProperty("confluent:version").GetString());
        Assert.Equal(
            Order.Replace("\"long\"", "\"long\",\"confluent:tags\":[\"PII\",\"PRIVATE\"]", StringComparison.Ordinal),
            registry.Ok("GET", "/subjects/s/versions/2/schema")
        );
        registry.Ok("POST", "/subjects/s/versions/2/tags", Tags("tagsToRemove", "Order.number", "sr_field", "PII", "PRIVATE"));
        Assert.Equal(Order, registry.Ok("GET", "/subjects/s/versions/3/schema"));
        Assert.Equal(
            (42201, "No matching path 'Order.other' found in the schema"),
            registry.Fails("POST", "/subjects/s/versions/1/tags", Tags("tagsToAdd", "Order.other", "sr_field", "PII"))
        );
        Assert.Equal(400, registry.Fails("POST", "/subjects/s/versions/1/tags", """{"tagsToAdd":["PII"]}""").Code);
        Assert.Equal(40401, registry.Fails("POST", "/subjects/none/versions/1/tags", "{}").Code);
    }

    [Theory]
    [InlineData(
        "JSON",
        """{"properties":{"a":{"items":{"properties":{"b.c":{}}}}}}""",
        "object.a.array.object.b.c",
        """{"properties":{"a":{"items":{"properties":{"b.c":{"confluent:tags":["PII"]}}}}}}"""
    )]
    [InlineData(
        "JSON",
        """{"oneOf":[{"type":"null"},{"$defs":{"x":{"type":"object","properties":{"y":{}}}}}]}""",
        "oneof.1.object.$defs.x.object.y",
        """{"oneOf":[{"type":"null"},{"$defs":{"x":{"type":"object","properties":{"y":{"confluent:tags":["PII"]}}}}}]}"""
    )]
    [InlineData(
        "PROTOBUF",
        "syntax = \"proto3\";\n\nmessage M {\n  message N {\n    oneof o {\n      int32 f = 1 [(confluent.field_meta).doc = \"d\"];\n    }\n  }\n}\n",
        ".M.N.o.f",
        "syntax = \"proto3\";\n\nmessage M {\n  message N {\n    oneof o {\n      int32 f = 1 [(confluent.field_meta) = {\n        doc: \"d\",\n        tags: [\n          \"PII\"\n        ]\n      }];\n    }\n  }\n}\n"
    )]
    public void A_registration_can_add_tags(string type, string schema, string path, string expected)
    {
        registry.Register("s", schema, type);
        string body = LoggedRegistry.Body(schema, type, Tags("schemaTagsToAdd", path, "sr_field", "PII")[1..^1]);
        JsonElement registered = JsonElement.Parse(registry.Ok("POST", "/subjects/s/versions", body));
        Assert.Equal(2, registered.GetProperty("version").GetInt32());
        Assert.Equal(expected, registered.GetProperty("schema").GetString());
    }

    [Fact]
    public void A_path_that_is_longer_than_schemas_are_deep_is_refused()
    {
        string path = string.Concat(Enumerable.Repeat("allof.0.", 100_000)) + "object";
        string body = LoggedRegistry.Body("{}", "JSON", Tags("schemaTagsToAdd", path, "sr_record", "PII")[1..^1]);
        Assert.Equal(42201, registry.Fails("POST", "/subjects/s/versions", body).Code);
    }

    [Fact]
    public void Rules_are_merged_and_removed()
    {
        const string Rules = """ "ruleSet":{"domainRules":[{"name":"a","type":"CEL"},{"name":"b","type":"CEL"}]} """;
        registry.Ok("POST", "/subjects/s/versions", LoggedRegistry.Body(Order, more: Rules));
        string changes = """ "rulesToMerge":{"domainRules":[{"name":"c","type":"CEL"}]},"rulesToRemove":["a"] """;
        string version = registry.Ok("POST", "/subjects/s/versions/1/tags", $"{{{changes}}}");
        Assert.Contains(LoggedRegistry.DomainRules(("b", "CEL"), ("c", "CEL")), version);
        Assert.Equal(42210, registry.Fails("POST", "/subjects/s/versions/1/tags", $"{{{changes},{Rules}}}").Code);
    }

    private static string Tags(string property, string path, string type, params string[] tags) =>
        $$"""{"{{property}}":[{"schemaEntity":{"entityPath":"{{path}}","entityType":"{{type}}"},"tags":{{JsonSerializer.Serialize(tags)}}}]}""";
}
