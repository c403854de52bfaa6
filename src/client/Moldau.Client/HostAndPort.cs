using System.Globalization;

namespace Moldau.Client;

/// <summary>
/// Represents an address of the form <c>host:port</c>, with an IPv6 host in brackets. It may be written like a listener or a URL, as
/// Testcontainers does: <c>PLAINTEXT://host:port/</c>.
/// </summary>
internal readonly record struct HostAndPort(string Host, int Port)
{
    private const string SchemeEnd = "://";

    /// <summary>Returns the part of an address before <c>://</c>; null if it has none.</summary>
    public static string? SchemeOf(string address) => address.Split(SchemeEnd, 2) is [var scheme, _] ? scheme.Trim() : null;

    public static HostAndPort Parse(string address)
    {
        string text = address.Split(SchemeEnd, 2)[^1].Trim().TrimEnd('/');
        int colon = text.LastIndexOf(':');
        if (
            colon <= 0
            || !int.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int port)
            || port is < 1 or > 65535
        )
        {
            throw new FormatException($"'{address}' is not host:port");
        }

        return new HostAndPort(text[..colon].Trim('[', ']'), port);
    }

    public override string ToString() => Host.Contains(':') ? $"[{Host}]:{Port}" : $"{Host}:{Port}";
}
