namespace Moldau.Registry.Tests;

/// <summary>Metadata and rules come with a schema, from its earlier version, and from the configuration.</summary>
public sealed class ContractTests
{
    private readonly LoggedRegistry registry = new();

    [Fact]
    public void Only_versions_of_the_same_compatibility_group_are_compared()
    {
        registry.Ok("PUT", "/config/s", """{"compatibilityGroup":"major"}""");
        registry.Ok("POST", "/subjects/s/versions", InGroup("\"int\"", 1));
        registry.Ok("POST", "/subjects/s/versions", InGroup("\"string\"", 2));
        Assert.Equal(40901, registry.Fails("POST", "/subjects/s/versions", InGroup("\"boolean\"", 1)).Code);
        registry.Ok("POST", "/subjects/s/versions", InGroup("\"long\"", 1));
    }

    [Fact]
    public void The_configuration_adds_metadata_and_rules()
    {
        registry.Ok(
            "PUT",
            "/config/s",
            """
            {"defaultMetadata":{"properties":{"a":"default","b":"default"}},"overrideMetadata":{"properties":{"c":"override"}},
            "defaultRuleSet":{"domainRules":[{"name":"x","type":"CEL"},{"name":"y","type":"CEL"}]}}
            """
        );
        const string Contract =
            """ "metadata":{"properties":{"b":"own","c":"own"}},"ruleSet":{"domainRules":[{"name":"y","type":"JSONATA"}]} """;
        string body = LoggedRegistry.Body("\"int\"", more: Contract);
        string version = registry.Ok("POST", "/subjects/s/versions", body);
        Assert.Contains(""" "metadata":{"properties":{"a":"default","b":"own","c":"override"}} """.Trim(), version);
        Assert.Contains(LoggedRegistry.DomainRules(("x", "CEL"), ("y", "JSONATA")), version);
        Assert.Equal(version, registry.Ok("POST", "/subjects/s/versions", body));
    }

    [Fact]
    public void A_registration_with_a_version_adds_it_to_the_metadata()
    {
        registry.Register("s", "\"int\"");
        string version = registry.Ok("POST", "/subjects/s/versions", LoggedRegistry.Body("\"long\"", more: "\"version\":2"));
        Assert.Contains(""" "metadata":{"properties":{"confluent:version":"2"}} """.Trim(), version);
        Assert.Equal((2, 2), registry.Register("s", "\"long\""));
    }

    [Fact]
    public void Reserved_fields_are_kept_free()
    {
        registry.Ok("PUT", "/config/s", """{"validateFields":true}""");
        const string Schema = """{"type":"record","name":"R","fields":[{"name":"a","type":"int"}]}""";
        string reserved = """ "metadata":{"properties":{"confluent:reserved":"b, a"}} """;
        (int code, string message) = registry.Fails("POST", "/subjects/s/versions", LoggedRegistry.Body(Schema, more: reserved));
        Assert.Equal(40901, code);
        Assert.Contains("conflicts with the reserved field a.", message);
    }

    [Theory]
    [InlineData("""{"type":"CEL"}""", "Missing rule name")]
    [InlineData("""{"name":"a"}""", "Missing rule type")]
    [InlineData("""{"name":"a","type":"CEL","mode":"UPGRADE"}""", "Domain rules can only be WRITE, READ, WRITEREAD")]
    [InlineData("""{"name":"a","type":"CEL"},{"name":"a","type":"CEL"}""", "Found rule with duplicate name 'a'")]
    public void Invalid_rules_are_refused(string rules, string message)
    {
        string body = LoggedRegistry.Body("\"int\"", more: $$""" "ruleSet":{"domainRules":[{{rules}}]} """);
        Assert.Equal((42210, message), registry.Fails("POST", "/subjects/s/versions", body));
        Assert.Equal((42210, message), registry.Fails("PUT", "/config", $$$"""{"defaultRuleSet":{"domainRules":[{{{rules}}}]}}"""));
    }

    [Fact]
    public void An_alias_means_another_subject()
    {
        registry.Ok("PUT", "/config/old", """{"alias":"new"}""");
        registry.Register("old", "\"int\"");
        Assert.Equal("""["new"]""", registry.Ok("GET", "/subjects"));
        Assert.Equal("[1]", registry.Ok("GET", "/subjects/old/versions"));
    }

    private static string InGroup(string schema, int major) =>
        LoggedRegistry.Body(schema, more: $"\"metadata\":{{\"properties\":{{\"major\":\"{major}\"}}}}");
}
