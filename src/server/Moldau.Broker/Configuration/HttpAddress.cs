using System.Globalization;
using System.Net;
using Moldau.Configuration;
using Moldau.Metadata.Configuration;

namespace Moldau.Broker.Configuration;

/// <summary>Represents where a node serves HTTP.</summary>
/// <param name="Host">The address to bind.</param>
/// <param name="Port">The port; 0 for a free one.</param>
internal sealed record HttpAddress(string Host, int Port)
{
    /// <summary>Gets whether only programs on this machine reach the address.</summary>
    public bool IsLocal => Host == "localhost" || (IPAddress.TryParse(Host, out IPAddress? address) && IPAddress.IsLoopback(address));

    /// <summary>Reads a listener, such as <c>moldau.metrics.listener</c>. Returns null if it is not set.</summary>
    /// <exception cref="ConfigException">The value is no port and no address.</exception>
    public static HttpAddress? From(ConfigValues values, ConfigKey<string?> key) =>
        values.Get(key) is not { Length: > 0 } text ? null
        : TryParse(text, out HttpAddress? address) ? address
        : throw new ConfigException(key.Name, text, "expected a port, for this machine only, or HOST:PORT; 0.0.0.0:9404 for all networks");

    /// <summary>Parses a port of this machine, or HOST:PORT.</summary>
    public static bool TryParse(string text, out HttpAddress? address)
    {
        int colon = text.LastIndexOf(':');
        string host = colon < 0 ? IPAddress.Loopback.ToString() : text[..colon];
        if (host.StartsWith('[') && host.EndsWith(']'))
            host = host[1..^1];
        address =
            host.Length > 0
            && int.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int port)
            && port <= 65535
                ? new HttpAddress(host, port)
                : null;
        return address is not null;
    }

    /// <summary>Returns the address as in a URL.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{(Host.Contains(':') ? $"[{Host}]" : Host)}:{Port}");
}
