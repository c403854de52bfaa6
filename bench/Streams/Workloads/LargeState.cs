using System.IO.Hashing;

namespace Moldau.Streams.Bench.Workloads;

/// <summary>
/// Generates a value for each of many keys, in no order, and then new values for random keys. Each of these gives the hash of the value that
/// it replaces, so the results show whether the state is intact.
/// </summary>
internal sealed class LargeState(long startMs, int keys) : Workload("rows")
{
    public const int ValueBytes = 1000;

    private readonly Random random = new(1);
    private readonly ResultDigest results = new(isTable: false);
    private readonly long[] hashes = new long[keys];
    private readonly byte[] value = new byte[ValueBytes];
    private int records;

    public static long Hash(ReadOnlySpan<byte> bytes) => (long)XxHash3.HashToUInt64(bytes);

    public override InputRecord Next()
    {
        int row = records < keys ? records : random.Next(keys);
        long key = Hash(Key(row).Span);
        if (records++ >= keys)
            results.Add(Key(key), Value(hashes[row]));
        Random.Shared.NextBytes(value);
        hashes[row] = Hash(value);
        return new InputRecord("rows", Key(key), value, startMs);
    }

    public override ResultDigest Expected() => results;
}
