using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Moldau.Protocol;
using Moldau.Simulation.Disk;
using Moldau.Storage.Directories;
using static Moldau.Storage.Tests.Journaling.JournalDisk;

namespace Moldau.Storage.Tests.Journaling;

/// <summary>
/// Lets the cache close a segment with unflushed batches, and then takes bytes from it while its flush succeeds. Linux does that if it fails
/// to write the pages back, and then drops the inode with its error.
/// </summary>
public sealed class ForgottenWriteBackTests
{
    private const int Records = 12;

    private static readonly int BatchBytes = TestBatch.Of(0, "old00").Length;

    private readonly SimulatedDisk disk = new(1);

    [Theory]
    [InlineData(0, 8)]
    [InlineData(200, 100)]
    [InlineData(300, -1)]
    public async Task The_journal_is_not_cleared_and_restores_the_records(int from, int zeros)
    {
        LogStore store = await OpenAsync();
        PartitionLog log = Create(store, "a");
        log.Write("old", Records);
        List<string> expected = log.Values();
        CloseFiles(store);
        Lose(log.State.Flush.InPlace.Position + from, zeros);

        log.Directory.Checkpoints.WriteRecoveryPoints();

        Assert.Contains("lost writes", log.Directory.Failure?.Message, StringComparison.Ordinal);
        disk.PowerCut();
        await using TestStore restarted = await TestStore.Open(disk, "/one");
        Assert.Equal(expected, restarted["a", 0].Values());
    }

    [Fact]
    public async Task Bytes_that_were_lost_before_their_round_are_not_acknowledged()
    {
        LogStore store = await OpenAsync();
        PartitionLog log = Create(store, "a");
        log.Write("old", Records);
        log.FlushOnAppend = false;
        log.Write("old", 1);
        CloseFiles(store);
        Lose(Records * BatchBytes, BatchBytes);

        log.FlushOnAppend = true;
        log.RequestFlush();

        Assert.Equal((Records, true), (log.FlushedOffset.Value, log.Directory.IsOffline));
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, Records - 1)]
    public async Task Only_what_was_unflushed_when_the_file_was_closed_is_read_back(bool isClosed, int batches)
    {
        LogStore store = await OpenAsync();
        PartitionLog log = Create(store, "a");
        log.Write("old", Records);
        if (isClosed)
            CloseFiles(store);
        log.Write("new", 3);
        int read = 0;
        disk.BeforeOperation += operation =>
            read += operation.Kind == DiskOperationKind.Read && operation.Path == SegmentOf("a") ? operation.Length : 0;

        log.Directory.Checkpoints.WriteRecoveryPoints();

        Assert.Equal((Records + 3, false, batches), (log.State.Flush.InPlace.Offset, log.Directory.IsOffline, read / BatchBytes));
    }

    private static PartitionLog Create(LogStore store, string topic) =>
        store.Create(new TopicPartition(topic, 0), new Uuid(1, 1), LogConfig.Default);

    private static void CloseFiles(LogStore store)
    {
        store.Handles.CloseIdle();
        Assert.Equal(0, store.Handles.Count);
    }

    private Task<LogStore> OpenAsync() =>
        LogStore.OpenAsync(
            new LogStoreOptions { Directories = ["/one"] },
            disk,
            new InlineScheduler(new FakeTimeProvider()),
            NullLogger.Instance
        );

    // Without a number of zeros, the file ends there.
    private void Lose(int position, int zeros) => disk.Change(SegmentOf("a"), file =>
        {
            if (zeros < 0)
                file.SetLength(position);
            else
                file.Write(position, new byte[zeros]);
        });
}
