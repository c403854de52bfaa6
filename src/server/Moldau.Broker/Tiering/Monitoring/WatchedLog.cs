using Moldau.Insight;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Storage;
using Moldau.Storage.Tiers;
using Moldau.Tiering;

namespace Moldau.Broker.Tiering.Monitoring;

/// <summary>Represents the sums over the remote segments of a partition.</summary>
/// <param name="Bytes">The size of those that belong to the log.</param>
/// <param name="Segments">The number of all, unfinished ones included.</param>
/// <param name="GarbageBytes">The size of those that wait for their deletion.</param>
/// <param name="GarbageSegments">Their number.</param>
internal readonly record struct RemoteSums(long Bytes, int Segments, long GarbageBytes, int GarbageSegments);

/// <summary>Represents a tiered partition that this node leads, at one moment.</summary>
internal sealed record MeasuredLog(TieredPartition Partition, TieredLog Log, RemoteSums Remote);

/// <summary>Measures what one partition has in the store, and what waits for its copy.</summary>
internal sealed class WatchedLog(TieredPartition partition)
{
    private readonly DueTimes due = new();
    private (TierView View, long Start, LeaderEpoch Epoch, LogConfig Config, RemoteSums Sums)? summed;

    private long NowMs => partition.Services.Scheduler.Time.MonotonicMs;

    /// <summary>Notes which segments are due. With <c>remote.copy.lag.ms</c> that may read from the disk.</summary>
    public async Task SampleAsync()
    {
        if (!partition.IsLeader || !partition.Log.Config.IsCopied || partition.Log.Directory.IsOffline)
        {
            due.Note(0, 0, NowMs);
            return;
        }

        List<SegmentExtent> waiting = NotCopied(partition.View);
        // Segments are copied in their order, so the first one decides whether any is due. The last one is active.
        int low = 0,
            high = waiting.Count - 1;
        for (int asked = 0; low < high; asked = (low + high) / 2)
            (low, high) = await partition.IsCopyDueAsync(waiting[asked].BaseOffset) ? (asked + 1, high) : (low, asked);
        due.Note(waiting[0].BaseOffset, waiting[low].BaseOffset, NowMs);
    }

    /// <summary>Returns the state; null unless the node leads the partition. Reads no file. One call at a time.</summary>
    public MeasuredLog? Measure()
    {
        PartitionLog log = partition.Log;
        if (!partition.IsLeader || log.Directory.IsOffline)
            return null;
        TierView? view = partition.View;
        RemoteSums? remote = view is null ? null : Sum(view);
        List<SegmentExtent> waiting = NotCopied(view);
        long? dueMs = log.Config.IsCopied ? NowMs - due.SinceMs(waiting[0].BaseOffset) : null;
        long onlyLocalBytes = waiting.Sum(static each => (long)each.SizeBytes);
        var state = new TieredLog(partition.Name.Topic, partition.Name.Partition)
        {
            LocalBytes = log.SizeInBytes,
            OnlyLocalBytes = onlyLocalBytes,
            RemoteBytes = remote?.Bytes,
            BacklogBytes = onlyLocalBytes - waiting[^1].SizeBytes,
            BacklogSegments = waiting.Count - 1,
            DueSeconds = dueMs / 1000,
            Hold = dueMs is null && waiting.Count > 1 ? HoldOf(waiting[0]) : null,
            Failure = dueMs is null ? null : partition.Counts.Copies.Failure,
        };
        return new MeasuredLog(partition, state, remote ?? default);
    }

    private List<SegmentExtent> NotCopied(TierView? view) => new LocalPart(partition.Log).SegmentsFrom(view?.CopiedEnd(partition.Log) ?? 0);

    private string? HoldOf(SegmentExtent first) =>
        !partition.Log.Config.IsCopied ? "copying is disabled"
        : first.NextOffset > partition.Hosted.HighWatermark ? "its records are not replicated yet"
        : first.NextOffset > partition.Hosted.LastStableOffset ? "a transaction is open"
        : partition.Log.Config.CopyLagMs != 0 ? "remote.copy.lag.ms and .bytes are not reached"
        : null;

    // A scrape does not walk the remote segments unless they have changed.
    private RemoteSums Sum(TierView view)
    {
        PartitionLog log = partition.Log;
        (long start, LeaderEpoch epoch, LogConfig config) = (log.LogStartOffset, partition.Hosted.Leadership.Epoch, log.Config);
        if (summed is { } known && (known.View, known.Start, known.Epoch) == (view, start, epoch) && ReferenceEquals(known.Config, config))
            return known.Sums;
        RemoteSegment[] garbage = [.. SegmentExpiry.Garbage(view, log, epoch)];
        var sums = new RemoteSums(
            view.Chain.After(start).Sum(static span => (long)span.Segment.SizeBytes),
            view.Remote.Segments.Count,
            garbage.Sum(static each => (long)each.SizeBytes),
            garbage.Length
        );
        summed = (view, start, epoch, config, sums);
        return sums;
    }
}
