using Moldau.Broker.Controllers;
using Moldau.Broker.Tiering.Objects;
using Moldau.Metadata.Configuration;
using Moldau.Protocol;
using Moldau.Storage;
using Moldau.Storage.Tiers;
using Moldau.Tiering;

namespace Moldau.Broker.Tiering;

/// <summary>Copies the closed segments of a leader to the tier, oldest first. Used by the turns of its partition.</summary>
internal sealed class SegmentCopier(TieredPartition partition)
{
    private readonly TierServices services = partition.Services;

    // A failed upload is repeated under its id, so that a store that is down for days leaves one unfinished segment, and not thousands.
    private (RemoteSegment Segment, LeaderEpoch Epoch)? failed;

    /// <summary>Copies the next segment if one is due, and then wakes the partition.</summary>
    /// <exception cref="TierException">The store or the metadata topic has failed.</exception>
    /// <exception cref="IOException">The log cannot be read.</exception>
    public async Task RunAsync(LeaderEpoch epoch, CancellationToken cancellation)
    {
        PartitionLog log = partition.Log;
        if (!log.Config.IsCopied || partition.View?.CopiedEnd(log) is not { } from || !await IsDueAsync(from))
            return;
        await services.Copies.RunAsync(() => CopyAsync(from, epoch, cancellation), cancellation);
    }

    // Only records below the last stable offset are copied: no election and no transaction changes what they mean.
    public async Task<bool> IsDueAsync(long from)
    {
        var local = new LocalPart(partition.Log);
        LogConfig config = partition.Log.Config;
        List<SegmentExtent> segments = local.SegmentsFrom(from);
        if (segments.Count < 2 || segments[0].NextOffset > partition.Hosted.LastStableOffset)
            return false;
        if (config.CopyLagMs == 0 || (config.CopyLagBytes >= 0 && segments.Skip(1).Sum(static each => (long)each.SizeBytes) >= config.CopyLagBytes))
            return true;
        // A timestamp from the future would otherwise keep the segment, and all after it, on the disk.
        return config.CopyLagMs > 0
            && services.NowMs - await partition.OnDiskAsync(() => local.LargestTimestampMs(from)) is var ageMs
            && (ageMs < 0 || ageMs >= config.CopyLagMs);
    }

    private async Task CopyAsync(long from, LeaderEpoch epoch, CancellationToken cancellation)
    {
        await services.Claim.EnsureAsync(cancellation);
        using ClosedSegment? closed = await partition.OnDiskAsync(() => ClosedSegment.Open(partition.Log, from));
        // The leader is checked after the segment was opened: a follower's log may have other records by now.
        if (closed is null || partition.Hosted.CheckLeader(epoch) != ErrorCode.None)
            return;
        RemoteSegment segment = await BeginAsync(closed, epoch, cancellation);
        var content = new SegmentContent(
            closed.Log,
            closed.OffsetIndex,
            closed.TimeIndex,
            closed.ProducerSnapshot,
            closed.LeaderEpochs,
            closed.TransactionIndex
        );
        byte[]? custom = await services.Objects.UploadAsync(segment, content, services.CopyQuota.TakeAsync, cancellation);
        if (custom?.Length > services.Settings.Get(RemoteStorageKeys.RemoteLogMetadataCustomMetadataMaxBytes))
        {
            throw new TierException(
                $"its custom metadata has {custom.Length} bytes: raise {RemoteStorageKeys.RemoteLogMetadataCustomMetadataMaxBytes.Name}"
            );
        }

        // From here on the copy may count, and its objects must not be written again.
        failed = null;
        if (closed.IsIntact)
            await FinishAsync(segment with { CustomMetadata = custom }, epoch, cancellation);
        else
            await services.DeleteAsync(segment, epoch, cancellation);
        partition.Wake();
    }

    private async Task<RemoteSegment> BeginAsync(ClosedSegment closed, LeaderEpoch epoch, CancellationToken cancellation)
    {
        RemoteSegment? earlier = failed is var (attempt, itsEpoch) && itsEpoch == epoch ? attempt : null;
        if (earlier?.StartOffset == closed.Extent.BaseOffset && StateOf(earlier) == RemoteSegmentState.CopyStarted)
            return earlier;
        var segment = new RemoteSegment
        {
            Partition = partition.Name,
            Id = RandomIds.Next(services.Scheduler),
            StartOffset = closed.Extent.BaseOffset,
            EndOffset = closed.Extent.NextOffset - 1,
            MaxTimestampMs = closed.MaxTimestampMs,
            SizeBytes = closed.Extent.SizeBytes,
            // Records of the old formats have no epoch, and Kafka's metadata needs one.
            Epochs =
                closed.Epochs.Count == 0
                    ? [new SegmentEpoch(0, closed.Extent.BaseOffset)]
                    : [.. closed.Epochs.Select(static each => new SegmentEpoch(each.Epoch.Value, each.StartOffset))],
            IsTransactionIndexEmpty = closed.TransactionIndex is null,
            BrokerId = services.NodeId,
            EventTimeMs = services.NowMs,
        };
        failed = (segment, epoch);
        await services.RecordAsync(segment, RemoteSegmentState.CopyStarted, epoch, cancellation);
        return segment;
    }

    private async Task FinishAsync(RemoteSegment segment, LeaderEpoch epoch, CancellationToken cancellation)
    {
        await services.RecordAsync(segment, RemoteSegmentState.CopyFinished, epoch, cancellation);
        if (StateOf(segment) == RemoteSegmentState.CopyFinished)
        {
            partition.Counts.Copies.Succeeded(segment.SizeBytes);
            services.Logger.SegmentCopied(partition.Name, segment.StartOffset, segment.EndOffset, segment.SizeBytes);
            return;
        }

        // Another leader has given the copy up, and may have deleted its objects before they were written.
        await services.Objects.DeleteAsync(segment, cancellation);
    }

    private RemoteSegmentState? StateOf(RemoteSegment segment) => services.Metadata.Find(partition.Name)?.Find(segment.Id)?.State;
}
