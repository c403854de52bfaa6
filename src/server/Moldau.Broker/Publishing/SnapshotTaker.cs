using Microsoft.Extensions.Logging;
using Moldau.Broker.Quorum;
using Moldau.Broker.Quorum.Snapshots;
using Moldau.Metadata.Image;
using Moldau.Raft;
using Moldau.Runtime;

namespace Moldau.Broker.Publishing;

/// <summary>
/// Creates snapshots of the metadata log when they are due by size or time (KIP-630), or replace damaged files. Called by the
/// publisher. Creates one snapshot at a time.
/// </summary>
internal sealed class SnapshotTaker(RaftNode raft, SnapshotPolicy policy, IScheduler scheduler, ILogger logger)
{
    private int isTaking;
    private MetadataImage? published;

    /// <summary>Counts a committed batch.</summary>
    public void Committed(CommittedBatch batch) => policy.Committed(batch, NowMs);

    /// <summary>Starts the count again after the image has been loaded from a snapshot.</summary>
    public void Loaded() => policy.Taken();

    /// <summary>Starts a snapshot of a published image if one is due.</summary>
    public void Published(MetadataImage image)
    {
        Volatile.Write(ref published, image);
        if (policy.Due(NowMs) != SnapshotReason.None && TryStart(image))
            policy.Taken();
        else
            MeetDemand();
    }

    /// <summary>Starts a snapshot of the latest image if it can replace damaged files. Any thread.</summary>
    public void MeetDemand()
    {
        if (Volatile.Read(ref published) is { } image && raft.SnapshotDemand.IsMetBy(image.Provenance.LastContainedOffset + 1))
            TryStart(image);
    }

    private long NowMs => scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();

    private bool TryStart(MetadataImage image)
    {
        if (Interlocked.Exchange(ref isTaking, 1) != 0)
            return false;
        _ = scheduler.Start("metadata snapshot", () => TakeAsync(image));
        return true;
    }

    // After a failure, the next snapshot covers the same records: the log keeps them until then.
    private async Task TakeAsync(MetadataImage image)
    {
        try
        {
            var id = new OffsetAndEpoch(image.Provenance.LastContainedOffset + 1, image.Provenance.LastContainedEpoch);
            await raft.CreateSnapshotAsync(id, image.Provenance.LastContainedLogTimeMs, ImageWriter.Write(image));
        }
        catch (Exception e) when (e is SnapshotRefusedException or QuorumBusyException or MetadataBatchTooLargeException or IOException)
        {
            logger.SnapshotFailed(e);
            return;
        }
        finally
        {
            Volatile.Write(ref isTaking, 0);
        }

        MeetDemand();
    }
}
