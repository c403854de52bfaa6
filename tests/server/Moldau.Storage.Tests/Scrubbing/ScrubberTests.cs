using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage.Files;
using Moldau.Storage.Integrity;
using Moldau.Storage.Scrubbing;

namespace Moldau.Storage.Tests.Scrubbing;

public sealed class ScrubberTests
{
    private const string Second = "/data/a-0/00000000000000000010.log";

    private static readonly int BatchBytes = TestBatch.At(0, 0, 1, new string('x', 1000)).Length;

    [Theory]
    [InlineData("flipped")]
    [InlineData("short")]
    [InlineData("missing")]
    public void A_requested_pass_finds_a_damaged_segment(string damage) =>
        SimulatedStore.Run(async store =>
        {
            PartitionLog log = Fill(store, "a");
            Damage(store.Files, damage);
            store.Logs.Start();
            store.Logs.Scrubber.StartPass(0);
            Assert.True(Progress(store) is { Pass: 1, IsRunning: true });
            await store.Pass(TimeSpan.FromSeconds(5));
            DamagedRange found = Assert.Single(log.Damage);
            Assert.Equal((10, damage == "missing" ? 10 : 11), (found.SegmentBase, found.From));
            Assert.True(Progress(store) is { Pass: 1, IsRunning: false, Findings: 1, Ended: not null });
        });

    [Fact]
    public void Passes_follow_the_interval_until_it_is_turned_off() =>
        SimulatedStore.Run(async store =>
        {
            PartitionLog log = Fill(store, "a");
            int checks = 0;
            store.Logs.FileChecks.Enqueue(() => checks++);
            store.Logs.Scrubber.Options = new ScrubOptions { IntervalMs = 10_000 };
            store.Logs.Start();
            await store.Pass(TimeSpan.FromSeconds(35));
            store.Logs.Scrubber.Options = new ScrubOptions { IntervalMs = 0 };
            await store.Pass(TimeSpan.FromSeconds(35));
            Assert.Equal((3, 3, log.SizeInBytes, 0), (Progress(store).Pass, checks, Progress(store).BytesDone, Progress(store).Findings));
        });

    [Fact]
    public void A_throttled_pass_stores_its_position_when_it_is_stopped() =>
        SimulatedStore.Run(async store =>
        {
            PartitionLog log = Fill(store, "a");
            store.Logs.Start();
            store.Logs.Scrubber.StartPass(10_000);
            await store.Pass(TimeSpan.FromSeconds(27));
            await store.Logs.Scrubber.StopAsync();
            (ScrubProgress stored, ScrubPosition? at) = ScrubFile.Read(store.Files, "/data", out bool isDamaged);
            Assert.Equal((false, 1, new ScrubPosition(log.Partition, 10)), (isDamaged, stored.Pass, at));
        });

    [Fact]
    public void A_stored_pass_is_resumed_at_its_position() =>
        SimulatedStore.Run(async store =>
        {
            (PartitionLog read, PartitionLog unread) = (Fill(store, "a"), Fill(store, "bb"));
            Damage(store.Files, "flipped");
            var stored = new ScrubProgress("/data") { Pass = 4, Started = DateTimeOffset.FromUnixTimeMilliseconds(store.NowMs) };
            ScrubFile.Write(store.Files, stored, new ScrubPosition(unread.Partition, 0));
            store.Logs.Start();
            await store.Pass(TimeSpan.FromSeconds(40));
            Assert.Empty(read.Damage);
            Assert.Equal((4, unread.SizeInBytes, false), (Progress(store).Pass, Progress(store).BytesDone, Progress(store).IsRunning));
        });

    [Fact]
    public void Logs_that_change_during_passes_have_no_findings() =>
        SimulatedStore.Run(async store =>
        {
            PartitionLog log = Fill(store, "a");
            store.Logs.Scrubber.Options = new ScrubOptions { IntervalMs = 1, BytesPerSecond = 30_000 };
            store.Logs.Start();
            for (int i = 0; i < 40; i++)
            {
                PartitionLog other = Fill(store, "bb");
                Append(log);
                await store.Pass(TimeSpan.FromMilliseconds(700));
                log.TruncateTo((Offset)(log.LogEndOffset.Value - 1 - i % 13));
                store.Logs.Delete(other.Partition);
                await store.Pass(TimeSpan.FromMilliseconds(700));
                Assert.Empty(log.Damage);
                Assert.Equal(0, Progress(store).Findings);
            }

            Assert.True(Progress(store).Pass > 1 && !log.Directory.IsOffline);
        });

    [Fact]
    public void An_uncached_file_is_read_at_any_position()
    {
        string path = Path.GetTempFileName();
        try
        {
            byte[] content = [.. Enumerable.Range(0, Limits.UncachedReadBytes + 5001).Select(static i => (byte)(i % 251))];
            File.WriteAllBytes(path, content);
            using IFile file = new PhysicalFileSystem().OpenUncached(path);
            byte[] read = new byte[content.Length];
            for (int at = 7, count; (count = file.Read(at, read.AsSpan(at, Math.Min(70_001, read.Length - at)))) > 0; )
                at += count;
            Assert.True(content.AsSpan(7).SequenceEqual(read.AsSpan(7)));
        }
        finally
        {
            File.Delete(path);
        }
    }

    [Fact]
    public void An_unreadable_block_is_damage_of_its_batches_only()
    {
        byte[] segment = [.. Enumerable.Range(0, 40).SelectMany(static i => TestBatch.At(i, 0, 1, new string('x', 1000)))];
        var file = new TolerantFile(new BadBlock(new MemoryFile(segment)), "segment", NullLogger.Instance);
        DamagedRange? found = SegmentValidator.FindDamage(file, new SegmentBounds(0, 40, segment.Length));
        Assert.Equal((Limits.BlockBytes / BatchBytes, 2 * Limits.BlockBytes / BatchBytes + 1), (found?.From, found?.To));
    }

    private static ScrubProgress Progress(SimulatedStore store) => Assert.Single(store.Logs.Scrubber.Progress);

    private static PartitionLog Fill(SimulatedStore store, string topic)
    {
        PartitionLog log = store.Create(topic);
        for (int i = 0; i < 3; i++)
            Append(log);
        return log;
    }

    private static void Append(PartitionLog log)
    {
        for (int i = 0; i < 10; i++)
            log.AppendAsFollower(TestBatch.At(log.LogEndOffset.Value, 0, log.Directory.NowMs, new string('x', 1000)));
        log.Roll();
    }

    private static void Damage(IFileSystem files, string damage)
    {
        using IFile file = files.Open(Second, FileOpen.ReadWrite);
        if (damage == "flipped")
            file.Write(BatchBytes * 3 / 2 + 100, "y"u8);
        else if (damage == "short")
            file.SetLength(BatchBytes * 3 / 2 + 100);
        else
            files.DeleteFile(Second);
    }

    private sealed class BadBlock(IRegionFile file) : IRegionFile
    {
        public Microsoft.Win32.SafeHandles.SafeFileHandle? Handle => null;

        public int Read(long position, Span<byte> target) =>
            position < 2 * Limits.BlockBytes && position + target.Length > Limits.BlockBytes
                ? throw new DiskException(DiskFailure.Io, "segment", "Input/output error")
                : file.Read(position, target);

        public void Release() { }
    }
}
