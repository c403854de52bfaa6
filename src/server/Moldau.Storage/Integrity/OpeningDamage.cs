using Moldau.Replication.Registering;
using Moldau.Storage.Epochs;
using Moldau.Storage.Logs;
using Moldau.Storage.Manifests;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Integrity;

/// <summary>Represents damaged offsets, and whether any bytes stand in their place.</summary>
internal sealed record KnownDamage(long From, long To, bool HasBytes)
{
    public static KnownDamage Of(DamagedRange range) => new(range.From, range.To, range.EndPosition > range.Position);
}

/// <summary>Collects the signs of damage while a log is opened, and examines them when its end is known.</summary>
/// <param name="remembered">The offsets that were damaged in the last run.</param>
internal sealed class OpeningDamage(IReadOnlyList<KnownDamage> remembered)
{
    /// <summary>Gets the end of the offsets that were damaged. The proof that they had been flushed may be gone, such as an entry of the journal.</summary>
    public long RememberedEnd => remembered.Select(static range => range.To).DefaultIfEmpty().Max();

    /// <summary>Gets the ranges that were damaged.</summary>
    public IReadOnlyList<KnownDamage> Remembered => remembered;

    /// <summary>Gets or sets the base offset of an empty segment that stands in for first segments that retention may have removed.</summary>
    public long DoubtfulStart { get; set; } = -1;

    /// <summary>Gets or sets what the manifest records.</summary>
    public Manifest Recorded { get; set; } = Manifest.None;

    /// <summary>Gets or sets the epochs that their own file has.</summary>
    public EpochStart[] StoredEpochs { get; set; } = [];

    /// <summary>Returns whether the last run knew of damage between two offsets. A gap there is no compaction.</summary>
    public bool WasDamaged(long from, long to) => remembered.Any(range => range.From < to && from < range.To);

    /// <summary>Inspects the segments that are empty, do not match the manifest or were damaged, and ends the opening. Blocking.</summary>
    public void Finish(LogState log)
    {
        LogDamage damage = log.Damage;
        foreach (LogSegment segment in log.Segments)
        {
            long next = log.NextOffsetOf(segment);
            bool wasDamaged =
                WasDamaged(segment.BaseOffset, next)
                || (damage.Unapplied is { } missed && missed.From < next && segment.BaseOffset < missed.To);
            segment.HasFullIndexes &= !wasDamaged;
            if (wasDamaged || !ManifestCheck.Matches(log, segment) || (segment.Size == 0 && next > segment.BaseOffset))
                SegmentInspection.Run(log, segment);
        }

        foreach (DamagedRange range in damage.Ranges.Where(range => HasUnconfirmedEpoch(range, log.End.Offset)))
            damage.DoubtfulEpochs = new OffsetRange(range.From, range.To).With(damage.DoubtfulEpochs);
        if (damage.Ranges.Any(IsNewLoss))
            log.Directory.Runs.Add(LossSign.RecordsDamaged, log.Folder);
        damage.Opening = null;
        lock (log.Gate)
            damage.Save();
        ProducerRebuild.Settle(log);
    }

    // The file of the epochs has no checksum, and may be as old as a file that ends too early. Beyond the manifest, only the batches around
    // the start of an epoch confirm its digits, and only a batch after the damage shows that no other epoch has begun in it.
    private bool HasUnconfirmedEpoch(DamagedRange range, long end) =>
        (range.To >= end && range.To > Recorded.EpochsEnd)
        || StoredEpochs.Any(entry => entry.StartOffset >= Math.Max(range.From, Recorded.EpochsEnd) && entry.StartOffset < range.To);

    private bool IsNewLoss(DamagedRange range) =>
        range.Kind != DamageKind.Start
        && range.To > range.From
        && !remembered.Any(known => known.From <= range.From && range.To <= known.To);
}
