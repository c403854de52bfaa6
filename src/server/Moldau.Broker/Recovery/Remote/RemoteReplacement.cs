using Moldau.Broker.Tiering;
using Moldau.Broker.Tiering.Objects;
using Moldau.Protocol;
using Moldau.Storage.Extracts;
using Moldau.Tiering;
using Moldau.Tiering.Objects;

namespace Moldau.Broker.Recovery.Remote;

/// <summary>
/// Replaces a remote segment with a new copy, by the ordinary records of <c>__remote_log_metadata</c>. The old one is given up only after
/// the new one has been read back and counts, so that a crash leaves one of them or both.
/// </summary>
internal static class RemoteReplacement
{
    /// <summary>Uploads a log for a segment, and begins the deletion of that segment, which the leader completes.</summary>
    /// <exception cref="TierException">The store or the metadata topic has failed.</exception>
    public static async Task RunAsync(TieredPartition partition, StagedSegment staged, BatchRun log, CancellationToken cancellation)
    {
        (TierServices services, RemoteSegment damaged) = (partition.Services, staged.Segment);
        SegmentContent content = ContentOf(partition, staged, log);
        TierView view = await partition.ReadLatestAsync(cancellation);
        RemoteSegment copy = damaged with
        {
            Id = RandomIds.Next(services.Scheduler),
            StartOffset = staged.Bounds.BaseOffset,
            SizeBytes = log.SizeBytes,
            IsTransactionIndexEmpty = content.TransactionIndex is null,
            CustomMetadata = null,
            State = RemoteSegmentState.CopyStarted,
            BrokerId = services.NodeId,
            EventTimeMs = SegmentExpiry.TimeOfReplacement(view, damaged, services.NowMs),
        };
        await services.Metadata.WriteAsync(copy, cancellation);
        copy = copy with { CustomMetadata = await services.Objects.UploadAsync(copy, content, services.CopyQuota.TakeAsync, cancellation) };
        await new SegmentDownload(copy, services.Objects, services.Scheduler).VerifyAsync(cancellation);
        await services.RecordAsync(copy, RemoteSegmentState.CopyFinished, cancellation);
        if ((await partition.ReadLatestAsync(cancellation)).Remote.Find(copy.Id)?.State != RemoteSegmentState.CopyFinished)
        {
            await services.DiscardAsync(copy, cancellation);
            throw new TierException("the leader has given up the new copy of the segment");
        }

        Invariant.That(copy.StartOffset <= damaged.StartOffset && copy.EndOffset == damaged.EndOffset && copy.Id != damaged.Id);
        partition.Counts.Copies.Succeeded(copy.SizeBytes);
        await services.RecordAsync(damaged, RemoteSegmentState.DeleteStarted, cancellation);
    }

    private static SegmentContent ContentOf(TieredPartition partition, StagedSegment staged, BatchRun log) =>
        new(
            log,
            log.OffsetIndex(),
            log.TimeIndex(),
            staged.IndexOf(SegmentIndexKind.ProducerSnapshot) ?? [],
            staged.IndexOf(SegmentIndexKind.LeaderEpochs)
                ?? BatchRun.EpochFile(partition.Log.Epochs.Where(each => each.StartOffset <= staged.Segment.EndOffset)),
            (staged.IndexOf(SegmentIndexKind.Transaction) ?? log.TransactionIndex()) is { Length: > 0 } aborted ? aborted : null
        );
}
