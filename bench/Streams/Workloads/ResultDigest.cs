using System.IO.Hashing;
using Moldau.Protocol.Batches;

namespace Moldau.Streams.Bench.Workloads;

/// <summary>Sums up results in any order: all records of a stream, or the last value of each key of a table.</summary>
internal sealed class ResultDigest(bool isTable)
{
    private readonly Dictionary<ulong, ulong> rows = [];

    public bool IsTable => isTable;

    public long Count { get; private set; }

    public ulong Sum { get; private set; }

    public void Add(NullableBytes key, NullableBytes value)
    {
        ulong keyHash = XxHash3.HashToUInt64(key.Span);
        if (isTable && rows.Remove(keyHash, out ulong replaced))
            (Count, Sum) = (Count - 1, Sum - replaced);
        if (isTable && !value.HasValue)
            return;
        ulong hash = XxHash3.HashToUInt64(value.Span, (long)keyHash);
        (Count, Sum) = (Count + 1, Sum + hash);
        if (isTable)
            rows.Add(keyHash, hash);
    }
}
