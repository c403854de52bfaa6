using Moldau.Storage;
using Moldau.Storage.Epochs;
using Moldau.Tiering;

namespace Moldau.Broker.Tiering;

/// <summary>
/// Represents the tier as one replica sees it at one moment: the remote segments, judged by the epochs of its log. Immutable.
/// </summary>
internal sealed class TierView
{
    private TierView(RemoteLog remote, IReadOnlyList<EpochStart> epochs)
    {
        (Remote, Epochs) = (remote, epochs);
        Lineage = new Lineage([.. epochs.Select(static each => new SegmentEpoch(each.Epoch.Value, each.StartOffset))]);
    }

    public RemoteLog Remote { get; }

    public IReadOnlyList<EpochStart> Epochs { get; }

    public Lineage Lineage { get; }

    /// <summary>Gets the segments for reads and retention. Built at the first use, which followers seldom have.</summary>
    public RemoteChain Chain => field ??= new RemoteChain(Remote, Lineage);

    /// <summary>Returns the current view; the known one if nothing has changed.</summary>
    public static TierView Of(RemoteLog remote, PartitionLog log, TierView? known) =>
        log.Epochs is var epochs && known?.Remote == remote && ReferenceEquals(known.Epochs, epochs) ? known : new TierView(remote, epochs);

    /// <summary>Returns the offset from which the records of a log are only on its disk.</summary>
    public long CopiedEnd(PartitionLog log) => Lineage.CopiedEnd(Remote, log.LocalStartOffset, log.HighWatermark);

    /// <summary>Returns the first finished copy that reaches up to an offset; null if there is none.</summary>
    public RemoteSegment? CopyEndingAt(long end) =>
        Remote.EndingAtOrAfter(end - 1).FirstOrDefault(static each => each.State == RemoteSegmentState.CopyFinished);
}
