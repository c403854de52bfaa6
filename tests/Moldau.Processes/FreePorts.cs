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

    // The distance from the port for clients to that of the quorum with "moldau start --cluster".
    private const int ControllerPortOffset = 10_000;
    private static readonly Random Random = new();
    private static readonly HashSet<int> Given = [];

    /// <summary>Returns a port that is free together with the next one, which the controller of the node uses.</summary>
    /// <exception cref="InvalidOperationException">No pair was found.</exception>
    public static int NextPair() => NextRange(2);

    /// <summary>Returns the first of a number of adjacent free ports.</summary>
    /// <exception cref="InvalidOperationException">None were found.</exception>
    public static int NextRange(int count)
    {
        const int Tries = 1000;
        for (int i = 0; i < Tries; i++)
        {
            int[] ports;
            lock (Given)
            {
                ports = [.. Enumerable.Range(Random.Next(First, End), count)];
                if (Given.Overlaps(ports))
                    continue;
                Given.UnionWith(ports);
            }

            if (ports.All(IsFree))
                return ports[0];
        }

        throw new InvalidOperationException($"no {count} adjacent loopback ports are free ({Tries} attempts)");
    }

    /// <summary>Returns a port for a node of a cluster: the ports that its controller may use are free too.</summary>
    /// <exception cref="InvalidOperationException">None was found.</exception>
    public static int NextForCluster()
    {
        while (true)
        {
            int port = NextPair();
            if (port + ControllerPortOffset < End && IsFree(port + ControllerPortOffset))
                return port;
        }
    }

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
}
