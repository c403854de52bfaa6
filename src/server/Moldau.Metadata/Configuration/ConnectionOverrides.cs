using System.Globalization;

namespace Moldau.Metadata.Configuration;

/// <summary>Parses <c>max.connections.per.ip.overrides</c>, the connection limits of single hosts.</summary>
public static class ConnectionOverrides
{
    /// <summary>
    /// Parses <c>host:count,host:count</c>, where a host is a name or an IP address; an IPv6 address may stand in brackets.
    /// </summary>
    /// <returns>False when the text is malformed.</returns>
    public static bool TryParse(string text, out IReadOnlyDictionary<string, int> limits)
    {
        var parsed = new Dictionary<string, int>(StringComparer.OrdinalIgnoreCase);
        limits = parsed;
        foreach (string pair in text.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            int colon = pair.LastIndexOf(':');
            string host = colon < 0 ? "" : pair[..colon].Trim().Trim('[', ']');
            if (
                host.Length == 0
                || !HostNames.IsValid(host)
                || !int.TryParse(pair.AsSpan(colon + 1), NumberStyles.AllowLeadingWhite, CultureInfo.InvariantCulture, out int count)
            )
            {
                return false;
            }

            parsed[host] = count;
        }

        return true;
    }
}
