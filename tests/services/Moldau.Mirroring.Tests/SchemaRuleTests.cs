using System.Text;
using Moldau.Mirroring.Service.Following.Schemas;
using Moldau.Protocol;
using Moldau.Registry;

namespace Moldau.Mirroring.Tests;

public sealed class SchemaRuleTests
{
    private static readonly ImportScope All = new(static _ => true, true, static _ => false, new Denying(null));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Ids_versions_references_deletions_and_settings_are_kept(bool isByUrl)
    {
        MemoryRegistry source = new(),
            here = new();
        source.Register("z", "z");
        source.Register("y", "y", 0, "z");
        source.Register("a/b-value", "a", 0, "y");
        source.Register("a/b-value", "a", 1, "y");
        source.Register(":.lab:c", "c");
        source.Register("gone", "gone");
        source.Send("DELETE", "/subjects/gone");
        source.Send("DELETE", "/subjects/a%2Fb-value/versions/1");
        source.Send("PUT", "/config", """{"compatibility":"FULL"}""");
        source.Send("PUT", "/config/y", """{"compatibility":"NONE"}""");

        ImportStep step = Import(isByUrl ? await ReadAsync(Reader(source), end: 0) : source.Registry, here);

        Assert.Equal((source.Dump(), 6, 0), (here.Dump(), step.Versions, step.Problems.Count));
        foreach (string path in (string[])["/config", "/config/y", "/contexts", "/config/z?defaultToGlobal=true"])
            Assert.Equal(source.Send("GET", path), here.Send("GET", path));
        string[] order =
        [
            .. here.Records.Select(static each => Encoding.UTF8.GetString(each.Key)).Where(static each => each.Contains("SCHEMA")),
        ];
        Assert.True(
            Array.FindIndex(order, static each => each.Contains("\"z\"")) < Array.FindIndex(order, static each => each.Contains("\"y\""))
        );
        Assert.Equal(5 + SchemaIdJump.Distance + 1, here.Register("local", "local"));
    }

    [Fact]
    public void An_id_or_a_version_with_another_meaning_is_not_overwritten_nor_referred_to()
    {
        MemoryRegistry source = new(),
            here = new();
        source.Register("z", "z");
        source.Register("mine", "theirs");
        source.Register("user", "user", 0, "z");
        source.Send("PUT", "/config/mine", """{"compatibility":"NONE"}""");
        here.Register("mine", "mine");
        string before = here.Dump();

        ImportStep step = Import(source.Registry, here);

        Assert.Equal(
            [
                ("mine", "version 1 has the id 2 at the source, and 1 here"),
                ("user", "version 1 refers to a version that is not copied, or that the source does not show"),
                ("z", "the id 1 of version 1 belongs to another schema here"),
            ],
            step.Problems.Select(static each => (each.Subject, each.Reason.Split(". ")[0]))
        );
        Assert.Equal([("z", 1)], Import(source.Registry, here, All with { Selects = "none".Equals }).Collisions);
        Assert.Equal(before, here.Dump());
        Assert.Contains("BACKWARD", here.Send("GET", "/config/mine?defaultToGlobal=true"));
        // The remedy of the manual.
        here.Send("DELETE", "/subjects/mine");
        here.Send("DELETE", "/subjects/mine?permanent=true");
        Assert.Empty(Import(source.Registry, here).Problems);
        Assert.Equal(source.Dump(), here.Dump());
    }

    [Fact]
    public void Selected_subjects_bring_their_references_and_leave_the_global_setting_alone()
    {
        MemoryRegistry source = new(),
            here = new();
        source.Register("z", "z");
        source.Register("t-value", "t", 0, "z");
        source.Register("other", "other");
        source.Send("PUT", "/config", """{"compatibility":"FULL"}""");

        Import(source.Registry, here, All with { Selects = "t-value".Equals, SelectsAll = false });

        Assert.Equal("""["t-value","z"]""", here.Send("GET", "/subjects"));
        Assert.Contains("BACKWARD", here.Send("GET", "/config"));
        Assert.Contains("FULL", here.Send("GET", "/config/t-value"));
    }

    [Fact]
    public void Soft_deletions_follow_until_the_topic_has_ended_and_permanent_ones_are_listed()
    {
        MemoryRegistry source = new(),
            here = new();
        foreach (string name in (string[])["ended", "soft", "hard"])
            source.Register($"{name}-value", name);
        source.Register("hard-value", "hard", 1);
        Import(source.Registry, here);
        foreach (string path in (string[])["ended-value", "soft-value", "hard-value/versions/2", "hard-value/versions/2?permanent=true"])
            source.Send("DELETE", $"/subjects/{path}");

        ImportStep step = Import(source.Registry, here, All with { IsReleased = "ended".Equals });

        Assert.Equal("""["ended-value","hard-value"]""", here.Send("GET", "/subjects"));
        Assert.Equal([("hard-value", 2)], step.Surplus);
    }

    [Theory]
    [InlineData(RegistryOperation.Write, "t", "t-value", """["u-value"]""")]
    [InlineData(RegistryOperation.Configure, "t", "t-value", """["t-value","u-value"]""")]
    [InlineData(RegistryOperation.Configure, null, "*", "[]")]
    public void Subjects_have_the_permissions_of_their_topics(RegistryOperation denied, string? topic, string problem, string copied)
    {
        MemoryRegistry source = new(),
            here = new();
        source.Register("t-value", "t");
        source.Register("u-value", "u");
        source.Send("PUT", "/config/t-value", """{"compatibility":"NONE"}""");

        Assert.Equal([(problem, "denied")], Import(source.Registry, here, All with { Access = new Denying(new(denied, topic)) }).Problems);
        Assert.Equal(copied, here.Send("GET", "/subjects"));
    }

    [Fact]
    public void A_long_chain_of_references_is_copied_in_steps()
    {
        MemoryRegistry source = new(),
            here = new();
        source.Replay(
            from id in Enumerable.Range(1, 2500)
            let references = id == 2500 ? "" : $$"""{"name":"n","subject":"s{{id + 1}}","version":1}"""
            select Record(
                $$"""{"keytype":"SCHEMA","subject":"s{{id}}","version":1}""",
                $$"""{"id":{{id}},"schema":"x","references":[{{references}}]}"""
            )
        );

        Assert.Equal(1000, SchemaImport.Plan(source.Registry, here.Registry, All).Records.Count);
        Assert.Equal(2500, Import(source.Registry, here).Versions);
    }

    [Fact]
    public void Redpandas_lost_races_are_skipped_and_its_deletions_have_no_version()
    {
        var source = new MemoryRegistry();
        RegistryRecord[] topic =
        [
            Record("""{"keytype":"SCHEMA","subject":"a","version":1,"magic":1,"seq":0,"node":0}""", """{"id":1,"schema":"\"int\""}"""),
            Record("""{"keytype":"SCHEMA","subject":"a","version":1,"magic":1,"seq":0,"node":1}""", """{"id":2,"schema":"\"long\""}"""),
            Record("""{"keytype":"DELETE_SUBJECT","subject":"a","magic":0,"seq":2,"node":0}""", """{"subject":"a"}"""),
        ];

        source.Replay(
            topic.Select(static (each, offset) => SchemaTopicReader.Translate(each with { Offset = offset })).OfType<RegistryRecord>()
        );

        Assert.Matches("""^\[\{"subject":"a","version":1,"id":1,[^{]*"deleted":true}]$""", source.Dump());
    }

    [Fact]
    public async Task A_registry_is_swept_for_a_new_id_or_a_promotion_and_each_schema_is_downloaded_once()
    {
        MemoryRegistry source = new(),
            here = new();
        source.Register("z", "z");
        source.Register("t-value", "t", 0, "z");
        source.Register("t-value", "t", 1, "z");
        await using RegistryReader reader = Reader(source, "t-*");
        // A sweep that has met new ids is repeated.
        await ReadAsync(reader);
        SchemaRegistry first = await ReadAsync(reader);
        source.Asked.Clear();

        Assert.Same(first, await ReadAsync(reader));
        Assert.Equal(["schemas/ids/4"], source.Asked);
        source.Register("t-value", "t", 2, "z");
        Assert.Equal(4, Import(await ReadAsync(reader), here).Versions);
        Assert.DoesNotContain("subjects/t-value/versions/1?deleted=true", source.Asked);
        source.Send("DELETE", "/subjects/t-value");
        source.Send("DELETE", "/subjects/t-value?permanent=true");
        source.Register("t-value", "other");
        Assert.Contains("has the id 5 at the source", Assert.Single(Import(await ReadAsync(reader, end: 0), here).Problems).Reason);
    }

    [Fact]
    public async Task Records_wait_for_an_id_that_is_not_the_next_one_also_among_binary_data()
    {
        (MemoryRegistry source, UsedIds used) = (new(), new());
        await using RegistryReader reader = await SettledAsync(source, used);
        Add(source, "t-key", 100_001);

        Assert.True(used.Add([.. Enumerable.Range(1, 500).Select(static each => each << 20), 1, 100_001]));

        Assert.Contains(100_001, (await AwaitAsync(reader)).Ids);
        Assert.InRange(source.Asked.Count(static each => each.StartsWith("schemas/ids/", StringComparison.Ordinal)), 1, 10);
    }

    [Fact]
    public async Task Known_ids_and_binary_data_cost_no_sweep()
    {
        (MemoryRegistry source, UsedIds used) = (new(), new());
        await using RegistryReader reader = await SettledAsync(source, used);

        Assert.Equal((false, true), (used.Add([1]), used.Add([77])));

        Assert.Same(reader.Swept, await AwaitAsync(reader));
        Assert.Equal(["schemas/ids/2", "schemas/ids/77"], source.Asked.Distinct().Order());
    }

    [Fact]
    public async Task An_id_of_a_subject_that_is_not_selected_is_named_and_costs_one_sweep()
    {
        (MemoryRegistry source, UsedIds used) = (new(), new());
        await using RegistryReader reader = await SettledAsync(source, used);
        Add(source, "other", 9);
        used.Add([9]);

        used.Copied(await AwaitAsync(reader));

        Assert.Equal([9], reader.Swept!.Unselected);
        Assert.False(used.Add([9]));
    }

    [Fact]
    public async Task Records_wait_for_the_next_id_of_another_context()
    {
        (MemoryRegistry source, UsedIds used) = (new(), new());
        source.Register("t-key", "key");
        source.Register(":.lab:t-value", "t");
        await using RegistryReader reader = await SettledAsync(source, used);
        var here = new MemoryRegistry();

        // The default context has that id too.
        Assert.False(used.Add([source.Register(":.lab:t-value", "t", 1)]));

        Import((await AwaitAsync(reader)).Registry, here);
        Assert.Equal(source.Dump(), here.Dump());
    }

    [Theory]
    [InlineData(401, "", "basic.auth.user.info")]
    [InlineData(404, "<html>", "HTTP 404")]
    [InlineData(200, "<html>", "not that of a schema registry")]
    [InlineData(200, """{"a":1,"a":2}""", "Duplicate")]
    [InlineData(200, "{}", "not that of a schema registry")]
    [InlineData(200, """["a"]""", "not that of a schema registry")]
    public async Task A_wrong_answer_is_not_taken_for_an_empty_registry(int status, string body, string message)
    {
        await using RegistryReader reader = Reader(new MemoryRegistry { Fault = new RegistryResponse(status, body) });

        Assert.Contains(message, (await Assert.ThrowsAsync<MirrorException>(() => ReadAsync(reader))).Message);
    }

    [Fact]
    public async Task A_slow_sweep_holds_no_pass_up_and_a_promotion_needs_one_after_the_last_write()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        var source = new MemoryRegistry { Gate = new() };
        source.Register("a", "a");
        await using RegistryReader reader = Reader(source);
        Assert.Null(await reader.ReadAsync([], token));
        Task<SchemaRegistry?> attempt = reader.ReadAsync([(new TopicPartition("t", 0), 5)], token);

        source.Gate.SetResult();

        // The sweep began before the attempt.
        Assert.Null(await attempt);
        SchemaRegistry final = await ReadAsync(reader, end: 5);
        Assert.Same(final, await ReadAsync(reader, end: 5));
        Assert.NotSame(final, await ReadAsync(reader, end: 6));
    }

    [Fact]
    public void A_schema_that_cannot_be_compared_is_another_one()
    {
        MemoryRegistry source = new(),
            here = new();
        const string Key = """{"keytype":"SCHEMA","subject":"a","version":1}""";
        source.Replay([Record(Key, """{"id":1,"schema":"1e99999999999"}""")]);
        here.Replay([Record(Key, """{"id":1,"schema":"2"}""")]);

        Assert.Single(Import(source.Registry, here).Problems);
    }

    private static async Task<SchemaRegistry> ReadAsync(RegistryReader reader, long? end = null) =>
        (await reader.ReadAsync(end is null ? [] : [(new TopicPartition("t", 0), end.Value)], TestContext.Current.CancellationToken))!;

    private static RegistryRecord Record(string key, string value) => new(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value));

    private static RegistryReader Reader(MemoryRegistry source, string subjects = "*", UsedIds? used = null) =>
        new(source, MirrorDefinition.SelectingSubjects([subjects]), used ?? new(), new StoppedClock());

    // Makes passes until records that were fetched now may go on, and returns the sweep that is copied by then.
    private static async Task<RegistrySweep> AwaitAsync(RegistryReader reader)
    {
        long fetchedMs = new StoppedClock().GetUtcNow().ToUnixTimeMilliseconds();
        for (int passes = 0; reader.AsOfMs <= fetchedMs; passes++)
        {
            Assert.InRange(passes, 0, 3);
            await ReadAsync(reader);
            await reader.ConfirmAsync(TestContext.Current.CancellationToken);
        }

        return reader.Swept!;
    }

    private static async Task<RegistryReader> SettledAsync(MemoryRegistry source, UsedIds used)
    {
        source.Register("t-value", "t");
        RegistryReader reader = Reader(source, "*t-*", used);
        await AwaitAsync(reader);
        used.Copied(await AwaitAsync(reader));
        source.Asked.Clear();
        return reader;
    }

    private static void Add(MemoryRegistry source, string subject, int id) =>
        source.Replay([Record($$"""{"keytype":"SCHEMA","subject":"{{subject}}","version":1}""", $$"""{"id":{{id}},"schema":"\"int\""}""")]);

    private static ImportStep Import(SchemaRegistry source, MemoryRegistry here, ImportScope? scope = null)
    {
        for (int steps = 0; ; steps++)
        {
            ImportStep step = SchemaImport.Plan(source, here.Registry, scope ?? All);
            if (step.Records.Count == 0)
                return step;
            Assert.InRange(steps, 0, 3);
            here.Replay(step.Records);
        }
    }

    private sealed class StoppedClock : TimeProvider
    {
        private static long readings;

        public override long GetTimestamp() => 1;

        // No interval passes, and yet each reading is later than the one before.
        public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeMilliseconds(Interlocked.Increment(ref readings));

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
    }

    private sealed class Denying(RegistryPermission? denied) : IRegistryAccess
    {
        public bool Allows(RegistryPermission permission) => permission != denied;

        public string Explain(RegistryPermission missing) => "denied";
    }
}
