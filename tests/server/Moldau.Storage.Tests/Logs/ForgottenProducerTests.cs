using Microsoft.Extensions.Time.Testing;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Simulation.Disk;

namespace Moldau.Storage.Tests.Logs;

/// <summary>Tests which producers a log forgets: by their appends, whatever the timestamps of their records.</summary>
public sealed class ForgottenProducerTests
{
    private const long Backfill = 1_000_000,
        InTransaction = 1_000_001,
        LongAgoMs = 1_000;
    private static readonly TimeSpan Expiration = TimeSpan.FromDays(1);

    private readonly SimulatedDisk disk = new(1, new FakeTimeProvider(TestStore.Epoch));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task At_the_limit_the_producers_that_appended_longest_ago_are_forgotten(bool restarts)
    {
        const int Limit = Limits.ProducersPerPartitionMax;
        TestStore store = await TestStore.Open(disk, "/data");
        PartitionLog log = store.Create("t");
        Append(log, TestBatch.Idempotent(InTransaction, 0, 0, 1, transactional: true));
        // The ids fall, so that they do not give the order away.
        Replicate(log, Enumerable.Range(2, Limit - 2).Reverse());
        byte[] old = TestBatch.Idempotent(Backfill, 0, 0, 1, timestampMs: LongAgoMs);
        Append(log, [.. old]);
        if (restarts)
        {
            await store.Close();
            store = await TestStore.Open(disk, "/data");
            log = store["t", 0];
        }

        Assert.Equal(0, store.Logs.ForgottenProducers.Count);
        Append(log, TestBatch.Idempotent(1, 0, 0, 1));
        Assert.Equal(Limit / 10, store.Logs.ForgottenProducers.Count);
        Assert.True(Append(log, old).IsDuplicate);
        Assert.Equal(
            [.. Enumerable.Range(1, Limit - 1 - (Limit / 10)).Select(static id => (long)id), Backfill, InTransaction],
            log.State.Producers.Ordered().Select(static producer => producer.Id.Value)
        );
        await store.Close();
    }

    [Theory]
    [InlineData(null)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_producer_of_old_records_expires_by_the_time_of_its_append(bool? restartsCleanly)
    {
        TestStore store = await TestStore.Open(disk, "/data");
        PartitionLog log = store.Create("t");
        Append(log, TestBatch.Idempotent(Backfill, 0, 0, 1, timestampMs: LongAgoMs));
        if (restartsCleanly is { } clean)
        {
            await store.Close(clean);
            store = await TestStore.Open(disk, "/data");
            log = store["t", 0];
        }

        store.Time.Advance(Expiration - TimeSpan.FromMilliseconds(1));
        log.Directory.Housekeeping.ExpireProducers();
        Assert.Single(log.ActiveProducers());
        store.Time.Advance(TimeSpan.FromMilliseconds(1));
        log.Directory.Housekeeping.ExpireProducers();
        Assert.Empty(log.ActiveProducers());
        await store.Close();
    }

    private static AppendResult Append(PartitionLog log, byte[] batch)
    {
        AppendResult result = log.AppendAsLeader(batch, new AppendContext((LeaderEpoch)0));
        Assert.Equal(ErrorCode.None, result.Error);
        return result;
    }

    // As a follower, which takes a batch of each producer in one append.
    private static void Replicate(PartitionLog log, IEnumerable<int> producers)
    {
        using var batches = new MemoryStream();
        using var builder = new RecordBatchBuilder(new RecordBatchOptions());
        long offset = log.LogEndOffset;
        foreach (int producer in producers)
        {
            builder.Reset(
                new RecordBatchOptions
                {
                    BaseOffset = (Offset)offset++,
                    LeaderEpoch = (LeaderEpoch)0,
                    ProducerId = new ProducerId(producer),
                    ProducerEpoch = 0,
                    BaseSequence = 0,
                }
            );
            builder.Append(TestStore.Epoch.ToUnixTimeMilliseconds(), NullableBytes.Null, NullableBytes.Null);
            batches.Write(builder.Build().Span);
        }

        Assert.Equal(ErrorCode.None, log.AppendAsFollower(batches.ToArray()).Error);
    }
}
