using Moldau.Broker.Partitions;
using Moldau.Broker.Tiering;
using Moldau.Tiering;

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
        return
        [
            .. from segment in view.Remote.EndingAtOrAfter(offset)
            where segment.State == RemoteSegmentState.CopyFinished
            let later = Math.Min(segment.EndOffset + 1, EndOfLostEpochs(partition, offset, segment.Epochs))
            select CopyIn(segment, Math.Max(view.Lineage.MatchingEnd(segment), later)),
        ];
    }
}
