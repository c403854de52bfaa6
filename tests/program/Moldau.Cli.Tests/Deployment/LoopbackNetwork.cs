using System.Collections.Concurrent;
using System.Globalization;
using System.Text.RegularExpressions;
using Moldau.Processes;

namespace Moldau.Cli.Tests.Deployment;

/// <summary>Stands for a network of containers: each port of a container is a free port on loopback.</summary>
/// <remarks>Thread-safe once the ports are published.</remarks>
internal sealed partial class LoopbackNetwork
{
    // With --cluster, a node derives the port of the quorum from that for clients.
    private const int QuorumPortOffset = 10_000;

    private readonly ConcurrentDictionary<(string Container, int Port), int> ports = [];
    private readonly Dictionary<int, (string Container, int Port)> published = [];

    /// <summary>Publishes a port of a container as <c>localhost:HOSTPORT</c>.</summary>
    /// <param name="container">The name of the container.</param>
    /// <param name="mapping"><c>ADDRESS:HOSTPORT:PORT</c>, as in a compose file.</param>
    public void Publish(string container, string mapping)
    {
        int[] pair = [.. mapping.Split(':').TakeLast(2).Select(static port => int.Parse(port, CultureInfo.InvariantCulture))];
        published.Add(pair[0], (container, pair[1]));
    }

    /// <summary>Returns the port on loopback of a port of a container.</summary>
    public int PortOf(string container, int port)
    {
        if (port > QuorumPortOffset)
            return PortOf(container, port - QuorumPortOffset) + QuorumPortOffset;
        return ports.GetOrAdd((container, port), static _ => FreePorts.NextForCluster());
    }

    /// <summary>Returns a text with the addresses on loopback instead of those in the network.</summary>
    /// <param name="container">The container in which the text is used.</param>
    /// <param name="text">An argument, or a list of addresses.</param>
    public string Translate(string container, string text) =>
        Address()
            .Replace(text, match =>
            {
                string host = match.Groups["host"].Value;
                int port = int.Parse(match.Groups["port"].Value, CultureInfo.InvariantCulture);
                (string owner, int inside) = host switch
                {
                    "0.0.0.0" => (container, port),
                    "localhost" => published[port],
                    _ => (host.Split('.')[0], port),
                };
                return $"127.0.0.1:{PortOf(owner, inside)}";
            });

    [GeneratedRegex("(?<host>[a-z0-9][a-z0-9.-]*):(?<port>[0-9]+)")]
    private static partial Regex Address();
}
