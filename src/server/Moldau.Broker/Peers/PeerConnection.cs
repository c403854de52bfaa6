using Moldau.Client;
using Moldau.Client.Connections;
using Moldau.Client.Security;
using Moldau.Runtime;

namespace Moldau.Broker.Peers;

/// <summary>
/// Holds a connection to another node. The first request opens it; a request opens it again after a failure, or when the node has another
/// address. Thread-safe.
/// </summary>
/// <param name="transport">The network.</param>
/// <param name="scheduler">Runs the loops of the connection.</param>
/// <param name="options">Returns the options of the next connection, with the current security configuration.</param>
internal sealed class PeerConnection(ITransport transport, IScheduler scheduler, Func<ClientOptions> options)
{
    /// <summary>Stands for whichever node has an address. So do the negative ids of bootstrap servers.</summary>
    public const int AnyNode = -1;

    private readonly Lock gate = new();
    private Attempt? current;
    private bool isClosed;

    /// <summary>Initializes a connection with the options of <see cref="OptionsOf"/> and the current security configuration.</summary>
    public PeerConnection(ITransport transport, IScheduler scheduler, string clientId, int timeoutMs, Func<ClientSecurity> security)
        : this(transport, scheduler, () => OptionsOf(clientId, timeoutMs) with { Security = security() }) { }

    /// <summary>Gets the connection if it is open; null otherwise.</summary>
    public KafkaConnection? Open =>
        Volatile.Read(ref current) is { } last && last.Opened is { IsCompletedSuccessfully: true, Result: { IsClosed: false } open }
            ? open
            : null;

    /// <summary>Returns the options of a connection, with one timeout for its opening and for each request.</summary>
    private static ClientOptions OptionsOf(string clientId, int timeoutMs) =>
        new()
        {
            BootstrapServers = [],
            ClientId = clientId,
            ConnectTimeout = TimeSpan.FromMilliseconds(timeoutMs),
            RequestTimeout = TimeSpan.FromMilliseconds(timeoutMs),
        };

    /// <summary>
    /// Returns the connection to an address. The task fails with a <see cref="KafkaException"/> if the node cannot be reached, or when the
    /// connection is closed meanwhile.
    /// </summary>
    /// <param name="host">The host.</param>
    /// <param name="port">The port.</param>
    /// <param name="nodeId">The node that has to answer a new connection, or <see cref="AnyNode"/>.</param>
    public Task<KafkaConnection> ToAsync(string host, int port, int nodeId = AnyNode)
    {
        Attempt? replaced;
        Attempt next;
        lock (gate)
        {
            if (isClosed)
                return Task.FromException<KafkaConnection>(Attempt.Closed());
            if (current is { IsUsable: true } usable && usable.IsTo(host, port))
                return usable.Opened;
            replaced = current;
            current = next = new Attempt(host, port, nodeId);
        }

        _ = replaced?.EndAsync();
        _ = next.OpenAsync(transport, scheduler, options);
        return next.Opened;
    }

    /// <summary>
    /// Closes the open connection: its requests fail, and the next one opens another. A connection that is being opened stays.
    /// </summary>
    public void Disconnect() => _ = Open?.DisposeAsync().AsTask();

    /// <summary>
    /// Gives up a connection whose node does not answer, also while it is being opened. The next request opens another one.
    /// </summary>
    public void GiveUp(Task<KafkaConnection> connection)
    {
        Attempt? found;
        lock (gate)
        {
            found = current?.Opened == connection ? current : null;
            if (found is not null)
                current = null;
        }

        _ = found?.EndAsync();
    }

    /// <summary>Closes the connection for good. Does not wait for one that is being opened: its callers fail at once.</summary>
    public Task CloseAsync()
    {
        Attempt? last;
        lock (gate)
        {
            isClosed = true;
            last = current;
        }

        return last?.EndAsync() ?? Task.CompletedTask;
    }

    private sealed class Attempt(string host, int port, int nodeId)
    {
        private readonly TaskCompletionSource<KafkaConnection> opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly CancellationTokenSource givenUp = new();

        public Task<KafkaConnection> Opened => opened.Task;

        public bool IsUsable => !Opened.IsCompleted || Opened is { IsCompletedSuccessfully: true, Result.IsClosed: false };

        public static KafkaConnectionException Closed() => new("the connection was closed by this node");

        public bool IsTo(string otherHost, int otherPort) => host == otherHost && port == otherPort;

        public async Task OpenAsync(ITransport transport, IScheduler scheduler, Func<ClientOptions> options)
        {
            try
            {
                ClientOptions common = options();
                ClientOptions toNode = common with { Security = common.Security.ToNode(nodeId) };
                KafkaConnection connection = await KafkaConnection.OpenAsync(transport, scheduler, host, port, toNode, givenUp.Token);
                if (!opened.TrySetResult(connection))
                    await connection.DisposeAsync();
            }
            catch (Exception e)
            {
                // Any failure has to end the attempt, or its callers would wait for it forever.
                opened.TrySetException(e is OperationCanceledException ? Closed() : e);
            }
        }

        public async Task EndAsync()
        {
            // Not CancelAsync, which continues on the thread pool instead of the scheduler.
            if (opened.TrySetException(Closed()))
                givenUp.Cancel();
            else if (Opened.IsCompletedSuccessfully)
                await Opened.Result.DisposeAsync();
        }
    }
}
