using System.Globalization;
using Moldau.Protocol;
using Moldau.Raft;

namespace Moldau.Broker.Quorum.Formatting;

/// <summary>
/// Represents an initial voter of a new quorum, in the format of <c>--initial-controllers</c>: <c>id@host:port:directory</c>.
/// </summary>
/// <param name="NodeId">The <c>node.id</c>.</param>
/// <param name="Host">The host of the controller listener.</param>
/// <param name="Port">The port of the controller listener.</param>
/// <param name="DirectoryId">The id of the metadata directory.</param>
public readonly record struct InitialController(BrokerId NodeId, string Host, int Port, Uuid DirectoryId)
{
    /// <summary>Parses a comma-separated list.</summary>
    /// <exception cref="FormatRefusedException">The list is malformed, empty, or contains a node twice.</exception>
    public static IReadOnlyList<InitialController> ParseList(string text)
    {
        var controllers = new SortedDictionary<int, InitialController>();
        foreach (string entry in text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            InitialController controller = Parse(entry);
            if (!controllers.TryAdd(controller.NodeId, controller))
                throw new FormatRefusedException($"Node id {controller.NodeId} was specified more than once.");
        }

        return controllers.Count > 0 ? [.. controllers.Values] : throw new FormatRefusedException("No voters given.");
    }

    internal VoterNode ToVoter(string listener) =>
        new(new ReplicaKey(NodeId, DirectoryId), [new VoterEndpoint(listener, Host, Port)], 0, 1);

    private static InitialController Parse(string entry)
    {
        if (entry.Split('@', 2) is not [var node, var rest])
            throw new FormatRefusedException("No @ found in dynamic voter string.");
        if (!int.TryParse(node, NumberStyles.None, CultureInfo.InvariantCulture, out int nodeId))
            throw new FormatRefusedException("Failed to parse node id in dynamic voter string.");

        string host;
        if (rest.StartsWith('['))
        {
            int close = rest.IndexOf(']', StringComparison.Ordinal);
            if (close < 0)
                throw new FormatRefusedException("Hostname began with left bracket, but no right bracket was found.");
            (host, rest) = (rest[1..close], rest[(close + 1)..]);
        }
        else
        {
            int colon = rest.IndexOf(':', StringComparison.Ordinal);
            if (colon < 0)
                throw new FormatRefusedException("No colon following hostname could be found.");
            (host, rest) = (rest[..colon], rest[colon..]);
        }

        if (!rest.StartsWith(':'))
            throw new FormatRefusedException("Port section must start with a colon.");
        if (rest.Split(':', 3) is not [_, var portText, var directoryText])
            throw new FormatRefusedException("No colon following port could be found.");
        if (!ushort.TryParse(portText, NumberStyles.None, CultureInfo.InvariantCulture, out ushort port))
            throw new FormatRefusedException("Failed to parse port in dynamic voter string.");
        if (!Uuid.TryParse(directoryText, out Uuid directory))
            throw new FormatRefusedException("Failed to parse directory ID in dynamic voter string.");
        return new InitialController((BrokerId)nodeId, host, port, directory);
    }
}
