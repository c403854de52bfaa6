using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Security;
using Moldau.Streams.Instances;
using Moldau.Testing;
using static Moldau.Streams.Cluster.Tests.Instances.Scenes;

namespace Moldau.Streams.Cluster.Tests.Instances;

/// <summary>Tests that an application continues exactly after ordinary operations, or is refused before anything is changed.</summary>
public sealed class ContinuationTests
{
    private const string Minutes = "app-minutes-changelog",
        Repartition = "app-words-repartition";

    private static readonly TopicPartition Input = new("in", 0);

    [Fact]
    public Task A_store_is_kept_after_retention_has_passed_its_checkpoint_and_an_instance_without_it_is_refused() =>
        PlayAsync(async kafka =>
        {
            // Kafka Streams and earlier releases create the changelog like this.
            await kafka.CreateTopicAsync(
                Minutes,
                1,
                new Dictionary<string, string> { ["cleanup.policy"] = "compact,delete", ["retention.ms"] = "86460000" }
            );
            Machine one = new(kafka, "one", static app => Write(PerMinute(app).ToStream()));
            await SendAsync(kafka, Enumerable.Repeat(("x", 0), 10));
            await one.Start().UntilAsync(async () => await kafka.LagAsync("app") == 0);
            await one.StopAsync();
            await kafka.Client.Admin.Partitions.DeleteRecordsAsync(
                new Dictionary<TopicPartition, long> { [new(Minutes, 0)] = await kafka.OffsetAsync(Minutes, OffsetSpec.Latest) }
            );
            int before = (await kafka.ReadAllAsync("out")).Count;
            await SendAsync(kafka, [("x", 1)]);
            Mentions(
                await new Machine(kafka, "two", one.Build).Start().FailsAsync<TopologyException>(),
                "start the instance that has run task"
            );
            Assert.Equal("0=11", (await one.Start().OutputAsync("out", before + 1))[^1]);
        });

    [Fact]
    public Task A_fresh_disk_that_is_refused_for_retention_continues_once_the_changelog_has_none() =>
        PlayAsync(async kafka =>
        {
            await kafka.CreateTopicAsync(
                Minutes,
                1,
                new Dictionary<string, string> { ["cleanup.policy"] = "compact,delete", ["retention.ms"] = "86460000" }
            );
            Machine one = new(kafka, "one", static app => Write(PerMinute(app).WhenClosed())) { Options = EachUpdate };
            await SendAsync(kafka, [("x", 0), ("x", 600)]);
            await one.Start().OutputAsync("out", 1);
            await one.StopAsync();
            await kafka.Client.Admin.Partitions.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new(Minutes, 0)] = 1 });
            await SendAsync(kafka, [("x", 601), ("x", 660)]);
            Machine two = new(kafka, "two", one.Build);
            Mentions(await two.Start().FailsAsync<TopologyException>(), "-1 lets any other continue");
            await kafka.Client.Admin.Configs.AlterAsync(
                new ConfigResource(ConfigResourceType.Topic, Minutes),
                [new ConfigChange("retention.ms", ConfigOperation.Set, "-1")]
            );
            Assert.Equal(["0=1", "10=2"], await two.Start().OutputAsync("out", 2));
        });

    [Theory, InlineData(false), InlineData(true)]
    public Task A_fresh_disk_continues_an_old_changelog_whose_deleted_windows_nothing_needs(bool hasFinalResults) =>
        PlayAsync(async kafka =>
        {
            await kafka.CreateTopicAsync(
                Minutes,
                1,
                new Dictionary<string, string> { ["cleanup.policy"] = "compact,delete", ["retention.ms"] = "86460000" }
            );
            Machine one = new(kafka, "one", app => Write(hasFinalResults ? PerMinute(app).WhenClosed() : PerMinute(app).ToStream()))
            {
                Options = EachUpdate,
            };
            await SendAsync(kafka, [("x", 0), ("x", 60), ("x", 600)]);
            int before = (await one.Start().OutputAsync("out", 2)).Length;
            await one.StopAsync();

            // Either the open window is left, or it is gone and gets no further record.
            long start = hasFinalResults ? 1 : await kafka.OffsetAsync(Minutes, OffsetSpec.Latest);
            await kafka.Client.Admin.Partitions.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new(Minutes, 0)] = start });
            await SendAsync(kafka, [("x", 1200)]);
            Machine two = new Machine(kafka, "two", one.Build).Start();
            Assert.Equal(hasFinalResults ? "10=1" : "20=1", (await two.OutputAsync("out", before + 1))[^1]);
            Assert.Equal(!hasFinalResults, two.HasLogged(619));
        });

    [Fact]
    public Task A_replay_of_old_input_purges_its_repartition_topic_and_its_expired_windows() =>
        PlayAsync(async kafka =>
        {
            Machine one = await new Machine(kafka, "one", static app =>
                Write(PerMinute(app, repartition: "words").WhenClosed())
            ).RunAsync();
            for (int step = 0; step < 8; step++)
            {
                await SendAsync(kafka, [("x", 7 * 3600 * step)]);
                await kafka.WaitAsync(1);
            }

            // Each window has an entry and a marker. The first four are more than a day before the last one.
            await kafka.WaitAsync(61);
            Assert.InRange(await kafka.OffsetAsync(Minutes, OffsetSpec.Earliest), 7, 8);
            Assert.Equal(
                await kafka.OffsetAsync(Repartition, OffsetSpec.Latest),
                await kafka.OffsetAsync(Repartition, OffsetSpec.Earliest)
            );
        });

    [Fact]
    public Task A_stop_finishes_the_final_results_that_have_begun_to_leave() =>
        PlayAsync(async kafka =>
        {
            Machine one = null!;
            one = new(kafka, "one", app => Write(
                    PerMinute(app)
                        .WhenClosed()
                        .SelectAsync(
                            async (count, stop) =>
                            {
                                await Task.Delay(TimeSpan.FromMilliseconds(200), one.Service.Time, stop);
                                return count;
                            }
                        )
                ));
            foreach (string key in Keys(40))
                await kafka.ProduceAsync("in", key, "x 0");
            await kafka.ProduceAsync("in", "last", "x 60");
            Assert.InRange((await one.Start().OutputAsync("out", 1)).Length, 1, 20);
            await one.StopAsync();
            Assert.Equal(40, (await kafka.ReadAllAsync("out")).Count);
        });

    [Fact]
    public Task An_application_that_may_not_create_the_changelog_of_replaced_rows_joins_with_the_current_rows() =>
        PlayAsync(async kafka =>
        {
            await kafka.ProduceAsync("names", "x", "Anna");
            await kafka.CreateTopicAsync(Repartition, 1, new Dictionary<string, string> { ["retention.ms"] = "-1" });
            await kafka.CreateTopicAsync("app-names-changelog", 1, new Dictionary<string, string> { ["cleanup.policy"] = "compact" });
            await kafka.SendAsync("a");
            kafka.FailNext(ApiKey.CreateTopics, ErrorCode.TopicAuthorizationFailed);
            Machine one = new(kafka, "one", static app =>
                app.Stream<string, string>("in")
                    .KeyBy(static word => word, "words")
                    .Join(app.Table<string, string>("names"), static (_, name) => name)
                    .To("out")
            );
            Assert.Equal(["x=Anna"], await one.Start().OutputAsync("out", 1));
            Assert.True(one.HasLogged(618));
        });

    [Fact]
    public Task An_application_starts_over_after_the_steps_of_Kafkas_reset_tool() =>
        PlayAsync(async kafka =>
        {
            Machine one = await CountTenAsync(kafka);
            await MoveAsync(kafka, 0);
            IEnumerable<string> topics = (await kafka.Client.Admin.Topics.ListAsync()).Select(static topic => topic.Name);
            await kafka.Client.Admin.Topics.DeleteAsync([
                .. topics.Where(static name => name.Split('-') is ["app", .., "changelog" or "repartition"]),
            ]);
            Assert.Equal(Enumerable.Range(1, 10).Select(static count => $"x={count}"), (await one.Start().OutputAsync("out", 20))[10..]);
        });

    [Fact]
    public Task Without_the_permission_to_create_topics_the_checkpoint_topic_may_be_missing_and_a_changelog_may_not() =>
        PlayAsync(async kafka =>
        {
            Machine one = kafka.Counter("one");
            kafka.FailNext(ApiKey.CreateTopics, ErrorCode.TopicAuthorizationFailed);
            Assert.Matches($"{Changelog}.*1 partitions.*cleanup.policy=compact", await one.Start().FailsAsync<KafkaException>());
            await kafka.CreateTopicAsync(Changelog, 1, new Dictionary<string, string> { ["cleanup.policy"] = "compact" });
            kafka.FailNext(ApiKey.CreateTopics, ErrorCode.TopicAuthorizationFailed);
            await kafka.SendAsync("a", "a");
            Assert.Equal(["a=1", "a=2"], await one.Start().OutputAsync("out", 2));
            Assert.True(one.HasLogged(617));
            Assert.DoesNotContain(await kafka.Client.Admin.Topics.ListAsync(), static topic => topic.Name == Checkpoints);
        });

    [Fact]
    public Task An_application_that_may_not_describe_its_checkpoint_topic_runs_and_is_reset_without_it() =>
        SimulatedKafka.RunAsync(
            seed: 1,
            static async kafka =>
            {
                await kafka.CreateTopicAsync("in");
                await kafka.CreateTopicAsync("out");
                await kafka.Client.Admin.Acls.CreateAsync([
                    new AclEntry(ResourceType.Topic, Checkpoints, "User:other", AclOperation.Write),
                ]);
                await kafka.WaitAsync(1);
                Machine one = await CountTenAsync(kafka);
                Assert.True(one.HasLogged(617));
                await StreamsInstance.ResetAsync(kafka.Client, one.Topology());
                Assert.Equal("x=10", (await one.Start().OutputAsync("out", 20))[^1]);
            },
            new SimulatedKafkaOptions
            {
                Nodes = 1,
                LosesConnections = false,
                Configuration = new Dictionary<string, string>
                {
                    ["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                    ["allow.everyone.if.no.acl.found"] = "true",
                },
            }
        );

    [Fact]
    public Task Forget_does_not_take_a_high_watermark_that_is_briefly_low_for_a_loss() =>
        PlayAsync(static kafka =>
        {
            Machine one = new(kafka, "one", static app => Words(app.Forget("counts")));
            var ends = new ChangelogEnds(new InstanceContext(kafka.Client, one.Topology(), new StreamsOptions(), null));
            Assert.True(Assert.Throws<KafkaException>(() => ends.Check("counts", new(Changelog, 0), end: 5, committed: 10)).IsRetriable);
            return Task.CompletedTask;
        });

    [Theory, InlineData(true), InlineData(false)]
    public Task A_poison_record_is_skipped_by_its_position_or_by_a_moved_offset_and_each_window_closes_once(bool movesOffset) =>
        PlayAsync(async kafka =>
        {
            Machine one = new(kafka, "one", static app => Write(PerMinute(app).WhenClosed())) { MayFail = true };
            await SendAsync(kafka, Enumerable.Range(0, 21).Select(static minute => ("x", 60 * minute)));
            await one.Start().OutputAsync("out", 20);
            await SendAsync(kafka, [("poison", 1201), ("x", 1202), ("x", 1260)]);
            Mentions(await one.FailsAsync<ProcessingException>(), "StreamsOptions.Skip");
            if (movesOffset)
                await MoveAsync(kafka, 22);
            else
                one.Options = new() { Skip = [new(Input, 21)] };
            Assert.Equal(
                Enumerable.Range(0, 21).Select(static minute => $"{minute}={(minute == 20 ? 2 : 1)}"),
                await one.Start().OutputAsync("out", 21)
            );
            Assert.True(one.HasLogged(movesOffset ? 614 : 611));
        });

    [Fact]
    public Task Offsets_that_have_expired_are_taken_from_the_checkpoints() =>
        PlayAsync(async kafka =>
        {
            Machine one = await CountTenAsync(kafka);
            (await kafka.Client.Admin.Groups.DeleteAsync("app")).ThrowIfFailed();
            await ContinuesAsync(kafka, one);
            Assert.True(one.HasLogged(614));
        });

    [Fact]
    public Task An_offset_that_was_moved_back_is_refused_until_it_is_restored() =>
        PlayAsync(async kafka =>
        {
            Machine one = await CountTenAsync(kafka);
            await MoveAsync(kafka, 0);
            Mentions(await one.Start().FailsAsync<TopologyException>(), "move it to 10 again");
            await MoveAsync(kafka, 10);
            await ContinuesAsync(kafka, one);
        });

    [Theory]
    [InlineData(Changelog), InlineData(Repartition), InlineData(Changelog, Repartition), InlineData(Changelog, Repartition, Checkpoints)]
    public Task Deleted_internal_topics_are_refused_before_a_topic_or_a_file_is_changed(params string[] topics) =>
        PlayAsync(async kafka =>
        {
            Machine one = await CountTenAsync(kafka);
            string[] files = Sorted(one.Storage.List());
            await kafka.Client.Admin.Topics.DeleteAsync(topics);
            Mentions(await one.Start().FailsAsync<TopologyException>(), "was deleted");
            Assert.Equal(files, Sorted(one.Storage.List()));
            Assert.DoesNotContain(await kafka.Client.Admin.Topics.ListAsync(), topic => topics.Contains(topic.Name));
        });

    [Theory, InlineData(Changelog, "counts", "x=1"), InlineData(Repartition, "words", "x=11")]
    public Task Forget_accepts_the_loss_of_an_internal_topic(string topic, string name, string next) =>
        PlayAsync(async kafka =>
        {
            Machine one = await CountTenAsync(kafka);
            await kafka.Client.Admin.Topics.DeleteAsync([topic]);
            one.Build = app => Words(app.Forget(name));
            await kafka.SendAsync("a");
            Assert.Equal(next, (await one.Start().OutputAsync("out", 11))[^1]);
            Assert.True(one.HasLogged(615));
        });

    [Fact]
    public Task A_renamed_store_is_refused_while_the_old_version_goes_on() =>
        PlayAsync(async kafka =>
        {
            Machine one = await (await CountTenAsync(kafka)).RunAsync();
            Mentions(
                await new Machine(kafka, "two", static app => Words(app, "renamed")).Start().FailsAsync<TopologyException>(),
                "Forget(\"counts\")"
            );
            Assert.DoesNotContain(await kafka.Client.Admin.Topics.ListAsync(), static topic => topic.Name == "app-renamed-changelog");
            await kafka.SendAsync("a");
            Assert.Equal("x=11", (await one.OutputAsync("out", 11))[^1]);
        });

    [Fact]
    public Task More_input_partitions_need_no_reset_if_the_state_is_behind_a_repartition() =>
        PlayAsync(async kafka =>
        {
            Machine one = await (await CountTenAsync(kafka)).RunAsync();
            await kafka.Client.Admin.Topics.AddPartitionsAsync("in", 3);
            await kafka.ProduceAsync(new ProducerRecord("in", "a"u8.ToArray(), "x"u8.ToArray()) { Partition = 2 });
            Assert.Equal("x=11", (await one.OutputAsync("out", 11))[^1]);
        });

    [Fact]
    public Task An_open_window_outlasts_a_stop_of_days_and_its_changelog_is_purged_by_event_time() =>
        SimulatedKafka.RunAsync(
            seed: 1,
            async kafka =>
            {
                await kafka.CreateTopicAsync("in");
                long start = kafka.Time.GetUtcNow().ToUnixTimeSeconds() / 60 * 60;
                await kafka.ProduceAsync("in", "a", $"x {start}");
                Machine one = new(kafka, "one", static app => Write(PerMinute(app).WhenClosed()));
                await one.Start().UntilAsync(async () => await kafka.LagAsync("app") == 0);
                await one.StopAsync();
                await kafka.StopNodeAsync(1);
                await kafka.AdvanceAsync(TimeSpan.FromDays(2));
                await kafka.StartNodeAsync(1);
                await kafka.AdvanceAsync(TimeSpan.FromMinutes(6));
                Assert.Equal(0, await kafka.OffsetAsync(Minutes, OffsetSpec.Earliest));
                await kafka.ProduceAsync("in", "a", $"x {start}");
                await kafka.ProduceAsync("in", "a", $"x {kafka.Time.GetUtcNow().ToUnixTimeSeconds()}");
                Machine two = new Machine(kafka, "two", one.Build).Start();
                Assert.EndsWith("=2", Assert.Single(await two.OutputAsync("out", 1)), StringComparison.Ordinal);
                await two.UntilAsync(async () => await kafka.OffsetAsync(Minutes, OffsetSpec.Earliest) > 0);
            },
            new SimulatedKafkaOptions
            {
                Nodes = 1,
                LosesConnections = false,
                TimeLimit = TimeSpan.FromDays(3),
            }
        );

    private static void Words(TopologyBuilder app, string store = "counts") =>
        app.Stream<string, string>("in")
            .GroupBy(static word => word, "words")
            .Count(store)
            .ToStream()
            .Select(static count => $"{count}")
            .To("out");

    private static WindowedTable<string, long> PerMinute(TopologyBuilder app, string? repartition = null)
    {
        RecordStream<string, string> input = app.Stream<string, string>("in", time: static value =>
                DateTimeOffset.FromUnixTimeSeconds(long.Parse(value.Split(' ')[1]))
            )
            .Select(static value => value[0] == 'x' ? value : throw new FormatException(value));
        return (repartition is null ? input : input.Repartition(repartition))
            .GroupByKey()
            .Window(Windowing.Tumbling(TimeSpan.FromMinutes(1), TimeSpan.Zero))
            .Count("minutes");
    }

    private static void Write(RecordStream<Windowed<string>, long> counts) =>
        counts.Select(static count => $"{count}").KeyBy(static (window, _) => $"{window.Start.Minute}").To("out");

    // The seconds count from midnight three days ago.
    private static async Task SendAsync(SimulatedKafka kafka, IEnumerable<(string Value, int Seconds)> records)
    {
        long start = ((kafka.Time.GetUtcNow().ToUnixTimeSeconds() / 86_400) - 3) * 86_400;
        foreach ((string value, int seconds) in records)
            await kafka.ProduceAsync("in", "a", $"{value} {start + seconds}");
    }

    private static async Task MoveAsync(SimulatedKafka kafka, long offset) =>
        Assert.Equal(ErrorCode.None, Assert.Single(await kafka.Client.Admin.Groups.AlterOffsetsAsync("app", [new(Input, offset)])).Error);

    private static async Task<Machine> CountTenAsync(SimulatedKafka kafka)
    {
        await kafka.SendAsync(Keys(10));
        Machine one = new(kafka, "one", static app => Words(app)) { Options = EachUpdate };
        await one.Start().OutputAsync("out", 10);
        await one.StopAsync();
        return one;
    }

    private static async Task ContinuesAsync(SimulatedKafka kafka, Machine machine)
    {
        await kafka.SendAsync("a");
        await machine.Start().OutputAsync("out", 11);
        await kafka.WaitAsync(5);
        Assert.Equal(Enumerable.Range(1, 11).Select(static count => $"x={count}"), await machine.OutputAsync("out", 11));
    }
}
