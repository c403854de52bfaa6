using Moldau.Coordinators.Runtime;
using Moldau.Coordinators.Transactions;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Tests.Transactions;

/// <summary>Tests the transaction coordinator in both protocols: with one epoch for all transactions (0), and with one for each (2).</summary>
public sealed class TransactionShardTests
{
    private const short SharedEpoch = 0,
        OwnEpochs = 2,
        LastEpoch = short.MaxValue - 1;
    private static readonly TopicPartition First = new("t", 0),
        Second = new("t", 1);

    [Theory]
    [InlineData(SharedEpoch, true)]
    [InlineData(SharedEpoch, false)]
    [InlineData(OwnEpochs, true)]
    [InlineData(OwnEpochs, false)]
    public void A_transaction_gets_a_marker_in_each_partition(short version, bool committed)
    {
        var driver = new TransactionDriver(version);
        InitProducerIdResponse producer = driver.Init("a");
        Assert.Equal((0, 100L, 0), Of(producer));
        Assert.Equal(ErrorCode.None, driver.Add("a", producer, First, Second));
        EndTxnResponse ended = driver.End("a", 100, 0, committed);
        Assert.Equal(version == OwnEpochs ? (0, 100L, 1) : (0, -1L, -1), Of(ended));
        TransactionEnd marker = Assert.Single(driver.Markers).End;
        Assert.Equal((committed, version == OwnEpochs ? 1 : 0, version), (marker.IsCommitted, marker.Epoch, marker.Version));
        Assert.Equal([First, Second], driver.Markers[0].Partitions);
        Assert.Equal(committed ? "CompleteCommit" : "CompleteAbort", driver.StateOf("a"));
    }

    [Theory]
    [InlineData(SharedEpoch)]
    [InlineData(OwnEpochs)]
    public void Markers_wait_for_the_commit_of_the_decision_and_its_successor_sends_them(short version)
    {
        var driver = new TransactionDriver(version);
        driver.Add("a", driver.Init("a"), First);
        driver.CommitsAtOnce = false;
        ReplyToken end = driver.Begin((shard, now, token) => driver.End(shard, now, token, "a", 100, 0, committed: true));
        Assert.Empty(driver.Markers);
        driver.Reload();
        Assert.Empty(driver.Markers);
        driver.Commit();
        Assert.Equal((true, 2), (Assert.Single(driver.Markers).End.IsCommitted, driver.Markers[0].End.CoordinatorEpoch));
        Assert.False(driver.IsAnswered(end));
        driver.Commit();
        Assert.Equal("CompleteCommit", driver.StateOf("a"));
    }

    [Theory]
    [InlineData(SharedEpoch)]
    [InlineData(OwnEpochs)]
    public void Markers_are_repeated_until_every_partition_has_them(short version)
    {
        var driver = new TransactionDriver(version) { WritesMarkers = false };
        driver.Add("a", driver.Init("a"), First);
        driver.End("a", 100, 0, committed: false);
        driver.AnswerMarkers(ErrorCode.NotLeaderOrFollower);
        Assert.Equal("PrepareAbort", driver.StateOf("a"));
        Assert.Equal("t", Assert.Single(driver.Describe("a").Topics).Topic);
        driver.Advance(1_000);
        Assert.Equal(2, driver.Markers.Count);
        driver.AnswerMarkers();
        Assert.Equal("CompleteAbort", driver.StateOf("a"));
    }

    // KAFKA-19999.
    [Fact]
    public void A_marker_that_is_refused_for_its_epoch_does_not_hold_up_the_transaction()
    {
        var driver = new TransactionDriver(OwnEpochs) { WritesMarkers = false };
        driver.Add("a", driver.Init("a"), First);
        driver.End("a", 100, 0, committed: true);
        driver.AnswerMarkers(ErrorCode.InvalidProducerEpoch);
        Assert.Equal("CompleteCommit", driver.StateOf("a"));
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(1, 1)]
    [InlineData(2, 1)]
    public void The_feature_level_decides_the_version_of_records(short level, short expected)
    {
        var request = new InitProducerIdRequest { TransactionalId = "a", TransactionTimeoutMs = 60_000 };
        List<CoordinatorRecord> records = [];
        var driver = new TransactionDriver(level);
        driver.Begin(
            (shard, now, token) =>
            {
                CoordinatorResult result = shard.InitProducerId(now, request, token);
                records.AddRange(result.Records);
                return result;
            }
        );
        Assert.Equal(expected, Assert.Single(records).ValueVersion);
    }

    [Fact]
    public void Partitions_that_were_deleted_need_no_marker()
    {
        var driver = new TransactionDriver(SharedEpoch);
        driver.Topics.SetTopic("gone", 1);
        driver.Topics.SetTopic("smaller", 6);
        driver.Add("a", driver.Init("a"), First, new TopicPartition("gone", 0), new TopicPartition("smaller", 5));
        driver.Topics.DeleteTopic("gone");
        driver.Topics.SetTopic("smaller", 3);
        driver.End("a", 100, 0, committed: false);
        Assert.Equal([First], Assert.Single(driver.Markers).Partitions);
        Assert.Equal("CompleteAbort", driver.StateOf("a"));
    }

    // KAFKA-18464.
    [Fact]
    public void The_next_transaction_has_to_wait_while_markers_are_written()
    {
        var driver = new TransactionDriver(OwnEpochs) { WritesMarkers = false };
        driver.Add("a", driver.Init("a"), First);
        EndTxnResponse ended = driver.End("a", 100, 0, committed: true);
        Assert.Equal(ErrorCode.ConcurrentTransactions, driver.Add("a", ended.ProducerId, ended.ProducerEpoch, First));
        Assert.Equal(ErrorCode.ConcurrentTransactions, (ErrorCode)driver.End("a", 100, ended.ProducerEpoch, committed: false).ErrorCode);
        Assert.Equal(ErrorCode.ConcurrentTransactions, (ErrorCode)driver.Init("a").ErrorCode);
        driver.AnswerMarkers();
        Assert.Equal(ErrorCode.None, driver.Add("a", ended.ProducerId, ended.ProducerEpoch, First));
    }

    [Fact]
    public void A_wait_ends_when_the_markers_are_written_and_the_next_one_when_that_is_committed()
    {
        TransactionDriver driver = Deciding();
        ReplyToken first = Await(driver);
        driver.Commit();
        Assert.False(driver.IsAnswered(first));

        driver.CommitsAtOnce = false;
        driver.AnswerMarkers();
        ReplyToken second = Await(driver);
        Assert.Equal((true, null), (driver.Find(first), driver.Find(second)));
        driver.Commit();
        Assert.Equal((true, true), (driver.Find(second), driver.Find(Await(driver))));
    }

    [Fact]
    public void Requests_wait_for_a_stuck_transaction_only_shortly_after_its_decision()
    {
        TransactionDriver driver = Deciding();
        driver.Advance(60);
        ReplyToken waiting = Await(driver);
        driver.Advance(39);
        Assert.False(driver.IsAnswered(waiting));
        driver.Advance(1);
        Assert.Equal((false, false), (driver.Find(waiting), driver.Find(Await(driver))));
    }

    [Fact]
    public void An_unloaded_shard_ends_its_waits()
    {
        TransactionDriver driver = Deciding();
        ReplyToken waiting = Await(driver);
        driver.Begin(static (shard, now, _) => shard.OnUnloaded(now));
        Assert.Equal(false, driver.Find(waiting));
    }

    [Fact]
    public void A_transaction_with_two_phase_commit_has_no_timeout()
    {
        var driver = new TransactionDriver(OwnEpochs, new TransactionConfig { AllowsTwoPhaseCommit = true });
        InitProducerIdResponse producer = driver.Init(
            new InitProducerIdRequest
            {
                TransactionalId = "a",
                TransactionTimeoutMs = 0,
                Enable2Pc = true,
            }
        );
        Assert.Equal((0, 100L, 0), Of(producer));
        driver.Add("a", producer, First);
        driver.Advance(24 * 60 * 60 * 1000);
        Assert.Equal("Ongoing", driver.StateOf("a"));
        Assert.Equal(int.MaxValue, driver.Describe("a").TransactionTimeoutMs);
    }

    [Theory]
    [InlineData(false, true, false, ErrorCode.TransactionalIdAuthorizationFailed)]
    [InlineData(true, true, true, ErrorCode.UnsupportedVersion)]
    [InlineData(false, false, true, ErrorCode.UnsupportedVersion)]
    public void Two_phase_commit_is_refused(bool isAllowed, bool isWanted, bool keepsPrepared, ErrorCode expected)
    {
        var driver = new TransactionDriver(OwnEpochs, new TransactionConfig { AllowsTwoPhaseCommit = isAllowed });
        var request = new InitProducerIdRequest
        {
            TransactionalId = "a",
            TransactionTimeoutMs = 1000,
            Enable2Pc = isWanted,
            KeepPreparedTxn = keepsPrepared,
        };
        Assert.Equal(((int)expected, -1L, -1), Of(driver.Init(request)));
    }

    // KAFKA-18660.
    [Fact]
    public void After_the_last_epoch_a_producer_gets_another_id()
    {
        var driver = new TransactionDriver(OwnEpochs) { WritesMarkers = false };
        Exhaust(driver);
        Assert.Equal(ErrorCode.None, driver.Add("a", 100, LastEpoch, First));
        EndTxnResponse ended = driver.End("a", 100, LastEpoch, committed: true);
        Assert.Equal((0, 101L, 0), Of(ended));
        Assert.Equal(short.MaxValue, driver.Markers[^1].End.Epoch);

        // The producer has its new id already, and must not be refused for it.
        Assert.Equal(ErrorCode.ConcurrentTransactions, driver.Add("a", 101, 0, First));
        driver.AnswerMarkers();
        EndTxnResponse repeated = driver.End("a", 100, LastEpoch, committed: true);
        Assert.Equal((0, 101L, 0), Of(repeated));
        Assert.Equal(ErrorCode.None, driver.Add("a", 101, 0, First));
    }

    // KAFKA-19367.
    [Theory]
    [InlineData(SharedEpoch, 0)]
    [InlineData(OwnEpochs, 1)]
    public void A_new_producer_aborts_a_transaction_at_the_last_epoch_without_an_overflow(short version, int epoch)
    {
        var driver = new TransactionDriver(version);
        Exhaust(driver);
        driver.Add("a", 100, LastEpoch, First);
        Assert.Equal(ErrorCode.ConcurrentTransactions, (ErrorCode)driver.Init("a").ErrorCode);
        TransactionEnd marker = Assert.Single(driver.Markers).End;
        Assert.Equal((false, short.MaxValue), (marker.IsCommitted, marker.Epoch));
        Assert.Equal((0, 101L, epoch), Of(driver.Init("a")));
    }

    // KAFKA-20090.
    [Fact]
    public void A_timeout_at_the_last_epoch_does_not_block_the_id()
    {
        var driver = new TransactionDriver(OwnEpochs);
        Exhaust(driver);
        driver.Add("a", 100, LastEpoch, First);
        driver.Advance(100_000);
        Assert.Equal(("CompleteAbort", 101L), (driver.StateOf("a"), driver.Describe("a").ProducerId));
        Assert.Equal((0, 101L, 1), Of(driver.Init("a")));
    }

    [Fact]
    public void A_timeout_at_the_last_shared_epoch_fences_the_producer_and_does_not_block_the_id()
    {
        var driver = new TransactionDriver(SharedEpoch);
        Exhaust(driver);
        driver.Add("a", 100, LastEpoch, First);
        driver.Advance(100_000);
        Assert.Equal(short.MaxValue, Assert.Single(driver.Markers).End.Epoch);
        Assert.Equal(ErrorCode.ProducerFenced, (ErrorCode)driver.End("a", 100, LastEpoch, committed: true).ErrorCode);
        Assert.Equal((0, 101L, 0), Of(driver.Init("a")));
    }

    // KAFKA-20090.
    [Fact]
    public void A_late_EndTxn_after_a_timeout_at_the_last_epoch_can_only_abort()
    {
        var driver = new TransactionDriver(OwnEpochs);
        Exhaust(driver);
        driver.Add("a", 100, LastEpoch, First);
        driver.Advance(100_000);
        Assert.Equal(ErrorCode.InvalidTxnState, (ErrorCode)driver.End("a", 100, LastEpoch, committed: true).ErrorCode);
        Assert.Equal((0, 101L, 0), Of(driver.End("a", 100, LastEpoch, committed: false)));
        Assert.False(Assert.Single(driver.Markers).End.IsCommitted);
        Assert.Equal(ErrorCode.None, driver.Add("a", 101, 0, First));
    }

    // KAFKA-20310.
    [Fact]
    public void The_next_coordinator_completes_the_change_of_id_after_the_last_epoch()
    {
        var driver = new TransactionDriver(OwnEpochs) { WritesMarkers = false };
        Exhaust(driver);
        driver.Add("a", 100, LastEpoch, First);
        Assert.Equal((0, 101L, 0), Of(driver.End("a", 100, LastEpoch, committed: true)));
        driver.Reload();
        Assert.Equal(2, driver.Markers.Count);
        Assert.Equal((new ProducerId(100), short.MaxValue), (driver.Markers[1].End.Producer, driver.Markers[1].End.Epoch));
        driver.AnswerMarkers();
        driver.Reload();
        Assert.Equal((0, 101L, 0), Of(driver.End("a", 100, LastEpoch, committed: true)));
        Assert.Equal(ErrorCode.None, driver.Add("a", 101, 0, First));
    }

    // KAFKA-18464.
    [Fact]
    public void An_abort_without_records_after_a_commit_does_not_fence_its_producer()
    {
        var driver = new TransactionDriver(OwnEpochs);
        driver.Add("a", driver.Init("a"), First);
        Assert.Equal((0, 100L, 1), Of(driver.End("a", 100, 0, committed: true)));
        Assert.Equal((0, 100L, 2), Of(driver.End("a", 100, 1, committed: false)));

        // The producer has missed the answer.
        Assert.Equal((0, 100L, 2), Of(driver.End("a", 100, 1, committed: false)));
        Assert.True(Assert.Single(driver.Markers).End.IsCommitted);
        Assert.Equal(ErrorCode.None, driver.Add("a", 100, 2, First));
    }

    // KAFKA-18227.
    [Theory]
    [InlineData(SharedEpoch, 0)]
    [InlineData(OwnEpochs, 1)]
    public void A_transaction_during_which_the_version_rises_ends_in_the_protocol_of_its_EndTxn(short clientVersion, short epoch)
    {
        var driver = new TransactionDriver(SharedEpoch);
        driver.Add("a", driver.Init("a"), First);
        driver.Topics.TransactionVersion = OwnEpochs;
        var request = new EndTxnRequest
        {
            TransactionalId = "a",
            ProducerId = 100,
            ProducerEpoch = 0,
            Committed = true,
        };
        EndTxnResponse ended = driver.Ask<EndTxnResponse>((shard, now, token) => shard.EndTransaction(now, request, clientVersion, token));
        Assert.Equal(ErrorCode.None, (ErrorCode)ended.ErrorCode);
        TransactionEnd marker = Assert.Single(driver.Markers).End;
        Assert.Equal((true, epoch, clientVersion), (marker.IsCommitted, marker.Epoch, marker.Version));
        Assert.Equal(ErrorCode.None, driver.Add("a", 100, epoch, First));
    }

    [Fact]
    public void Markers_keep_the_protocol_of_their_decision_when_the_version_rises()
    {
        var driver = new TransactionDriver(SharedEpoch) { WritesMarkers = false };
        driver.Add("a", driver.Init("a"), First);
        driver.End("a", 100, 0, committed: true);
        driver.Topics.TransactionVersion = OwnEpochs;
        driver.Reload();
        Assert.Equal(2, driver.Markers.Count);
        Assert.Equal(((short)0, SharedEpoch), (driver.Markers[1].End.Epoch, driver.Markers[1].End.Version));
        driver.AnswerMarkers();
        Assert.Equal(("CompleteCommit", (short)0), (driver.StateOf("a"), driver.Describe("a").ProducerEpoch));
    }

    [Fact]
    public void A_timeout_after_the_version_has_risen_raises_the_epoch_once()
    {
        var driver = new TransactionDriver(SharedEpoch);
        driver.Add("a", driver.Init("a"), First);
        driver.Topics.TransactionVersion = OwnEpochs;
        driver.Advance(100_000);
        TransactionEnd marker = Assert.Single(driver.Markers).End;
        Assert.Equal((false, (short)1, OwnEpochs), (marker.IsCommitted, marker.Epoch, marker.Version));
        Assert.Equal(ErrorCode.ProducerFenced, driver.Add("a", 100, 0, First));
    }

    [Theory]
    [InlineData(SharedEpoch, true)]
    [InlineData(OwnEpochs, true)]
    [InlineData(OwnEpochs, false)]
    public void A_transaction_that_began_in_the_future_of_its_coordinator_has_its_timeout_from_now(short version, bool isAbandoned)
    {
        var driver = new TransactionDriver(version);
        InitProducerIdResponse producer = driver.Init("a", timeoutMs: 20_000);
        driver.Add("a", producer, First);
        driver.Advance(-900_000);
        driver.Reload();
        driver.Advance(25_000);
        Assert.Equal("Ongoing", driver.StateOf("a"));
        if (!isAbandoned)
            Assert.Equal(0, driver.End("a", producer.ProducerId, producer.ProducerEpoch, committed: true).ErrorCode);
        // The next coordinator does not begin to count again.
        driver.Reload();
        driver.Advance(15_000);
        Assert.Equal(isAbandoned ? "CompleteAbort" : "CompleteCommit", driver.StateOf("a"));
    }

    [Theory]
    [InlineData(SharedEpoch)]
    [InlineData(OwnEpochs)]
    public void A_transaction_that_takes_too_long_is_aborted_and_its_producer_fenced(short version)
    {
        var driver = new TransactionDriver(version);
        driver.Add("a", driver.Init("a", timeoutMs: 20_000), First);
        driver.Advance(15_000);
        Assert.Equal("Ongoing", driver.StateOf("a"));
        driver.Advance(20_000);
        Assert.Equal(("CompleteAbort", (short)1), (driver.StateOf("a"), driver.Describe("a").ProducerEpoch));
        Assert.Equal((short)1, Assert.Single(driver.Markers).End.Epoch);
        Assert.Equal(ErrorCode.ProducerFenced, driver.Add("a", 100, 0, First));
    }

    [Theory]
    [InlineData(SharedEpoch)]
    [InlineData(OwnEpochs)]
    public void A_new_producer_fences_the_one_before(short version)
    {
        var driver = new TransactionDriver(version);
        driver.Add("a", driver.Init("a"), First);
        Assert.Equal(ErrorCode.ConcurrentTransactions, (ErrorCode)driver.Init("a").ErrorCode);
        Assert.False(Assert.Single(driver.Markers).End.IsCommitted);
        Assert.Equal((0, 100L, 2), Of(driver.Init("a")));
        Assert.Equal(ErrorCode.ProducerFenced, driver.Add("a", 100, 0, First));
        Assert.Equal(ErrorCode.ProducerFenced, (ErrorCode)driver.End("a", 100, 0, committed: true).ErrorCode);
    }

    [Fact]
    public void A_repeated_InitProducerId_returns_the_same_epoch()
    {
        var driver = new TransactionDriver(SharedEpoch);
        driver.Init("a");
        Assert.Equal(1, driver.Init("a", 100, 0).ProducerEpoch);
        Assert.Equal(1, driver.Init("a", 100, 0).ProducerEpoch);
        Assert.Equal(2, driver.Init("a").ProducerEpoch);
        Assert.Equal(ErrorCode.ProducerFenced, (ErrorCode)driver.Init("a", 100, 1).ErrorCode);
    }

    [Theory]
    [InlineData(SharedEpoch)]
    [InlineData(OwnEpochs)]
    public void An_InitProducerId_is_repeated_after_transactions_of_both_protocols(short versionOfBeginning)
    {
        var driver = new TransactionDriver(OwnEpochs);
        driver.Add("a", driver.Init("a"), First);
        Assert.Equal((0, 100L, 1), Of(driver.End("a", 100, 0, committed: true)));
        driver.Topics.TransactionVersion = versionOfBeginning;
        driver.Add("a", 100, 1, First);
        driver.Topics.TransactionVersion = SharedEpoch;
        driver.End("a", 100, 1, committed: true);
        Assert.Equal((0, 100L, 1), Of(driver.Init("a", 100, 0)));
    }

    [Theory]
    [InlineData(SharedEpoch, true, 0, ErrorCode.None)]
    [InlineData(SharedEpoch, false, 0, ErrorCode.InvalidTxnState)]
    [InlineData(OwnEpochs, true, 0, ErrorCode.None)]
    [InlineData(OwnEpochs, false, 0, ErrorCode.InvalidTxnState)]
    [InlineData(OwnEpochs, true, 1, ErrorCode.InvalidTxnState)]
    [InlineData(OwnEpochs, false, 1, ErrorCode.None)]
    public void EndTxn_after_a_commit(short version, bool committed, short epoch, ErrorCode expected)
    {
        var driver = new TransactionDriver(version);
        driver.Add("a", driver.Init("a"), First);
        driver.End("a", 100, 0, committed: true);
        Assert.Equal(expected, (ErrorCode)driver.End("a", 100, epoch, committed).ErrorCode);
    }

    [Fact]
    public void Requests_of_unknown_producers_are_refused()
    {
        var driver = new TransactionDriver(OwnEpochs);
        Assert.Equal(ErrorCode.InvalidProducerIdMapping, driver.Add("a", 100, 0, First));
        Assert.Equal(ErrorCode.InvalidProducerIdMapping, (ErrorCode)driver.End("a", 100, 0, committed: true).ErrorCode);
        Assert.Equal(ErrorCode.InvalidTransactionTimeout, (ErrorCode)driver.Init("a", timeoutMs: 0).ErrorCode);
        Assert.Equal(ErrorCode.TransactionalIdNotFound, (ErrorCode)driver.Describe("a").ErrorCode);
        driver.NextProducerId = -1;
        Assert.Equal(ErrorCode.CoordinatorLoadInProgress, (ErrorCode)driver.Init("a").ErrorCode);
    }

    [Fact]
    public void An_unused_id_expires()
    {
        var driver = new TransactionDriver(OwnEpochs);
        driver.Init("a");
        driver.Add("b", driver.Init("b", timeoutMs: 900_000), First);
        driver.Advance(8L * 24 * 60 * 60 * 1000);
        Assert.Equal(ErrorCode.TransactionalIdNotFound, (ErrorCode)driver.Describe("a").ErrorCode);
        driver.Reload();
        Assert.Equal(ErrorCode.TransactionalIdNotFound, (ErrorCode)driver.Describe("a").ErrorCode);
    }

    private static (int Error, long Producer, int Epoch) Of(InitProducerIdResponse answer) =>
        (answer.ErrorCode, answer.ProducerId, answer.ProducerEpoch);

    private static (int Error, long Producer, int Epoch) Of(EndTxnResponse answer) =>
        (answer.ErrorCode, answer.ProducerId, answer.ProducerEpoch);

    private static void Exhaust(TransactionDriver driver)
    {
        driver.Init("a");
        for (int epoch = 1; epoch <= LastEpoch; epoch++)
            Assert.Equal(epoch, driver.Init("a").ProducerEpoch);
    }

    private static TransactionDriver Deciding()
    {
        var driver = new TransactionDriver(OwnEpochs) { WritesMarkers = false };
        driver.Add("a", driver.Init("a"), First);
        driver.End("a", 100, 0, committed: true);
        return driver;
    }

    private static ReplyToken Await(TransactionDriver driver) =>
        driver.Begin(static (shard, now, token) => shard.AwaitProgress(now, "a", token));
}
