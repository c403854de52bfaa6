namespace Moldau.Registry.Tests;

public sealed class SettingTests
{
    private readonly LoggedRegistry registry = new();

    [Fact]
    public void A_subject_has_the_configuration_of_its_context_unless_it_has_its_own()
    {
        Assert.Equal("""{"compatibilityLevel":"BACKWARD"}""", registry.Ok("GET", "/config"));
        Assert.Equal((40408, "Subject 's' does not have subject-level compatibility configured"), registry.Fails("GET", "/config/s"));
        Assert.Equal("""{"compatibility":"FULL"}""", registry.Ok("PUT", "/config", """{"compatibility":"full"}"""));
        Assert.Equal("""{"compatibilityLevel":"FULL"}""", registry.Ok("GET", "/config/s?defaultToGlobal=true"));
        registry.Ok("PUT", "/config/%3A.lab%3A", """{"compatibility":"NONE"}""");
        Assert.Equal("""{"compatibilityLevel":"NONE"}""", registry.Ok("GET", "/config/%3A.lab%3As?defaultToGlobal=true"));
        Assert.Equal("""{"compatibilityLevel":"NONE"}""", registry.Ok("GET", "/contexts/lab/config"));
        registry.Ok("PUT", "/config/s", """{"compatibility":"FORWARD_TRANSITIVE"}""");
        Assert.Equal("""{"compatibilityLevel":"FORWARD_TRANSITIVE"}""", registry.Ok("DELETE", "/config/s"));
        Assert.Equal(40401, registry.Fails("DELETE", "/config/s").Code);
        Assert.Equal(42203, registry.Fails("PUT", "/config", """{"compatibility":"SOME"}""").Code);
    }

    [Fact]
    public void A_read_only_subject_refuses_changes()
    {
        registry.Register("s", "\"int\"");
        Assert.Equal("""{"mode":"READONLY"}""", registry.Ok("PUT", "/mode/s", """{"mode":"READONLY"}"""));
        Assert.Equal(42205, registry.Fails("POST", "/subjects/s/versions", LoggedRegistry.Body("\"long\"")).Code);
        Assert.Equal(42205, registry.Fails("DELETE", "/subjects/s").Code);
        // What it has can be registered again, as producers do when they start.
        Assert.Equal((1, 1), registry.Register("s", "\"int\""));
        Assert.Equal("""{"mode":"READONLY"}""", registry.Ok("DELETE", "/mode/s"));
        Assert.Equal((40409, "Subject 's' does not have subject-level mode configured"), registry.Fails("GET", "/mode/s"));
        Assert.Equal("""{"mode":"READWRITE"}""", registry.Ok("GET", "/mode"));
        Assert.Equal(42204, registry.Fails("PUT", "/mode", """{"mode":"WRITE"}""").Code);
        Assert.Equal((42205, "Cannot import since found existing subjects"), registry.Fails("PUT", "/mode", """{"mode":"IMPORT"}"""));
    }

    [Fact]
    public void A_normalized_registration_finds_schemas_in_another_order()
    {
        const string One = """{"type":"object","properties":{"a":{"type":"string"}},"title":"T"}""";
        const string Other = """{"title":"T","type":"object","properties":{"a":{"type":"string"}}}""";
        Assert.Equal((1, 1), registry.Register("s", One, "JSON", "?normalize=true"));
        Assert.Equal((1, 1), registry.Register("s", Other, "JSON", "?normalize=true"));
        Assert.Equal((1, 1), registry.Register("t", Other, "JSON", "?normalize=true"));
    }

    [Theory]
    [InlineData("GET", "/nothing", 404)]
    [InlineData("GET", "/subjects/s/versions/1/2/3", 404)]
    [InlineData("PUT", "/subjects", 405)]
    [InlineData("GET", "/schemas/ids/x", 404)]
    [InlineData("GET", "/schemas/ids/5", 40403)]
    [InlineData("GET", "/subjects/s/versions/x", 42202)]
    [InlineData("GET", "/subjects/s/versions/1", 40401)]
    [InlineData("POST", "/subjects/__GLOBAL/versions", 42208)]
    public void Errors_have_the_codes_of_Confluents_registry(string method, string target, int code) =>
        Assert.Equal(code, registry.Fails(method, target, LoggedRegistry.Body("\"int\"")).Code);

    [Fact]
    public void Clients_that_look_for_associations_find_none() =>
        Assert.Equal("[]", registry.Ok("GET", "/associations/resources/-/orders"));
}
