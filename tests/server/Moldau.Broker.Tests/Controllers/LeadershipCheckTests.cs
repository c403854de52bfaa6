using Moldau.Broker.Configuration;
using Moldau.Broker.Controllers;
using Moldau.Broker.Publishing;
using Moldau.Broker.Tests.Node;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Controllers;

public sealed class LeadershipCheckTests : IDisposable
{
    private static readonly TopicPartition Partition = new("t", 0);
    private static readonly LeaderEpoch Epoch = (LeaderEpoch)3;

    private readonly SimulatedWorld world = new(1);
    private readonly MetadataCache metadata = new();
    private readonly List<TaskCompletionSource<long?>> questions = [];
    private readonly LoggedLines log = new();
    private readonly BrokerSession session;
    private readonly LeadershipCheck check;
    private Func<TopicPartition, LeaderEpoch, Task<string?>> askIsr = static (_, _) => Task.FromResult<string?>("this node is no broker");

    public LeadershipCheckTests()
    {
        NodeOptions options = NodeOptions.Parse([new("node.id", "1"), new("log.dirs", "/data"), new("broker.session.timeout.ms", "60000")]);
        session = new BrokerSession(world.Driver.Scheduler.Time, options.Values);
        session.Prolong(world.Driver.Scheduler.Time.GetTimestamp());
        check = new LeadershipCheck(Ask, metadata, session, 1, world.Driver.Scheduler)
        {
            AskIsr = (partition, epoch) => askIsr(partition, epoch),
            Logger = log,
        };
        Publish(9);
    }

    public void Dispose() => world.Dispose();

    [Fact]
    public void Fails_if_the_quorum_does_not_answer() => world.Run(async () => Assert.False(await check.CatchUpAsync(default)));

    [Fact]
    public void Fails_without_a_session_because_earlier_controllers_do_not_ask_the_voters() =>
        world.Run(async () =>
        {
            await world.Driver.Scheduler.Delay(TimeSpan.FromSeconds(31));
            Assert.False(await check.CatchUpAsync(default));
            Assert.Empty(questions);
        });

    [Theory]
    [InlineData(false, "no leader of the KRaft quorum has answered")]
    [InlineData(true, "has not applied the latest metadata")]
    public void Failures_are_logged_once_with_their_cause(bool isAnswered, string cause) =>
        world.Run(async () =>
        {
            Task<bool>[] checks = [check.CatchUpAsync(default), check.CatchUpAsync(default)];
            if (isAnswered)
                await AnswerAsync(0, 11);

            Assert.False(await checks[0] || await checks[1]);
            Assert.Contains(cause, Assert.Single(log.Of(9501)), StringComparison.Ordinal);
        });

    [Fact]
    public void Asks_again_after_a_refusal() =>
        world.Run(async () =>
        {
            Task<bool> checking = check.CatchUpAsync(default);
            await AnswerAsync(0, null);
            await AnswerAsync(1, 10);
            Assert.True(await checking);
        });

    [Fact]
    public void Waits_until_the_committed_metadata_are_published() =>
        world.Run(async () =>
        {
            Task<bool> checking = check.CatchUpAsync(default);
            await AnswerAsync(0, 11);
            Assert.False(checking.IsCompleted);
            Publish(10);
            Assert.True(await checking);
        });

    [Fact]
    public void Checks_that_begin_during_a_round_trip_share_the_next_one() =>
        world.Run(async () =>
        {
            Task<bool> first = check.CatchUpAsync(default);
            await SettleAsync();
            Task<bool>[] later = [check.CatchUpAsync(default), check.CatchUpAsync(default)];
            await AnswerAsync(0, 10);
            Assert.True(await first);
            Assert.DoesNotContain(later, static each => each.IsCompleted);
            await AnswerAsync(1, 10);
            Assert.Equal((true, true, 2), (await later[0], await later[1], questions.Count));
        });

    [Fact]
    public void The_isr_is_not_asked_while_the_quorum_answers() =>
        world.Run(async () =>
        {
            askIsr = static (_, _) => throw new InvalidOperationException("the ISR was asked");
            Task<bool> checking = check.IsLatestAsync(Partition, Epoch, default);
            await AnswerAsync(0, 10);
            // The metadata have no such partition.
            Assert.False(await checking);
        });

    [Theory]
    [InlineData(0)]
    [InlineData(31)]
    public void The_isr_confirms_if_the_quorum_does_not_answer_or_the_session_has_lapsed(int secondsWithoutHeartbeat) =>
        world.Run(async () =>
        {
            askIsr = static (_, _) => Task.FromResult<string?>(null);
            await world.Driver.Scheduler.Delay(TimeSpan.FromSeconds(secondsWithoutHeartbeat));
            Assert.True(await check.IsLatestAsync(Partition, Epoch, default));
            Assert.Empty(log.Of(9501));
        });

    [Fact]
    public void A_quorum_that_is_late_has_no_head_start_until_it_answers() =>
        world.Run(async () =>
        {
            int asked = 0;
            askIsr = (_, _) =>
            {
                asked++;
                return Task.FromResult<string?>(null);
            };
            Assert.True(await check.IsLatestAsync(Partition, Epoch, default));

            Task<bool> next = check.IsLatestAsync(Partition, Epoch, default);
            await SettleAsync();
            Assert.Equal((true, 2), (next.IsCompleted && await next, asked));

            await AnswerAsync(0, 10);
            next = check.IsLatestAsync(Partition, Epoch, default);
            await AnswerAsync(1, 10);
            Assert.Equal((false, 2), (await next, asked));
        });

    [Theory]
    [InlineData(0, "broker 2 is dead")]
    [InlineData(31, "broker 2 is dead")]
    [InlineData(0, null)]
    [InlineData(28, null)]
    public void A_check_that_nobody_confirms_ends_in_time_and_logs_why(int secondsWithoutHeartbeat, string? doubt) =>
        world.Run(async () =>
        {
            askIsr = (_, _) => doubt is null ? new TaskCompletionSource<string?>().Task : Task.FromResult<string?>(doubt);
            await world.Driver.Scheduler.Delay(TimeSpan.FromSeconds(secondsWithoutHeartbeat));
            Task<bool> checking = check.IsLatestAsync(Partition, Epoch, default);
            await world.Driver.Scheduler.Delay(TimeSpan.FromSeconds(6));
            Assert.True(checking.IsCompleted);
            Assert.False(await checking);
            Assert.Contains(doubt ?? "the ISR has not answered in time", Assert.Single(log.Of(9501)), StringComparison.Ordinal);
        });

    private Task<long?> Ask()
    {
        questions.Add(new TaskCompletionSource<long?>(TaskCreationOptions.RunContinuationsAsynchronously));
        return questions[^1].Task;
    }

    private async Task AnswerAsync(int question, long? index)
    {
        await SettleAsync();
        questions[question].SetResult(index);
        await SettleAsync();
    }

    private Task SettleAsync() => world.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(200));

    private void Publish(long offset) => metadata.Publish(new MetadataDelta(metadata.Image).Apply(new MetadataProvenance(offset, 1, 0)));
}
