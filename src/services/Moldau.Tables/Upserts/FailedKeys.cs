using System.IO.Hashing;

namespace Moldau.Tables.Upserts;

/// <summary>
/// Holds the keys whose latest whole row is in the table of errors. Their rows in the table are out of date, so a placeholder of Debezium must
/// not take its value from there.
/// </summary>
internal sealed class FailedKeys(long seed)
{
    /// <summary>The number of keys beyond which every key counts as failed.</summary>
    public const int CountMax = 200_000;

    private readonly HashSet<UInt128> keys = [];

    public bool Contains(UInt128 key) => keys.Count > CountMax || keys.Contains(key);

    public void Add(ReadOnlySpan<byte> identity) => Add(XxHash128.HashToUInt128(identity, seed));

    public void Add(UInt128 key)
    {
        if (keys.Count <= CountMax)
            keys.Add(key);
    }

    public void Remove(UInt128 key)
    {
        if (keys.Count is > 0 and <= CountMax)
            keys.Remove(key);
    }

    public void Clear() => keys.Clear();
}
