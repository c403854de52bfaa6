using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Epochs;
using Moldau.Storage.Files;
using Moldau.Storage.Logs;
using Moldau.Storage.Manifests;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Integrity;

/// <summary>Represents what is wrong with the file of a log's epochs, and the epochs that are known without its batches.</summary>
internal sealed record DamagedEpochs(string Problem, EpochStart[] Known);

/// <summary>
/// Checks <c>leader-epoch-checkpoint</c>, from which replicas learn where to truncate. Its format has no room for a checksum, so a start
/// compares it with the <see cref="Manifest"/>, and after the end of that with the batches on both sides of each change of the epoch, and
/// with the last one. Blocking.
/// </summary>
internal static class EpochCheck
{
    private const string Contradicted = "the epochs do not match the batches of the log";

    /// <summary>Reads the epochs of a log that is being opened. Returns the damage of a file that cannot be used, or null.</summary>
    public static DamagedEpochs? Load(LogState log, Manifest recorded)
    {
        if (LeaderEpochCheckpointFile.Read(log.Files, log.Folder, out string? problem) is not { } stored)
            return new DamagedEpochs(problem!, recorded.Epochs);
        var table = new EpochTable(stored);
        if (table.Entries.Length != stored.Length)
            return new DamagedEpochs("the epochs are out of order", recorded.Epochs);
        if (!recorded.AgreesWith(stored))
            return new DamagedEpochs("the epochs are not those in the manifest", recorded.EpochsContinuedBy(stored));
        (log.Epochs, log.Damage.Opening!.StoredEpochs) = (table, stored);
        return null;
    }

    /// <summary>Rebuilds the epochs from the batches if they are wrong. Called when the end of a log that is being opened is known.</summary>
    public static void Open(LogState log, DamagedEpochs? damaged, bool hadEpochs)
    {
        string? problem = damaged?.Problem;
        if (!hadEpochs && log.End.Offset > log.LogStartOffset)
            NoteRebuilt(log);
        // The quorum judges its own log.
        if (problem is null && (log.Partition == Directories.WellKnown.ClusterMetadata || AgreesAtBoundaries(log)))
            return;
        var built = new EpochTable(damaged?.Known ?? log.Epochs.Entries);
        List<long> contradictions = [];
        LogSegment[] damagedSegments = Array.FindAll(log.Segments, segment => !Read(log, segment, built, contradictions));
        // No checksum covers the epoch of a batch either. One that stands alone against the table is the damaged part.
        if (problem is null && contradictions is [var lone] && log.Epochs.EpochAt(lone).Value >= 0)
            SegmentInspection.Run(log, log.SegmentAt(lone));
        else if (problem is not null || contradictions.Count > 0)
        {
            // A crash may bring back records whose epochs were removed with them.
            bool isLate =
                hadEpochs && log.Epochs.Entries is [var first, ..] && contradictions is [var offset, ..] && offset < first.StartOffset;
            NoteRebuilt(log);
            built.MarkDirty();
            (log.Epochs, log.Touched) = (built, true);
            // Before anybody relies on an epoch that may have ended within the damage.
            foreach (LogSegment segment in damagedSegments)
                SegmentInspection.Run(log, segment);
            if (!isLate || log.Directory.Findings.WasClean)
                Heal(log, problem ?? Contradicted, "rebuilt from the log", built.Entries);
        }
    }

    /// <summary>
    /// Judges the epoch of the last batch if recovery has learnt it from that batch alone. No successor confirms it, and one that the
    /// partition has not reached is damage.
    /// </summary>
    public static void CheckLatest(LogState log, LeaderEpoch current)
    {
        if (!log.Recovery.HasNewEpoch || log.Epochs.Entries is not [.., var latest] entries || latest.Epoch.Value <= current.Value)
            return;
        LogSegment segment = log.SegmentAt(latest.StartOffset);
        LeaderEpoch before = entries is [.., var previous, _] ? previous.Epoch : current;
        if (
            before.Value > current.Value
            || !segment.Find(latest.StartOffset, out BatchPlace batch)
            || batch.LastOffset + 1 != log.End.Offset
        )
            return;
        lock (log.Gate)
        {
            log.Epochs.TruncateFromEnd(latest.StartOffset);
            log.Epochs.AssignFromLog(before, latest.StartOffset);
            log.Damage.DoubtfulEpochs = new OffsetRange(latest.StartOffset, log.End.Offset).With(log.Damage.DoubtfulEpochs);
        }

        SegmentInspection.Run(log, segment);
    }

    /// <summary>Compares the file of an open log with its epochs. Called with <see cref="LogState.SwapGate"/> held.</summary>
    public static void Scrub(LogState log)
    {
        if (FindDifference(log, out _) is null)
            return;
        // A flush may have been writing the file.
        lock (log.Flush.Gate)
        {
            if (FindDifference(log, out EpochStart[] epochs) is { } problem)
                Heal(log, problem, "rewritten", epochs);
        }
    }

    private static void NoteRebuilt(LogState log) => log.Damage.DoubtfulEpochs = new OffsetRange(0, log.End.Offset);

    private static string PathOf(LogState log) => Path.Join(log.Folder, LeaderEpochCheckpointFile.Name);

    private static void Heal(LogState log, string problem, string remedy, EpochStart[] epochs) =>
        FileHealing.Run(log, PathOf(log), problem, remedy, () => LeaderEpochCheckpointFile.Write(log.Files, log.Folder, epochs));

    private static string? FindDifference(LogState log, out EpochStart[] epochs)
    {
        lock (log.Gate)
        {
            epochs = log.Epochs.Entries;
            if (log.Epochs.Dirty)
            {
                // The flush replaces the file. An idle log would have none.
                LogFlush.Request(log, FlushScope.Rolled);
                return null;
            }
        }

        string? text = FileHealing.ReadStoredText(log.Files, PathOf(log));
        if (CheckpointException.Catch(() => LeaderEpochCheckpointFile.Parse(PathOf(log), text), out string? problem) is not { } stored)
            return problem;
        return stored.AsSpan().SequenceEqual(epochs) ? null
            : text is null ? FileHealing.Missing
            : Contradicted;
    }

    // The manifest does not confirm the first entry, which moves with the log start. Its last batch does, unless that is damaged.
    private static bool AgreesAtBoundaries(LogState log) =>
        log
            .Epochs.Entries.Where((entry, index) => index == 0 || entry.StartOffset >= log.Damage.Opening!.Recorded.EpochsEnd)
            .SelectMany(entry => entry.StartOffset > log.LocalStartOffset ? (long[])[entry.StartOffset - 1, entry.StartOffset] : [])
            .Concat(log.Damage.Exists ? [log.LocalStartOffset, log.End.Offset - 1] : [log.End.Offset - 1])
            .All(offset => AgreesAt(log, offset));

    private static bool AgreesAt(LogState log, long offset)
    {
        LogSegment segment = log.SegmentAt(offset);
        if (offset < log.LocalStartOffset || offset >= log.End.Offset || segment.Size == 0)
            return true;
        using OpenFile file = segment.Log.Acquire();
        try
        {
            int position = Math.Clamp(segment.Offsets.Lookup(offset).Position, 0, segment.Size);
            var walk = new BatchWalker(file, position, segment.Size, stackalloc byte[Limits.WalkWindowBytes]);
            return !walk.MoveTo(offset) || !Contradicts(log, walk.Header);
        }
        catch (IOException misfit) when (SegmentRead.IsMisfit(misfit))
        {
            // The segment or its index is damaged, and tells nothing about the table.
            return true;
        }
    }

    // Batches before the first entry have later epochs if those of the cluster have started over.
    private static bool Contradicts(LogState log, in RecordBatchHeader batch)
    {
        if (batch.IsLegacy || batch.LeaderEpoch.Value < 0 || batch.LastOffset < log.LocalStartOffset)
            return false;
        LeaderEpoch expected = log.Epochs.EpochAt(Math.Max(batch.BaseOffset, log.LocalStartOffset));
        return expected.Value >= 0
            ? expected != batch.LeaderEpoch || IsSplit(log, batch)
            : log.Epochs.Entries is not [var first, ..] || batch.LeaderEpoch.Value <= first.Epoch.Value;
    }

    // No epoch begins within a batch.
    private static bool IsSplit(LogState log, in RecordBatchHeader batch) =>
        log.Epochs.EpochAt(Math.Max(batch.BaseOffset, log.LocalStartOffset)) is { Value: >= 0 } first
        && first != log.Epochs.EpochAt(batch.LastOffset);

    // A damaged batch may be the only one of its epoch. Without that, followers would truncate their intact copies.
    private static void KeepEpoch(OpenFile file, DamagedRange damage, EpochTable built)
    {
        Span<byte> bytes = stackalloc byte[RecordBatchLayout.HeaderBytes];
        if (file.Read(damage.Position, bytes) < bytes.Length)
            return;
        var header = new RecordBatchHeader(bytes);
        if (!header.IsLegacy && header.BaseOffset == damage.From && header.LeaderEpoch.Value > built.EpochAt(damage.From).Value)
            built.AssignFromLog(header.LeaderEpoch, damage.From);
    }

    // Collects few contradictions: two show that the table is wrong, and a split batch counts twice. Returns false if the segment is damaged.
    private static bool Read(LogState log, LogSegment segment, EpochTable built, List<long> contradictions)
    {
        bool isIntact = true;
        if (segment.Size == 0)
            return true;
        using OpenFile file = segment.Log.Acquire();
        using var batches = new SegmentValidator(file, new SegmentBounds(segment.BaseOffset, log.NextOffsetOf(segment), segment.Size));
        while (batches.MoveNext())
        {
            isIntact &= batches.Damage is null;
            if (batches.Damage is { Kind: DamageKind.Checksum } damage && damage.From >= log.LocalStartOffset)
                KeepEpoch(file, damage, built);
            if (batches.Damage is not null || batches.Header.IsLegacy || batches.NextOffset <= log.LocalStartOffset)
                continue;
            long offset = Math.Max(batches.Header.BaseOffset, log.LocalStartOffset);
            if (contradictions.Count < 2 && Contradicts(log, batches.Header))
                contradictions.AddRange(Enumerable.Repeat(offset, IsSplit(log, batches.Header) ? 2 : 1));
            built.AssignFromLog(batches.Header.LeaderEpoch, offset);
            built.AssignFromLog(batches.Header.LeaderEpoch, batches.Header.LastOffset);
        }

        return isIntact;
    }
}
