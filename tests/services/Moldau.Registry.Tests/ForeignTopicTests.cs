using System.Text;

namespace Moldau.Registry.Tests;

/// <summary>Records and expected values are those of Karapace 3.16 and of the storage classes of Confluent's registry 8.5.</summary>
public sealed class ForeignTopicTests
{
    private readonly LoggedRegistry registry = new();

    [Fact]
    public void An_empty_value_of_Karapace_is_a_deletion()
    {
        const string Schema = """{"keytype":"SCHEMA","subject":"prim","version":1,"magic":1}""";
        const string Config = """{"keytype":"CONFIG","subject":"same","magic":0}""";
        Append(Schema, """{"subject":"prim","version":1,"id":4,"schema":"\"string\"","deleted":false}""");
        Append(Config, """{"compatibilityLevel":"NONE"}""");
        Append(Schema, "");
        Append(Config, "");
        Assert.Equal("[]", registry.Ok("GET", "/subjects?deleted=true"));
        Assert.Equal(40408, registry.Fails("GET", "/config/same").Code);
    }

    [Theory]
    [InlineData("grüße", "grüße")]
    [InlineData("emoji\U0001F600", @"emoji\uD83D\uDE00")]
    public void Keys_have_the_bytes_that_Confluent_writes(string subject, string written)
    {
        registry.Register(subject, "\"int\"");
        string key = $$"""{"keytype":"SCHEMA","subject":"{{written}}","version":1,"magic":1}""";
        Assert.StartsWith(key, Assert.Single(registry.Log), StringComparison.Ordinal);
    }

    [Fact]
    public void A_schema_with_encrypted_metadata_keeps_its_guid()
    {
        Append(
            """{"keytype":"SCHEMA","subject":"enc","version":1,"magic":1}""",
            """
            {"subject":"enc","version":1,"id":603,"md5":"AAECAwQFBgcICQoLDA0ODw==","schemaType":"AVRO",
            "metadata":{"properties":{"__enc__":"true","s":"Y2lwaGVy"},"sensitive":["s"]},"schema":"\"int\"","deleted":false}
            """
        );
        registry.Ok("GET", "/schemas/guids/00010203-0405-0607-0809-0a0b0c0d0e0f");
        // The next version inherits the metadata, but not the hash.
        Assert.Equal((604, 2), registry.Register("enc", "\"long\""));
        Assert.DoesNotContain("md5", registry.Log.Last(), StringComparison.Ordinal);
        registry.Ok("DELETE", "/subjects/enc/versions/1");
        Assert.Contains("\"md5\":\"AAECAwQFBgcICQoLDA0ODw==\"", registry.Log.Last(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(""" "metadata":{"properties":{"n":{"a":1}}} """)]
    [InlineData(""" "metadata":{"properties":{"n":null}} """)]
    [InlineData(""" "metadata":{"tags":{"a":"x"}} """)]
    [InlineData(""" "ruleSet":{"enableAt":"nowhere"} """)]
    [InlineData(""" "ruleSet":{"domainRules":[{"name":"r","type":"CEL","disabled":"yes"}]} """)]
    public void A_schema_that_Confluent_could_not_read_is_refused(string more)
    {
        Assert.Equal(400, registry.Fails("POST", "/subjects/s/versions", LoggedRegistry.Body("\"int\"", more: more)).Code);
        Assert.Empty(registry.Log);
    }

    [Theory]
    [InlineData("""{"compatibilityPolicy":["STRICT"]}""")]
    [InlineData("""{"normalize":"yes"}""")]
    [InlineData("""{"alias":["a"]}""")]
    [InlineData("""{"defaultMetadata":{"sensitive":"a"}}""")]
    public void A_setting_that_Confluent_could_not_read_is_refused(string body) =>
        Assert.Equal(400, registry.Fails("PUT", "/config/s", body).Code);

    [Fact]
    public void An_empty_policy_removes_the_policy()
    {
        registry.Ok("PUT", "/config/s", """{"compatibilityPolicy":"LENIENT"}""");
        registry.Ok("PUT", "/config/s", """{"normalize":true,"compatibilityPolicy":""}""");
        Assert.EndsWith("""{"subject":"s","normalize":true}""", registry.Log.Last(), StringComparison.Ordinal);
    }

    [Fact]
    public void Settings_are_stored_with_the_types_that_Confluent_reads()
    {
        registry.Ok("PUT", "/config/s", """{"normalize":"true","compatibilityPolicy":"lenient","compatibilityGroup":1}""");
        const string Value = """{"subject":"s","normalize":true,"compatibilityPolicy":"LENIENT","compatibilityGroup":"1"}""";
        Assert.EndsWith(Value, Assert.Single(registry.Log), StringComparison.Ordinal);
    }

    [Fact]
    public void A_rule_is_stored_with_its_kind_and_mode()
    {
        const string Rules = """ "ruleSet":{"domainRules":[{"name":"r","type":"CEL"}]} """;
        registry.Ok("POST", "/subjects/s/versions", LoggedRegistry.Body("\"int\"", more: Rules));
        Assert.Contains(LoggedRegistry.DomainRules(("r", "CEL")), Assert.Single(registry.Log), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(""" "metadata":{"properties":{"n":1,"b":true}} """, "35e03026-9664-43c4-0e9d-c5f1b41471db")]
    [InlineData(""" "metadata":{"tags":{"a":["x","x"]}} """, "852defa2-10ca-9d4f-1f72-22b58b2ab5a4")]
    public void Metadata_gives_the_guid_that_Confluent_computes(string more, string expected)
    {
        string version = registry.Ok("POST", "/subjects/s/versions", LoggedRegistry.Body("\"int\"", more: more));
        Assert.Contains(expected, version, StringComparison.Ordinal);
    }

    private void Append(string key, string value) =>
        registry.Append(new RegistryRecord(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value)));
}
