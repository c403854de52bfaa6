using Moldau.Coordinators.Runtime;
using Moldau.Coordinators.Transactions;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Tests.Transactions;

/// <summary>Tests requests that arrive while a record of their transactional id waits for its commit.</summary>
public sealed class UncommittedStateTests
{
    private const short SharedEpoch = 0,
        OwnEpochs = 2;
    private static readonly TopicPartition First = new("t", 0),
        Second = new("t", 1);
    private static readonly TransactionOwner Owner = new("a", new ProducerId(100), 0);

    [Theory]
    [InlineData(SharedEpoch)]
    [InlineData(OwnEpochs)]
    public void A_repeated_InitProducerId_is_not_fenced_by_its_own_record(short version)
    {
        TransactionDriver driver = Initialized(version);
        BeginInit(driver, 100, 0);
        Assert.Equal(ErrorCode.ConcurrentTransactions, (ErrorCode)driver.Init("a", 100, 0).ErrorCode);
        // The shard learns of a commit before it completes the write.
        driver.ReportCommit();
        Assert.Equal(ErrorCode.ConcurrentTransactions, (ErrorCode)driver.Init("a", 100, 0).ErrorCode);
        driver.CommitsAtOnce = true;
        driver.Commit();
        InitProducerIdResponse repeated = driver.Init("a", 100, 0);
        Assert.Equal((ErrorCode.None, 1), ((ErrorCode)repeated.ErrorCode, (int)repeated.ProducerEpoch));
    }

    [Theory]
    [InlineData(SharedEpoch, false)]
    [InlineData(OwnEpochs, false)]
    [InlineData(OwnEpochs, true)]
    public void A_producer_is_fenced_only_when_its_successor_is_committed(short version, bool reloads)
    {
        TransactionDriver driver = Initialized(version);
        BeginInit(driver, -1, -1);
        if (reloads)
            driver.Reload();
        Assert.All(Answers(), static error => Assert.Equal(ErrorCode.ConcurrentTransactions, error));
        driver.Commit();
        Assert.All(Answers(), static error => Assert.Equal(ErrorCode.ProducerFenced, error));

        ErrorCode[] Answers() =>
            [
                driver.Add("a", 100, 0, First),
                Verify(driver, First)[0],
                (ErrorCode)driver.End("a", 100, 0, committed: true).ErrorCode,
                (ErrorCode)driver.Init("a", 100, 0).ErrorCode,
            ];
    }

    [Fact]
    public void A_partition_is_confirmed_only_when_its_record_is_committed_and_nothing_waits_for_that()
    {
        TransactionDriver driver = Initialized(OwnEpochs);
        BeginAdd(driver, First);
        Assert.Equal(ErrorCode.ConcurrentTransactions, driver.Add("a", 100, 0, First));
        Assert.Equal([ErrorCode.ConcurrentTransactions], Verify(driver, First));
        driver.Commit();
        BeginAdd(driver, Second);
        Assert.Equal([ErrorCode.None, ErrorCode.ConcurrentTransactions], Verify(driver, First, Second));
        driver.Commit();
        Assert.Equal([ErrorCode.None, ErrorCode.None], Verify(driver, First, Second));
    }

    [Theory]
    [InlineData(SharedEpoch)]
    [InlineData(OwnEpochs)]
    public void A_repeated_EndTxn_succeeds_when_the_decision_is_committed(short version)
    {
        TransactionDriver driver = Initialized(version);
        BeginAdd(driver, First);
        driver.Begin((shard, now, token) => driver.End(shard, now, token, "a", 100, 0, committed: true));
        Assert.Equal(ErrorCode.ConcurrentTransactions, (ErrorCode)driver.End("a", 100, 0, committed: true).ErrorCode);
        // The markers are written, and the last record waits.
        driver.ReportCommit();
        Assert.Equal(ErrorCode.None, (ErrorCode)driver.End("a", 100, 0, committed: true).ErrorCode);
    }

    [Fact]
    public void Requests_that_write_nothing_do_not_wait_for_the_records_of_other_ids()
    {
        TransactionDriver driver = Initialized(OwnEpochs);
        BeginAdd(driver, First);
        driver.Commit();
        BeginInit(driver, -1, -1, id: "b");
        Assert.Equal(ErrorCode.None, driver.Add("a", 100, 0, First));
        Assert.Equal([ErrorCode.None, ErrorCode.TransactionAbortable], Verify(driver, First, Second));
    }

    private static TransactionDriver Initialized(short version)
    {
        var driver = new TransactionDriver(version);
        driver.Init("a");
        driver.CommitsAtOnce = false;
        return driver;
    }

    private static void BeginInit(TransactionDriver driver, long producer, short epoch, string id = "a")
    {
        var request = new InitProducerIdRequest
        {
            TransactionalId = id,
            TransactionTimeoutMs = 60_000,
            ProducerId = producer,
            ProducerEpoch = epoch,
        };
        Assert.False(driver.IsAnswered(driver.Begin((shard, now, token) => shard.InitProducerId(now, request, token))));
    }

    private static void BeginAdd(TransactionDriver driver, TopicPartition partition)
    {
        ReplyToken added = driver.Begin(
            (shard, now, token) => shard.AddPartitions(now, Owner, [partition], driver.Topics.TransactionVersion, token)
        );
        Assert.False(driver.IsAnswered(added));
    }

    private static List<ErrorCode> Verify(TransactionDriver driver, params TopicPartition[] partitions) =>
        driver.Ask<List<ErrorCode>>((shard, now, token) => shard.VerifyPartitions(now, Owner, partitions, token));
}
