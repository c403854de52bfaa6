using Moldau.Protocol;
using Moldau.Raft;

namespace Moldau.Broker.Quorum;

/// <summary>
/// Reads the addresses in the configuration: the voters of <c>controller.quorum.voters</c>, which are in effect while the metadata log
/// contains none (kraft.version 0), and the bootstrap servers.
/// </summary>
internal static class StaticVoters
{
    /// <summary>Returns the voter set, whose members have no directory ids.</summary>
    /// <param name="voters">The entries, as <c>id@host:port</c>; null or empty if the voters are in the log.</param>
    /// <param name="listener">The first of <c>controller.listener.names</c>.</param>
    public static VoterSet Parse(IReadOnlyList<string>? voters, string listener) =>
        new(
            (voters ?? [])
                .Select(ControllerAddress.ParseVoter)
                .Select(voter => new VoterNode(
                    new ReplicaKey(voter.Id, Uuid.Zero),
                    [new VoterEndpoint(listener, voter.Host, voter.Port)],
                    0,
                    1
                ))
        );

    /// <summary>Returns the addresses of <c>controller.quorum.bootstrap.servers</c>.</summary>
    public static IReadOnlyList<VoterEndpoint> ParseServers(IReadOnlyList<string>? servers, string listener) =>
        [.. (servers ?? []).Select(ControllerAddress.ParseServer).Select(server => new VoterEndpoint(listener, server.Host, server.Port))];
}
