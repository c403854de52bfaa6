using Moldau.Protocol.Batches;
using Moldau.Runtime.Files;
using Moldau.Storage.Epochs;
using Moldau.Storage.Indexes;
using Moldau.Storage.Inspection;
using Moldau.Storage.Integrity;
using Moldau.Storage.Manifests;
using Moldau.Storage.Recovery;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Verification;

/// <summary>Validates a complete segment and compares the entries of its indexes with it, in one pass.</summary>
internal sealed class SegmentCheck(IFileSystem files, string folder, long baseOffset, FindingList findings)
{
    public static readonly Response WhenLogIsKept = Response.Kept(
        "these records are not served until they are repaired from another replica or the object store"
    );
    private static readonly Response WhenIndexIsKept = Response.Kept("the scrubber rebuilds it");

    // The scrubber compares the file with what the start has read.
    private static readonly Response WhenTransactionIndexIsKept = Response.Kept(
        "a start does not see it; remove the segment's .index, .timeindex and .txnindex, and the next start rebuilds them"
    );

    private readonly string log = SegmentNames.PathIn(folder, baseOffset, SegmentNames.Log),
        offsetPath = SegmentNames.PathIn(folder, baseOffset, SegmentNames.OffsetIndex),
        timePath = SegmentNames.PathIn(folder, baseOffset, SegmentNames.TimeIndex),
        transactionPath = SegmentNames.PathIn(folder, baseOffset, SegmentNames.TransactionIndex);
    private IReadOnlyList<AbortedTransaction> aborted = [];
    private int nextAborted;

    /// <summary>Gets the base offset of the next segment; <see cref="long.MaxValue"/> if there is none.</summary>
    public required long NextBaseOffset { get; init; }

    /// <summary>Gets the leader epochs of the log; null unless they are known to be complete.</summary>
    public IReadOnlyList<EpochStart>? Epochs { get; init; }

    /// <summary>Gets the offset after the last batch, or after damage whose end is known.</summary>
    public long EndOffset { get; private set; }

    /// <summary>Gets the checksum of the batches; null if any is damaged.</summary>
    public SegmentChecksum? Checksum { get; private set; }

    /// <summary>Gets the newest leader epoch in the segment and its first offset here; -1 for none.</summary>
    public (int Epoch, long Offset) LatestEpoch { get; private set; } = (-1, -1);

    /// <summary>Gets the size of the log file.</summary>
    public long Bytes { get; private set; }

    /// <summary>Runs the check. <paramref name="isOpen"/>: this is the active segment of a log that was not closed.</summary>
    public void Run(bool isOpen, bool deep, Action<long> progress)
    {
        var indexes = new IndexComparison(
            baseOffset,
            (offsetPath, Index(offsetPath, IndexReading.Offsets, isOpen)),
            (timePath, Index(timePath, IndexReading.Times, isOpen))
        );
        if (files.FileExists(transactionPath))
            aborted = Index(transactionPath, IndexReading.Transactions, isOpen);
        using IFile file = files.Open(log, FileOpen.Read);
        (Bytes, EndOffset, Checksum) = (file.Length, baseOffset, new SegmentChecksum(baseOffset));
        var bounds = new SegmentBounds(baseOffset, NextBaseOffset, (int)Math.Min(Bytes, int.MaxValue)) { Epochs = Epochs };
        using var batches = new SegmentValidator(file, bounds);
        while (batches.MoveNext())
        {
            progress(batches.Position);
            if (batches.Damage is { } damage)
                Skip(damage, indexes);
            else
                Compare(file, batches, indexes, deep);
        }

        indexes.Finish(isClosed: !isOpen && files.FileExists(timePath));
        foreach (FileDamage wrong in new[] { indexes.OffsetDamage, indexes.TimeDamage }.OfType<FileDamage>())
            findings.Damage(wrong, WhenIndexIsKept);
        if (nextAborted < aborted.Count)
            WrongAbort($"no transaction ends at offset {aborted[nextAborted].LastOffset}");
    }

    private IReadOnlyList<T> Index<T>(string path, Func<IFileSystem, string, IndexContent<T>> read, bool isOpen)
    {
        if (!files.FileExists(path))
        {
            // The index entries of the active segment are in memory at first.
            if (!isOpen)
                Add(path, null, "the index is missing", Response.Rebuilt());
            return [];
        }

        IndexContent<T> content = read(files, path);
        if (content.Damage is { } damage)
            findings.Damage(damage, WhenIndexIsKept);
        return content.Entries;
    }

    private void Skip(DamagedRange damage, IndexComparison indexes)
    {
        string offsets =
            damage.To == long.MaxValue ? $"from offset {damage.From} on"
            : damage.To > damage.From ? $"offsets {damage.From} to {damage.To - 1}"
            : $"before offset {damage.From}";
        Add(log, damage.Position, $"{damage.Problem}: {damage.EndPosition - damage.Position} bytes, {offsets}", WhenLogIsKept);
        indexes.Skip(damage);
        Checksum = null;
        while (nextAborted < aborted.Count && aborted[nextAborted].LastOffset < damage.To)
            nextAborted++;
        EndOffset = damage.To == long.MaxValue ? damage.From : damage.To;
    }

    private void Compare(IFile file, SegmentValidator batch, IndexComparison indexes, bool deep)
    {
        RecordBatchHeader header = batch.Header;
        Checksum = Checksum?.With(header);
        EndOffset = batch.NextOffset;
        if (!header.IsLegacy && header.LeaderEpoch.Value > LatestEpoch.Epoch)
            LatestEpoch = (header.LeaderEpoch.Value, header.BaseOffset);
        indexes.Add(header, batch.Position);
        try
        {
            if (header.IsControl && header.HasProducerId)
                CompareTransactions(header, ProducerReplay.Marker(file, header, batch.Position) is { Commit: false });
            else if (deep)
                Decompress(file, batch);
        }
        catch (RecordFormatException broken)
        {
            string problem = $"the records of the batch at offset {header.BaseOffset.Value} cannot be read: {broken.Message}";
            Add(log, batch.Position, problem, Response.Kept("its checksum is right; consumers get an error there"));
        }
    }

    private void CompareTransactions(in RecordBatchHeader marker, bool isAbort)
    {
        for (; nextAborted < aborted.Count && aborted[nextAborted].LastOffset <= marker.LastOffset; nextAborted++)
        {
            AbortedTransaction entry = aborted[nextAborted];
            if (entry.LastOffset != marker.LastOffset || !isAbort || entry.ProducerId != marker.ProducerId)
                WrongAbort($"producer {entry.ProducerId.Value} aborted no transaction at offset {entry.LastOffset}");
        }
    }

    private static void Decompress(IFile file, SegmentValidator batch)
    {
        using BatchBytes bytes = BatchBytes.Read(file, batch.Position, batch.EndPosition - batch.Position);
        foreach (Record _ in RecordReader.Open(bytes.Memory)) { }
    }

    private void WrongAbort(string problem) =>
        Add(
            transactionPath,
            (long)nextAborted * TransactionIndex.EntryBytes,
            $"entry {nextAborted}: {problem}",
            WhenTransactionIndexIsKept
        );

    private void Add(string path, long? position, string problem, Response untouched) =>
        findings.Damage(new FileDamage(path, position, problem), untouched);
}
