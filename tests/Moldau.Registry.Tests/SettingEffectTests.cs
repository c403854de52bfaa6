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
    [InlineData("GET /subjects/proto/versions/1", "format=serialized", "format=ignore_extensions")]
    [InlineData("GET /subjects/tagged/versions/1", "", "findTags=PII")]
    [InlineData("GET /subjects/ruled/metadata", "key=a&value=c", "")]
    [InlineData(
        "GET /schemas",
        "subjectPrefix=j deleted=true latestOnly=true aliases=true ruleType=CEL",
        "resourceType=topic associationType=key lifecycle=STRONG"
    )]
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

    [Fact]
    public void Tags_are_not_dropped_when_a_client_asks_to_propagate_them()
    {
        LoggedRegistry registry = Filled();
        const string Asked = "\"propagateSchemaTags\":true";
        registry.Ok("POST", "/subjects/s/versions", LoggedRegistry.Body("\"long\"", more: Asked));
        string untagged = LoggedRegistry.Body("""{"type":"record","name":"T","fields":[]}""", more: Asked);
        Assert.Equal(422, registry.Fails("POST", "/subjects/tagged/versions", untagged).Code);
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
