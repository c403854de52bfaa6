using System.Security.Cryptography;
using System.Text;
using Moldau.Client;
using Moldau.Client.Producing;
using Moldau.Operations;
using Moldau.Protocol.Transport;

namespace Moldau.Web.Visitors;

/// <summary>Represents somebody who uses the web console. The cluster decides what his client may see and change.</summary>
internal sealed class Visitor : IClusterUser
{
    /// <summary>
    /// Maximum size of a record. Topics have their own limit; brokers take requests of 100 MiB unless they are configured otherwise.
    /// </summary>
    public const int RecordBytesMax = 100_000_000;

    private static readonly ProducerOptions Producing = new() { RequestBytesMax = RecordBytesMax, BufferBytes = RecordBytesMax };

    private readonly ServerAccess cluster;
    private readonly Lazy<Producer> producer;

    /// <summary>Initializes a visitor.</summary>
    /// <param name="user">The name with which he has logged in; null where there are no logins.</param>
    /// <param name="options">How to connect to the cluster as him.</param>
    /// <param name="scheduler">Runs what is measured for him.</param>
    /// <param name="ending">Cancelled when he has left, or the console stops.</param>
    public Visitor(string? user, ClientOptions options, IScheduler scheduler, CancellationToken ending)
    {
        User = user;
        cluster = new ServerAccess(options, scheduler.Time, ending);
        Trends = new ClusterTrends(scheduler);
        Checkup = new Checkup(cluster, scheduler);
        FormToken = Secret.New(scheduler);
        producer = new Lazy<Producer>(() => new Producer(cluster.Client, Producing));
    }

    /// <summary>Gets the name with which he has logged in; null where there are no logins.</summary>
    public string? User { get; }

    /// <summary>Gets his access to the cluster.</summary>
    public IClusterAccess Cluster => cluster;

    /// <inheritdoc/>
    public KafkaClient Client => cluster.Client;

    /// <summary>Gets the producer of his records. It begins with the first one.</summary>
    public Producer Producer => producer.Value;

    /// <summary>Gets what was measured since he came.</summary>
    public ClusterTrends Trends { get; }

    /// <summary>Gets what the doctor finds with his permissions.</summary>
    public Checkup Checkup { get; }

    /// <summary>Gets the secret in his forms. Pages of other servers cannot read it, and so not send what changes something.</summary>
    public string FormToken { get; }

    /// <summary>Returns whether a form has his secret.</summary>
    public bool HasSent(string token) =>
        CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(token), Encoding.UTF8.GetBytes(FormToken));

    /// <summary>Closes the producer and the client.</summary>
    public async ValueTask DisposeAsync()
    {
        if (producer.IsValueCreated)
            await producer.Value.DisposeAsync();
        await cluster.DisposeAsync();
    }
}
