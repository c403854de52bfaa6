using Moldau.Insight;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Tests.Transactions;

public sealed class TransactionEventTests
{
    private readonly TransactionDriver driver = new(transactionVersion: 2);

    public TransactionEventTests()
    {
        InitProducerIdResponse producer = driver.Init("pay", timeoutMs: 60_000);
        driver.Add("pay", producer, new TopicPartition("t", 2), new TopicPartition("t", 0));
    }

    [Fact]
    public void A_transaction_that_ends_and_a_producer_that_restarts_are_no_events()
    {
        driver.End("pay", 100, 0, committed: true);
        driver.Init("pay");
        driver.Advance(120_000);
        Assert.Empty(driver.Events);
    }

    [Fact]
    public void A_timeout_names_the_producer_the_partitions_and_the_setting()
    {
        driver.Advance(120_000);
        Assert.Equal(
            "Transaction pay (producer 100, epoch 0) on t-0, t-2 is aborted after 70000 ms (transaction.timeout.ms=60000)",
            Assert.Single(driver.Events).ToString()
        );
    }

    [Fact]
    public void A_producer_is_fenced_by_another_and_not_by_itself()
    {
        driver.Init("pay");
        Assert.Same(EventCatalog.ProducerFenced, Assert.Single(driver.Events).Kind);

        InitProducerIdResponse next = driver.Init("pay");
        driver.Add("pay", next, new TopicPartition("t", 0));
        Assert.Equal((short)ErrorCode.ConcurrentTransactions, driver.Init("pay", next.ProducerId, next.ProducerEpoch).ErrorCode);
        Assert.Single(driver.Events);
    }

    [Fact]
    public void A_marker_is_reported_when_it_keeps_failing_and_not_with_each_attempt()
    {
        driver.WritesMarkers = false;
        driver.End("pay", 100, 0, committed: true);
        for (int i = 0; i < 200; i++)
        {
            driver.AnswerMarkers(ErrorCode.NotEnoughReplicas);
            driver.Advance(100);
        }

        Assert.Equal(
            "Transaction pay (producer 100, epoch 1) cannot end for 15000 ms: its marker for t-0, t-2 fails with NOT_ENOUGH_REPLICAS",
            Assert.Single(driver.Events).ToString()
        );
    }

    [Fact]
    public void A_completion_that_cannot_be_written_is_counted_until_it_is()
    {
        driver.WritesMarkers = false;
        driver.End("pay", 100, 0, committed: true);
        driver.AppendError = ErrorCode.NotEnoughReplicas;
        driver.AnswerMarkers();
        Assert.Equal(1, driver.Shard.UnwrittenCompletions);

        driver.AppendError = ErrorCode.None;
        driver.Advance(100);
        Assert.Equal((0, "CompleteCommit"), (driver.Shard.UnwrittenCompletions, driver.StateOf("pay")));
    }

    [Fact]
    public void Markers_without_a_leader_are_counted_until_there_is_one()
    {
        driver.Topics.SetLeaders(false);
        driver.End("pay", 100, 0, committed: true);
        driver.Advance(15_000);
        Assert.Equal(1, driver.Shard.MarkersWithoutLeader);
        Assert.Equal("LEADER_NOT_AVAILABLE", Assert.Single(driver.Events).Fields[EventField.Error]);

        driver.Topics.SetLeaders(true);
        driver.Advance(100);
        Assert.Equal((0, 0), (driver.Shard.MarkersWithoutLeader, driver.Shard.UnwrittenCompletions));
    }
}
