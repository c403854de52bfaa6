using Moldau.Protocol.Compression;

namespace Moldau.Connect.Sinks.Storage;

/// <summary>Holds the encoded records of a file that is not due yet: the latest in memory, and the others in the spool.</summary>
/// <param name="stem">The key of the file up to its offsets.</param>
internal sealed class OpenFile(string stem, long firstOffset, Spool spool) : IDisposable
{
    // The size of a row group or block, and so the memory that assembling a file takes.
    private const int RunBytes = 16 << 20;

    private readonly List<(int[] Blocks, int Length, int Count)> spilled = [];
    private readonly PooledBuffer latest = new();
    private int latestCount;

    public string Stem => stem;

    public long FirstOffset => firstOffset;

    public long LastOffset { get; private set; }

    public int Count { get; private set; }

    public int MemoryBytes => latest.Capacity;

    public void Add(long offset, ReadOnlySpan<byte> record)
    {
        latest.Write(record);
        (LastOffset, Count, latestCount) = (offset, Count + 1, latestCount + 1);
        if (latest.Length >= RunBytes / 2)
            Spill();
    }

    public void Spill()
    {
        if (latestCount > 0)
            spilled.Add((spool.Write(latest.Span), latest.Length, latestCount));
        latest.Dispose();
        latestCount = 0;
    }

    /// <summary>Returns the records in order. Small spills are joined, so that they do not become small row groups.</summary>
    public IEnumerable<RecordRun> Runs()
    {
        using PooledBuffer run = new();
        int count = 0;
        foreach ((int[] blocks, int length, int records) in spilled)
        {
            if (count > 0 && run.Length + length > RunBytes)
            {
                yield return new(run.Memory, count);
                run.Clear();
                count = 0;
            }
            spool.Read(blocks, run.GetSpan(length)[..length]);
            run.Advance(length);
            count += records;
        }
        if (count > 0)
            run.Write(latest.Span);
        yield return new((count > 0 ? run : latest).Memory, count + latestCount);
    }

    public void Dispose()
    {
        latest.Dispose();
        spilled.ForEach(spill => spool.Release(spill.Blocks));
        spilled.Clear();
    }
}
