using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Client;

/// <summary>
/// Represents a client of one cluster, whose producers, consumers and admin calls share connections and metadata. Connects on first use.
/// Thread-safe.
/// </summary>
/// <remarks>
/// Calls continue on the <see cref="SynchronizationContext"/> of their caller. Await them: a thread of a user interface that blocks on a
/// call, with <c>Wait()</c> or <c>Result</c>, waits forever.
/// </remarks>
public sealed class KafkaClient : IAsyncDisposable
{
    private readonly Cluster cluster;

    /// <summary>Initializes a client on a custom network and scheduler, for example those of a simulation.</summary>
    public KafkaClient(ClientOptions options, ITransport transport, IScheduler scheduler)
    {
        cluster = new Cluster(options, transport, scheduler);
        Scheduler = scheduler;
        Admin = new AdminClient(cluster);
    }

    /// <summary>Gets the admin calls of the cluster.</summary>
    public AdminClient Admin { get; }

    /// <summary>Gets the scheduler on which the client runs its loops and waits for time.</summary>
    public IScheduler Scheduler { get; }

    /// <summary>Gets the latest metadata without sending a request.</summary>
    public ClusterSnapshot Snapshot => cluster.Snapshot;

    internal Cluster Cluster => cluster;

    /// <summary>Creates a client on sockets and the thread pool.</summary>
    /// <param name="options">The options of the client.</param>
    /// <param name="time">The clock; null for the system's clock.</param>
    public static KafkaClient Create(ClientOptions options, TimeProvider? time = null) => CreateOn(new SocketTransport(), options, time);

    /// <summary>Creates a client on sockets with options of their own.</summary>
    internal static KafkaClient CreateOn(SocketTransport sockets, ClientOptions options, TimeProvider? time = null)
    {
#pragma warning disable RS0030 // This method is the composition root of programs that have no scheduler of their own.
        time ??= TimeProvider.System;
#pragma warning restore RS0030
        KafkaClient? client = null;
        // An unhandled exception in a loop is a bug in the client. It closes the client, but not the process of the application.
        client = new KafkaClient(options, sockets, new ThreadPoolScheduler(time, (loop, failure) => client!.cluster.Fail(loop, failure)));
        return client;
    }

    /// <summary>Creates a client on sockets for a comma-separated list of brokers, such as <c>host:port,host:port</c>.</summary>
    public static KafkaClient Create(string bootstrapServers) => Create(ClientOptions.For(bootstrapServers));

    /// <summary>
    /// Connects to any broker without retries. Other calls connect by themselves; this one tells a program at its start whether the cluster
    /// can be reached.
    /// </summary>
    /// <exception cref="KafkaException">No broker can be reached.</exception>
    public Task ConnectAsync(CancellationToken cancellation = default) => cluster.AnyAsync(isRepeated: false, cancellation);

    /// <summary>
    /// Returns the id that the brokers have given the client for its metrics (KIP-714). It is the label <c>client_instance_id</c> of the metrics
    /// that the client sends.
    /// </summary>
    /// <exception cref="InvalidOperationException"><see cref="ClientOptions.MetricsPush"/> is off.</exception>
    /// <exception cref="UnsupportedApiException">The brokers do not accept metrics.</exception>
    /// <exception cref="KafkaException">No broker responds.</exception>
    public Task<Uuid> GetInstanceIdAsync(CancellationToken cancellation = default) =>
        cluster.Options.MetricsPush
            ? cluster.Metrics.GetIdAsync(cancellation)
            : throw new InvalidOperationException("the client has no id: ClientOptions.MetricsPush (enable.metrics.push) is off");

    /// <summary>Closes all connections. Close producers and consumers first.</summary>
    public ValueTask DisposeAsync() => cluster.DisposeAsync();
}
