using Moldau.Broker.Tiering.Objects;
using Moldau.Metadata.Configuration;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Storage;
using Moldau.Storage.Tiers;
using Moldau.Tiering;

namespace Moldau.Broker.Tiering;

/// <summary>
/// Copies closed segments to the tier, oldest first: those of a leader, and those with which a follower replaces a damaged copy. Used by the
/// turns of its partition.
/// </summary>
internal sealed class SegmentCopier(TieredPartition partition)
{
    // A failure that only the upload shows, and that the next one would meet again, must not cost a segment's bytes with each retry.
    private const long PauseAfterRefusalMs = 10 * 60 * 1000;

    private readonly TierServices services = partition.Services;

    // The copies that were begun, until the metadata says what became of them.
    private readonly Dictionary<Uuid, RemoteSegment> unsettled = [];
    private (long From, LeaderEpoch Epoch, long UntilMs, TierException Cause)? refused;

    // A failed upload is repeated under its id, so that a store that is down for days leaves one unfinished segment, and not thousands.
    private (RemoteSegment Segment, LeaderEpoch Epoch)? failed;

    // What the batches of a segment have shown, after its indexes had said less.
    private (long BaseOffset, SegmentSummary Summary)? corrected;

    /// <summary>Copies the next segment if one is due, and then wakes the partition.</summary>
    /// <param name="epoch">The current leader epoch.</param>
    /// <param name="leads">Whether this replica is its leader.</param>
    /// <param name="cancellation">Ends the copy.</param>
    /// <exception cref="TierException">The store or the metadata topic has failed.</exception>
    /// <exception cref="IOException">The log cannot be read, or the segment waits for its repair.</exception>
    public async Task RunAsync(LeaderEpoch epoch, bool leads, CancellationToken cancellation)
    {
        PartitionLog log = partition.Log;
        if (!log.Config.IsCopied || partition.View?.CopiedEnd(log) is not { } from || !await IsDueAsync(from))
            return;
        if (refused is { } last && (last.From, last.Epoch) == (from, epoch) && services.Scheduler.Time.MonotonicMs < last.UntilMs)
            throw new TierException(last.Cause.Message, last.Cause);
        try
        {
            await services.Copies.RunAsync(() => CopyAsync(from, epoch, leads, cancellation), cancellation);
        }
        catch (TierException failure) when (failure.InnerException is InvalidDataException)
        {
            refused = (from, epoch, services.Scheduler.Time.MonotonicMs + PauseAfterRefusalMs, failure);
            throw;
        }
    }

    /// <summary>
    /// Deletes the objects of this replica's copies that another leader has given up: they may have been written after that one's
    /// deletion, and no metadata lists them. Also for a replica that no longer leads.
    /// </summary>
    /// <exception cref="TierException">The store has failed.</exception>
    public async Task SettleAsync(CancellationToken cancellation)
    {
        if (unsettled.Count == 0 || services.Metadata.Find(partition.Name) is not { } remote)
            return;
        foreach (Uuid id in unsettled.Keys.Where(id => remote.Find(id)?.State != RemoteSegmentState.CopyStarted).ToArray())
        {
            if (remote.Find(id)?.State != RemoteSegmentState.CopyFinished)
            {
                await services.Claim.EnsureAsync(cancellation);
                await services.DiscardAsync(unsettled[id], cancellation);
            }

            unsettled.Remove(id);
        }
    }

    // Only records below the last stable offset are copied: no election and no transaction changes what they mean.
    public async Task<bool> IsDueAsync(long from)
    {
        var local = new LocalPart(partition.Log);
        LogConfig config = partition.Log.Config;
        List<SegmentExtent> segments = local.SegmentsFrom(from);
        if (segments.Count < 2 || segments[0].NextOffset > partition.Hosted.LastStableOffset)
            return false;
        if (
            config.CopyLagMs == 0
            || (config.CopyLagBytes >= 0 && segments.Skip(1).Sum(static each => (long)each.SizeBytes) >= config.CopyLagBytes)
        )
            return true;
        // A timestamp from the future would otherwise keep the segment, and all after it, on the disk.
        return config.CopyLagMs > 0
            && services.NowMs - await partition.OnDiskAsync(() => local.LargestTimestampMs(from)) is var ageMs
            && (ageMs < 0 || ageMs >= config.CopyLagMs);
    }

    private async Task CopyAsync(long from, LeaderEpoch epoch, bool leads, CancellationToken cancellation)
    {
        await services.Claim.EnsureAsync(cancellation);
        using ClosedSegment? closed = await partition.OnDiskAsync(() => ClosedSegment.Open(partition.Log, from));
        // Checked after the segment was opened: the log may have been truncated, and have other records by now.
        if (closed is null || closed.Extent.NextOffset > partition.Hosted.LastStableOffset)
            return;
        if (leads && partition.Hosted.CheckLeader(epoch) != ErrorCode.None)
            return;
        RemoteSegment segment = await BeginAsync(closed, epoch, cancellation);
        byte[]? custom = await UploadAsync(segment, closed, cancellation);
        // From here on the copy may count, and its objects must not be written again.
        failed = null;
        if (closed.IsIntact && IsDescribed(segment, closed))
            await FinishAsync(segment with { CustomMetadata = custom }, cancellation);
        else
            await services.DeleteAsync(segment, cancellation);
        partition.Wake();
    }

    // Retention and read_committed rely on the metadata, which cannot be changed once the copy has begun.
    private bool IsDescribed(RemoteSegment segment, ClosedSegment closed)
    {
        SegmentSummary found = closed.Found;
        if (found.MaxTimestampMs <= segment.MaxTimestampMs && !(found.HasAborts && segment.IsTransactionIndexEmpty))
            return true;
        corrected = (segment.StartOffset, found);
        services.Logger.CopyMisdescribed(partition.Name, segment.StartOffset);
        return false;
    }

    private async Task<byte[]?> UploadAsync(RemoteSegment segment, ClosedSegment closed, CancellationToken cancellation)
    {
        using MemoryLease memory = await services.Memory.TierCopies.TakeAsync(
            SegmentObjects.UploadBytesOf(segment.SizeBytes),
            null,
            cancellation
        );
        byte[]? custom = await services.Objects.UploadAsync(segment, closed, services.CopyQuota.TakeAsync, cancellation);
        ConfigKey<int> limit = RemoteStorageKeys.RemoteLogMetadataCustomMetadataMaxBytes;
        if (custom is null || custom.Length <= services.Settings.Get(limit))
            return custom;
        var cause = new InvalidDataException($"its custom metadata has {custom.Length} bytes: raise {limit.Name}");
        throw new TierException(cause.Message, cause);
    }

    private async Task<RemoteSegment> BeginAsync(ClosedSegment closed, LeaderEpoch epoch, CancellationToken cancellation)
    {
        RemoteSegment? earlier = failed is var (attempt, itsEpoch) && itsEpoch == epoch ? attempt : null;
        // A repair may have changed the size of the segment.
        if (
            earlier?.StartOffset == closed.Extent.BaseOffset
            && earlier.SizeBytes == closed.Extent.SizeBytes
            && StateOf(earlier) == RemoteSegmentState.CopyStarted
        )
        {
            // The failed attempt could not discard its parts in a store that was down, and the next one would not replace them.
            await services.Objects.AbortUploadAsync(earlier, cancellation);
            return unsettled[earlier.Id] = earlier;
        }

        SegmentSummary summary = corrected is var (offset, found) && offset == closed.Extent.BaseOffset ? found : closed.Stated;
        var segment = new RemoteSegment
        {
            Partition = partition.Name,
            Id = RandomIds.Next(services.Scheduler),
            StartOffset = closed.Extent.BaseOffset,
            EndOffset = closed.Extent.NextOffset - 1,
            MaxTimestampMs = summary.MaxTimestampMs,
            SizeBytes = closed.Extent.SizeBytes,
            // Records of the old formats have no epoch, and Kafka's metadata needs one.
            Epochs = closed.Epochs.Count == 0 ? [new SegmentEpoch(0, closed.Extent.BaseOffset)] : TierView.EpochsOf(closed.Epochs),
            IsTransactionIndexEmpty = !summary.HasAborts,
            BrokerId = services.NodeId,
            EventTimeMs = services.NowMs,
        };
        failed = (segment, epoch);
        await services.RecordAsync(segment, RemoteSegmentState.CopyStarted, cancellation);
        return unsettled[segment.Id] = segment;
    }

    private async Task FinishAsync(RemoteSegment segment, CancellationToken cancellation)
    {
        await services.RecordAsync(segment, RemoteSegmentState.CopyFinished, cancellation);
        // Metadata that is being read again says nothing about the copy, on which replicas may rely already.
        RemoteLog remote = services.Metadata.Find(partition.Name) ?? (await partition.ReadLatestAsync(cancellation)).Remote;
        if (remote.Find(segment.Id)?.State == RemoteSegmentState.CopyFinished)
        {
            unsettled.Remove(segment.Id);
            partition.Counts.Copies.Succeeded(segment.SizeBytes);
            services.Logger.SegmentCopied(partition.Name, segment.StartOffset, segment.EndOffset, segment.SizeBytes);
            return;
        }

        // Another leader has given the copy up, and may have deleted its objects before they were written.
        await services.DiscardAsync(segment, cancellation);
    }

    private RemoteSegmentState? StateOf(RemoteSegment segment) => services.Metadata.Find(partition.Name)?.Find(segment.Id)?.State;
}
