using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Files;
using Moldau.Storage.Integrity;

namespace Moldau.Storage.Segments;

/// <summary>
/// Reads the batch headers of a log file and skips the rest. Checks that each is a batch, but not its content. Passes over the known damage
/// of a segment as over a gap.
/// </summary>
public ref struct BatchWalker
{
    private readonly IRegionFile file;
    private readonly int end;
    private readonly Span<byte> window;
    private readonly bool mayWait;
    private readonly DamagedRange[] damage;
    private int windowStart;
    private int windowLength;

    /// <summary>
    /// Initializes a walker before the batch at <paramref name="position"/> of a file with <paramref name="end"/> valid bytes. If it may
    /// not wait for the disk, it can throw a <see cref="ColdReadException"/>.
    /// </summary>
    public BatchWalker(IRegionFile file, int position, int end, Span<byte> window, bool mayWait = true)
    {
        Invariant.That(window.Length >= RecordBatchLayout.HeaderBytes);
        this.file = file;
        this.end = end;
        this.window = window;
        this.mayWait = mayWait;
        damage = file is OpenFile segment ? segment.Damage : [];
        Position = position;
        State = BatchScan.Batch;
    }

    /// <summary>Gets the position of the current batch or, after the last one, of the first invalid data.</summary>
    public int Position { get; private set; }

    /// <summary>Gets the size of the current batch.</summary>
    public int Size { get; private set; }

    /// <summary>Gets the reason for which the walk ended.</summary>
    public BatchScan State { get; private set; }

    /// <summary>Gets the header of the current batch.</summary>
    public readonly RecordBatchHeader Header => new(window.Slice(Position - windowStart, windowLength - (Position - windowStart)));

    /// <summary>Moves to the next batch that is complete before the end.</summary>
    public bool MoveNext()
    {
        if (State != BatchScan.Batch)
            return false;
        Position += Size;
        Size = 0;
        foreach (DamagedRange range in damage)
        {
            if (Position >= range.Position && Position < range.EndPosition)
                Position = Math.Min(end, range.EndPosition);
        }

        int available = end - Position;
        Fill(Math.Min(RecordBatchLayout.HeaderBytes, available));
        State = RecordBatch.Probe(window.Slice(Position - windowStart, windowLength - (Position - windowStart)), available, out int size);
        if (State != BatchScan.Batch)
            return false;
        Size = size;
        return true;
    }

    /// <summary>Moves to the next batch that ends at or after an offset.</summary>
    public bool MoveTo(long offset)
    {
        while (MoveNext())
        {
            if (Header.LastOffset >= offset)
                return true;
        }

        return false;
    }

    /// <summary>Loads at least a number of bytes at the current position.</summary>
    private void Fill(int bytes)
    {
        if (Position >= windowStart && Position + bytes <= windowStart + windowLength)
            return;
        windowStart = Position;
        windowLength = 0;
        int wanted = Math.Min(window.Length, end - Position);
        while (windowLength < wanted)
        {
            Span<byte> target = window[windowLength..wanted];
            int read = mayWait ? file.Read(windowStart + windowLength, target) : file.ReadCached(windowStart + windowLength, target);
            if (read < 0)
                throw new ColdReadException();
            if (read == 0)
                break;
            windowLength += read;
        }

        if (windowLength < bytes)
            throw new EndOfStreamException($"the log file ends {bytes - windowLength} bytes early");
    }
}
