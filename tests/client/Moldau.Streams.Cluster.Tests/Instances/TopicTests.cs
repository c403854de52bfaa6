using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Protocol;
using static Moldau.Streams.Cluster.Tests.Instances.Scenes;

namespace Moldau.Streams.Cluster.Tests.Instances;

/// <summary>Tests how instances create, check and follow their topics, in virtual time.</summary>
[Trait("category", "full")]
public sealed class TopicTests
{
    [Fact]
    public Task Inputs_of_a_join_with_other_partition_counts_are_refused_before_anything_is_created() =>
        PlayAsync(async kafka =>
        {
            await kafka.CreateTopicAsync("names", 3);
            Mentions(await new Machine(kafka, "one", Joins).Start().FailsAsync<TopologyException>(), "'names' has 3");
            Assert.DoesNotContain(await kafka.Client.Admin.Topics.ListAsync(), static topic =>
                topic.Name.StartsWith("app-", StringComparison.Ordinal)
            );
        });

    [Theory, InlineData(2, "compact", "has 2 partitions"), InlineData(1, "delete", "cleanup.policy=delete")]
    public Task A_changelog_that_would_lose_state_is_refused(int partitions, string policy, string reason) =>
        PlayAsync(async kafka =>
        {
            await kafka.CreateTopicAsync(Changelog, partitions, new Dictionary<string, string> { ["cleanup.policy"] = policy });
            Mentions(await kafka.Counter("one").Start().FailsAsync<TopologyException>(), reason);
        });

    [Fact]
    public Task A_key_in_the_wrong_partition_is_reported_with_the_remedy() => PlayAsync(partitions: 2, test: async kafka =>
        {
            await kafka.CreateTopicAsync("names", 2);
            int right = (await kafka.ProduceAsync("names", "a", "Anna")).Partition.Partition;
            await kafka.ProduceAsync(new ProducerRecord("in", "a"u8.ToArray(), "x"u8.ToArray()) { Partition = 1 - right });
            Machine one = new Machine(kafka, "one", Joins).Start();
            await one.UntilAsync(() => one.HasLogged(611));
            Mentions(one.Entries.Single(static entry => entry.Id == 611).Text, $"belongs in partition {right}");
        });

    [Fact]
    public Task An_instance_without_a_broker_says_so_at_once_and_starts_when_there_is_one() =>
        PlayAsync(async kafka =>
        {
            kafka.Kill(1);
            Machine one = kafka.Counter("one").Start();
            await kafka.WaitAsync(3);
            Mentions(Assert.Single(one.Status!.Problems), "waiting for the cluster: kafka1:9092 refused");
            await kafka.StartNodeAsync(1);
            await one.UntilAsync(() => one.Status is { Phase: StreamsPhase.Running, Problems: [] });
        });

    [Fact]
    public Task An_instance_waits_for_its_input_and_creates_its_internal_topics_and_through_the_broker_its_output() =>
        PlayAsync(async kafka =>
        {
            Machine one = new Machine(kafka, "one", static app =>
                app.Stream<string, string>("late").GroupBy(static word => word, "words").Count("counts").ToStream().To("results")
            ).Start();
            await one.UntilProblemAsync("create them: late");
            await kafka.CreateTopicAsync("late", 3);
            await one.UntilAsync(() => one.Count(TaskRole.Running) == 6);
            Assert.Empty(one.Status!.Problems);
            string[] topics = [Changelog, "app-words-repartition", "results"];
            Assert.Equal([3, 3, 1], (await kafka.Client.Admin.Topics.DescribeAsync(topics)).Select(static topic => topic.Partitions.Count));
            var configs = await kafka.Client.Admin.Configs.DescribeTopicsAsync(topics, ["cleanup.policy", "retention.ms"]);
            Assert.Contains(configs[topics[0]], static entry => entry.Value == "compact");
            Assert.Contains(configs[topics[1]], static entry => entry.Value == "-1");
        });

    [Fact]
    public Task New_partitions_of_an_input_get_tasks_unless_state_depends_on_their_number() =>
        PlayAsync(async kafka =>
        {
            Machine copier = await new Machine(kafka, "copier", Copies) { Application = "copy" }.RunAsync(),
                counter = await kafka.Counter("counter").RunAsync();
            await kafka.Client.Admin.Topics.AddPartitionsAsync("in", 3);
            Mentions(await counter.FailsAsync<TopologyException>(), "now needs 3");
            await kafka.ProduceAsync(new ProducerRecord("in", "a"u8.ToArray(), "x"u8.ToArray()) { Partition = 2 });
            Assert.Equal(["a=x"], await copier.OutputAsync("out", 1));
        });

    [Fact]
    public Task An_application_that_begins_at_the_end_misses_nothing_after_its_first_commit_has_failed() =>
        PlayAsync(async kafka =>
        {
            await kafka.SendAsync("old");
            var options = new StreamsOptions
            {
                CommitInterval = TimeSpan.FromSeconds(10),
                Consumer = static given => given with { OffsetReset = OffsetReset.Latest },
            };
            Machine one = await new Machine(kafka, "one", Copies) { Options = options }.RunAsync();
            await kafka.SendAsync("new");
            kafka.FailNext(ApiKey.EndTxn, ErrorCode.InvalidTxnState);
            Assert.Equal(["new=x"], await one.OutputAsync("out", 1));
            Assert.True(one.HasLogged(601));
        });

    [Fact]
    public Task Options_on_which_the_guarantees_depend_cannot_be_changed() =>
        PlayAsync(kafka =>
        {
            Topology topology = kafka.Counter("one").Topology();
            StreamsOptions[] refused =
            [
                new() { Consumer = static options => options with { IsolationLevel = IsolationLevel.ReadUncommitted } },
                new() { Producer = static options => options with { Acks = Acks.Leader } },
                new() { CommitInterval = TimeSpan.FromMinutes(1) },
                new() { Threads = 0 },
                new() { TopicConfigs = new Dictionary<string, string> { ["retention.ms"] = "1000" } },
                new() { Skip = [new(new TopicPartition("unread", 0), 1)] },
            ];
            Assert.All(refused, options => Assert.ThrowsAny<ArgumentException>(() => new StreamsInstance(kafka.Client, topology, options)));
            return Task.CompletedTask;
        });

    [Fact]
    public Task A_missing_topic_for_dead_letters_is_reported_at_the_start_and_not_at_the_first_failure() =>
        PlayAsync(kafka =>
            new Machine(kafka, "one", static app => Copies(app.DeadLetters("failed")))
            {
                Options = new() { Consumer = static given => given with { AllowTopicCreation = false } },
            }
                .Start()
                .UntilProblemAsync("create them: failed")
        );

    [Theory, InlineData(ProcessingGuarantee.ExactlyOnce), InlineData(ProcessingGuarantee.AtLeastOnce)]
    public Task More_stores_than_the_metadata_of_an_offset_holds_are_refused_with_the_remedy(ProcessingGuarantee guarantee) =>
        PlayAsync(async kafka =>
        {
            Machine one = new(kafka, "one", static app =>
            {
                var input = app.Stream<string, string>("in")
                    .GroupByKey()
                    .Window(Windowing.Tumbling(TimeSpan.FromMinutes(1), TimeSpan.Zero));

                // Random names, which cannot be compressed.
                var random = new Random(1);
                for (int i = 0; i < 30; i++)
                    input.Count(random.GetString("abcdefghijklmnopqrstuvwxyz0123456789", 200));
            }) { Options = new() { Guarantee = guarantee } };
            Mentions(await one.Start().FailsAsync<TopologyException>(), "raise their offset.metadata.max.bytes");
        });

    [Fact]
    public Task Topic_configs_apply_to_new_and_existing_internal_topics() =>
        PlayAsync(async kafka =>
        {
            await kafka.CreateTopicAsync(Changelog, 1, new Dictionary<string, string> { ["cleanup.policy"] = "compact" });
            await kafka
                .Counter("one", new() { TopicConfigs = new Dictionary<string, string> { ["max.message.bytes"] = "5000000" } })
                .RunAsync();
            var configs = await kafka.Client.Admin.Configs.DescribeTopicsAsync([Changelog, Checkpoints], ["max.message.bytes"]);
            Assert.Equal(["5000000", "5000000"], configs.Values.Select(static entries => Assert.Single(entries).Value));
        });

    private static void Joins(TopologyBuilder app) =>
        app.Stream<string, string>("in").Join(app.Table<string, string>("names", "names"), static (_, name) => name).To("out");
}
