using System.Text.Json;

namespace Moldau.Registry.Tests;

public sealed class CompatibilityTests
{
    private readonly LoggedRegistry registry = new();

    [Fact]
    public void A_schema_can_be_compared_without_registering_it()
    {
        registry.Register("s", "\"int\"");
        registry.Register("s", "\"long\"");
        Assert.Equal(
            """{"is_compatible":true}""",
            registry.Ok("POST", "/compatibility/subjects/s/versions/latest", LoggedRegistry.Body("\"double\""))
        );
        Assert.Equal(
            """{"is_compatible":true}""",
            registry.Ok("POST", "/compatibility/subjects/s/versions/1", LoggedRegistry.Body("\"int\""))
        );
        JsonElement answer = JsonElement.Parse(
            registry.Ok("POST", "/compatibility/subjects/s/versions/latest?verbose=true", LoggedRegistry.Body("\"int\""))
        );
        Assert.False(answer.GetProperty("is_compatible").GetBoolean());
        Assert.Equal(4, answer.GetProperty("messages").GetArrayLength());
        Assert.Equal(40402, registry.Fails("POST", "/compatibility/subjects/s/versions/9", LoggedRegistry.Body("\"int\"")).Code);
        Assert.Equal(
            """{"is_compatible":true}""",
            registry.Ok("POST", "/compatibility/subjects/new/versions/latest", LoggedRegistry.Body("\"int\""))
        );
        Assert.Equal(2, registry.Log.Count());
    }

    [Fact]
    public void Schemas_in_different_languages_are_incompatible()
    {
        registry.Register("s", "\"int\"");
        string body = LoggedRegistry.Body("{}", "JSON");
        Assert.Contains("Incompatible because of different schema type", registry.Fails("POST", "/subjects/s/versions", body).Message);
        registry.Ok("PUT", "/config/s", """{"compatibility":"NONE"}""");
        Assert.Equal((2, 2), registry.Register("s", "{}", "JSON"));
    }

    [Theory]
    // Optional properties of an open object, and those of a closed one, can come and go.
    [InlineData("""{"properties":{"a":{},"b":{"type":"string"}}}""", true)]
    [InlineData("""{"properties":{"a":{},"b":{"type":"string","default":""}},"required":["b"]}""", true)]
    [InlineData("""{"properties":{"a":{},"b":{"type":"string"}},"required":["b"]}""", false)]
    [InlineData("""{"properties":{"a":{}},"additionalProperties":false}""", true)]
    [InlineData("""{"type":"string"}""", false)]
    public void The_lenient_policy_is_about_properties(string next, bool isCompatible)
    {
        registry.Register("s", """{"properties":{"a":{}}}""", "JSON");
        string body = LoggedRegistry.Body(next, "JSON");
        Assert.Equal("""{"is_compatible":false}""", registry.Ok("POST", "/compatibility/subjects/s/versions/latest", body));
        registry.Ok("PUT", "/config", """{"compatibilityPolicy":"LENIENT"}""");
        Assert.Equal(
            isCompatible ? """{"is_compatible":true}""" : """{"is_compatible":false}""",
            registry.Ok("POST", "/compatibility/subjects/s/versions/latest", body)
        );
    }
}
