using Moldau.Registry.State;

namespace Moldau.Registry.Tests;

/// <summary>Each setting changes the answer to some request, or is refused.</summary>
public sealed class SettingEffectTests
{
    private const string Register = "POST /subjects/s/versions",
        Debezium = """{"type":"record","name":"Key","namespace":"db-1.shop","fields":[{"name":"id","type":"int","default":"none"}]}""",
        Rules = """{"domainRules":[{"name":"r","type":"CEL"}]}""",
        Metadata = """{"properties":{"a":"b"}}""",
        Tagged = """{"type":"record","name":"T","fields":[],"confluent:tags":["PII"]}""";

    private static readonly string Long = LoggedRegistry.Body("\"long\"");

    // The value, and a request whose answer it changes. No request: the value is refused.
    private static readonly (string Name, string Value, string? Request, string Body)[] Settings =
    [
        ("alias", "\"tagged\"", "GET /subjects/s/versions/1", ""),
        ("aliasForDeks", "\"other\"", null, ""),
        ("normalize", "true", "POST /subjects/new/versions", LoggedRegistry.Body("""{"type":"object","title":"T"}""", "JSON")),
        (
            "validateFields",
            "true",
            "POST /subjects/new/versions",
            LoggedRegistry.Body("""{"properties":{"a":{}}}""", "JSON", """ "metadata":{"properties":{"confluent:reserved":"a"}} """)
        ),
        ("validateNewSchemas", "false", "POST /subjects/new/versions", LoggedRegistry.Body(Debezium)),
        ("validateNewSchemas", "false", "POST /compatibility/subjects/new/versions", LoggedRegistry.Body(Debezium)),
        ("validateRules", "false", Register, LoggedRegistry.Body("\"long\"", more: """ "ruleSet":{"domainRules":[{"name":"1"}]} """)),
        ("compatibility", "\"NONE\"", Register, LoggedRegistry.Body("\"string\"")),
        (
            "compatibilityPolicy",
            "\"LENIENT\"",
            "POST /subjects/json/versions",
            LoggedRegistry.Body("""{"type":"object","properties":{"a":{"type":"string"}}}""", "JSON")
        ),
        ("compatibilityPolicy", "\"LOGICAL\"", null, ""),
        ("compatibilityPolicy", "\"nonsense\"", null, ""),
        ("compatibilityGroup", "\"a\"", Register, LoggedRegistry.Body("\"string\"", more: $"\"metadata\":{Metadata}")),
        ("defaultMetadata", Metadata, Register, Long),
        ("overrideMetadata", Metadata, Register, Long),
        ("defaultRuleSet", Rules, Register, Long),
        ("overrideRuleSet", Rules, Register, Long),
        ("mode", "\"READONLY\"", Register, Long),
        ("mode", "\"READONLY_OVERRIDE\"", Register, Long),
        ("mode", "\"IMPORT\"", Register, LoggedRegistry.Body("\"string\"", more: "\"id\":77")),
        ("mode", "\"FORWARD\"", Register, LoggedRegistry.Body("\"string\"", more: "\"id\":77")),
        ("mode", "5", null, ""),
    ];

    [Fact]
    public void Each_stored_setting_takes_effect_or_is_refused()
    {
        Assert.Equal([SettingTable.Level], SettingTable.Names.Except(Settings.Select(static setting => setting.Name)));
        foreach ((string name, string value, string? request, string body) in Settings)
        {
            LoggedRegistry registry = Filled();
            string target = name switch
            {
                "mode" => "/mode?force=true",
                "alias" => "/config/s",
                _ => "/config",
            };
            int status = registry.Send("PUT", target, $$"""{"{{name}}":{{value}}}""").Status;
            Assert.True(status == 200 == request is not null, $"{name}={value}: {status}");
            if (request is not null)
                Assert.True(Answer(Filled(), request, body) != Answer(registry, request, body), $"{name}={value} has no effect");
        }
    }

    [Theory]
    [InlineData("GET /subjects", "subjectPrefix=j deleted=true deletedOnly=true offset=1 limit=1", "")]
    [InlineData("GET /subjects/gone/versions", "deleted=true deletedOnly=true", "")]
    [InlineData("GET /subjects/gone/versions?deleted=true", "deletedAsNegative=true", "")]
    [InlineData("GET /subjects/:.lab:user/versions/1", "format=resolved referenceFormat=qualified", "format=logical")]
    [InlineData("GET /subjects/proto/versions/1", "format=serialized", "")]
    [InlineData("GET /subjects/tagged/versions/1", "findTags=PII", "")]
    [InlineData("GET /subjects/ruled/metadata", "key=a&value=c", "")]
    [InlineData(
        "GET /schemas",
        "subjectPrefix=j deleted=true latestOnly=true aliases=true ruleType=CEL resourceType=topic associationType=key lifecycle=STRONG",
        ""
    )]
    [InlineData("GET /schemas?resourceType=topic", "lifecycle=NONE", "")]
    [InlineData("GET /schemas/ids/1", "fetchMaxId=true subject=:.lab:", "")]
    [InlineData("GET /schemas/ids/2?subject=:.lab:", "format=resolved referenceFormat=qualified", "")]
    [InlineData("GET /contexts", "contextPrefix=.l offset=1 limit=1", "")]
    [InlineData("GET /config/s", "defaultToGlobal=true", "")]
    [InlineData("GET /mode/s", "defaultToGlobal=true", "")]
    [InlineData("PUT /mode/s", "force=true", "")]
    [InlineData("DELETE /mode/:.lab:", "recursive=true", "")]
    [InlineData("DELETE /subjects/gone", "permanent=true", "")]
    [InlineData("POST /subjects/s/versions", "force=true", "")]
    [InlineData("POST /subjects/new/versions", "normalize=true", "")]
    [InlineData("POST /compatibility/subjects/s/versions", "verbose=true", "")]
    public void Each_parameter_takes_effect_or_is_refused(string request, string honoured, string refused)
    {
        string body = LoggedRegistry.Body("""{"type":"object","title":"T"}""", "JSON", "\"mode\":\"IMPORT\""),
            plain = Answer(Filled(), request, body),
            start = request + (request.Contains('?', StringComparison.Ordinal) ? '&' : '?');
        foreach (string parameter in honoured.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            Assert.True(plain != Answer(Filled(), start + parameter, body), $"{parameter} has no effect");
        foreach (string parameter in refused.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            Assert.Contains(
                $"does not support {parameter.Split('=')[0]}",
                Answer(Filled(), start + parameter, body),
                StringComparison.Ordinal
            );
    }

    [Theory]
    [InlineData(
        "AVRO",
        """{"type":"record","name":"T","namespace":"n","fields":[{"name":"a","type":["null",{"type":"record","name":"U","fields":[{"name":"b","type":"int"@}]}]}#]}""",
        """,{"name":"gone","type":"int"@}""",
        "n.U.b"
    )]
    [InlineData(
        "JSON",
        """{"type":"object","properties":{"a":{"type":"array","items":{"type":"object","properties":{"b":{"type":"string"@}}}}#}}""",
        ""","gone":{"type":"string"@}""",
        "object.a.array.object.b"
    )]
    [InlineData(
        "PROTOBUF",
        """syntax = "proto3"; package n; import "confluent/meta.proto"; message T { message U { int32 b = 1@; } # }""",
        "int32 gone = 1@;",
        "T.U.b"
    )]
    public void Tags_are_propagated_to_the_fields_that_stay_and_found_there(string type, string schema, string gone, string path)
    {
        LoggedRegistry registry = new();
        registry.Ok("PUT", "/config", """{"compatibility":"NONE"}""");
        string tag = type == "PROTOBUF" ? """ [(confluent.field_meta).tags = "PII"]""" : ""","confluent:tags":["PII"]""";
        registry.Register("s", schema.Replace("#", gone, StringComparison.Ordinal).Replace("@", tag, StringComparison.Ordinal), type);
        string untagged = LoggedRegistry.Body(string.Concat(schema.Split('#', '@')), type, "\"propagateSchemaTags\":true");
        registry.Ok("POST", "/subjects/s/versions", untagged);
        // Each serializer registers when it starts.
        registry.Ok("POST", "/subjects/s/versions", untagged);
        Assert.Equal("[1,2]", registry.Ok("GET", "/subjects/s/versions"));
        foreach (string target in (string[])["/subjects/s/versions/latest?findTags=other,PII", "/schemas/ids/2?findTags=*"])
            Assert.Equal(
                $$"""[{"schemaEntity":{"entityPath":"{{path}}","entityType":"sr_field"},"tags":["PII"]}]""",
                registry.Send("GET", target).Body.GetProperty("schemaTags").ToString()
            );
        Assert.DoesNotContain("schemaTags", registry.Ok("GET", "/schemas/ids/2?findTags=other"), StringComparison.Ordinal);
    }

    [Fact]
    public void Protobuf_is_served_without_extensions_on_request()
    {
        const string Start = """syntax = "proto2"; import "google/protobuf/descriptor.proto"; import "confluent/meta.proto";""",
            Kept = """deprecated = true, (confluent.field_meta).tags = "PII" """,
            Extension = "extend google.protobuf.FieldOptions { optional int32 x = 50000; }";
        LoggedRegistry registry = new();
        registry.Register("plain", $$"""{{Start}} message M { optional int32 a = 1 [{{Kept}}]; }""", "PROTOBUF");
        registry.Register(
            "extended",
            $$"""{{Start}} {{Extension}} message M { optional int32 a = 1 [{{Kept}}, (x) = 1]; extensions 5 to 9; }""",
            "PROTOBUF"
        );
        Assert.Equal(registry.Ok("GET", "/schemas/ids/1/schema"), registry.Ok("GET", "/schemas/ids/2/schema?format=ignore_extensions"));
    }

    [Fact]
    public void Without_validation_only_namespaces_and_defaults_of_Avro_may_be_invalid()
    {
        LoggedRegistry registry = new();
        registry.Ok("PUT", "/config/s", """{"validateNewSchemas":false}""");
        Assert.Equal((1, 1), registry.Register("s", Debezium));
        Assert.Equal((2, 2), registry.Register("s", Debezium.Replace("int", "long", StringComparison.Ordinal)));
        Assert.Equal(42201, registry.Fails("POST", "/subjects/other/versions", LoggedRegistry.Body(Debezium)).Code);
        foreach (
            (string text, string type) in new[]
            {
                (Debezium.Replace("Key", "K-y", StringComparison.Ordinal), "AVRO"),
                ("message M { optional Missing m = 1; }", "PROTOBUF"),
            }
        )
            Assert.Equal(42201, registry.Fails("POST", "/subjects/s/versions", LoggedRegistry.Body(text, type)).Code);
    }

    private static string Answer(LoggedRegistry registry, string request, string body) =>
        registry.Send(request.Split(' ')[0], request.Split(' ')[1], body).Body.ToString();

    private static LoggedRegistry Filled()
    {
        LoggedRegistry registry = new();
        registry.Register("s", "\"int\"");
        registry.Register("tagged", Tagged);
        registry.Register("json", """{"type":"object"}""", "JSON");
        registry.Register("proto", "syntax = \"proto3\"; message M {}", "PROTOBUF");
        registry.Register("ruled", "\"int\"");
        registry.Ok(
            "POST",
            "/subjects/ruled/versions",
            LoggedRegistry.Body("\"long\"", more: $"\"ruleSet\":{Rules},\"metadata\":{Metadata}")
        );
        registry.Register("gone", "\"boolean\"");
        registry.Ok("DELETE", "/subjects/gone");
        registry.Register(":.lab:part", Tagged);
        registry.Ok(
            "POST",
            "/subjects/:.lab:user/versions",
            LoggedRegistry.Body("""["T"]""", more: """ "references":[{"name":"T","subject":"part","version":1}] """)
        );
        registry.Ok("PUT", "/config/old", """{"alias":"s"}""");
        return registry;
    }
}
