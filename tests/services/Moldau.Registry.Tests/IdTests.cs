using System.Text;

namespace Moldau.Registry.Tests;

/// <summary>An id never means a second schema, whatever compaction removes.</summary>
public sealed class IdTests
{
    private readonly LoggedRegistry registry = new();

    [Theory]
    [InlineData("s", "DELETE", "/subjects/s?permanent=true")]
    [InlineData("s", "DELETE", "/subjects/s/versions/1?permanent=true")]
    [InlineData("s", "PUT", "/mode/s")]
    [InlineData(":.lab:s", "DELETE", "/subjects/:.lab:s?permanent=true")]
    public void The_id_of_a_deleted_schema_is_not_given_again_after_compaction(string subject, string method, string target)
    {
        registry.Register(subject, "\"int\"");
        registry.Ok("DELETE", $"/subjects/{subject}");
        registry.Ok(method, target, """{"mode":"IMPORT"}""");
        registry.Ok("DELETE", "/contexts/lab");
        registry.Restart(isCompacted: true);
        Assert.Equal((2, 1), registry.Register($"{subject}2", "\"long\""));
    }

    [Theory]
    [InlineData("\"long\"", false)]
    [InlineData("\"int\"", false)]
    [InlineData("\"long\"", true)]
    public void An_import_does_not_give_a_version_another_id(string schema, bool isDeleted)
    {
        string again = LoggedRegistry.Body(schema, more: "\"id\":8,\"version\":1");
        registry.Ok("PUT", "/mode", """{"mode":"IMPORT"}""");
        registry.Ok("POST", "/subjects/s/versions", LoggedRegistry.Body("\"int\"", more: "\"id\":7,\"version\":1"));
        if (isDeleted)
            registry.Ok("DELETE", "/subjects/s/versions/1");
        (int code, string message) = registry.Fails("POST", "/subjects/s/versions", again);
        Assert.Equal(42205, code);
        Assert.Contains("has the id 7", message, StringComparison.Ordinal);
        Assert.Contains("int", registry.Ok("GET", "/schemas/ids/7"), StringComparison.Ordinal);

        if (!isDeleted)
            registry.Ok("DELETE", "/subjects/s/versions/1");
        registry.Ok("DELETE", "/subjects/s/versions/1?permanent=true");
        registry.Ok("POST", "/subjects/s/versions", again);
    }

    [Theory, InlineData("a"), InlineData("b"), InlineData("later")]
    public void An_id_with_two_schemas_is_a_conflict_until_the_ignored_version_has_its_own(string subject)
    {
        registry.Register("a", "\"int\"");
        registry.AppendIgnored(Version(1, """{"id":1,"schema":"\"long\""}"""));
        if (subject == "later")
            registry.Append(Version(2, """{"id":2,"schema":"\"float\""}"""));
        registry.Ok("PUT", "/config", """{"compatibility":"NONE"}""");
        Assert.Equal([new IdConflict(1, subject, 1, "a", IsReplaced: subject == "a")], registry.Conflicts);

        if (subject == "a")
            registry.Restart(isCompacted: true);
        else if (subject == "b")
            registry.Register(subject, "\"long\"");
        else
        {
            registry.Ok("PUT", "/mode/later?force=true", """{"mode":"IMPORT"}""");
            registry.Ok("POST", "/subjects/later/versions", LoggedRegistry.Body("\"long\"", more: "\"id\":3,\"version\":1"));
        }

        Assert.Empty(registry.Conflicts);

        RegistryRecord Version(int version, string value) =>
            new(
                Encoding.UTF8.GetBytes($$"""{"keytype":"SCHEMA","subject":"{{subject}}","version":{{version}},"magic":1}"""),
                Encoding.UTF8.GetBytes(value)
            );
    }

    /// <summary>Confluent's registry and Karapace skip records of this type, and the latter knows keys of this shape.</summary>
    [Fact]
    public void The_last_id_is_a_NOOP_record_with_a_key_of_its_own()
    {
        registry.Register("s", "\"int\"");
        registry.Ok("DELETE", "/subjects/s");
        registry.Ok("DELETE", "/subjects/s?permanent=true");
        registry.Append(new RegistryRecord("""{"keytype":"NOOP","magic":0}"""u8.ToArray(), null));
        registry.Restart(isCompacted: true);
        registry.Ok("PUT", "/config", "{}");
        Assert.Equal(
            """{"keytype":"NOOP","subject":".","magic":0} → {"lastId":1}""",
            Assert.Single(registry.Log, static line => line.Contains("NOOP", StringComparison.Ordinal))
        );
    }

    [Theory]
    [InlineData("a", "PUT", "/config")]
    [InlineData("b", "DELETE", "/subjects/a/versions/1")]
    public void A_record_that_was_ignored_does_not_take_over_its_id_after_compaction(string subject, string method, string target)
    {
        registry.Register("a", "\"int\"");
        registry.AppendIgnored(
            new RegistryRecord(
                Encoding.UTF8.GetBytes($$"""{"keytype":"SCHEMA","subject":"{{subject}}","version":1,"magic":1}"""),
                """{"id":1,"schema":"\"long\""}"""u8.ToArray()
            )
        );
        registry.Ok(method, target, "{}");
        registry.Restart(isCompacted: true);
        Assert.Equal("int", registry.Ok("GET", "/schemas/ids/1/schema"));
    }

    [Fact]
    public void A_change_whose_record_replay_would_ignore_is_refused()
    {
        registry.Register("part", "{}", "JSON");
        // Empty names are left out of records.
        string body = LoggedRegistry.Body("{}", "JSON", """ "references":[{"name":"","subject":"part","version":1}] """);
        Assert.Equal(422, registry.Send("POST", "/subjects/s/versions", body).Status);
    }

    [Fact]
    public void A_copy_is_not_changed_by_later_records()
    {
        SchemaRegistry original = new(new RegistryOptions());
        SchemaRegistry copy = original.Copy();
        RegistryRequest request = new("POST", "/subjects/:.lab:s/versions", LoggedRegistry.Body("\"int\""));
        RegistryResult result = original.Handle(request);
        foreach (
            RegistryRecord record in result.Records.Concat(
                original.Handle(new RegistryRequest("PUT", "/mode", """{"mode":"READONLY"}""")).Records
            )
        )
            original.Replay(record);
        Assert.Empty(original.Handle(request).Records);
        Assert.Equal(result.Response, copy.Handle(request).Response);
        Assert.Equal(2, copy.Handle(request).Records.Count);
    }
}
