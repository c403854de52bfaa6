namespace Moldau.Streams.Formats;

/// <summary>Compares arrays by their content, and finds them in a dictionary by a span.</summary>
internal sealed class BytesComparer : IEqualityComparer<byte[]>, IAlternateEqualityComparer<ReadOnlySpan<byte>, byte[]>
{
    private static readonly BytesComparer Instance = new();

    public static Dictionary<byte[], T>.AlternateLookup<ReadOnlySpan<byte>> NewDictionary<T>() =>
        new Dictionary<byte[], T>(Instance).GetAlternateLookup<ReadOnlySpan<byte>>();

    public static int Hash(ReadOnlySpan<byte> bytes)
    {
        HashCode hash = default;
        hash.AddBytes(bytes);
        return hash.ToHashCode();
    }

    public bool Equals(byte[]? x, byte[]? y) => x.AsSpan().SequenceEqual(y);

    public bool Equals(ReadOnlySpan<byte> alternate, byte[] other) => alternate.SequenceEqual(other);

    public int GetHashCode(byte[] obj) => Hash(obj);

    public int GetHashCode(ReadOnlySpan<byte> alternate) => Hash(alternate);

    public byte[] Create(ReadOnlySpan<byte> alternate) => alternate.ToArray();
}
