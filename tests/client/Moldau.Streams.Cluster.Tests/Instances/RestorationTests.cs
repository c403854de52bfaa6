using System.Diagnostics.Metrics;
using Moldau.Client.Producing;
using Moldau.Testing;
using static Moldau.Streams.Cluster.Tests.Instances.Scenes;

namespace Moldau.Streams.Cluster.Tests.Instances;

/// <summary>Tests how instances get their state, in virtual time.</summary>
public sealed class RestorationTests
{
    // KAFKA-10167
    [Fact]
    public Task Restoration_waits_for_committed_records_behind_an_open_transaction_and_shows_that() =>
        PlayAsync(async kafka =>
        {
            Machine one = await kafka.Counter("one").RunAsync();
            await using var zombie = new Producer(kafka.Client, new ProducerOptions { TransactionalId = "zombie" });
            await using Transaction open = await zombie.BeginTransactionAsync();
            await open.ProduceAsync(new ProducerRecord(Changelog, "a"u8.ToArray(), new byte[] { 0, 0, 0, 0, 0, 0, 0, 99 }));
            await kafka.SendAsync("a", "a");
            await one.OutputAsync("out", 2);
            await one.StopAsync();
            await kafka.SendAsync("a");
            Machine two = kafka.Counter("two").Start();
            await two.UntilProblemAsync($"an open transaction, or for the brokers, in {Changelog}");
            Assert.True(two.HasLogged(606));
            Assert.Equal((StreamsPhase.Restoring, 4), (two.Status!.Phase, two.Status.RecordsToRestore));
            await Assert.ThrowsAsync<StateUnavailableException>(async () =>
                await two.Instance.Query<string, long>("counts").TryGetAsync("a")
            );
            await open.AbortAsync();
            Assert.Equal(["a=1", "a=2", "a=3"], await two.OutputAsync("out", 3));
            Assert.Empty(two.Status.Problems);
        });

    [Fact]
    public Task An_open_window_of_old_records_survives_the_retention_of_its_changelog() =>
        PlayAsync(async kafka =>
        {
            var record = new ProducerRecord("in", "a"u8.ToArray(), "x"u8.ToArray());
            DateTimeOffset latest = DateTimeOffset.FromUnixTimeSeconds(9);
            await kafka.Client.Admin.Topics.DeleteAsync(["out"]);
            await kafka.CreateTopicAsync("out", 1, new Dictionary<string, string> { ["retention.ms"] = "-1" });
            Machine one = await new Machine(kafka, "one", CountsMinutes).RunAsync();
            await kafka.ProduceAsync(record with { Timestamp = latest });
            await one.OutputAsync("out", 1);
            await one.StopAsync();
            await kafka.AdvanceAsync(TimeSpan.FromMinutes(6));
            Machine two = await new Machine(kafka, "two", CountsMinutes).RunAsync();
            await kafka.ProduceAsync(record with { Timestamp = latest.AddSeconds(-1) });
            Assert.Equal(["a=1", "a=2"], await two.OutputAsync("out", 2));
            Assert.Equal(latest, (await kafka.ReadAllAsync("out"))[1].Timestamp);

            static void CountsMinutes(TopologyBuilder app) =>
                app.Stream<string, string>("in")
                    .GroupByKey()
                    .Window(Windowing.Tumbling(TimeSpan.FromMinutes(1), TimeSpan.Zero))
                    .Count("minutes")
                    .ToStream()
                    .Select(static count => $"{count}")
                    .KeyBy(static (window, _) => window.Key)
                    .To("out");
        });

    // Streamiz 103, Streamiz 175, Streamiz 468
    [Fact]
    public Task Restoration_ends_for_an_empty_changelog_one_of_aborted_records_and_a_topic_that_keeps_growing() =>
        PlayAsync(partitions: 2, test: async kafka =>
        {
            await kafka.CreateTopicAsync(Changelog, 2, new Dictionary<string, string> { ["cleanup.policy"] = "compact" });
            await kafka.CreateTopicAsync("rates", 2);
            await using var producer = new Producer(kafka.Client, new ProducerOptions { TransactionalId = "aborting" });
            await using (Transaction aborted = await producer.BeginTransactionAsync())
                await aborted.ProduceAsync(new ProducerRecord(Changelog, "a"u8.ToArray(), new byte[8]) { Partition = 1 });
            await kafka.ProduceAsync("rates", "first", "1");
            Machine one = new Machine(kafka, "one", static app =>
            {
                Counts(app);
                app.GlobalTable<string, string>("rates", "rates");
            }).Start();
            await one.UntilAsync(async () => await kafka.ProduceAsync("rates", "next", "2") is { } && one.Count(TaskRole.Running) == 2);
            Assert.Equal("1", await one.Instance.Query<string, string>("rates").GetValueOrDefaultAsync("first"));
        });

    [Fact]
    public Task A_restart_restores_nothing_after_a_stop_and_only_the_last_writes_after_a_crash() =>
        PlayAsync(async kafka =>
        {
            Machine one = new(kafka, "one", Counts) { Application = "restarts", Options = EachUpdate with { MemoryBytes = 128 * 1024 } };
            Dictionary<string, long> sums = [];
            using MeterListener listener = one.Measure(sums);
            await kafka.SendAsync(Keys(3000));
            await one.Start().OutputAsync("out", 3000);
            await kafka.WaitAsync(2);
            listener.RecordObservableInstruments();
            Assert.InRange(sums["kafka.streams.state.memory"], 1, 128 * 1024);
            Assert.Equal((3000, 3000, 1), (sums["kafka.streams.processed"], sums["kafka.streams.produced"], sums["kafka.streams.tasks"]));
            await one.KillAsync();
            await one.RunAsync();
            long restored = sums["kafka.streams.restored"];
            Assert.InRange(restored, 0, 300);
            await kafka.SendAsync("k0");
            await one.OutputAsync("out", 3001);
            await one.StopAsync();
            await one.RunAsync();
            Assert.Equal(restored, sums["kafka.streams.restored"]);
            Dictionary<string, long> all = [];
            await foreach ((string key, long count) in one.Instance.Query<string, long>("counts").ReadLocalAsync())
                all.Add(key, count);
            Assert.Equal((3000, 3001), (all.Count, all.Values.Sum()));
        });

    [Theory, InlineData("manifest"), InlineData("table")]
    public Task A_damaged_store_is_rebuilt_whether_the_start_or_a_task_finds_it(string ending) =>
        PlayAsync(async kafka =>
        {
            Machine one = await CountOnceAsync(kafka);
            one.Storage.Damage(one.Storage.List().Single(name => name.EndsWith(ending, StringComparison.Ordinal)), 3);
            await kafka.SendAsync("a");
            Assert.Equal(["a=1", "a=2"], await one.Start().OutputAsync("out", 2));
            Mentions(one.Entries.Single(static entry => entry.Id == 608).Text, "wrong checksum");
        });

    [Fact]
    public Task A_damaged_global_store_is_rebuilt_before_records_are_joined_with_it() =>
        PlayAsync(async kafka =>
        {
            await kafka.ProduceAsync("names", "a", "Anna");
            Machine one = await new Machine(kafka, "one", static app =>
                app.Stream<string, string>("in")
                    .LeftJoin(
                        app.GlobalTable<string, string>("names", "names"),
                        static (key, _) => key,
                        static (_, name) => name ?? "nobody"
                    )
                    .To("out")
            ).RunAsync();
            await one.StopAsync();
            one.Storage.Damage(one.Storage.Tables.Single(), 3);
            await kafka.SendAsync("a");
            Assert.Equal(["a=Anna"], await one.Start().OutputAsync("out", 1));
            Assert.True(one.HasLogged(608));
        });

    [Theory, InlineData(true), InlineData(false)]
    public Task State_that_is_older_than_the_tombstones_is_rebuilt_if_it_has_missed_records(bool misses) =>
        PlayAsync(async kafka =>
        {
            await kafka.CreateTopicAsync(
                Changelog,
                1,
                new Dictionary<string, string> { ["cleanup.policy"] = "compact", ["delete.retention.ms"] = "20000" }
            );
            Machine one = await CountOnceAsync(kafka);
            if (misses)
                await CountOnceAsync(kafka, "two");
            await kafka.WaitAsync(30);
            await one.RunAsync();
            Assert.Equal(misses, one.HasLogged(608));
            Assert.Equal((true, misses ? 2 : 1), await one.Instance.Query<string, long>("counts").TryGetAsync("a"));
        });

    [Fact]
    public Task A_global_store_whose_topic_has_lost_its_position_is_rebuilt() =>
        PlayAsync(async kafka =>
        {
            await kafka.ProduceAsync("names", "a", "Anna");
            Machine one = await new Machine(kafka, "one", static app =>
            {
                Copies(app);
                app.GlobalTable<string, string>("names", "names");
            }).RunAsync();
            await one.StopAsync();
            await kafka.ProduceAsync("names", "a", null);
            DeliveryReport last = await kafka.ProduceAsync("names", "b", "Bert");
            await kafka.Client.Admin.Partitions.DeleteRecordsAsync(
                new Dictionary<Protocol.TopicPartition, long> { [last.Partition] = last.Offset }
            );
            KeyValueView<string, string> names = (await one.RunAsync()).Instance.Query<string, string>("names");
            Assert.Equal((null, "Bert"), (await names.GetValueOrDefaultAsync("a"), await names.GetValueOrDefaultAsync("b")));
        });

    [Fact]
    public Task A_changelog_that_was_deleted_is_refused_and_a_reset_computes_the_state_again() =>
        PlayAsync(async kafka =>
        {
            Machine one = await CountOnceAsync(kafka);
            await kafka.Client.Admin.Topics.DeleteAsync([Changelog]);
            Mentions(await one.Start().FailsAsync<TopologyException>(), "has lost records");
            await StreamsInstance.ResetAsync(kafka.Client, one.Topology());
            Assert.Equal(["a=1", "a=1"], await one.Start().OutputAsync("out", 2));
        });

    [Fact]
    public Task A_reset_is_refused_while_an_instance_runs_and_makes_its_files_void() =>
        PlayAsync(async kafka =>
        {
            Machine one = await (await CountOnceAsync(kafka)).RunAsync();
            await Assert.ThrowsAsync<InvalidOperationException>(() => StreamsInstance.ResetAsync(kafka.Client, one.Topology()));
            await one.StopAsync();
            await StreamsInstance.ResetAsync(kafka.Client, one.Topology());
            await StreamsInstance.ResetAsync(kafka.Client, one.Topology());
            Assert.Equal(["a=1", "a=1"], await one.Start().OutputAsync("out", 2));
        });

    [Fact]
    public Task A_reset_deletes_the_topics_of_removed_stores_but_not_those_of_an_application_with_a_longer_id() =>
        PlayAsync(async kafka =>
        {
            Machine one = await CountOnceAsync(kafka);
            await kafka.CreateTopicAsync("app-older-repartition");
            await kafka.CreateTopicAsync("app-eu-counts-changelog");
            one.Build = static app => Copies(app.Forget("older"));
            await StreamsInstance.ResetAsync(kafka.Client, one.Topology());
            IEnumerable<string> left = (await kafka.Client.Admin.Topics.ListAsync()).Select(static topic => topic.Name);
            Assert.Equal(["app-eu-counts-changelog"], left.Where(static name => name.StartsWith("app-", StringComparison.Ordinal)));
        });

    [Fact]
    public Task A_disk_that_cannot_be_written_ends_the_instance_with_the_reason() =>
        PlayAsync(async kafka =>
        {
            Machine one = await kafka.Counter("one", EachUpdate with { MemoryBytes = 64 * 1024 }).RunAsync();
            one.MayFail = true;
            one.Storage.Disk.Faults.FailWrite(failure: Moldau.Runtime.Files.DiskFailure.Full, pathContains: ".table");
            await kafka.SendAsync(Keys(300));
            Mentions(await one.FailsAsync<IOException>(), "cannot keep the state in /state");
            await kafka.SendAsync(Keys(300));
            Assert.Equal(CountsOf(Keys(300), 2), Sorted(await one.Start().OutputAsync("out", 600)));
        });

    private static async Task<Machine> CountOnceAsync(SimulatedKafka kafka, string name = "one")
    {
        int before = (await kafka.ReadAllAsync("out")).Count;
        await kafka.SendAsync("a");
        Machine machine = kafka.Counter(name).Start();
        await machine.OutputAsync("out", before + 1);
        await machine.StopAsync();
        return machine;
    }
}
