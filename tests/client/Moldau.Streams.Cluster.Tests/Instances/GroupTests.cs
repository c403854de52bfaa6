using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Groups;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Streams.Disk;
using static Moldau.Streams.Cluster.Tests.Instances.Scenes;

namespace Moldau.Streams.Cluster.Tests.Instances;

/// <summary>Tests how instances share tasks, in virtual time.</summary>
[Trait("category", "full")]
public sealed class GroupTests
{
    [Fact]
    public Task An_instance_waits_until_Kafka_Streams_has_left_the_group_and_continues_its_state() =>
        PlayAsync(async kafka =>
        {
            // What Kafka Streams leaves: a count of 41, and an offset with version 1 of the metadata.
            await kafka.CreateTopicAsync(Changelog, 1, new Dictionary<string, string> { ["cleanup.policy"] = "compact" });
            await kafka.ProduceAsync(new ProducerRecord(Changelog, "a"u8.ToArray(), new byte[] { 0, 0, 0, 0, 0, 0, 0, 41 }));
            await kafka.SendAsync("a", "a");
            await using var java = new Consumer(
                kafka.Client,
                new ConsumerOptions
                {
                    GroupId = "app",
                    AutoCommit = false,
                    Assignors = [new JavaAssignor()],
                }
            );
            java.Subscribe(["in"]);
            while (java.Assignment.Count == 0)
                await java.PollAsync(TimeSpan.FromSeconds(1));
            await java.CommitAsync([new CommittedOffset(new TopicPartition("in", 0), 1, Metadata: "AQAAAAAAAAPo")]);
            Machine one = kafka.Counter("one").Start();
            await one.UntilProblemAsync("Kafka Streams in Java");
            await java.CloseAsync();
            Assert.Equal(["a=42"], await one.OutputAsync("out", 1));
            Assert.Empty(one.Status!.Problems);
        });

    [Fact]
    public Task An_instance_with_a_copy_of_the_files_replaces_the_original_which_says_so() =>
        PlayAsync(async kafka =>
        {
            Machine one = await kafka.Counter("one").RunAsync(),
                copy = kafka.Counter("copy");
            CheckedFile.Write(copy.Storage, "instance", CheckedFile.Read(one.Storage, "instance"));
            copy.Start();
            Mentions(await one.FailsAsync<KafkaException>(), "a copy of the state");
            await kafka.SendAsync("a");
            Assert.Equal(["a=1"], await copy.OutputAsync("out", 1));
        });

    [Fact]
    public Task A_topology_that_would_lose_state_is_refused_and_the_old_one_goes_on() =>
        PlayAsync(async kafka =>
        {
            Machine old = await kafka.Counter("old").RunAsync(),
                next =
                    new(kafka, "next", static app => app.Stream<string, string>("in").GroupByKey().Count("renamed").ToStream().To("out"));
            await kafka.SendAsync("a");
            Assert.Equal(["a=1"], await old.OutputAsync("out", 1));
            next.MayFail = true;
            Mentions(await next.Start().FailsAsync<TopologyException>(), "counts");
            await kafka.SendAsync("a");
            Assert.Equal(["a=1", "a=2"], await old.OutputAsync("out", 2));
        });

    [Fact]
    public Task A_standby_takes_over_without_restoring_and_instances_know_who_has_a_key() => PlayAsync(partitions: 2, test: async kafka =>
        {
            StreamsOptions options = EachUpdate with { Standbys = 1 };
            Machine[] machines =
            [
                .. "ab".Select(name => new Machine(kafka, $"{name}", Counts) { Application = "standby", Options = options }.Start()),
            ];
            await machines[0]
                .UntilAsync(() => machines.All(static each => (each.Count(TaskRole.Running), each.Count(TaskRole.Standby)) == (1, 1)));
            await kafka.SendAsync(Keys(10));
            await machines[0].OutputAsync("out", 10);
            await kafka.WaitAsync(2);
            KeyValueView<string, long>[] views = [.. machines.Select(static each => each.Instance.Query<string, long>("counts"))];
            int owner = (await views[0].LocateAsync("k0")).IsLocal ? 0 : 1;
            Assert.Equal((true, 1), await views[owner].TryGetAsync("k0"));
            StateUnavailableException elsewhere = await Assert.ThrowsAsync<StateUnavailableException>(async () =>
                await views[1 - owner].TryGetAsync("k0")
            );
            Assert.Equal($"http://{"ab"[owner]}", elsewhere.Location!.Endpoint);
            Dictionary<string, long> sums = [];
            using IDisposable listener = machines[0].Measure(sums);
            await machines[owner].KillAsync();
            await kafka.SendAsync(Keys(10));
            Assert.Equal(CountsOf(Keys(10), 2), Sorted(await machines[1 - owner].OutputAsync("out", 20)));
            Assert.Equal(0, sums.GetValueOrDefault("kafka.streams.restored"));
        });

    [Fact]
    public Task A_task_with_much_state_runs_on_while_a_new_instance_warms_up_and_its_old_files_are_deleted() =>
        PlayAsync(partitions: 2, test: async kafka =>
        {
            await kafka.CreateTopicAsync("table", 2);
            await using (var producer = new Producer(kafka.Client))
            {
                for (int i = 0; i < 21_000; i++)
                    await producer.EnqueueAsync(
                        new ProducerRecord("table", new[] { (byte)('a' + (i % 2)) }, BitConverter.GetBytes(i)) { Partition = i % 2 }
                    );
            }

            StreamsOptions options = EachUpdate with { UnusedStateAge = TimeSpan.FromSeconds(20) };
            Machine[] machines =
            [
                .. "ab".Select(name => new Machine(kafka, $"{name}", static app => app.Table<string, int>("table", "rows"))
                {
                    Options = options,
                }),
            ];
            await machines[0].RunAsync();
            await kafka.WaitUntilIdleAsync("app");
            await machines[1].Start().UntilAsync(() => machines[1].Count(TaskRole.Standby) == 1);
            await kafka.WaitAsync(3);
            Assert.Equal(2, machines[0].Count(TaskRole.Running));
            await machines[1].UntilAsync(() => machines[1].Count(TaskRole.Running) == 1);
            await machines[0].UntilAsync(() => machines[0].HasLogged(609));
            string moved = machines[1].Status!.Tasks.Single().Id[2..];
            Assert.DoesNotContain(machines[0].Storage.List(), name => name.StartsWith(moved, StringComparison.Ordinal));
        });

    [Fact]
    public Task Threads_are_members_of_their_own_and_pass_their_stores_to_each_other() => PlayAsync(partitions: 6, test: async kafka =>
        {
            Machine one = await kafka.Counter("one", EachUpdate with { Threads = 3 }).RunAsync();
            await kafka.SendAsync(Keys(30));
            await one.OutputAsync("out", 30);
            await one.UntilAsync(async () =>
                (await kafka.Client.Admin.Groups.DescribeAsync("app")).Members.Count(static each => each.Assignment.Count == 2) == 3
            );
            await one.StopAsync();
            Assert.Empty((await kafka.Client.Admin.Groups.DescribeAsync("app")).Members);
            one.Options = EachUpdate with { Threads = 2 };
            await kafka.SendAsync(Keys(30));
            Assert.Equal(CountsOf(Keys(30), 2), Sorted(await one.Start().OutputAsync("out", 60)));
        });

    private sealed class JavaAssignor : IPartitionAssignor
    {
        public string Name => "stream";

        public bool IsCooperative => false;

        public IReadOnlyDictionary<string, List<TopicPartition>> Assign(
            IReadOnlyDictionary<string, int> partitions,
            IReadOnlyList<GroupMember> members
        ) => new RangeAssignor().Assign(partitions, members);
    }
}
