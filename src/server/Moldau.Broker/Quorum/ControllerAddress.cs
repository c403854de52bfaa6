using System.Globalization;
using Moldau.Configuration;
using Moldau.Metadata.Configuration;

namespace Moldau.Broker.Quorum;

/// <summary>Represents an entry of <c>controller.quorum.voters</c> or <c>controller.quorum.bootstrap.servers</c>.</summary>
/// <param name="Id">The node id of a voter; -1 for a bootstrap server.</param>
/// <param name="Host">The host name or IP address, without brackets.</param>
/// <param name="Port">The port.</param>
internal sealed record ControllerAddress(int Id, string Host, int Port)
{
    /// <summary>Parses an entry of <c>controller.quorum.voters</c>.</summary>
    /// <exception cref="ConfigException">The entry is malformed.</exception>
    public static ControllerAddress ParseVoter(string entry) =>
        TryParse(entry, hasId: true) ?? throw new ConfigException(QuorumKeys.ControllerQuorumVoters.Name, entry, "expected id@host:port");

    /// <summary>Parses an entry of <c>controller.quorum.bootstrap.servers</c>.</summary>
    /// <exception cref="ConfigException">The entry is malformed.</exception>
    public static ControllerAddress ParseServer(string entry) =>
        TryParse(entry, hasId: false)
        ?? throw new ConfigException(QuorumKeys.ControllerQuorumBootstrapServers.Name, entry, "expected host:port");

    /// <summary>Parses an entry of either list. Returns null if it is malformed.</summary>
    public static ControllerAddress? TryParse(string entry, bool hasId)
    {
        int id = -1,
            at = hasId ? entry.IndexOf('@') : -1,
            colon = entry.LastIndexOf(':');
        if (hasId && (at < 0 || !int.TryParse(entry.AsSpan(0, at), NumberStyles.None, CultureInfo.InvariantCulture, out id)))
            return null;
        return
            colon > at + 1
            && int.TryParse(entry.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int port)
            && port is >= 1 and <= 65535
            ? new ControllerAddress(id, entry[(at + 1)..colon].Trim('[', ']'), port)
            : null;
    }
}
