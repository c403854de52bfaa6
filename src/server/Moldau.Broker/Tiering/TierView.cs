using System.Collections.Immutable;
using Moldau.Protocol;
using Moldau.Storage;
using Moldau.Storage.Epochs;
using Moldau.Tiering;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Tiering;

/// <summary>
/// Represents the tier as one replica sees it at one moment: the remote segments, judged by the epochs of its log. Immutable.
/// </summary>
internal sealed class TierView
{
    private readonly ImmutableHashSet<Uuid> damaged;

    // The segments that may replace local ones. Damaged ones stay in the chain, since they may have records that the disk lacks.
    private readonly RemoteLog sound;

    private TierView(RemoteLog remote, IReadOnlyList<EpochStart> epochs, ImmutableHashSet<Uuid> damaged)
    {
        (Remote, Epochs, this.damaged) = (remote, epochs, damaged);
        sound = damaged.IsEmpty
            ? remote
            : remote.With(Damaged.Select(static each => each with { State = RemoteSegmentState.DeleteFinished }));
        Lineage = new Lineage([.. EpochsOf(epochs)]);
    }

    public RemoteLog Remote { get; }

    public IReadOnlyList<EpochStart> Epochs { get; }

    public Lineage Lineage { get; }

    /// <summary>Gets the segments for reads and retention. Built at the first use, which followers seldom have.</summary>
    public RemoteChain Chain => field ??= new RemoteChain(Remote, Lineage);

    private IEnumerable<RemoteSegment> Damaged => damaged.Order().Select(Remote.Find).OfType<RemoteSegment>();

    /// <summary>Returns the epochs of a log as the rules of the tier and the backup take them.</summary>
    public static ImmutableArray<SegmentEpoch> EpochsOf(IEnumerable<EpochStart> epochs) =>
        [.. epochs.Select(static each => new SegmentEpoch(each.Epoch.Value, each.StartOffset))];

    /// <summary>Returns a log as the rules of the backup take it.</summary>
    public static LeaderLog LeaderLogOf(PartitionLog log) => new(log.LogStartOffset, log.LogEndOffset, EpochsOf(log.Epochs));

    /// <summary>Returns the current view; the known one if nothing has changed.</summary>
    public static TierView Of(RemoteLog remote, PartitionLog log, ImmutableHashSet<Uuid> damaged, TierView? known) =>
        log.Epochs is var epochs && known?.Remote == remote && ReferenceEquals(known.Epochs, epochs) && known.damaged == damaged
            ? known
            : new TierView(remote, epochs, damaged);

    /// <summary>Returns the offset from which the records of a log are only on its disk.</summary>
    public long CopiedEnd(PartitionLog log) => Lineage.CopiedEnd(sound, log.LocalStartOffset, log.HighWatermark);

    /// <summary>Returns the first finished copy that reaches up to an offset; null if there is none.</summary>
    public RemoteSegment? CopyEndingAt(long end) =>
        sound.EndingAtOrAfter(end - 1).FirstOrDefault(static each => each.State == RemoteSegmentState.CopyFinished);

    /// <summary>Returns the finished copies that have records of the log from one offset to before another.</summary>
    public IEnumerable<RemoteSegment> CopiesOf(long from, long to) =>
        sound
            .EndingAtOrAfter(from)
            .Where(each => each.State == RemoteSegmentState.CopyFinished && each.StartOffset < to)
            .Where(each => Lineage.MatchingEnd(each) > Math.Max(from, each.StartOffset));

    /// <summary>Returns whether the records that are only on the disk of a log begin within a damaged copy.</summary>
    public bool EndsAtDamage(PartitionLog log) =>
        CopiedEnd(log) is var end && Damaged.Any(each => each.StartOffset <= end && end <= each.EndOffset);

    /// <summary>Returns the damaged copies whose records are all in other ones.</summary>
    public IEnumerable<RemoteSegment> Replaced(PartitionLog log) =>
        Damaged.Where(each =>
            Lineage.Matches(each)
            && Lineage.CopiedEnd(sound, Math.Max(each.StartOffset, log.LogStartOffset), log.HighWatermark) > each.EndOffset
        );
}
