using Microsoft.Extensions.Time.Testing;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Simulation.Disk;
using Moldau.Storage.Integrity;
using Moldau.Storage.Verification;

namespace Moldau.Storage.Tests.Logs;

public sealed class WriteModeTests
{
    private const long Far = 10_000_000_000;

    private static readonly LeaderEpoch Epoch = new(0);
    private static readonly LogConfig Mirrored = new() { WriteMode = WriteMode.Mirror };
    private static readonly long NowMs = TestStore.Epoch.ToUnixTimeMilliseconds();

    [Theory]
    [InlineData(WriteMode.Clients, ErrorCode.None)]
    [InlineData(WriteMode.Mirror, ErrorCode.PolicyViolation)]
    [InlineData(WriteMode.Sealed, ErrorCode.NotLeaderOrFollower)]
    public async Task A_log_has_one_writer(WriteMode mode, ErrorCode ofClients)
    {
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1), "/data");
        PartitionLog log = store.Create("t", new LogConfig { WriteMode = mode });
        foreach (WriteMode writer in new[] { WriteMode.Mirror, WriteMode.Sealed })
        {
            long end = log.LogEndOffset;
            Assert.Equal(ErrorCode.FencedLeaderEpoch, log.AppendCopied(TestBatch.At(end + 1, 0, NowMs, "a"), Epoch, writer).Error);
            Assert.Equal(writer == mode, log.AppendCopied(TestBatch.At(end, 0, NowMs, "a"), Epoch, writer).Error == ErrorCode.None);
        }

        Assert.Equal(ofClients, log.AppendAsLeader(TestBatch.Of(NowMs, "b"), new AppendContext(Epoch)).Error);
        Assert.Equal(1, log.LogEndOffset.Value);
    }

    [Fact]
    public async Task A_batch_does_not_overtake_one_that_the_sealed_log_has_refused()
    {
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1), "/data");
        PartitionLog log = store.Create("t", new LogConfig { WriteMode = WriteMode.Sealed });
        ErrorCode Append(int sequence) => log.AppendAsLeader(TestBatch.Idempotent(7, 0, sequence, 1), new AppendContext(Epoch)).Error;
        Assert.Equal(ErrorCode.NotLeaderOrFollower, Append(0));
        log.Config = LogConfig.Default;
        Assert.Equal([ErrorCode.KafkaStorageError, ErrorCode.None, ErrorCode.None], [Append(1), Append(0), Append(1)]);
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public async Task Empty_batches_over_many_segments_are_no_damage(bool isClean, bool isTrimmed)
    {
        var disk = new SimulatedDisk(1);
        TestStore store = await TestStore.Open(disk, "/data", Mirrored);
        PartitionLog log = WithGaps(store, Mirrored);
        if (isTrimmed)
            Assert.Equal((ErrorCode.None, ErrorCode.None), (log.DeleteRecords((Offset)Far), log.PersistLogStart()));
        await store.Close(isClean);
        disk.PowerCut();

        new MetaProperties("cluster", (BrokerId)1, new Uuid(7, 7)).Write(disk, "/data");
        var scheduler = new InlineScheduler(new FakeTimeProvider(TestStore.Epoch));
        Assert.DoesNotContain((await LogDirectoryVerifier.RunAsync(disk, ["/data"], scheduler)).Findings, static each => each.IsDamage);
        await using TestStore again = await TestStore.Open(disk, "/data", Mirrored);
        log = again["t", 0];
        Assert.Empty(log.Damage);
        Assert.Equal(isTrimmed ? Far : 0, log.LogStartOffset.Value);
        Assert.Equal([Far, 2 * Far], OffsetsOf(log));
    }

    [Fact]
    public async Task A_follower_copies_empty_batches_one_read_at_a_time()
    {
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1), "/data");
        (PartitionLog leader, PartitionLog follower) = (WithGaps(store, Mirrored), store.Create("copy", Mirrored));
        while (follower.LogEndOffset < leader.LogEndOffset)
        {
            LogReadResult read = leader.Read(follower.LogEndOffset, 1 << 20, leader.LogEndOffset, atLeastOneBatch: true);
            Assert.Equal(ErrorCode.None, follower.AppendAsFollower(LogReading.Bytes(read)).Error);
        }

        Assert.Equal([Far, 2 * Far], OffsetsOf(follower));
    }

    [Fact]
    public async Task Retention_and_compaction_get_past_empty_batches()
    {
        await using TestStore store = await TestStore.Open(new SimulatedDisk(1), "/data");
        PartitionLog log = WithGaps(store, Mirrored with { Compact = true, Delete = false });
        Assert.True(await store.Clean() > 0);
        Assert.Empty(log.Damage);
        Assert.Equal([Far, 2 * Far], OffsetsOf(log));
        log.Config = Mirrored with { RetentionBytes = 1 };
        log.DeleteOldSegments();
        Assert.Equal([2 * Far], OffsetsOf(log));
    }

    private static IEnumerable<long> OffsetsOf(PartitionLog log) =>
        LogReading.Consume(log, log.LogEndOffset).Select(static each => (long)each.Offset);

    private static PartitionLog WithGaps(TestStore store, LogConfig config)
    {
        PartitionLog log = store.Create("t", config);
        foreach (long offset in new[] { Far, 2 * Far })
        {
            byte[] record = TestBatch.Keyed(
                new RecordBatchOptions { BaseOffset = (Offset)offset, LeaderEpoch = Epoch },
                NowMs,
                ($"{offset}", "v")
            );
            foreach (byte[] batch in GapBatch.Fill(log.LogEndOffset, offset, [new(Epoch, 0)], []).Append(record))
                Assert.Equal(ErrorCode.None, log.AppendCopied(batch, Epoch, WriteMode.Mirror).Error);
        }

        log.SetHighWatermark(log.LogEndOffset);
        return log;
    }
}
