using Microsoft.Win32.SafeHandles;
using Moldau.Broker.Partitions;
using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Runtime;
using Moldau.Storage;
using Moldau.Storage.Indexes;
using Moldau.Storage.Tiers;

namespace Moldau.Broker.Tests.Partitions;

/// <summary>Represents a tier in memory, without a cache. The records of each batch must have one timestamp.</summary>
internal sealed class FakeTier(PartitionLog log, IScheduler scheduler) : IRemotePart
{
    private readonly List<(long First, long Last, long TimestampMs, LeaderEpoch Epoch, byte[] Bytes)> batches = [];

    /// <summary>Gets or sets how long each call takes.</summary>
    public TimeSpan Latency { get; set; }

    /// <summary>Gets or sets whether a call returns its result although it was cancelled, as when both happen at once.</summary>
    public bool IgnoresCancellation { get; set; }

    /// <summary>Gets or sets the error of each call.</summary>
    public ErrorCode Error { get; set; }

    public List<AbortedTransaction> Aborted { get; } = [];

    public int Reads { get; private set; }

    /// <summary>Gets the number of regions that were returned and not released.</summary>
    public int OpenRegions { get; private set; }

    public long? HighestOffset { get; set; }

    /// <summary>Moves the records of a partition of topic <c>t</c> to a new tier.</summary>
    public static FakeTier Take(NodeWorld world, int partition = 0) =>
        Take(world.Node.Services.Partitions.Of(new TopicPartition("t", partition))!, world.Machine.Process!.Scheduler);

    /// <summary>Moves the records of a partition to a new tier, and lets local retention remove them.</summary>
    public static FakeTier Take(HostedPartition partition, IScheduler scheduler)
    {
        PartitionLog log = partition.Log;
        var tier = new FakeTier(log, scheduler) { HighestOffset = log.LogEndOffset - 1 };
        tier.Copy();
        partition.Remote = tier;
        log.Roll();
        log.Config = log.Config with { IsTiered = true, LocalRetentionBytes = 0 };
        new LocalPart(log).ConfirmTiered(log.LogEndOffset, log.Epochs);
        log.DeleteOldSegments();
        log.Config = log.Config with { LocalRetentionBytes = -1 };
        Assert.Equal(log.LogEndOffset, log.LocalStartOffset);
        return tier;
    }

    public async ValueTask<RemoteRead> ReadAsync(ReadRange range, CancellationToken cancellation)
    {
        (long offset, long endOffset, int maxBytes, bool atLeastOneBatch, AbortedLookup lookup) = range;
        Reads++;
        await DelayAsync(cancellation);
        byte[][] found = [.. batches.Where(batch => batch.Last >= offset && batch.First < endOffset).Select(static batch => batch.Bytes)];
        if (Error != ErrorCode.None || found.Length == 0 || (found[0].Length > maxBytes && !atLeastOneBatch))
            return new RemoteRead(Error, RecordBytes.Empty, []);
        byte[] bytes = [.. found.SelectMany(static batch => batch).Take(Math.Max(maxBytes, found[0].Length))];
        OpenRegions++;
        var region = new FileRegion(new MemoryFile(this, bytes), 0, bytes.Length);
        return new RemoteRead(ErrorCode.None, new RecordBytes(region), lookup == AbortedLookup.None ? [] : Aborted);
    }

    public async Task<FoundOffset> FindByTimeAsync(long timestampMs, CancellationToken cancellation)
    {
        await DelayAsync(cancellation);
        int index = batches.FindIndex(batch => batch.TimestampMs >= timestampMs && batch.First >= log.LogStartOffset);
        if (Error != ErrorCode.None || index < 0)
            return new FoundOffset(Error, null);
        return new FoundOffset(
            Error,
            new TimestampedOffset(batches[index].TimestampMs, (Offset)batches[index].First, batches[index].Epoch)
        );
    }

    public Task<FoundOffset> FindLargestTimestampAsync(CancellationToken cancellation) =>
        FindByTimeAsync(batches.Max(static batch => batch.TimestampMs), cancellation);

    private Task DelayAsync(CancellationToken cancellation) =>
        Latency > TimeSpan.Zero
            ? scheduler.Delay(Latency, IgnoresCancellation ? CancellationToken.None : cancellation)
            : Task.CompletedTask;

    private void Copy()
    {
        for (long next = log.LocalStartOffset; next < log.LogEndOffset; next = batches[^1].Last + 1)
        {
            RecordBytes records = log.Read((Offset)next, 0, log.LogEndOffset, atLeastOneBatch: true).Records;
            byte[] bytes = records.ToMemory().ToArray();
            records.Region?.File.Release();
            var header = new RecordBatchHeader(bytes);
            batches.Add((header.BaseOffset, header.LastOffset, header.MaxTimestamp, header.LeaderEpoch, bytes));
        }
    }

    private sealed class MemoryFile(FakeTier tier, byte[] bytes) : IRegionFile
    {
        public SafeFileHandle? Handle => null;

        public int Read(long position, Span<byte> target)
        {
            int count = Math.Min(target.Length, bytes.Length - (int)position);
            bytes.AsSpan((int)position, count).CopyTo(target);
            return count;
        }

        public void Release() => tier.OpenRegions--;
    }
}
