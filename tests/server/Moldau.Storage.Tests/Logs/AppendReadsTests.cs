using Moldau.Protocol;
using Moldau.Simulation.Disk;

namespace Moldau.Storage.Tests.Logs;

public sealed class AppendReadsTests
{
    private const string Segment = "/data/t-0/00000000000000000000.log";

    private static readonly AppendContext Client = new((LeaderEpoch)1);
    private static readonly LogConfig Config = new() { SegmentBytes = 100_000, SegmentMs = 60_000 };

    private readonly SimulatedDisk disk = new(1);

    [Theory]
    [InlineData("nothing", false)]
    [InlineData("the last page is evicted", true)]
    [InlineData("the file is closed", true)]
    [InlineData("the file is closed", true, 10)]
    [InlineData("the segment is full", true)]
    [InlineData("the segment is old", true)]
    [InlineData("a sequence is skipped", true)]
    public async Task An_append_that_may_read_is_slow(string change, bool isSlow, int pauseMs = 1000)
    {
        await using TestStore store = await TestStore.Open(disk, "/data");
        PartitionLog log = store.Create("t", Config);
        long now = log.Directory.NowMs;
        log.AppendAsLeader(TestBatch.Idempotent(1, 0, 0, 1, false, now), Client);
        store.Time.Advance(TimeSpan.FromMilliseconds(pauseMs));
        if (change == "the last page is evicted")
            disk.Damage.Evict(Segment);
        else if (change == "the file is closed")
            store.Logs.Handles.CloseIdle();

        byte[] batch = change switch
        {
            "the segment is full" => TestBatch.Sized(99_990, now),
            "the segment is old" => TestBatch.Sized(200, now + 61_000),
            _ => TestBatch.Idempotent(1, 0, change == "a sequence is skipped" ? 5 : 1, 1, false, now),
        };

        Assert.Equal(isSlow, log.IsAppendSlow(batch));
    }

    [Fact]
    public async Task No_other_append_reads_or_opens_a_file_also_after_a_start()
    {
        await using (TestStore first = await TestStore.Open(disk, "/data"))
        {
            PartitionLog written = first.Create("t");
            for (int i = 0; i < 3; i++)
                written.AppendAsLeader(TestBatch.Sized(5000, i), Client);
            await first.Close();
        }

        await using TestStore store = await TestStore.Open(
            disk,
            "/data",
            new LogConfig { IndexIntervalBytes = 100 },
            FlushPolicy.PageCache
        );
        (int uses, int slow) = (0, 0);
        disk.BeforeOperation += operation => uses += operation is { Kind: DiskOperationKind.Write, Path: Segment } ? 0 : 1;
        for (int i = 0; i < 3000; i++)
        {
            byte[] batch = TestBatch.Sized(200, i / 2);
            bool isSlow = store["t", 0].IsAppendSlow(batch);
            (uses, slow) = (0, slow + (isSlow ? 1 : 0));
            store["t", 0].AppendAsLeader(batch, Client);
            Assert.True(isSlow || uses == 0, $"append {i}");
        }

        Assert.InRange(slow, 1, 10);
    }

    [Fact]
    public async Task Where_the_system_hides_its_cache_a_damaged_batch_from_the_disk_is_not_sent()
    {
        disk.HidesPageCache = true;
        await using TestStore store = await TestStore.Open(disk, "/data");
        PartitionLog log = store.Create("t");
        log.AppendAsLeader(TestBatch.Sized(1000), Client);
        store.Time.Advance(TimeSpan.FromMinutes(1));
        disk.Damage.FlipBit(Segment, 500, 1);
        disk.Damage.Evict(Segment);

        LogReadResult read = log.Read(Offset.Zero, 2000, log.LogEndOffset, atLeastOneBatch: true);

        Assert.Equal((0, 1), (read.SizeInBytes, log.Damage.Count));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Old_records_of_a_log_that_grows_slowly_are_not_taken_for_cached(bool hidesPageCache)
    {
        disk.HidesPageCache = hidesPageCache;
        await using TestStore store = await TestStore.Open(disk, "/data");
        PartitionLog log = store.Create("t");
        for (int second = 0; second < 30; second++)
        {
            log.AppendAsLeader(TestBatch.Sized(1000), Client);
            LogReading.Bytes(log.Read((Offset)second, 2000, log.LogEndOffset, atLeastOneBatch: true));
            store.Time.Advance(TimeSpan.FromSeconds(1));
        }

        disk.Damage.FlipBit(Segment, 5500, 1);
        disk.Damage.Evict(Segment);
        log.AppendAsLeader(TestBatch.Sized(1000), Client);

        Assert.True(log.Read((Offset)5, 2000, log.LogEndOffset, atLeastOneBatch: true, mayWait: false).NeedsDisk);
        LogReadResult read = log.Read((Offset)5, 2000, log.LogEndOffset, atLeastOneBatch: true);
        Assert.Equal((0, 1), (read.SizeInBytes, log.Damage.Count));
    }
}
