using System.Globalization;

namespace Moldau.Processes;

/// <summary>Represents the place of a node in a cluster on loopback. Each node is a broker and a voter.</summary>
/// <param name="Node">The id of the node, from 1.</param>
/// <param name="Ports">The ports for clients of all nodes.</param>
public sealed record ClusterSeat(int Node, IReadOnlyList<int> Ports)
{
    /// <summary>Gets the addresses for clients of all nodes.</summary>
    public string Addresses => string.Join(',', Ports.Select(static port => $"127.0.0.1:{port}"));

    /// <summary>Gets the addresses of all controllers if the nodes are started with properties files.</summary>
    public string Controllers => string.Join(',', Ports.Select(static port => $"127.0.0.1:{port + 1}"));

    /// <summary>Gets the voters as <c>kafka-storage format --initial-controllers</c> takes them.</summary>
    public string Voters => string.Join(',', Ports.Select(static (port, i) => $"{i + 1}@127.0.0.1:{port + 1}:{DirectoryId(i + 1)}"));

    /// <summary>Gets the number of replicas of internal topics.</summary>
    internal int Replicas => Math.Min(3, Ports.Count);

    /// <summary>Gets how many of them must be in sync.</summary>
    internal int InSync => Math.Max(1, Replicas - 1);

    // 22 characters of Base64.
    private static string DirectoryId(int node) => node.ToString(CultureInfo.InvariantCulture).PadLeft(21, '0') + "A";
}
