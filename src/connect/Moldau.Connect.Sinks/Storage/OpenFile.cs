using Moldau.Protocol.Compression;

namespace Moldau.Connect.Sinks.Storage;

/// <summary>Holds the encoded records of a file that is not due yet: the latest in memory, and the others in the spool.</summary>
/// <param name="stem">The key of the file up to its offsets.</param>
internal sealed class OpenFile(string stem, long firstOffset, Spool spool) : IDisposable
{
    // The size of a row group or block, and so the memory that assembling a file takes.
    private const int RunBytes = 8 << 20;

    private readonly List<(int[] Blocks, int Length, int Count)> spilled = [];

    // The number of spills at the end of each run. Spills depend on the load, but runs must not, so that a replay gives the same bytes.
    private readonly List<int> runEnds = [];
    private readonly PooledBuffer latest = new();
    private int latestCount;
    private long runLength;

    public string Stem => stem;

    public long FirstOffset => firstOffset;

    public long LastOffset { get; private set; }

    public int Count { get; private set; }

    public int MemoryBytes => latest.Capacity;

    public void Add(long offset, ReadOnlySpan<byte> record)
    {
        latest.Write(record);
        LastOffset = offset;
        Count++;
        latestCount++;
        runLength += record.Length;
        if (runLength < RunBytes)
            return;
        Spill();
        runEnds.Add(spilled.Count);
        runLength = 0;
    }

    public void Spill()
    {
        if (latestCount > 0)
            spilled.Add((spool.Write(latest.Span), latest.Length, latestCount));
        latest.Dispose();
        latestCount = 0;
    }

    /// <summary>Returns the records in order, in runs whose ends depend only on the records.</summary>
    public IEnumerable<RecordRun> Runs()
    {
        using PooledBuffer run = new();
        int start = 0;
        foreach (int end in runEnds)
        {
            int records = Read(start, end, run);
            yield return new(run.Memory, records);
            start = end;
        }
        int count = Read(start, spilled.Count, run);
        if (count > 0)
            run.Write(latest.Span);
        if (count + latestCount > 0)
            yield return new((count > 0 ? run : latest).Memory, count + latestCount);
    }

    public void Dispose()
    {
        latest.Dispose();
        spilled.ForEach(spill => spool.Release(spill.Blocks));
        spilled.Clear();
    }

    // Fills a buffer with some spills, and returns the number of their records.
    private int Read(int start, int end, PooledBuffer run)
    {
        run.Clear();
        int count = 0;
        foreach ((int[] blocks, int length, int records) in spilled[start..end])
        {
            spool.Read(blocks, run.GetSpan(length)[..length]);
            run.Advance(length);
            count += records;
        }
        return count;
    }
}
