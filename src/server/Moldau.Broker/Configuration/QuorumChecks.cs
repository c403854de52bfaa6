using Moldau.Broker.Quorum;
using Moldau.Configuration;
using Moldau.Metadata.Configuration;

namespace Moldau.Broker.Configuration;

/// <summary>Checks the configuration of the metadata quorum: the voters, and the addresses at which a node finds them.</summary>
internal static class QuorumChecks
{
    private const string Voters = "controller.quorum.voters";

    public static void Run(ConfigValues values, NodeRoles roles)
    {
        IReadOnlyList<string> voters = values.Get(QuorumKeys.ControllerQuorumVoters) ?? [],
            servers = values.Get(QuorumKeys.ControllerQuorumBootstrapServers) ?? [];
        int nodeId = values.Get(NodeKeys.NodeId);
        HashSet<int> ids = [.. voters.Select(static voter => ControllerAddress.ParseVoter(voter).Id)];
        foreach (string server in servers)
            _ = ControllerAddress.ParseServer(server);
        if (voters.Count == 0 && servers.Count == 0 && roles.IsBrokerAlone)
        {
            throw ConfigException.Missing(
                QuorumKeys.ControllerQuorumBootstrapServers.Name,
                "a broker needs it, or controller.quorum.voters, to find the controllers"
            );
        }

        if (voters.Count == 0)
            return;
        string? objection =
            ids.Count < voters.Count ? "duplicate voter"
            : roles.IsController && !ids.Contains(nodeId) ? $"the node is a controller, so its node.id, {nodeId}, must be among the voters"
            : roles.IsBrokerAlone && ids.Contains(nodeId)
                ? $"the node is only a broker, so its node.id, {nodeId}, must not be among the voters"
            : null;
        if (objection is not null)
            throw new ConfigException(Voters, string.Join(',', voters), objection);

        if (roles.IsController && ids.Count > 1 && values.Get(ListenerKeys.ControllerListenerNames) is not { Count: > 0 })
        {
            throw ConfigException.Missing(
                ListenerKeys.ControllerListenerNames.Name,
                "the voters of a quorum of several nodes reach each other through a listener of their own"
            );
        }
    }
}
