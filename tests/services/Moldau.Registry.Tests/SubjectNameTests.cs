using System.Text;
using CsCheck;
using Moldau.Registry.Storage;

namespace Moldau.Registry.Tests;

/// <summary>A name means the same subject to permissions, to operations and in records.</summary>
public sealed class SubjectNameTests
{
    private const string Secret = """{"type":"record","name":"Salary","fields":[{"name":"confidential","type":"long"}]}""";

    private static readonly Gen<string> Names = Gen.Select(
        OneOf(":.:", ":.:", ":.:", ":.", ":", ".", ":.lab:", ":*:", ":.__GLOBAL:", " ", "%3A").Array[0, 4],
        OneOf("payroll-value", "payroll-value", "", "other"),
        static (parts, name) => string.Concat(parts) + name
    );

    private readonly LoggedRegistry registry = new();

    [Fact]
    public void An_accepted_name_is_parsed_to_the_same_subject_a_second_time() =>
        Names.Sample(
            static name =>
            {
                SubjectName subject = SubjectName.Parse(name);
                Assert.Equal(subject.IsAmbiguous, SubjectName.Parse(subject.FullName) != subject);
            },
            iter: 2000,
            threads: 1
        );

    [Fact]
    public void No_name_on_any_route_reaches_a_forbidden_subject_or_the_settings_of_the_registry() =>
        Gen.Select(Names, OneOf("", "/contexts/.", "/contexts/lab"))
            .Sample(
                static (name, context) =>
                {
                    LoggedRegistry registry = new();
                    registry.Register("payroll-value", Secret);
                    registry.Register(":.lab:payroll-value", Secret);
                    string before = Guarded(registry);
                    registry.Access = new AllButPayroll();
                    foreach ((string method, string target, string body) in RequestsWith(name))
                        Assert.DoesNotContain(
                            "confidential",
                            registry.Send(method, context + target, body).Body.ToString(),
                            StringComparison.Ordinal
                        );
                    registry.Access = null;
                    Assert.Equal(before, Guarded(registry));
                    registry.Restart(isCompacted: true);
                    Assert.Equal(before, Guarded(registry));
                },
                iter: 300,
                threads: 1
            );

    [Theory]
    [InlineData(":.::.:payroll-value")]
    [InlineData(":.::.__GLOBAL:")]
    [InlineData(":.::.lab:payroll-value")]
    [InlineData(":.::.::.:payroll-value")]
    [InlineData(":.::.")]
    public void An_ambiguous_name_is_refused_wherever_it_stands(string name)
    {
        foreach (
            (string method, string target, string body) in RequestsWith(name)
                .Where(static each => each.Target != "/subjects/alias/versions/1")
        )
            Assert.Equal((target, 42208), (target, registry.Fails(method, target, body).Code));
        Assert.Empty(registry.Log);
    }

    [Fact]
    public void A_stored_version_with_a_second_context_is_deleted_with_its_subject()
    {
        Append(":.:orders", 1);
        Assert.Equal("""["orders"]""", registry.Ok("GET", "/subjects"));
        registry.Ok("DELETE", "/subjects/orders");
        registry.Ok("DELETE", "/subjects/orders?permanent=true");
        registry.Restart(isCompacted: true);
        Assert.Equal("[]", registry.Ok("GET", "/subjects?deleted=true"));
    }

    [Fact]
    public void A_stored_version_that_no_request_can_name_is_found_by_its_id_only()
    {
        Append(":.::.:orders", 1);
        Assert.Equal((2, 1), registry.Register("orders", "\"long\""));
        Assert.Equal("int", registry.Ok("GET", "/schemas/ids/1/schema"));
        Assert.Equal("""["orders"]""", registry.Ok("GET", "/subjects"));
    }

    [Fact]
    public void A_stored_ambiguous_alias_is_not_followed_and_can_be_removed()
    {
        registry.Append(
            new RegistryRecord("""{"keytype":"CONFIG","subject":"old","magic":0}"""u8.ToArray(), """{"alias":":.::.:orders"}"""u8.ToArray())
        );
        Assert.Equal(42208, registry.Fails("POST", "/subjects/old/versions", LoggedRegistry.Body("\"int\"")).Code);
        registry.Ok("PUT", "/config/old", """{"alias":null}""");
        Assert.Equal((1, 1), registry.Register("old", "\"int\""));
    }

    private static Gen<string> OneOf(params string[] texts) => Gen.Int[0, texts.Length - 1].Select(i => texts[i]);

    private static IEnumerable<(string Method, string Target, string Body)> RequestsWith(string name)
    {
        string escaped = Uri.EscapeDataString(name),
            quoted = JsonObjectText.Quote(name),
            schema = LoggedRegistry.Body("\"int\""),
            user = LoggedRegistry.Body("""["Salary"]""", more: $$""" "references":[{"name":"Salary","subject":{{quoted}},"version":1}] """);
        string subject = $"/subjects/{escaped}";
        return
        [
            ("GET", $"{subject}/versions/1", ""),
            ("GET", $"{subject}/versions/1/referencedby", ""),
            ("GET", $"{subject}/metadata", ""),
            ("GET", $"/schemas/ids/1?subject={escaped}", ""),
            ("GET", $"/schemas?subjectPrefix={escaped}", ""),
            ("GET", $"/subjects?subjectPrefix={escaped}", ""),
            ("POST", subject, schema),
            ("POST", $"/compatibility{subject}/versions?verbose=true", schema),
            ("POST", "/subjects/user/versions?format=resolved", user),
            ("POST", "/compatibility/subjects/user/versions?verbose=true", user),
            ("PUT", "/config/alias", $$"""{"alias":{{quoted}}}"""),
            ("GET", "/subjects/alias/versions/1", ""),
            ("POST", $"{subject}/versions", schema),
            ("POST", $"{subject}/versions/1/tags", "{}"),
            ("DELETE", $"{subject}/versions/1", ""),
            ("DELETE", subject, ""),
            ("DELETE", $"{subject}?permanent=true", ""),
            ("DELETE", $"/config/{escaped}", ""),
            ("DELETE", $"/mode/{escaped}", ""),
            ("PUT", $"/config/{escaped}", """{"compatibility":"NONE"}"""),
            ("PUT", $"/mode/{escaped}", """{"mode":"READONLY"}"""),
        ];
    }

    private static string Guarded(LoggedRegistry registry) =>
        string.Concat(
            from context in (string[])["", ":.lab:"]
            from target in (string[])["/subjects/?/versions/1", "/subjects/?/versions", "/config/?", "/mode/?"]
            select registry.Ok("GET", target.Replace("?", $"{context}payroll-value", StringComparison.Ordinal) + "?defaultToGlobal=true")
        );

    private void Append(string subject, int id) =>
        registry.Append(
            new RegistryRecord(
                KeyFormat.Write(new RegistryKey(RegistryKeyType.Schema, subject, 1)),
                Encoding.UTF8.GetBytes($$"""{"subject":"{{subject}}","version":1,"id":{{id}},"schema":"\"int\""}""")
            )
        );

    // As a permission for all topics with a denial for one, and none for the cluster.
    private sealed class AllButPayroll : IRegistryAccess
    {
        public bool Allows(RegistryPermission permission) => permission.Topic is not (null or "payroll");

        public string Explain(RegistryPermission missing) => "denied";
    }
}
