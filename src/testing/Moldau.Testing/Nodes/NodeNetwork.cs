using System.Net;
using Moldau.Runtime;

namespace Moldau.Testing.Nodes;

/// <summary>
/// Represents the network of one run of a node, which can be paused and cut off. Thread-safe.
/// </summary>
internal sealed class NodeNetwork(ITransport inner) : ITransport
{
    private readonly Lock gate = new();
    private readonly HashSet<NodeConnection> open = [];
    private TaskCompletionSource? pause;
    private volatile bool isCut;

    /// <summary>Gets a task that completes when the network is not paused; null if it is not paused.</summary>
    public Task? Paused => Volatile.Read(ref pause)?.Task;

    /// <summary>Gets whether the network is cut off.</summary>
    public bool IsCut => isCut;

    /// <summary>Gets whether the network is neither paused nor cut off.</summary>
    public bool IsReachable => Paused is null && !isCut;

    public int WaitingConnections => inner.WaitingConnections;

    /// <summary>Holds back everything that the node sends and receives, until <see cref="Resume"/>.</summary>
    public void Pause()
    {
        lock (gate)
            pause ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    /// <summary>Ends a pause.</summary>
    public void Resume()
    {
        lock (gate)
        {
            pause?.TrySetResult();
            pause = null;
        }
    }

    /// <summary>Closes the connections from and to the node, and refuses others until <see cref="Reconnect"/>.</summary>
    public void Cut()
    {
        NodeConnection[] cut;
        lock (gate)
            (isCut, cut) = (true, [.. open]);
        foreach (NodeConnection connection in cut)
            connection.Discard();
    }

    /// <summary>Allows connections again.</summary>
    public void Reconnect() => isCut = false;

    public async ValueTask<IConnection> ConnectAsync(string host, int port, CancellationToken cancellation)
    {
        if (Paused is { } paused)
            await paused.WaitAsync(cancellation);
        IConnection connection = await inner.ConnectAsync(host, port, cancellation);
        return Add(connection) ?? throw new IOException($"cannot connect to {host}:{port}: the test has cut off this node");
    }

    public IReadOnlyList<IPAddress> AddressesOf(string host) => inner.AddressesOf(host);

    public IListener Listen(string host, int port) => new Listener(this, inner.Listen(host, port));

    public void ReplaceBlockedThreads() => inner.ReplaceBlockedThreads();

    /// <summary>Called when a connection is closed.</summary>
    public void Remove(NodeConnection connection)
    {
        lock (gate)
            open.Remove(connection);
    }

    // Returns null, and closes the connection, if the node is cut off.
    private NodeConnection? Add(IConnection connection)
    {
        var added = new NodeConnection(this, connection);
        lock (gate)
        {
            if (!isCut)
            {
                open.Add(added);
                return added;
            }
        }

        added.Discard();
        _ = added.DisposeAsync().AsTask();
        return null;
    }

    private sealed class Listener(NodeNetwork network, IListener inner) : IListener
    {
        public IPEndPoint Local => inner.Local;

        public async ValueTask<IConnection?> AcceptAsync(CancellationToken cancellation)
        {
            while (await inner.AcceptAsync(cancellation) is { } accepted)
            {
                if (network.Add(accepted) is { } added)
                    return added;
            }

            return null;
        }

        public void Dispose() => inner.Dispose();
    }
}
