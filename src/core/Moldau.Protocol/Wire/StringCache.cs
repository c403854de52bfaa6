using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using System.Text;

namespace Moldau.Protocol;

/// <summary>
/// A cache of recently decoded short ASCII strings, so that decoding a known topic name allocates nothing. The cache grows while strings
/// collide, since most connections use few names. At the maximum size a new string replaces the one in its slot. Not thread-safe: it
/// belongs to the loop that decodes.
/// </summary>
public sealed class StringCache
{
    private string?[] slots = new string?[Limits.StringCacheFirstSlots];

    internal bool TryGet(ReadOnlySpan<byte> utf8, [NotNullWhen(true)] out string? value)
    {
        value = null;
        if (utf8.IsEmpty)
        {
            value = "";
            return true;
        }

        if (utf8.Length > Limits.StringCacheBytes)
            return false;
        value = slots[Slot(utf8)];
        return value is not null && value.Length == utf8.Length && Ascii.Equals(utf8, value);
    }

    internal string Add(ReadOnlySpan<byte> utf8, string value)
    {
        // One character per byte means ASCII. Only ASCII bytes can be compared with the string directly.
        if (value.Length != utf8.Length || utf8.Length > Limits.StringCacheBytes)
            return value;
        while (slots[Slot(utf8)] is not null && slots.Length < Limits.StringCacheSlots)
            Grow();
        slots[Slot(utf8)] = value;
        return value;
    }

    private void Grow()
    {
        string?[] held = slots;
        slots = new string?[Limits.StringCacheGrowth * held.Length];
        Span<byte> ascii = stackalloc byte[Limits.StringCacheBytes];
        foreach (string? each in held)
        {
            if (each is not null)
                slots[Slot(ascii[..Encoding.ASCII.GetBytes(each, ascii)])] = each;
        }
    }

    private int Slot(ReadOnlySpan<byte> utf8)
    {
        ulong hash = (ulong)utf8.Length;
        while (utf8.Length >= sizeof(ulong))
        {
            hash = (hash ^ MemoryMarshal.Read<ulong>(utf8)) * 0x9E3779B97F4A7C15;
            hash ^= hash >> 29;
            utf8 = utf8[sizeof(ulong)..];
        }

        foreach (byte each in utf8)
            hash = (hash ^ each) * 0x100000001B3;
        return (int)((hash ^ (hash >> 32)) & (ulong)(slots.Length - 1));
    }
}
