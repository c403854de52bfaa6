using Moldau.Broker.Partitions;
using Moldau.Broker.Tiering;
using Moldau.Tiering;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Recovery.Sources;

/// <summary>Provides the segments of the tier for repairs. Each replica judges them by its own leader epochs.</summary>
internal sealed class TierRepairSource(Tier tier, TierServices services) : StoreRepairSource(services.Reads, services.Scheduler)
{
    /// <inheritdoc/>
    public override string Name => "tiered storage";

    /// <inheritdoc/>
    protected override async Task<IReadOnlyList<StoredCopy>> FindCopiesAsync(
        HostedPartition partition,
        long offset,
        CancellationToken cancellation
    )
    {
        if (!partition.Log.Config.IsTiered)
            return [];
        TieredPartition tiered = tier.Find(partition.TopicId, partition.Name.Partition)
            ?? throw new TierException("its metadata has not been read yet");
        TierView view = await tiered.ReadLatestAsync(cancellation);
        RemoteSegment[] finished =
        [
            .. view.Remote.EndingAtOrAfter(offset).Where(static each => each.State == RemoteSegmentState.CopyFinished),
        ];
        // Segments of a history that an unclean election has ended may still be there.
        RemoteSegment? latest = finished.MaxBy(each => SavePlan.EpochAt(each.Epochs, offset).Epoch);
        return
        [
            .. from segment in finished
            let later = segment == latest ? Math.Min(segment.EndOffset + 1, EndOfLostEpochs(partition, offset, segment.Epochs)) : 0
            select CopyIn(segment, Math.Max(view.Lineage.MatchingEnd(segment), later)),
        ];
    }
}
