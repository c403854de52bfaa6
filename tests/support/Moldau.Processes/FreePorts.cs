using System.Net;
using System.Net.Sockets;

namespace Moldau.Processes;

/// <summary>
/// Finds unused loopback ports below the range for outgoing connections. From that range, a client that reconnects while a node is down
/// could be assigned the port of the node, which blocks the node's restart or connects the client to itself. No port is given twice in a
/// test process: its first owner may not listen yet, or may have stopped for a while.
/// </summary>
public static class FreePorts
{
    private const int First = 12_000;
    private const int End = 32_000;

    // The distances from the port for clients to those that the program derives from it: between secured brokers, and of the quorum.
    private const int BrokerPortOffset = 5_000;

    /// <summary>The distance from the port of a node's clients to that of its controller.</summary>
    public const int ControllerPortOffset = 10_000;
    private static readonly Random Random = new();
    private static readonly HashSet<int> Given = [];

    /// <summary>Returns a port that is free together with the next one, which the controller of the node uses.</summary>
    /// <exception cref="InvalidOperationException">No pair was found.</exception>
    public static int NextPair() => NextRange(2);

    /// <summary>Returns the first of a number of adjacent free ports.</summary>
    /// <exception cref="InvalidOperationException">None were found.</exception>
    public static int NextRange(int count) => Next([.. Enumerable.Range(0, count)]);

    /// <summary>Returns a port for a node of a cluster, secured or not, and reserves the ports that the node derives from it.</summary>
    /// <exception cref="InvalidOperationException">None was found.</exception>
    public static int NextForCluster() => Next([0, 1, BrokerPortOffset, ControllerPortOffset]);

    /// <summary>Returns the first of the adjacent ports of <c>moldau dev</c>, and reserves those of its quorum.</summary>
    /// <exception cref="InvalidOperationException">None were found.</exception>
    public static int NextForDev(int nodes) => Next([.. Enumerable.Range(0, nodes), .. Enumerable.Range(ControllerPortOffset, nodes)]);

    /// <summary>Returns whether a loopback port is free.</summary>
    public static bool IsFree(int port)
    {
        try
        {
            using var listener = new TcpListener(IPAddress.Loopback, port);
            listener.Start();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    // Reserves the ports at some distances from a random one, and returns that one.
    private static int Next(int[] offsets)
    {
        const int Tries = 1000;
        for (int i = 0; i < Tries; i++)
        {
            int[] ports;
            lock (Given)
            {
                int first = Random.Next(First, End - offsets.Max());
                ports = [.. offsets.Select(offset => first + offset)];
                if (Given.Overlaps(ports))
                    continue;
                Given.UnionWith(ports);
            }

            if (ports.All(IsFree))
                return ports[0];
        }

        throw new InvalidOperationException($"no {offsets.Length} suitable loopback ports are free ({Tries} attempts)");
    }
}
