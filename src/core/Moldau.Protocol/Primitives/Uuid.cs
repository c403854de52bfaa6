using System.Buffers.Binary;
using System.Buffers.Text;
using System.Diagnostics.CodeAnalysis;

namespace Moldau.Protocol;

/// <summary>
/// Kafka's 128-bit id: two big-endian 64-bit halves on the wire, 22 characters of URL-safe base64 without padding as text.
/// </summary>
/// <param name="MostSignificant">The first 8 bytes.</param>
/// <param name="LeastSignificant">The last 8 bytes.</param>
public readonly record struct Uuid(long MostSignificant, long LeastSignificant) : IComparable<Uuid>
{
    /// <summary>Size on the wire in bytes.</summary>
    public const int Size = 16;

    /// <summary>All zero: no id.</summary>
    public static readonly Uuid Zero;

    /// <summary>The topic id of <c>__cluster_metadata</c>.</summary>
    public static readonly Uuid ClusterMetadata = new(0, 1);

    /// <summary>Reserved directory ids (KIP-858): selected before directories were tracked, not assigned yet, offline.</summary>
    public static readonly Uuid MigratingDirectory = Zero,
        UnassignedDirectory = new(0, 1),
        LostDirectory = new(0, 2);

    /// <summary>Reads 16 big-endian bytes.</summary>
    public static Uuid Read(ReadOnlySpan<byte> source) =>
        new(BinaryPrimitives.ReadInt64BigEndian(source), BinaryPrimitives.ReadInt64BigEndian(source[8..]));

    /// <summary>Writes 16 big-endian bytes.</summary>
    public void Write(Span<byte> target)
    {
        BinaryPrimitives.WriteInt64BigEndian(target, MostSignificant);
        BinaryPrimitives.WriteInt64BigEndian(target[8..], LeastSignificant);
    }

    /// <summary>
    /// Creates a version 4 id from 16 or more random bytes. Returns false if the text of the id starts with '-', which command-line tools
    /// would take for an option.
    /// As in Kafka, the caller then tries again with other random bytes.
    /// </summary>
    public static bool TryFromRandom(ReadOnlySpan<byte> random, out Uuid id)
    {
        Span<byte> bytes = stackalloc byte[Size];
        random[..Size].CopyTo(bytes);
        bytes[6] = (byte)((bytes[6] & 0x0f) | 0x40);
        bytes[8] = (byte)((bytes[8] & 0x3f) | 0x80);
        id = Read(bytes);
        return bytes[0] >> 2 != 62;
    }

    /// <summary>Parses the 22-character text form.</summary>
    public static bool TryParse([NotNullWhen(true)] string? text, out Uuid id)
    {
        id = default;
        if (text is not { Length: 22 })
            return false;
        Span<byte> bytes = stackalloc byte[Size + 2];
        // Base64Url.TryDecodeFromChars throws for invalid characters, despite its name.
        if (!Base64Url.IsValid(text) || !Base64Url.TryDecodeFromChars(text, bytes, out int written) || written != Size)
            return false;
        id = Read(bytes);
        return true;
    }

    /// <summary>Parses the 22-character text form. Throws <see cref="FormatException"/> for anything else.</summary>
    public static Uuid Parse(string text) =>
        TryParse(text, out Uuid id)
            ? id
            : throw new FormatException($"'{text}' is not a Kafka id: 22 characters of url-safe base64 expected");

    /// <summary>Compares the halves as signed numbers, the most significant one first.</summary>
    public int CompareTo(Uuid other)
    {
        int high = MostSignificant.CompareTo(other.MostSignificant);
        return high != 0 ? high : LeastSignificant.CompareTo(other.LeastSignificant);
    }

    /// <summary>Returns the 22-character text form.</summary>
    public override string ToString()
    {
        Span<byte> bytes = stackalloc byte[Size];
        Write(bytes);
        return Base64Url.EncodeToString(bytes);
    }
}
