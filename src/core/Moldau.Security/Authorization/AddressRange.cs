using System.Buffers.Binary;
using System.Globalization;
using System.Net;

namespace Moldau.Security.Authorization;

/// <summary>
/// Represents the IP addresses that share their first bits, in CIDR notation <c>10.0.0.0/8</c>. An IPv6 address alone is a range of one,
/// because it can be written in several ways.
/// </summary>
internal sealed record AddressRange
{
    private readonly bool isIPv6;
    private readonly UInt128 network,
        mask;

    private AddressRange(IPAddress address, int prefixLength)
    {
        byte[] bytes = address.GetAddressBytes();
        isIPv6 = bytes.Length > 4;
        int hostBits = (bytes.Length * 8) - prefixLength;
        mask = hostBits == 128 ? UInt128.Zero : UInt128.MaxValue << hostBits;
        network = Number(bytes) & mask;
    }

    /// <summary>Parses a range, or an IPv6 address. Returns null for everything else.</summary>
    public static AddressRange? Parse(string text)
    {
        int slash = text.IndexOf('/');
        string address = slash < 0 ? text : text[..slash];
        bool isIPv6 = address.Contains(':');
        if (slash < 0 && !isIPv6)
            return null;
        // The framework also accepts short forms such as 10.1.
        if (!isIPv6 && address.Count(static letter => letter == '.') != 3)
            return null;
        int bits = isIPv6 ? 128 : 32,
            length = bits;
        if (
            slash >= 0
            && (!int.TryParse(text.AsSpan(slash + 1), NumberStyles.None, CultureInfo.InvariantCulture, out length) || length > bits)
        )
            return null;
        return IPAddress.TryParse(address, out IPAddress? parsed) ? new AddressRange(parsed, length) : null;
    }

    /// <summary>Returns whether an address is in the range.</summary>
    public bool Contains(IPAddress address)
    {
        Span<byte> bytes = stackalloc byte[16];
        return address.TryWriteBytes(bytes, out int count) && count > 4 == isIPv6 && (Number(bytes[..count]) & mask) == network;
    }

    /// <summary>Returns the first address of an entry's host, and the first after it. Between such addresses no decision changes.</summary>
    public static IEnumerable<string> BoundsOf(string host) =>
        (Parse(host) ?? Parse($"{host}/32")) is { } range
            ? [range.TextOf(range.network), range.TextOf((range.network | ~range.mask) + 1)]
            : [host];

    private string TextOf(UInt128 number)
    {
        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, number);
        return new IPAddress(isIPv6 ? bytes : bytes[12..]).ToString();
    }

    private static UInt128 Number(ReadOnlySpan<byte> bytes)
    {
        UInt128 number = UInt128.Zero;
        foreach (byte next in bytes)
            number = (number << 8) | next;
        return number;
    }
}
