using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Runtime.Files;
using Moldau.Storage.Integrity;
using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Repairs;

/// <summary>Contains the batches that a <see cref="SegmentRepair"/> has collected, in a temporary file that the next start would delete.</summary>
internal sealed class Replacement(LogState log, LogSegment segment, DamagedRange[] ranges, bool isWhole) : IDisposable
{
    // Appends wait while the bytes are written in place.
    private const int InPlaceBytesMax = 32 * 1024 * 1024;

    private readonly int truncations = log.Truncations;
    private readonly DamagedRange[] known = segment.Damage;
    private IFile? file;

    public LogState Log => log;

    public LogSegment Segment => segment;

    /// <summary>Gets whether the batches replace the whole segment.</summary>
    public bool IsWhole => isWhole;

    /// <summary>Gets what replaces each range.</summary>
    public ReplacementPart[] Parts { get; } = Array.ConvertAll(ranges, static range => new ReplacementPart(range));

    /// <summary>Gets the offsets whose epochs the table of the log lacks or has wrong.</summary>
    public List<(LeaderEpoch Epoch, long From, long To)> Epochs { get; } = [];

    /// <summary>Gets the size of the batches.</summary>
    public long Bytes { get; private set; }

    /// <summary>Gets whether the segment would have less damage with the batches.</summary>
    public bool HasProgress =>
        isWhole
            ? Parts[0].Remaining.Sum(static left => left.To - left.From) < Math.Max(1, known.Sum(static range => range.To - range.From))
            : Array.Exists(Parts, static part => part.HasProgress);

    /// <summary>Gets whether the batches for a whole segment lack only offsets for which it has no bytes either.</summary>
    public bool ReplacesAllBytes => Parts[0].Remaining.All(left => left.To <= HoleAt(left.From)?.To);

    /// <summary>Gets whether the batches are the very bytes that were damaged, so that positions and indexes stay as they are.</summary>
    public bool FitsInPlace =>
        !isWhole
        && segment.HasFullIndexes
        && Bytes <= InPlaceBytesMax
        && Array.TrueForAll(Parts, static part => !part.HasProgress || part.Fits);

    /// <summary>Gets whether the segment is in the log with the damage that it had. Called with <see cref="LogState.SwapGate"/> held.</summary>
    public bool IsCurrent =>
        !log.Closed && log.Truncations == truncations && segment.Damage == known && Array.IndexOf(log.Segments, segment) >= 0;

    private string FilePath => SegmentNames.PathIn(log.Folder, segment.BaseOffset, OwnLogFiles.RepairSuffix);

    /// <summary>Returns the damaged range without bytes that has an offset; null if there is none.</summary>
    public DamagedRange? HoleAt(long offset) =>
        Array.Find(known, each => each.Position == each.EndPosition && each.Overlaps(offset, offset + 1));

    /// <summary>Adds a batch to the part that is being filled.</summary>
    /// <exception cref="DiskException">The volume is full.</exception>
    public void Write(ReplacementPart part, ReadOnlySpan<byte> batch)
    {
        // Only damaged offsets are replaced, each of them once.
        var header = new RecordBatchHeader(batch);
        Invariant.That(header.BaseOffset >= part.NextOffset && header.LastOffset < part.Range.To);
        RequireRoom(batch.Length);
        file ??= log.Files.Open(FilePath, FileOpen.CreateEmpty);
        file.Write(Bytes, batch);
        log.Directory.Written(batch.Length);
        part.Add(Bytes, batch.Length, header.LastOffset + 1);
        Bytes += batch.Length;
    }

    /// <summary>Throws unless a number of bytes may be written. A repair may use the space that is reserved for the node's own topics.</summary>
    public void RequireRoom(int bytes)
    {
        if (!log.Directory.HasRoomFor(bytes, Directories.SpaceUse.OwnTopics))
            throw new DiskException(DiskFailure.Full, log.Folder, $"{log.Folder}: no space for the repair");
    }

    /// <summary>Records the epoch of a batch that differs from the table.</summary>
    public void CorrectEpoch(LeaderEpoch epoch, long from, long to)
    {
        if (Epochs is [.., var last] && last.Epoch == epoch)
            Epochs[^1] = last with { To = to };
        else
            Epochs.Add((epoch, from, to));
    }

    /// <summary>Returns the batches of a part.</summary>
    public FileRegion BatchesOf(ReplacementPart part) => new(file!, part.Position, part.Bytes);

    public void Dispose()
    {
        if (file is null)
            return;
        file.Dispose();
        try
        {
            log.Files.DeleteFile(FilePath);
        }
        catch (IOException broken)
        {
            if (!log.Closed && !log.Directory.StaysOnlineAfter(broken))
                log.Directory.Fail(broken);
        }
    }
}

/// <summary>Represents what replaces one damaged range.</summary>
internal sealed class ReplacementPart(DamagedRange range)
{
    private bool hasPassed;

    public DamagedRange Range => range;

    /// <summary>Gets the offset up to which the range is filled or skipped.</summary>
    public long NextOffset { get; private set; } = range.From;

    /// <summary>Gets the position of the batches in the temporary file.</summary>
    public long Position { get; private set; }

    /// <summary>Gets the size of the batches.</summary>
    public int Bytes { get; private set; }

    /// <summary>Gets the offsets that stay damaged, apart from those from <see cref="NextOffset"/> on.</summary>
    public List<OffsetRange> Skipped { get; } = [];

    /// <summary>Gets or sets whether any of the batches is from another copy.</summary>
    public bool IsForeign { get; set; }

    /// <summary>Gets or sets whether a cleaner has worked on the batches.</summary>
    public bool IsCompacted { get; set; }

    /// <summary>Gets or sets whether any of the batches only stands for records that are gone.</summary>
    public bool HasFillers { get; set; }

    /// <summary>Gets or sets whether any of the batches ends a transaction.</summary>
    public bool HasMarkers { get; set; }

    /// <summary>Gets or sets whether the damaged bytes state the checksum of each batch, at its position.</summary>
    public bool IsAsStored { get; set; } = true;

    public bool IsComplete => NextOffset >= range.To;

    public bool HasProgress => Bytes > 0 || hasPassed || range.From == range.To;

    /// <summary>Gets whether the batches have the offsets and the size of the range.</summary>
    public bool Fits => IsComplete && !HasFillers && Skipped.Count == 0 && Bytes > 0 && Bytes == range.EndPosition - range.Position;

    /// <summary>Gets all offsets that stay damaged.</summary>
    public IEnumerable<OffsetRange> Remaining => IsComplete ? Skipped : Skipped.Append(new OffsetRange(NextOffset, range.To));

    public void Add(long position, int bytes, long nextOffset) =>
        (Position, Bytes, NextOffset) = (Bytes == 0 ? position : Position, checked(Bytes + bytes), nextOffset);

    /// <summary>Passes over offsets whose records compaction has removed.</summary>
    public void Pass(long to) => (NextOffset, hasPassed) = (to, true);

    /// <summary>Passes over offsets that stay damaged.</summary>
    public void Skip(long to)
    {
        long from = NextOffset;
        NextOffset = Math.Min(to, range.To);
        if (Skipped is [.., var last] && last.To == from)
            Skipped[^1] = last with { To = NextOffset };
        else if (NextOffset > from)
            Skipped.Add(new OffsetRange(from, NextOffset));
    }
}
