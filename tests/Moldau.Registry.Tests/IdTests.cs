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
