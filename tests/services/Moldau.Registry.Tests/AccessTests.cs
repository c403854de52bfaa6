using System.Text.Json;

namespace Moldau.Registry.Tests;

/// <summary>Tests which permission each request needs.</summary>
public sealed class AccessTests
{
    private const string Secret = """{"type":"record","name":"Unseen","fields":[{"name":"hidden","type":"long"}]}""",
        Other = """{"type":"record","name":"Other","fields":[]}""";

    private static readonly string[] Methods = ["GET", "POST", "PUT", "DELETE"];

    // Everything that the router knows, once for the default context and once for another one.
    private static readonly string[] Paths =
    [
        "/",
        "/subjects",
        "/subjects/orders-value",
        "/subjects/orders-value/versions",
        "/subjects/orders-value/versions/1",
        "/subjects/orders-value/versions/1/schema",
        "/subjects/orders-value/versions/1/referencedby",
        "/subjects/orders-value/versions/1/tags",
        "/subjects/orders-value/metadata",
        "/schemas",
        "/schemas/types",
        "/schemas/ids/1",
        "/schemas/ids/1/schema",
        "/schemas/ids/1/subjects",
        "/schemas/ids/1/versions",
        "/schemas/guids/GUID",
        "/schemas/guids/GUID/ids",
        "/compatibility/subjects/orders-value/versions",
        "/compatibility/subjects/orders-value/versions/1",
        "/config",
        "/config/orders-value",
        "/mode",
        "/mode/orders-value",
        "/contexts",
        "/contexts/.empty",
        "/associations/resources/-/orders",
        "/v1/metadata/id",
        "/v1/metadata/version",
    ];

    public static TheoryData<string, string, RegistryOperation, string?> Needs =>
        new()
        {
            { "GET", "/subjects/orders-value/versions", RegistryOperation.Read, "orders" },
            { "GET", "/subjects/orders-value/versions/1", RegistryOperation.Read, "orders" },
            { "GET", "/subjects/orders-value/versions/1/schema", RegistryOperation.Read, "orders" },
            { "GET", "/subjects/orders-value/versions/1/referencedby", RegistryOperation.Read, "orders" },
            { "GET", "/subjects/orders-value/metadata", RegistryOperation.Read, "orders" },
            { "POST", "/subjects/orders-value", RegistryOperation.Read, "orders" },
            { "POST", "/subjects/orders-value/versions", RegistryOperation.Write, "orders" },
            { "POST", "/subjects/orders-value/versions/1/tags", RegistryOperation.Write, "orders" },
            { "DELETE", "/subjects/orders-value", RegistryOperation.Delete, "orders" },
            { "DELETE", "/subjects/orders-value/versions/1", RegistryOperation.Delete, "orders" },
            { "POST", "/compatibility/subjects/orders-value/versions", RegistryOperation.Read, "orders" },
            { "POST", "/compatibility/subjects/orders-value/versions/1", RegistryOperation.Read, "orders" },
            { "GET", "/schemas/ids/1", RegistryOperation.Read, "orders" },
            { "GET", "/schemas/ids/1/schema", RegistryOperation.Read, "orders" },
            { "GET", "/schemas/ids/1/subjects", RegistryOperation.Read, "orders" },
            { "GET", "/schemas/ids/1/versions", RegistryOperation.Read, "orders" },
            { "GET", "/schemas/guids/GUID", RegistryOperation.Read, "orders" },
            { "GET", "/schemas/guids/GUID/ids", RegistryOperation.Read, "orders" },
            { "GET", "/config/orders-key?defaultToGlobal=true", RegistryOperation.Read, "orders" },
            { "PUT", "/config/orders-key", RegistryOperation.Configure, "orders" },
            { "DELETE", "/config/orders-key", RegistryOperation.Configure, "orders" },
            { "GET", "/mode/orders-key?defaultToGlobal=true", RegistryOperation.Read, "orders" },
            { "PUT", "/mode/orders-key", RegistryOperation.Configure, "orders" },
            { "DELETE", "/mode/orders-key", RegistryOperation.Configure, "orders" },
            // Names of records are subjects, too.
            { "GET", "/subjects/com.acme.Order/versions", RegistryOperation.Read, "com.acme.Order" },
            // No topic has an empty name.
            { "GET", "/subjects/-value/versions", RegistryOperation.Read, "-value" },
            { "POST", "/subjects/:.lab:orders-value/versions", RegistryOperation.Write, "orders" },
            { "POST", "/contexts/.lab/subjects/orders-value/versions", RegistryOperation.Write, "orders" },
            { "GET", "/config", RegistryOperation.Read, null },
            { "PUT", "/config", RegistryOperation.Configure, null },
            { "DELETE", "/config", RegistryOperation.Configure, null },
            { "PUT", "/config/:.lab:", RegistryOperation.Configure, null },
            { "PUT", "/contexts/.lab/config", RegistryOperation.Configure, null },
            { "GET", "/mode", RegistryOperation.Read, null },
            { "PUT", "/mode", RegistryOperation.Configure, null },
            { "DELETE", "/mode", RegistryOperation.Configure, null },
            { "DELETE", "/contexts/.empty", RegistryOperation.Configure, null },
        };

    [Theory]
    [MemberData(nameof(Needs))]
    public void A_request_needs_one_permission(string method, string target, RegistryOperation operation, string? topic)
    {
        RegistryPermission needed = new(operation, topic);
        (LoggedRegistry registry, string guid) = Filled();
        target = target.Replace("GUID", guid, StringComparison.Ordinal);
        registry.Access = new Rule(permission => permission != needed);
        Assert.Equal(40301, registry.Fails(method, target, Body).Code);
        registry.Access = new Rule(permission => permission == needed);
        Assert.NotEqual(403, registry.Send(method, target, Body).Status);
    }

    [Fact]
    public void Without_permissions_nothing_is_seen_or_changed()
    {
        (LoggedRegistry registry, string guid) = Filled();
        registry.Access = new Rule(static _ => false);
        int records = registry.Log.Count();
        foreach (string path in Paths.Concat(Paths.Select(static path => $"/contexts/.lab{path}")))
        {
            foreach (string method in Methods)
            {
                foreach (string query in (string[])["", "?deleted=true&subjectPrefix=:*:", "?permanent=true&recursive=true&force=true"])
                {
                    string target = path.Replace("GUID", guid, StringComparison.Ordinal) + query;
                    string answer = $"{registry.Send(method, target, Body).Body}";
                    Assert.True(records == registry.Log.Count(), $"{method} {target} changes something: {answer}");
                    Assert.DoesNotContain("hidden", answer, StringComparison.Ordinal);
                    // What the sender knows already may be repeated.
                    Assert.DoesNotContain("secret", answer, StringComparison.Ordinal);
                }
            }
        }
    }

    [Fact]
    public void Lists_have_what_the_sender_may_read()
    {
        (LoggedRegistry registry, _) = Filled();
        registry.Access = new Rule(static permission => permission == new RegistryPermission(RegistryOperation.Read, "com.acme.Order"));
        Assert.Equal("""["com.acme.Order"]""", registry.Ok("GET", "/subjects"));
        Assert.Equal(
            "com.acme.Order",
            Assert.Single(JsonElement.Parse(registry.Ok("GET", "/schemas")).EnumerateArray()).GetProperty("subject").GetString()
        );
        Assert.Equal("""["."]""", registry.Ok("GET", "/contexts"));
        registry.Access = new Rule(static permission => permission == new RegistryPermission(RegistryOperation.Read, "secret"));
        Assert.Equal("""[".",".lab"]""", registry.Ok("GET", "/contexts"));
        Assert.Equal("""[":.lab:secret-value"]""", registry.Ok("GET", "/schemas/ids/1/subjects?subject=:.lab:"));
    }

    [Fact]
    public void A_schema_can_use_only_what_its_sender_may_read()
    {
        (LoggedRegistry registry, _) = Filled();
        registry.Access = new Rule(static permission => permission.Topic == "mine");
        string body = LoggedRegistry.Body(
            """["Unseen"]""",
            more: """ "references":[{"name":"Unseen","subject":"orders-value","version":1}] """
        );
        Assert.Equal(40301, registry.Fails("POST", "/subjects/mine-value/versions", body).Code);
        Assert.Equal(40301, registry.Fails("POST", "/compatibility/subjects/mine-value/versions?verbose=true", body).Code);
        Assert.Equal(40301, registry.Fails("POST", "/subjects/mine-value", body).Code);
    }

    [Fact]
    public void A_schema_does_not_show_parts_that_the_sender_may_not_read()
    {
        (LoggedRegistry registry, _) = Filled();
        string outer = LoggedRegistry.Body(
            """{"type":"record","name":"Outer","fields":[{"name":"part","type":"Unseen"}]}""",
            more: """ "references":[{"name":"Unseen","subject":"orders-value","version":1}] """
        );
        registry.Ok("POST", "/subjects/shared-value/versions", outer);
        const string Resolved = "/subjects/shared-value/versions/1/schema?format=resolved";
        Assert.Contains("hidden", registry.Ok("GET", Resolved), StringComparison.Ordinal);
        registry.Access = new Rule(static permission => permission.Topic != "orders");
        registry.Ok("GET", "/subjects/shared-value/versions/1/schema");
        Assert.Equal(40301, registry.Fails("GET", Resolved).Code);
        Assert.Equal(40301, registry.Fails("POST", "/compatibility/subjects/shared-value/versions?verbose=true", Body).Code);
        string indirect = LoggedRegistry.Body(
            """["Unseen"]""",
            more: """ "references":[{"name":"Outer","subject":"shared-value","version":1}] """
        );
        Assert.Equal(40301, registry.Fails("POST", "/subjects/mine-value/versions", indirect).Code);
    }

    [Fact]
    public void An_alias_needs_permissions_for_both_names()
    {
        (LoggedRegistry registry, _) = Filled();
        registry.Ok("PUT", "/config/other-value", """{"alias":"orders-value"}""");
        foreach (string topic in (string[])["other", "orders"])
        {
            registry.Access = new Rule(permission => permission.Topic != topic);
            Assert.Equal(40301, registry.Fails("GET", "/subjects/other-value/versions").Code);
        }
    }

    [Fact]
    public void Only_who_may_change_the_level_may_skip_the_comparison()
    {
        (LoggedRegistry registry, _) = Filled();
        registry.Access = new Rule(static permission => permission.Operation != RegistryOperation.Configure);
        Assert.Equal(40301, registry.Fails("POST", "/subjects/orders-value/versions?force=true", Body).Code);
        registry.Access = new Rule(static permission => permission.Topic == "orders");
        registry.Ok("POST", "/subjects/orders-value/versions?force=true", Body);
    }

    [Theory]
    [InlineData("""{"mode":"IMPORT"}""")]
    [InlineData("""{"mode":"forward"}""")]
    public void Only_who_may_configure_the_registry_lets_writers_choose_ids(string mode)
    {
        (LoggedRegistry registry, _) = Filled();
        registry.Access = new Rule(static permission => permission.Topic == "mine");
        Assert.Equal(40301, registry.Fails("PUT", "/mode/mine-value", mode).Code);
        registry.Access = new Rule(static permission => permission.Operation == RegistryOperation.Configure);
        registry.Ok("PUT", "/mode/mine-value", mode);
    }

    [Fact]
    public void An_import_removes_deleted_schemas_only_with_the_permission_to_delete()
    {
        (LoggedRegistry registry, _) = Filled();
        registry.Ok("DELETE", "/subjects/orders-value");
        registry.Access = new Rule(static permission => permission.Operation != RegistryOperation.Delete);
        Assert.Equal(40301, registry.Fails("PUT", "/mode/orders-value", """{"mode":"IMPORT"}""").Code);
    }

    private static string Body => LoggedRegistry.Body(Other, more: """ "compatibility":"NONE","mode":"READWRITE" """);

    private static (LoggedRegistry Registry, string Guid) Filled()
    {
        LoggedRegistry registry = new();
        registry.Register("orders-value", Secret);
        registry.Register("com.acme.Order", Other);
        registry.Register(":.lab:secret-value", Secret.Replace("Unseen", "Secret", StringComparison.Ordinal));
        registry.Register(":.empty:some", Other);
        registry.Ok("DELETE", "/subjects/:.empty:some");
        registry.Ok("DELETE", "/subjects/:.empty:some?permanent=true");
        string guid = JsonElement.Parse(registry.Ok("GET", "/subjects/orders-value/versions/1")).GetProperty("guid").GetString()!;
        return (registry, guid);
    }

    private sealed class Rule(Func<RegistryPermission, bool> allows) : IRegistryAccess
    {
        public bool Allows(RegistryPermission permission) => allows(permission);

        public string Explain(RegistryPermission missing) => $"{missing.Operation} is missing";
    }
}
