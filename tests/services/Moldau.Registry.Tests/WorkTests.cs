using Moldau.Registry.State;
using Moldau.Registry.Storage;

namespace Moldau.Registry.Tests;

/// <summary>The work of a request is bounded. It is measured in allocated bytes, which do not depend on the machine.</summary>
public sealed class WorkTests
{
    private readonly SchemaRegistry registry = new(new RegistryOptions());
    private int lastId;

    [Theory]
    [InlineData("references")]
    [InlineData("chain")]
    [InlineData("versions")]
    [InlineData("metadata")]
    [InlineData("reserved")]
    [InlineData("rules")]
    [InlineData("contexts")]
    public void Ten_times_the_size_takes_at_most_twenty_times_the_memory(string kind)
    {
        long small = new WorkTests().Measure(kind, 100),
            large = new WorkTests().Measure(kind, 1000);
        Assert.InRange(large, 0, 20 * small);
    }

    [Fact]
    public void A_chain_of_references_needs_no_stack()
    {
        RegistryRequest request = Chain(ReferenceResolver.CountMax);
        int status = 0;
        Thread thread = new(() => status = registry.Handle(request).Response.Status, maxStackSize: 512 * 1024);
        thread.Start();
        thread.Join();
        Assert.Equal(200, status);
    }

    [Fact]
    public void Many_names_for_one_large_schema_are_refused_before_it_is_parsed()
    {
        Store("part", 1, new SchemaContent("JSON", Described(100_000), []));
        string references = SchemaFormat.WriteReferences([
            .. Enumerable.Range(0, 100).Select(static i => new SchemaReference($"n{i}", "part", 1)),
        ])!;
        Assert.Contains(
            "characters together",
            registry.Handle(Registration("{}", $"\"references\":{references}")).Response.Body,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Many_tags_in_a_large_schema_are_refused_before_they_are_placed()
    {
        string tags = JsonObjectText.ArrayOf(
            Enumerable.Repeat("""{"schemaEntity":{"entityPath":"object","entityType":"sr_record"},"tags":["A"]}""", 2000)
        );
        Assert.Contains(
            "42209",
            registry.Handle(Registration(Described(100_000), $"\"schemaTagsToAdd\":{tags}")).Response.Body,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_transitive_comparison_ends_at_the_limit()
    {
        Apply(new RegistryRequest("PUT", "/config", """{"compatibility":"FULL_TRANSITIVE"}"""));
        for (int version = 1; version <= 200; version++)
            Store("s", version, new SchemaContent("AVRO", $$"""{"type":"int","n":{{version}}}""", []));
        string large = LoggedRegistry.Body($$"""{"type":"int","n":"{{new string('x', 900_000)}}"}""");
        Assert.Contains(
            "42209",
            registry.Handle(new RegistryRequest("POST", "/subjects/s/versions", large)).Response.Body,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_schema_whose_record_would_not_fit_into_a_batch_is_refused() =>
        Assert.Contains(
            "42209",
            registry.Handle(Registration($$"""{"title":"{{new string('€', 400_000)}}"}""")).Response.Body,
            StringComparison.Ordinal
        );

    [Fact]
    public void A_slow_request_is_quick_the_second_time_although_other_subjects_have_changed()
    {
        Store("s", 1, new SchemaContent("JSON", Described(300_000), []));
        PendingRequest pending = new(Registration(Described(300_001)), access: null);
        Assert.Null(registry.TryHandleQuickly(pending));
        Assert.Contains("\"id\":2,", registry.Handle(pending).Response.Body, StringComparison.Ordinal);
        Store("other", 1, new SchemaContent("JSON", "{}", []));
        Assert.Contains("\"id\":3,", registry.TryHandleQuickly(pending)!.Response.Body, StringComparison.Ordinal);
    }

    private static string Described(int length) => $$"""{"type":"object","description":"{{new string('x', length)}}"}""";

    private static RegistryRequest Registration(string schema, string? more = null) =>
        new("POST", "/subjects/s/versions", LoggedRegistry.Body(schema, "JSON", more));

    private static string Properties(int count, string value) =>
        $"\"properties\":{{{string.Join(',', Enumerable.Range(0, count).Select(i => $"\"p{i}\":{value}"))}}}";

    private long Measure(string kind, int size)
    {
        RegistryRequest request = Prepare(kind, size);
        long before = GC.GetAllocatedBytesForCurrentThread();
        RegistryResponse response = registry.Handle(request).Response;
        long allocated = GC.GetAllocatedBytesForCurrentThread() - before;
        Assert.True(response.Status is 200 or 404, response.Body);
        return allocated;
    }

    private RegistryRequest Prepare(string kind, int size)
    {
        IEnumerable<int> numbers = Enumerable.Range(1, size);
        Apply(new RegistryRequest("PUT", "/config", """{"validateFields":true}"""));
        foreach (int number in numbers)
            Store(kind == "contexts" ? $":.c{number}:other" : "s", number, new SchemaContent("JSON", $$"""{"title":"t{{number}}"}""", []));
        string large = $$"""{"description":"{{new string('x', 100 * size)}}"}""";
        return kind switch
        {
            "references" => Registration(
                "{}",
                $"\"references\":{SchemaFormat.WriteReferences([.. numbers.Select(static i => new SchemaReference($"n{i}", "s", i))])}"
            ),
            "chain" => Chain(size),
            "versions" => Registration(large),
            "metadata" => Registration("{}", $"\"metadata\":{{{Properties(size, "\"v\"")}}}"),
            "reserved" => Registration(
                large,
                $"\"metadata\":{{\"properties\":{{\"confluent:reserved\":\"{string.Join(',', numbers)}\"}}}}"
            ),
            "rules" => Registration(
                "{}",
                $"\"ruleSet\":{{{LoggedRegistry.DomainRules([.. numbers.Select(static i => ($"r{i}", "CEL"))])}}}"
            ),
            _ => Registration(large) with { Target = "/subjects/s" },
        };
    }

    private RegistryRequest Chain(int length)
    {
        for (int link = 1; link <= length; link++)
            Store(
                $"link{link}",
                1,
                new SchemaContent("JSON", "{}", link == 1 ? [] : [new SchemaReference($"n{link - 1}", $"link{link - 1}", 1)])
            );
        return Registration("{}", $$""" "references":[{"name":"last","subject":"link{{length}}","version":1}] """);
    }

    private void Apply(RegistryRequest request) => Assert.Null(registry.Replay(Assert.Single(registry.Handle(request).Records)));

    private void Store(string subject, int version, SchemaContent content) =>
        Assert.Null(
            registry.Replay(
                new RegistryRecord(
                    KeyFormat.Write(new RegistryKey(RegistryKeyType.Schema, subject, version)),
                    SchemaFormat.Write(new SchemaEntry(SubjectName.Parse(subject), version, ++lastId, content, IsDeleted: false))
                )
            )
        );
}
