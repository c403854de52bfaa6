using System.Buffers;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Raft;
using Moldau.Runtime.Files;
using Moldau.Storage.Checkpoints;

namespace Moldau.Broker.Quorum.Healing;

/// <summary>Represents consecutive intact batches of one epoch in a file.</summary>
/// <param name="path">The file.</param>
/// <param name="position">The position of the first batch.</param>
/// <param name="from">The first offset.</param>
internal sealed class LogPiece(string path, long position, long from)
{
    /// <summary>The size from which a piece takes no more batches, so that it fits into memory and into a fetch.</summary>
    public const int BytesMax = 1024 * 1024;

    public string Path { get; } = path;

    public long Position { get; } = position;

    public long From { get; } = from;

    public long EndPosition { get; set; } = position;

    /// <summary>Gets or sets the offset after the last record.</summary>
    public long To { get; set; } = from;

    public int Epoch { get; set; }

    /// <summary>Gets or sets the epoch of the record before the piece; -1 if it is unknown.</summary>
    public int PrecedingEpoch { get; set; } = -1;

    public int Batches { get; set; }

    /// <summary>Gets whether the first record is a leader change, with which every epoch begins.</summary>
    public bool StartsEpoch { get; init; }

    /// <summary>Gets or sets whether there are metadata records, besides those of raft.</summary>
    public bool HasMetadata { get; set; }

    /// <summary>Gets the timestamp of the first batch.</summary>
    public long FirstTimestampMs { get; init; }

    /// <summary>Gets or sets the timestamp of the last batch.</summary>
    public long LastTimestampMs { get; set; }

    public OffsetAndEpoch End => new(To, Epoch);

    /// <summary>Returns the pieces that continue a log, in order. The first may begin before the end of the log.</summary>
    public static List<LogPiece> Chain(OffsetAndEpoch end, IEnumerable<LogPiece> pieces)
    {
        List<LogPiece> chain = [];
        foreach (LogPiece piece in pieces.OrderBy(static piece => piece.From))
        {
            if (!piece.Continues(end))
                continue;
            chain.Add(piece);
            end = piece.End;
        }

        return chain;
    }

    /// <summary>
    /// Returns whether the piece has the next record of a log. Two logs with a record of the same offset and epoch are equal up to that
    /// record (Raft paper, section 5.3).
    /// </summary>
    public bool Continues(OffsetAndEpoch end) =>
        From <= end.Offset && end.Offset < To && end.Epoch == (From == end.Offset && StartsEpoch ? PrecedingEpoch : Epoch);

    /// <summary>Returns the batches from an offset on, with correct headers. Blocking.</summary>
    /// <exception cref="MetadataLogCorruptException">The piece is not intact any more, or no batch begins at the offset.</exception>
    public ReadOnlyMemory<byte> Read(IFileSystem files, long offset)
    {
        using IFile file = files.Open(Path, FileOpen.Read);
        using var scanner = new BatchScanner(file, Position, From, EndPosition);
        var batches = new ArrayBufferWriter<byte>();
        while (scanner.MoveNext())
        {
            var header = new RecordBatchHeader(scanner.Current.Span);
            if (header.BaseOffset != offset)
                continue;
            RecordBatch.SetLeaderEpoch(scanner.Current.Span, (LeaderEpoch)Epoch);
            batches.Write(scanner.Current.Span);
            offset = header.LastOffset + 1;
        }

        return offset == To
            ? batches.WrittenMemory
            : throw new MetadataLogCorruptException(Path, $"no intact batch begins at offset {offset}");
    }

    /// <summary>Groups pieces that follow each other without a gap, and if wanted without a change of the leader.</summary>
    public static List<List<LogPiece>> Runs(IEnumerable<LogPiece> pieces, bool splitsEpochs)
    {
        List<List<LogPiece>> runs = [];
        foreach (LogPiece piece in pieces)
        {
            if ((splitsEpochs && piece.StartsEpoch) || runs is not [.., var run] || run[^1].To != piece.From)
                runs.Add([piece]);
            else
                run.Add(piece);
        }

        return runs;
    }

    /// <summary>Writes the records of a chain from an offset on to a new file, which replaces another one atomically. Blocking.</summary>
    public static void Copy(IFileSystem files, IEnumerable<LogPiece> chain, long offset, string target) =>
        AtomicFile.Write(files, target, file =>
        {
            foreach (LogPiece piece in chain)
            {
                file.Write(file.Length, piece.Read(files, offset).Span);
                offset = piece.To;
            }
        });
}
