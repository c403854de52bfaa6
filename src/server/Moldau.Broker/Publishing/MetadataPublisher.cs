using Moldau.Broker.Quorum;
using Moldau.Broker.Quorum.Snapshots;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Broker.Publishing;

/// <summary>
/// Publishes committed metadata on this node: replays the records into an image, updates partitions, configurations and coordinators, and
/// then shows the image to requests. Records that are committed during a publication are published together in the next one.
/// </summary>
internal sealed class MetadataPublisher(
    RaftNode raft,
    MetadataCache cache,
    IPartitionUpdater? partitions,
    SnapshotTaker snapshots,
    IReadOnlyList<IMetadataObserver> observers,
    IScheduler scheduler
) : BackgroundLoop(scheduler, "postponed partitions"), IRaftListener
{
    /// <summary>Maximum number of committed metadata batches that are published together while the publisher catches up.</summary>
    private const int BatchesPerPublication = 10_000;

    /// <summary>Pause before another attempt to open partitions after space, descriptors or memory were missing.</summary>
    private static readonly TimeSpan PostponedPartitionRetry = TimeSpan.FromSeconds(1);

    // Reads from a disk that hangs can hold all shared threads. The changes of partitions on the other disks must not wait for them.
    private const string OwnThreads = "metadata";

    // Held during a publication, and while postponed partitions are opened.
    private readonly SemaphoreSlim turn = new(1);
    private MetadataDelta delta = new(MetadataImage.Empty);
    private MetadataProvenance last = MetadataProvenance.Empty;
    private int batchesTaken;

    /// <summary>Stops opening postponed partitions, and waits for a publication in progress.</summary>
    public override async Task StopAsync()
    {
        await base.StopAsync();
        await turn.WaitAsync();
        turn.Release();
    }

    public async ValueTask HandleCommitAsync(CommittedBatch batch)
    {
        foreach (MetadataRecord record in batch.Records)
        {
            delta.Replay(record.Message);
            if (!IsStateOfNode(record.Message))
                cache.SettingsOffset = batch.LastOffset;
        }

        last = new MetadataProvenance(batch.LastOffset, batch.Epoch, batch.AppendTimestampMs);
        snapshots.Committed(batch);
        batchesTaken++;
        bool isBehind = batch.LastOffset + 1 < raft.Status.HighWatermark && batchesTaken < BatchesPerPublication;
        if (!delta.InTransaction && !isBehind)
            await PublishAsync();
    }

    public async ValueTask HandleSnapshotAsync(SnapshotReader snapshot)
    {
        delta = MetadataDelta.ForSnapshot(cache.Image);
        foreach (MetadataRecord record in snapshot.Records())
        {
            RefuseRewind(record);
            delta.Replay(record.Message);
        }

        delta.FinishSnapshot();
        last = new MetadataProvenance(snapshot.Id.Offset - 1, snapshot.Id.Epoch, snapshot.LastContainedLogTimestampMs);
        cache.SettingsOffset = last.LastContainedOffset;
        snapshots.Loaded();
        if (snapshot.Id.Offset >= raft.Status.HighWatermark)
            await PublishAsync();
    }

    public ValueTask HandleLeaderChangeAsync(int leaderId, int epoch)
    {
        cache.ControllerId = leaderId;
        return ValueTask.CompletedTask;
    }

    // Controllers write these by themselves, as nodes come and go.
    private static bool IsStateOfNode(IMessage record) =>
        record
            is NoOpRecord
                or RegisterControllerRecord
                or RegisterBrokerRecord
                or BrokerRegistrationChangeRecord
                or FenceBrokerRecord
                or UnfenceBrokerRecord
                or ClearElrRecord
                or PartitionChangeRecord { Replicas: null, RemovingReplicas: null };

    // A running broker would delete the logs of all topics that the recovered metadata lacks. A starting one keeps them.
    private void RefuseRewind(MetadataRecord record)
    {
        if (
            partitions is null
            || cache.Image.IsEmpty
            || record.Message is not ConfigRecord config
            || config.Name != MoldauKeys.MetadataRewound.Name
        )
            return;
        if (config.Value != cache.Image.Configs.Of(ConfigResource.ClusterDefault).GetValueOrDefault(config.Name))
            throw new MetadataLogCorruptException(
                RaftNode.Partition.ToString(),
                $"a controller has recovered the metadata while this broker ran: {config.Value}. Start the broker again"
            );
    }

    private async Task PublishAsync()
    {
        using SemaphoreHold held = await SemaphoreHold.TakeAsync(turn, CancellationToken.None);
        batchesTaken = 0;
        MetadataImage next = delta.Apply(last);
        cache.Upcoming = next.Cluster;
        // Opening, creating and deleting logs blocks on the disk.
        if (partitions?.HasWork(delta, next) == true)
            await Scheduler.RunBlockingOn(OwnThreads, () => partitions.Apply(delta, next));
        foreach (IMetadataObserver observer in observers)
            observer.MetadataChanged(delta, next);
        cache.Publish(next);
        cache.Upcoming = null;
        partitions?.Published();
        delta = new MetadataDelta(next);
        snapshots.Published(next);
        if (partitions?.HasPostponed == true)
            Schedule(NextTurn.After(PostponedPartitionRetry));
    }

    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        using SemaphoreHold held = await SemaphoreHold.TakeAsync(turn, CancellationToken.None);
        stopped.ThrowIfCancellationRequested();
        IReadOnlyList<PartitionChange> opened = await Scheduler.ComputeOn(OwnThreads, () => partitions!.OpenPostponed(cache.Image));
        foreach (IMetadataObserver observer in observers)
            observer.PartitionsOpened(opened);
        partitions!.Published();
        return partitions.HasPostponed ? NextTurn.After(PostponedPartitionRetry) : NextTurn.WhenWoken;
    }
}
