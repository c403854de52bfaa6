using System.Globalization;

namespace Moldau.Hosting;

/// <summary>
/// Derives the configuration of a node from the list of all nodes of its cluster: every node is a broker, the first three are the voters
/// too, and topics have three replicas unless there are fewer nodes. So a cluster of three grows when further nodes start with a list that
/// goes on.
/// </summary>
internal static class ClusterSettings
{
    /// <summary>The number of nodes that are voters.</summary>
    public const int VotersMax = 3;

    /// <summary>The distance from the port for clients to that of the quorum.</summary>
    public const int ControllerPortOffset = 10_000;

    /// <summary>Returns the port of a node for the quorum.</summary>
    public static int ControllerPort(int port) => Shift(port, ControllerPortOffset);

    /// <summary>Returns the port at a distance, above the given one or, where there is none, below.</summary>
    public static int Shift(int port, int offset) => port + offset <= 65535 ? port + offset : port - offset;

    /// <summary>Returns the settings of a node.</summary>
    /// <param name="node">The number of the node in the list, from 1.</param>
    /// <param name="nodes">The addresses of all nodes.</param>
    public static IEnumerable<KeyValuePair<string, string>> Of(int node, IReadOnlyList<NodeAddress> nodes)
    {
        int replicas = Math.Min(3, nodes.Count);
        string copies = replicas.ToString(CultureInfo.InvariantCulture),
            inSync = Math.Max(1, replicas - 1).ToString(CultureInfo.InvariantCulture);
        (string host, int port, int controllerPort) = nodes[node - 1];
        bool isVoter = node <= VotersMax;
        return
        [
            new("node.id", node.ToString(CultureInfo.InvariantCulture)),
            new("process.roles", isVoter ? "broker,controller" : "broker"),
            new("listeners", $"PLAINTEXT://{host}:{port}{(isVoter ? $",CONTROLLER://{host}:{controllerPort}" : "")}"),
            new("controller.listener.names", "CONTROLLER"),
            new(
                "controller.quorum.voters",
                string.Join(',', nodes.Take(VotersMax).Select(static (each, i) => $"{i + 1}@{each.Host}:{each.ControllerPort}"))
            ),
            new("default.replication.factor", copies),
            new("min.insync.replicas", inSync),
            new("offsets.topic.replication.factor", copies),
            new("transaction.state.log.replication.factor", copies),
            new("transaction.state.log.min.isr", inSync),
            new("share.coordinator.state.topic.replication.factor", copies),
            new("share.coordinator.state.topic.min.isr", inSync),
            // The nodes are started one after the other, perhaps by hand.
            new("initial.broker.registration.timeout.ms", "600000"),
        ];
    }
}
