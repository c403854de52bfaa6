using System.Buffers.Binary;

namespace Moldau.Mirroring.Service.Sources;

/// <summary>
/// Contains the keys whose latest record so far is on one side only. Compaction explains that only if a later record follows. The caller
/// of a comparison carries them from part to part, so that the coordinator keeps nothing.
/// </summary>
internal sealed class OpenKeys
{
    private const int EntryBytes = 16;

    // The offset, or its complement for a record of the source. A collision of hashes can hide a difference, and never makes one.
    private readonly Dictionary<long, long> byHash = [];

    /// <summary>Reads the result of <see cref="ToBytes"/>.</summary>
    public OpenKeys(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length % EntryBytes == sizeof(long))
            ResumeAt = Math.Max(0, BinaryPrimitives.ReadInt64BigEndian(bytes[^sizeof(long)..]));
        for (; bytes.Length >= EntryBytes && !IsFull; bytes = bytes[EntryBytes..])
            byHash[BinaryPrimitives.ReadInt64BigEndian(bytes)] = BinaryPrimitives.ReadInt64BigEndian(bytes[sizeof(long)..]);
    }

    /// <summary>
    /// Gets or sets the offset at which the keys became too many; null while there is room. Later records are only searched for these keys,
    /// and the comparison then returns to this offset.
    /// </summary>
    public long? ResumeAt { get; set; }

    public int Count => byHash.Count;

    public bool IsFull => Count >= Limits.OpenKeys;

    public void Add(ReadOnlySpan<byte> key, long offset, bool isOfSource) => byHash[HashOf(key)] = isOfSource ? ~offset : offset;

    /// <summary>Returns whether a key is open for a record that the copy lacks.</summary>
    public bool IsOfSource(ReadOnlySpan<byte> key) => Count > 0 && byHash.GetValueOrDefault(HashOf(key)) < 0;

    /// <summary>Removes a key. Returns whether its record was the source's; null if it was not open.</summary>
    public bool? Remove(ReadOnlySpan<byte> key) => Count > 0 && byHash.Remove(HashOf(key), out long entry) ? entry < 0 : null;

    /// <summary>Removes all keys, and returns their records in order.</summary>
    public (long Offset, bool IsOfSource)[] RemoveAll()
    {
        (long, bool)[] all = [.. byHash.Values.Select(static entry => (entry < 0 ? ~entry : entry, entry < 0)).Order()];
        byHash.Clear();
        return all;
    }

    /// <summary>Returns the keys as bytes; null if there are none.</summary>
    public byte[]? ToBytes()
    {
        byte[] bytes = new byte[(Count * EntryBytes) + (ResumeAt is null ? 0 : sizeof(long))];
        if (ResumeAt is { } offset)
            BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(Count * EntryBytes), offset);
        foreach ((int index, (long hash, long entry)) in byHash.Index())
        {
            BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(index * EntryBytes), hash);
            BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan((index * EntryBytes) + sizeof(long)), entry);
        }

        return Count > 0 ? bytes : null;
    }

    // FNV-1a, which is the same on every coordinator.
    private static long HashOf(ReadOnlySpan<byte> key)
    {
        ulong hash = 14695981039346656037;
        foreach (byte each in key)
            hash = unchecked((hash ^ each) * 1099511628211);
        return unchecked((long)hash);
    }
}
