using Moldau.Protocol.Batches;
using Moldau.Runtime.Files;
using Moldau.Storage.Inspection;

namespace Moldau.Broker.Quorum.Healing;

/// <summary>Reads files with batches of the metadata log, and lists their intact pieces and flaws. Methods block.</summary>
internal sealed class LogSurvey(IFileSystem files)
{
    private readonly List<Flaw> flaws = [];

    // The last file, its length, and the offset after its last intact batch.
    private (string Path, long Length, long Offset)? last;

    /// <summary>Gets the intact pieces, in the order of the files.</summary>
    public List<LogPiece> Pieces { get; } = [];

    /// <summary>Gets the flaws, in the order of their offsets.</summary>
    public IReadOnlyList<Flaw> Flaws => [.. flaws.OrderBy(static flaw => flaw.From)];

    /// <summary>Gets the base offset of the first file; null if there is none.</summary>
    public long? StartOffset { get; private set; }

    /// <summary>Gets the offset after the last intact batch of the last file; 0 if there is none.</summary>
    public long EndOffset => last?.Offset ?? 0;

    /// <summary>Returns the names of the segments in a folder, in the order of their offsets.</summary>
    public static IEnumerable<string> SegmentsIn(IFileSystem files, string folder) =>
        DataFileNames.OfKind(files.ListFiles(folder), DataFileKind.Segment);

    /// <summary>Reads the segments in a folder.</summary>
    /// <param name="files">The file system.</param>
    /// <param name="folder">The folder.</param>
    /// <param name="witnesses">What is known of the epochs.</param>
    /// <param name="end">The offset up to which records may have been acknowledged; null if it is not known.</param>
    public static LogSurvey OfSegments(IFileSystem files, string folder, EpochWitnesses witnesses, long? end = null)
    {
        var survey = new LogSurvey(files);
        (string Name, long Offset)[] segments =
        [
            .. SegmentsIn(files, folder).Select(static name => (name, DataFileNames.BaseOffset(name)!.Value)),
        ];
        long[] baseOffsets = Array.ConvertAll(segments, static segment => segment.Offset);
        foreach ((string name, long offset) in segments)
            survey.Add(Path.Join(folder, name), offset, baseOffsets, end);
        survey.Settle(witnesses);
        return survey;
    }

    /// <summary>Reads the next file. See <see cref="BatchScanner.Log"/>.</summary>
    public void Add(string path, long baseOffset, long[]? baseOffsets = null, long? end = null)
    {
        StartOffset ??= baseOffset;
        Join(path, baseOffset);
        using IFile file = files.Open(path, FileOpen.Read);
        (long position, long due, long length) = (0, baseOffset, file.Length);
        using var scanner = new BatchScanner(file, 0, due, length) { Log = (baseOffsets ?? [], end) };
        while (scanner.MoveNext())
        {
            var header = new RecordBatchHeader(scanner.Current.Span);
            if (scanner.Position != position || header.BaseOffset != due)
                flaws.Add(new Flaw(path, KindOfSkipped(scanner), position, scanner.Position) { From = due, To = header.BaseOffset });
            (position, due) = (scanner.Position + scanner.Current.Length, header.LastOffset + 1);
            if (scanner.IsMended)
                flaws.Add(new Flaw(path, FlawKind.Header, scanner.Position, position) { From = header.BaseOffset, To = due });
            Add(path, scanner);
        }

        if (position < length)
            flaws.Add(new Flaw(path, KindOfSkipped(scanner), position, length) { From = due });
        last = (path, length, due);
    }

    /// <summary>Corrects the epochs of the pieces when all files are read.</summary>
    public void Settle(EpochWitnesses witnesses) => flaws.AddRange(witnesses.Correct(Pieces));

    /// <summary>Returns the flaw of a log that ends too early.</summary>
    public Flaw Shortfall(string folder) =>
        new(last?.Path ?? folder, FlawKind.Missing, last?.Length ?? 0, last?.Length ?? 0) { From = EndOffset };

    private static FlawKind KindOfSkipped(BatchScanner scanner) => scanner.HasSkippedBatch ? FlawKind.Misplaced : FlawKind.Bytes;

    private void Join(string path, long baseOffset)
    {
        if (last is not { } before)
            return;
        if (flaws is [.., { To: null } tail])
            flaws[^1] = tail with { To = baseOffset };
        else if (baseOffset > before.Offset)
            flaws.Add(new Flaw(before.Path, FlawKind.Missing, before.Length, before.Length) { From = before.Offset, To = baseOffset });
        if (baseOffset < before.Offset)
            flaws.Add(new Flaw(path, FlawKind.Misplaced, 0, 0) { From = baseOffset, To = before.Offset });
    }

    private void Add(string path, BatchScanner scanner)
    {
        (long position, ReadOnlyMemory<byte> batch) = (scanner.Position, scanner.Current);
        var header = new RecordBatchHeader(batch.Span);
        bool startsEpoch = ControlRecordCodec.Contains(batch, ControlRecordType.LeaderChange);
        LogPiece? piece = Pieces.Count > 0 ? Pieces[^1] : null;
        bool isNext = piece is not null && (piece.Path, piece.EndPosition, piece.To) == (path, position, header.BaseOffset.Value);
        if (
            !isNext
            || startsEpoch
            || scanner.IsMended
            || piece!.Epoch != header.LeaderEpoch
            || position - piece.Position >= LogPiece.BytesMax
        )
        {
            piece = new LogPiece(path, position, header.BaseOffset)
            {
                Epoch = header.LeaderEpoch,
                StartsEpoch = startsEpoch,
                FirstTimestampMs = header.MaxTimestamp,
            };
            Pieces.Add(piece);
        }

        (piece.EndPosition, piece.To, piece.LastTimestampMs) = (position + batch.Length, header.LastOffset + 1, header.MaxTimestamp);
        piece.Batches++;
        piece.HasMetadata |= !header.IsControl;
    }
}
