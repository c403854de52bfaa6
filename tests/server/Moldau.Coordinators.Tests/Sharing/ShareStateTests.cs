using Moldau.Coordinators.Sharing;
using Moldau.Coordinators.Sharing.State;
using Moldau.Protocol;

namespace Moldau.Coordinators.Tests.Sharing;

public sealed class ShareStateTests
{
    private static readonly Uuid Topic = new(1, 2);
    private static readonly SharePartitionKey Key = new("g", Topic, 0);

    [Fact]
    public void A_state_remembers_in_snapshots_that_it_was_written_in_epoch_0_until_a_reset()
    {
        StateDriver driver = Start();
        driver.Ask(new InitializeShareState(Key, 0, 5));
        driver.Ask(new ReadShareState(Key, 0));
        Assert.False(driver.Ask(new SummarizeShareState(Key)).State!.IsOfFirstEpoch);
        for (int start = 6; start < 600; start++)
        {
            driver.Ask(new WriteShareState(Key, 0, 0, start, 0, []));
            Assert.True(driver.Ask(new SummarizeShareState(Key)).State!.IsOfFirstEpoch);
        }

        Assert.NotEqual(0, driver.Ask(new SummarizeShareState(Key)).State!.SnapshotEpoch);
        driver.Ask(new InitializeShareState(Key, 1, 5));
        Assert.False(driver.Ask(new SummarizeShareState(Key)).State!.IsOfFirstEpoch);
    }

    // Apache Kafka leaves such a state if the group was reset, and its leader has not changed since.
    [Fact]
    public void Epoch_0_is_not_confirmed_by_the_writes_of_a_later_leader()
    {
        StateDriver driver = Start();
        driver.Ask(new InitializeShareState(Key, 0, 5));
        driver.Ask(new WriteShareState(Key, 0, 3, 9, 0, []));
        ShareState state = driver.Ask(new SummarizeShareState(Key)).State!;
        Assert.Equal((0, 9, false), (state.LeaderEpoch, state.StartOffset, state.IsOfFirstEpoch));
    }

    [Fact]
    public void A_partition_without_a_state_can_neither_be_read_nor_written()
    {
        StateDriver driver = Start();
        Assert.Equal(ErrorCode.InvalidRequest, driver.Ask(new ReadShareState(Key, 0)).Error);
        Assert.Equal(ErrorCode.InvalidRequest, driver.Ask(Write(0, 0, 1)).Error);
        Assert.Equal(ShareState.None, driver.Ask(new SummarizeShareState(Key)).State);
        Assert.Empty(driver.Log);
    }

    [Fact]
    public void Negative_numbers_are_refused()
    {
        StateDriver driver = Start();
        Assert.Equal(ErrorCode.InvalidRequest, driver.Ask(new InitializeShareState(Key with { Partition = -1 }, 0, 0)).Error);
        Assert.Equal(ErrorCode.InvalidRequest, driver.Ask(new InitializeShareState(Key, -1, 0)).Error);
        Assert.Equal(ErrorCode.None, driver.Ask(new InitializeShareState(Key, 0, 0)).Error);
        Assert.Equal(ErrorCode.InvalidRequest, driver.Ask(new ReadShareState(Key, -1)).Error);
        Assert.Equal(ErrorCode.InvalidRequest, driver.Ask(Write(-1, 0, 0)).Error);
    }

    [Fact]
    public void A_topic_or_partition_has_to_exist()
    {
        StateDriver driver = Start();
        foreach (SharePartitionKey unknown in new[] { Key with { Partition = 3 }, Key with { TopicId = new Uuid(9, 9) } })
        {
            Assert.Equal(ErrorCode.UnknownTopicOrPartition, driver.Ask(new InitializeShareState(unknown, 0, 0)).Error);
            Assert.Equal(ErrorCode.UnknownTopicOrPartition, driver.Ask(new SummarizeShareState(unknown)).Error);
        }
    }

    [Fact]
    public void Earlier_leaders_and_states_are_fenced()
    {
        StateDriver driver = Start();
        driver.Ask(new InitializeShareState(Key, 4, 0));
        driver.Ask(new ReadShareState(Key, 7));
        Assert.Equal(ErrorCode.FencedLeaderEpoch, driver.Ask(new ReadShareState(Key, 6)).Error);
        Assert.Equal(ErrorCode.FencedLeaderEpoch, driver.Ask(Write(4, 6, 1)).Error);
        Assert.Equal(ErrorCode.FencedStateEpoch, driver.Ask(Write(3, 7, 1)).Error);
        Assert.Equal(ErrorCode.FencedStateEpoch, driver.Ask(new InitializeShareState(Key, 3, 0)).Error);
        Assert.Equal(ErrorCode.None, driver.Ask(Write(4, 7, 1)).Error);
        Assert.Equal(ErrorCode.FencedLeaderEpoch, driver.Reload().With(Topic).Ask(new ReadShareState(Key, 6)).Error);
    }

    [Fact]
    public void A_failed_append_changes_nothing()
    {
        StateDriver driver = Start();
        driver.Ask(new InitializeShareState(Key, 0, 5));
        driver.NextAppend = ErrorCode.NotEnoughReplicas;
        Assert.Equal(ErrorCode.CoordinatorNotAvailable, driver.Ask(Write(0, 0, 9)).Error);
        driver.NextAppend = ErrorCode.None;
        Assert.Equal(5, driver.Ask(new SummarizeShareState(Key)).State!.StartOffset);
    }

    [Fact]
    public void Late_writes_move_nothing_back()
    {
        StateDriver driver = Start();
        driver.Ask(new InitializeShareState(Key, 0, 0));
        driver.Ask(Write(0, 0, 10, new DeliveryBatch(12, 15, DeliveryState.Acknowledged, 2)));
        driver.Ask(Write(0, 0, 5, new DeliveryBatch(5, 13, DeliveryState.Available, 1)));
        ShareState state = driver.Ask(new ReadShareState(Key, 0)).State!;
        Assert.Equal(10, state.StartOffset);
        Assert.Equal(
            [new DeliveryBatch(10, 11, DeliveryState.Available, 1), new DeliveryBatch(12, 15, DeliveryState.Acknowledged, 2)],
            state.Batches
        );
    }

    [Fact]
    public void Requests_for_the_same_partition_follow_each_other()
    {
        StateDriver driver = Start(new ShareStateConfig { UpdatesPerSnapshot = 1 });
        driver.Ask([
            new InitializeShareState(Key, 0, 0),
            Write(0, 0, 0, new DeliveryBatch(1, 1, DeliveryState.Acknowledged, 1)),
            Write(0, 0, 0, new DeliveryBatch(3, 3, DeliveryState.Acknowledged, 1)),
            Write(0, 0, 0, new DeliveryBatch(2, 2, DeliveryState.Acknowledged, 1)),
        ]);
        Assert.Equal([new DeliveryBatch(1, 3, DeliveryState.Acknowledged, 1)], driver.Ask(new ReadShareState(Key, 0)).State!.Batches);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    [InlineData(500)]
    public void A_reload_finds_the_same_state(int updatesPerSnapshot)
    {
        StateDriver driver = Start(new ShareStateConfig { UpdatesPerSnapshot = updatesPerSnapshot });
        driver.Ask(new InitializeShareState(Key, 0, 0));
        for (int i = 0; i < 20; i++)
        {
            driver.Ask(Write(0, 0, i, new DeliveryBatch(i + 2, i + 3, (DeliveryState)(i % 2 * 2), (short)(i % 3 + 1))));
            ShareState before = driver.Ask(new SummarizeShareState(Key)).State!,
                after = driver.Reload().With(Topic).Ask(new SummarizeShareState(Key)).State!;
            Assert.Equal(before.Batches, after.Batches);
            Assert.Equal(before with { Batches = [] }, after with { Batches = [] });
        }
    }

    [Fact]
    public void Records_before_the_last_snapshots_are_deleted()
    {
        StateDriver driver = Start(new ShareStateConfig { UpdatesPerSnapshot = 2 });
        SharePartitionKey idle = Key with { Partition = 1 };
        driver.Ask(new InitializeShareState(idle, 0, 3));
        driver.Ask(new InitializeShareState(Key, 0, 0));
        for (int i = 1; i < 10; i++)
        {
            driver.Ask(Write(0, 0, i));
            driver.Advance(60_000);
        }

        // The idle partition has got a new snapshot, without which nothing could be deleted.
        driver.Advance(600_000);
        Assert.InRange(driver.LogStart, 5, driver.Log.Count - 1);
        StateDriver after = driver.Reload().With(Topic);
        Assert.Equal(3, after.Ask(new SummarizeShareState(idle)).State!.StartOffset);
        Assert.Equal(9, after.Ask(new SummarizeShareState(Key)).State!.StartOffset);
    }

    [Fact]
    public void States_are_deleted_by_request_and_with_their_topic()
    {
        StateDriver driver = Start();
        SharePartitionKey other = Key with { Partition = 1 };
        driver.Ask([new InitializeShareState(Key, 0, 0), new InitializeShareState(other, 0, 0)]);
        Assert.Equal(ErrorCode.None, driver.Ask(new DeleteShareState(Key)).Error);
        Assert.Equal(ErrorCode.None, driver.Ask(new DeleteShareState(Key)).Error);
        Assert.Equal(ErrorCode.InvalidRequest, driver.Ask(new ReadShareState(Key, 0)).Error);
        Assert.Equal(ErrorCode.None, driver.Ask(new ReadShareState(other, 0)).Error);
        driver.DeleteTopic(Topic);
        StateDriver after = driver.Reload().With(Topic);
        Assert.Equal(ErrorCode.InvalidRequest, after.Ask(new ReadShareState(other, 0)).Error);
    }

    [Fact]
    public void New_offsets_begin_a_new_state()
    {
        StateDriver driver = Start();
        driver.Ask(new InitializeShareState(Key, 1, ShareState.NotBegun));
        Assert.Equal(-1, driver.Ask(new SummarizeShareState(Key)).State!.CompleteCount);
        driver.Ask(Write(1, 0, 20, new DeliveryBatch(22, 23, DeliveryState.Acknowledged, 1)));
        int records = driver.Log.Count;
        driver.Ask(new InitializeShareState(Key, 2, 10));
        driver.Ask(new InitializeShareState(Key, 2, 10));
        Assert.Equal(records + 1, driver.Log.Count);
        ShareState state = driver.Ask(new ReadShareState(Key, 0)).State!;
        Assert.Equal((2, 10L, 0, 0), (state.StateEpoch, state.StartOffset, state.CompleteCount, state.Batches.Count));
    }

    private static WriteShareState Write(int stateEpoch, int leaderEpoch, long start, params DeliveryBatch[] batches) =>
        new(Key, stateEpoch, leaderEpoch, start, 0, batches);

    private static StateDriver Start(ShareStateConfig? config = null) => new StateDriver(config).With(Topic);
}

internal static class StateDriverExtensions
{
    public static StateDriver With(this StateDriver driver, Uuid topic)
    {
        driver.Topics.SetTopic(new FixedTopic("t", topic, 3));
        return driver;
    }
}
