using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Protocol;
using static Moldau.Streams.Cluster.Tests.Instances.Scenes;

namespace Moldau.Streams.Cluster.Tests.Instances;

/// <summary>Tests commits that fail in each way, in virtual time. Comments name the faults that Kafka Streams had.</summary>
public sealed class ExactlyOnceTests
{
    // KAFKA-7192, KAFKA-9891, KAFKA-10362, KAFKA-20685
    [Theory]
    [InlineData(ApiKey.Produce, ErrorCode.InvalidProducerEpoch)]
    [InlineData(ApiKey.TxnOffsetCommit, ErrorCode.IllegalGeneration)]
    [InlineData(ApiKey.EndTxn, ErrorCode.ProducerFenced)]
    [InlineData(ApiKey.EndTxn, ErrorCode.InvalidTxnState)]
    [InlineData(ApiKey.Produce, ErrorCode.UnknownServerError)]
    [InlineData(ApiKey.TxnOffsetCommit, ErrorCode.UnknownServerError)]
    [InlineData(ApiKey.EndTxn, ErrorCode.UnknownServerError)]
    public Task Aborted_writes_do_not_survive_in_the_store(ApiKey api, ErrorCode error) =>
        PlayAsync(async kafka =>
        {
            Machine one = await kafka.Counter("one", EachUpdate with { CommitInterval = TimeSpan.FromSeconds(5) }).RunAsync();
            await kafka.SendAsync("a");
            await one.OutputAsync("out", 1);
            await kafka.SendAsync("a");
            kafka.FailNext(api, error);
            await kafka.WaitAsync(1);
            Assert.Equal(1, await one.Instance.Query<string, long>("counts").GetValueOrDefaultAsync("a"));
            await one.OutputAsync("out", 2);
            Assert.True(one.HasLogged(601));
            await one.StopAsync();
            await kafka.SendAsync("a");
            Assert.Equal(["a=1", "a=2", "a=3"], await one.Start().OutputAsync("out", 3));
        });

    [Theory]
    [InlineData(ApiKey.FindCoordinator), InlineData(ApiKey.InitProducerId), InlineData(ApiKey.JoinGroup), InlineData(ApiKey.SyncGroup)]
    [InlineData(ApiKey.OffsetFetch), InlineData(ApiKey.ListOffsets), InlineData(ApiKey.Fetch), InlineData(ApiKey.CreateTopics)]
    public Task An_unknown_error_of_a_broker_does_not_end_an_instance_that_starts(ApiKey api) =>
        PlayAsync(async kafka =>
        {
            await kafka.SendAsync("a", "a");
            kafka.FailNext(api, ErrorCode.UnknownServerError, times: 3);
            Machine one = await kafka.Counter("one").RunAsync();
            await kafka.WaitAsync(20);
            Assert.Equal(["a=1", "a=2"], await one.OutputAsync("out", 2));
        });

    [Theory, InlineData(ApiKey.EndTxn), InlineData(ApiKey.TxnOffsetCommit)]
    public Task After_a_commit_without_an_answer_the_task_continues_as_the_cluster_has_decided(ApiKey api) =>
        PlayAsync(async kafka =>
        {
            Machine one = await kafka.Counter("one").RunAsync();
            await kafka.WaitAsync(1);
            kafka.DelayAnswers(TimeSpan.FromMinutes(2), api);
            await kafka.SendAsync("a");
            await one.UntilProblemAsync("go back to their last commit");
            kafka.DelayAnswers(TimeSpan.Zero, api);
            await kafka.SendAsync("a");
            Assert.Equal(["a=1", "a=2"], await one.OutputAsync("out", 2));
            await one.UntilAsync(() => one.Status!.Problems.Count == 0);
        });

    [Fact]
    public Task An_instance_that_is_killed_in_a_transaction_goes_on_at_once_after_its_restart() =>
        PlayAsync(async kafka =>
        {
            Machine one = await kafka.Counter("one").RunAsync();
            await kafka.SendAsync("a");
            await one.OutputAsync("out", 1);
            kafka.DelayAnswers(TimeSpan.FromSeconds(5), ApiKey.TxnOffsetCommit);
            await kafka.SendAsync("a");
            await kafka.WaitAsync(1);
            await one.KillAsync();
            kafka.DelayAnswers(TimeSpan.Zero, ApiKey.TxnOffsetCommit);
            long killedAt = kafka.Time.GetTimestamp();
            Assert.Equal(["a=1", "a=2"], await one.Start().OutputAsync("out", 2));
            // Less than the timeouts of the session and of the transaction.
            Assert.InRange(kafka.Time.GetElapsedTime(killedAt).TotalSeconds, 0, 10);
        });

    // KAFKA-18943
    [Fact]
    public Task The_commit_of_a_revocation_covers_the_tasks_that_stay() => PlayAsync(partitions: 4, test: async kafka =>
        {
            StreamsOptions rarely = EachUpdate with
            {
                CommitInterval = TimeSpan.FromMinutes(9),
                Producer = static options => options with { TransactionTimeout = TimeSpan.FromMinutes(10) },
            };
            Machine one = await kafka.Counter("one", rarely).RunAsync();
            await kafka.SendAsync(Keys(20));
            await kafka.WaitAsync(2);
            Assert.Empty(await kafka.ReadAllAsync("out"));
            Machine two = kafka.Counter("two").Start();
            await two.UntilAsync(() => two.Count(TaskRole.Running) == 2);
            Assert.Equal(CountsOf(Keys(20), 1), Sorted(await two.OutputAsync("out", 0)));
            await one.KillAsync();
            await kafka.SendAsync(Keys(20));
            Assert.Equal(CountsOf(Keys(20), 2), Sorted(await two.OutputAsync("out", 40)));
        });

    // KAFKA-6906
    [Fact]
    public Task Output_of_a_timer_is_committed_without_input_and_not_by_an_instance_that_was_replaced() =>
        PlayAsync(async kafka =>
        {
            Machine one = await new Machine(kafka, "one", Reminds).RunAsync();
            await kafka.SendAsync("a");
            await kafka.WaitUntilIdleAsync("app");
            one.Service.Pause();
            Machine two = new Machine(kafka, "two", Reminds).Start();
            await two.OutputAsync("out", 1);
            one.Service.Resume();
            await kafka.WaitAsync(30);
            Assert.Equal(["a=due"], await two.OutputAsync("out", 1));
        });

    [Fact]
    public Task An_instance_that_was_paused_with_uncommitted_work_cannot_commit_it() =>
        PlayAsync(async kafka =>
        {
            Machine one = await kafka.Counter("one", EachUpdate with { CommitInterval = TimeSpan.FromSeconds(10) }).RunAsync();
            await kafka.SendAsync("a");
            await kafka.WaitAsync(1);
            one.Service.Pause();
            Machine two = kafka.Counter("two").Start();
            await two.OutputAsync("out", 1);
            one.Service.Resume();
            await kafka.WaitAsync(5);
            await two.StopAsync();
            await kafka.SendAsync("a");
            Assert.Equal(["a=1", "a=2"], await one.OutputAsync("out", 2));
        });

    // KAFKA-17635
    [Fact]
    public Task Records_of_a_repartition_topic_are_purged_only_when_their_processing_is_committed() =>
        PlayAsync(async kafka =>
        {
            const string Topic = "app-by-value-repartition";
            var release = new TaskCompletionSource();
            Machine one = await new Machine(kafka, "one", app =>
                app.Stream<string, string>("in")
                    .Select(static (key, _) => key)
                    .Repartition("by-value")
                    .SelectAsync(WaitForRelease)
                    .To("out")
            ).RunAsync();
            await kafka.SendAsync("fast");
            await one.OutputAsync("out", 1);
            await kafka.SendAsync("slow");
            await kafka.WaitAsync(70);
            // The first record and its marker at most.
            Assert.InRange(await kafka.OffsetAsync(Topic, OffsetSpec.Earliest), 0, 2);
            await one.KillAsync();
            release.SetResult();
            Assert.Equal(["fast=fast", "slow=slow"], await one.Start().OutputAsync("out", 2));
            await one.UntilAsync(async () => await kafka.OffsetAsync(Topic, OffsetSpec.Earliest) > 2);

            async Task<string> WaitForRelease(string value, CancellationToken _)
            {
                if (value == "slow")
                    await release.Task;
                return value;
            }
        });

    // KAFKA-7994, KAFKA-20099, KAFKA-7895
    [Fact]
    public Task A_closed_window_stays_closed_after_a_crash() =>
        PlayAsync(async kafka =>
        {
            Machine one = await new Machine(kafka, "one", static app => CountsWindows(app, idle: null)).RunAsync();
            await SendAtAsync(1, 11);
            await one.OutputAsync("out", 1);
            await one.KillAsync(losesPower: true);
            await SendAtAsync(2, 21);
            Assert.Equal(["a=0:1", "a=10:1"], await one.Start().OutputAsync("out", 2));
            Mentions(one.Entries.Single(static entry => entry.Id == 611).Text, "too late");
            var windows = await one
                .Instance.QueryWindows<string, long>("windows")
                .FetchAsync("a", DateTimeOffset.FromUnixTimeSeconds(20), DateTimeOffset.MaxValue);
            Assert.Equal(1, windows.Single().Value);

            async Task SendAtAsync(params int[] seconds)
            {
                foreach (int second in seconds)
                    await kafka.ProduceAsync(
                        new ProducerRecord("in", "a"u8.ToArray(), "x"u8.ToArray())
                        {
                            Timestamp = DateTimeOffset.FromUnixTimeSeconds(second),
                        }
                    );
            }
        });

    [Fact]
    public Task Final_results_that_exceed_the_memory_are_written_once_after_their_commit_has_failed() =>
        PlayAsync(async kafka =>
        {
            string[] keys = Keys(2500);
            await kafka.SendAsync(keys);
            Machine one = await new Machine(kafka, "one", static app =>
                app.Stream<string, string>("in", time: static value => DateTimeOffset.UnixEpoch.AddMinutes(value.Length))
                    .GroupByKey()
                    .Window(Windowing.Tumbling(TimeSpan.FromMinutes(1), TimeSpan.Zero))
                    .Count("counts")
                    .WhenClosed()
                    .KeyBy(static (window, _) => window.Key)
                    .Select(static count => $"{count}")
                    .To("out")
            )
            {
                Options = new() { MemoryBytes = 512 * 1024 },
            }.RunAsync();
            await kafka.WaitUntilIdleAsync("app");
            kafka.FailNext(ApiKey.EndTxn, ErrorCode.InvalidTxnState);
            await kafka.ProduceAsync("in", "last", "later");
            Assert.Equal(CountsOf(keys, 1), Sorted(await one.OutputAsync("out", keys.Length)));
            Assert.True(one.HasLogged(601));
        });

    [Fact]
    public Task The_time_of_a_slow_commit_does_not_close_a_window_whose_records_wait_in_the_topic() =>
        PlayAsync(async kafka =>
        {
            Machine one = await new Machine(kafka, "one", static app => CountsWindows(app, idle: TimeSpan.FromSeconds(5)))
            {
                Options = new() { CommitInterval = TimeSpan.FromSeconds(3) },
            }.RunAsync();
            kafka.DelayAnswers(TimeSpan.FromSeconds(12), ApiKey.EndTxn);
            var record = new ProducerRecord("in", "a"u8.ToArray(), "x"u8.ToArray()) { Timestamp = DateTimeOffset.FromUnixTimeSeconds(9) };
            await kafka.ProduceAsync(record);
            await kafka.WaitAsync(4.5);
            await kafka.ProduceAsync(record);
            kafka.DelayAnswers(TimeSpan.Zero, ApiKey.EndTxn);
            Assert.Equal(["a=0:2"], await one.OutputAsync("out", 1));
        });

    [Fact]
    public Task A_delegate_that_throws_ends_the_instance_and_commits_nothing_of_its_transaction() =>
        PlayAsync(async kafka =>
        {
            await kafka.SendAsync("good", "bad");
            Machine one = new(kafka, "one", static app =>
                app.Stream<string, string>("in").Select(static (key, _) => key == "bad" ? throw new FormatException("no") : key).To("out")
            );
            Mentions(await one.Start().FailsAsync<ProcessingException>(), "offset 1");
            Assert.Equal(StreamsPhase.Failed, one.Status!.Phase);
            Assert.Empty(await kafka.ReadAllAsync("out"));
            Assert.Empty((await kafka.Client.Admin.Groups.DescribeAsync("app")).Members);
        });

    [Theory, InlineData(ProcessingGuarantee.ExactlyOnce), InlineData(ProcessingGuarantee.AtLeastOnce)]
    public Task Output_that_the_broker_refuses_for_good_ends_the_instance_before_its_input_is_committed(ProcessingGuarantee guarantee) =>
        PlayAsync(async kafka =>
        {
            await kafka.SendAsync("a");
            kafka.FailNext(ApiKey.Produce, ErrorCode.TopicAuthorizationFailed);
            Machine one = new(kafka, "one", Copies)
            {
                Options = new() { Guarantee = guarantee },
                MayFail = true,
            };
            await one.Start().UntilAsync(() => !one.IsUp);
            Mentions(Assert.IsAssignableFrom<KafkaException>(one.Failure).Message, "TOPIC_AUTHORIZATION_FAILED");
            Assert.Equal(["a=x"], await one.Start().OutputAsync("out", 1));
            Assert.Equal(guarantee == ProcessingGuarantee.ExactlyOnce, (await kafka.Client.Admin.Transactions.ListAsync()).Count > 0);
        });

    [Theory, InlineData(ProcessingGuarantee.ExactlyOnce), InlineData(ProcessingGuarantee.AtLeastOnce)]
    public Task A_crash_between_the_parts_of_a_join_loses_no_pair(ProcessingGuarantee guarantee) =>
        PlayAsync(async kafka =>
        {
            string[] partners = Keys(40);
            await kafka.CreateTopicAsync("partners");
            foreach (string partner in partners)
                await kafka.ProduceAsync("partners", "a", partner);
            Machine one = await new Machine(kafka, "one", JoinsSlowly)
            {
                Options = new() { Guarantee = guarantee, CommitInterval = TimeSpan.FromSeconds(1) },
            }.RunAsync();
            await kafka.WaitUntilIdleAsync("app");
            await kafka.SendAsync("a");
            await kafka.WaitAsync(3.5);
            await one.KillAsync();
            one.Start();
            await kafka.WaitAsync(40);
            string[] output = await one.OutputAsync("out", 0);
            IEnumerable<string> pairs = guarantee == ProcessingGuarantee.ExactlyOnce ? output : output.Distinct();
            Assert.Equal(partners.Select(static partner => $"a={partner}"), pairs);

            void JoinsSlowly(TopologyBuilder app) =>
                app.Stream<string, string>("in")
                    .Join(app.Stream<string, string>("partners"), Windowing.Within(TimeSpan.FromHours(1), default), static (_, b) => b, "j")
                    .SelectAsync(CallAsync, parallel: 1)
                    .To("out");

            async Task<string> CallAsync(string value, CancellationToken stop)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(200), kafka.Time, stop);
                return value;
            }
        });

    private static void Reminds(TopologyBuilder app) =>
        app.Stream<string, string>("in")
            .Process<string, string>(
                "reminders",
                static (_, context) => context.SetTimer(context.WallTime.AddSeconds(10), TimerKind.WallTime),
                static context => context.Emit("due")
            )
            .To("out");

    private static void CountsWindows(TopologyBuilder app, TimeSpan? idle) =>
        app.Stream<string, string>("in")
            .GroupByKey()
            .Window(Windowing.Tumbling(TimeSpan.FromSeconds(10), TimeSpan.Zero))
            .Count("windows")
            .WhenClosed(idle)
            .Select(static (window, count) => $"{window.Start.ToUnixTimeSeconds()}:{count}")
            .KeyBy(static (window, _) => window.Key)
            .To("out");
}
