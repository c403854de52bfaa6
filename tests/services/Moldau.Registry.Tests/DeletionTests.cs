using System.Text;

namespace Moldau.Registry.Tests;

public sealed class DeletionTests
{
    private readonly LoggedRegistry registry = new();

    [Fact]
    public void A_subject_is_deleted_softly_and_then_permanently()
    {
        registry.Register("s", "\"int\"");
        registry.Register("s", "\"long\"");
        Assert.Equal(
            (40405, "Subject 's' was not deleted first before being permanently deleted"),
            registry.Fails("DELETE", "/subjects/s?permanent=true")
        );
        Assert.Equal("[1,2]", registry.Ok("DELETE", "/subjects/s"));
        Assert.Equal(
            (40404, "Subject 's' was soft deleted.Set permanent=true to delete permanently"),
            registry.Fails("DELETE", "/subjects/s")
        );
        Assert.Equal("[]", registry.Ok("GET", "/subjects"));
        Assert.Equal("""["s"]""", registry.Ok("GET", "/subjects?deleted=true"));
        Assert.Equal("\"long\"", registry.Ok("GET", "/schemas/ids/2/schema").Replace("long", "\"long\"").Replace("\"\"", "\""));
        Assert.Equal("[1,2]", registry.Ok("DELETE", "/subjects/s?permanent=true"));
        Assert.Equal((40401, "Subject 's' not found."), registry.Fails("GET", "/subjects/s/versions?deleted=true"));
        Assert.Equal(40403, registry.Fails("GET", "/schemas/ids/2").Code);
        // Data with the old ids may still exist.
        Assert.Equal((3, 1), registry.Register("s", "\"string\""));
    }

    [Fact]
    public void A_version_is_deleted_softly_and_then_permanently()
    {
        registry.Register("s", "\"int\"");
        registry.Register("s", "\"long\"");
        Assert.Equal(40407, registry.Fails("DELETE", "/subjects/s/versions/1?permanent=true").Code);
        Assert.Equal("2", registry.Ok("DELETE", "/subjects/s/versions/latest"));
        Assert.Equal(40406, registry.Fails("DELETE", "/subjects/s/versions/2").Code);
        Assert.Equal((40402, "Version 2 not found."), registry.Fails("GET", "/subjects/s/versions/2"));
        Assert.Equal("[1,-2]", registry.Ok("GET", "/subjects/s/versions?deletedAsNegative=true"));
        // Registered again, the schema has its id, and the next version in place of the deleted one.
        Assert.Equal((2, 3), registry.Register("s", "\"long\""));
        Assert.Equal("[1,3]", registry.Ok("GET", "/subjects/s/versions?deleted=true"));
        Assert.Equal(42202, registry.Fails("DELETE", "/subjects/s/versions/0").Code);
    }

    [Theory]
    [InlineData("/subjects/:.:")]
    [InlineData("/subjects/:.:?permanent=true")]
    public void A_context_is_not_deleted_as_a_subject(string target)
    {
        registry.Register("s", "\"int\"");
        Assert.Equal(40401, registry.Fails("DELETE", target).Code);
    }

    [Fact]
    public void A_schema_that_is_registered_again_uses_the_new_versions_of_its_parts()
    {
        string outer = LoggedRegistry.Body("""["Part"]""", more: """ "references":[{"name":"Part","subject":"part","version":1}] """);
        foreach (string symbol in (string[])["BEFORE", "AFTER"])
        {
            registry.Register("part", $$"""{"type":"enum","name":"Part","symbols":["{{symbol}}"]}""");
            registry.Ok("POST", "/subjects/outer/versions", outer);
            Assert.Contains(symbol, registry.Ok("GET", "/subjects/outer/versions/1/schema?format=resolved"), StringComparison.Ordinal);
            foreach (string subject in (string[])["outer", "part"])
            {
                registry.Ok("DELETE", $"/subjects/{subject}");
                registry.Ok("DELETE", $"/subjects/{subject}?permanent=true");
            }
        }
    }

    /// <summary>Earlier versions of Confluent's registry wrote the same keys in other ways, and compaction keeps a record of each.</summary>
    [Fact]
    public void A_deletion_writes_a_tombstone_for_each_form_of_the_key()
    {
        registry.Append(Record("""{"keytype":"CONFIG","subject":null,"magic":0}""", """{"compatibilityLevel":"NONE"}"""));
        registry.Append(
            Record(
                """{"keytype":"SCHEMA","subject":"s","version":1,"magic":0}""",
                """{"subject":"s","version":1,"id":5,"schema":"\"int\"","deleted":true}"""
            )
        );
        registry.Ok("PUT", "/config", """{"compatibility":"FULL"}""");
        registry.Ok("DELETE", "/config");
        registry.Ok("DELETE", "/subjects/s?permanent=true");
        registry.Restart(isCompacted: true);
        Assert.Equal("""{"compatibilityLevel":"BACKWARD"}""", registry.Ok("GET", "/config"));
        Assert.Equal("[]", registry.Ok("GET", "/subjects?deleted=true"));
        Assert.Contains("lastId", Assert.Single(registry.Log), StringComparison.Ordinal);
    }

    [Fact]
    public void Records_that_cannot_be_read_are_reported_and_ignored()
    {
        SchemaRegistry other = new(new RegistryOptions());
        Assert.NotNull(other.Replay(Record("{", "{}")));
        Assert.NotNull(other.Replay(Record("""{"keytype":"SCHEMA","subject":"s","version":1,"magic":1}""", "{}")));
        Assert.Null(other.Replay(Record("""{"keytype":"NOOP","magic":0}""", "")));
        Assert.Equal("[]", other.Handle(new RegistryRequest("GET", "/subjects")).Response.Body);
    }

    private static RegistryRecord Record(string key, string value) => new(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value));
}
