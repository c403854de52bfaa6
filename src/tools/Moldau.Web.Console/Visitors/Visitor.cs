using System.Security.Cryptography;
using System.Text;
using Moldau.Client;
using Moldau.Client.Clusters;
using Moldau.Client.Producing;
using Moldau.Operations;
using Moldau.Operations.Tables;
using Moldau.Runtime;
using Moldau.Web.Forms;
using Moldau.Web.Records;
using Moldau.Web.Schemas;

namespace Moldau.Web.Visitors;

/// <summary>Represents somebody who uses the web console. The cluster decides what his client may see and change.</summary>
internal sealed class Visitor : IClusterUser
{
    /// <summary>
    /// Maximum size of a record. Topics have their own limit; brokers take requests of 100 MiB unless they are configured otherwise.
    /// </summary>
    public const int RecordBytesMax = 100_000_000;

    // Only a request that was cancelled leaves deliveries unobserved.
    private static readonly ProducerOptions Producing = new()
    {
        RequestBytesMax = RecordBytesMax,
        BufferBytes = RecordBytesMax,
        ThrowOnUnobservedFailures = false,
    };

    private static readonly TimeSpan ReconnectPause = TimeSpan.FromMilliseconds(20);

    private readonly ServerAccess cluster,
        promptCluster,
        doctorCluster;
    private readonly Lazy<ConsoleSchemas> schemas;
    private readonly Lazy<Producer> producer,
        formProducer;

    /// <summary>Initializes a visitor.</summary>
    /// <param name="user">The name with which he has logged in; null where there are no logins.</param>
    /// <param name="options">How to connect to the cluster as him.</param>
    /// <param name="console">The options of the console.</param>
    /// <param name="scheduler">Runs what is measured for him.</param>
    /// <param name="ending">Cancelled when he has left, or the console stops.</param>
    public Visitor(string? user, ClientOptions options, ConsoleOptions console, IScheduler scheduler, CancellationToken ending)
    {
        User = user;
        Options = options;
        cluster = new ServerAccess(options, scheduler.Time, ending);
        promptCluster = new ServerAccess(Prompt(options, console.Wait ?? options.OperationTimeout), scheduler.Time, ending);
        schemas = new Lazy<ConsoleSchemas>(() => new ConsoleSchemas(promptCluster, console.Registry?.Invoke(this)));
        Tables = new TablesOfTopic(promptCluster);
        Trends = new ClusterTrends(scheduler);
        doctorCluster = new ServerAccess(Checkup.ClientOf(options), scheduler.Time, ending);
        Checkup = new Checkup(doctorCluster, scheduler);
        FormToken = Secret.New(scheduler);
        producer = new Lazy<Producer>(() => new Producer(cluster.Client, Producing));
        formProducer = new Lazy<Producer>(() => new Producer(cluster.Client, Producing with { AllowTopicCreation = false }));
        Submissions = new SubmissionLog(scheduler);
    }

    /// <summary>Gets the name with which he has logged in; null where there are no logins.</summary>
    public string? User { get; }

    /// <summary>Gets how he connects to the cluster.</summary>
    public ClientOptions Options { get; }

    /// <summary>Gets his access to the cluster for changes, downloads and the doctor. It retries.</summary>
    public IClusterAccess Cluster => cluster;

    /// <summary>Gets his access to the cluster for pages and charts. It gives up on a silent broker soon, and then at once.</summary>
    public IClusterAccess PromptCluster => promptCluster;

    /// <summary>Gets the schemas that he may see.</summary>
    public ConsoleSchemas Schemas => schemas.Value;

    /// <inheritdoc/>
    public KafkaClient Client => cluster.Client;

    /// <inheritdoc/>
    public IEnumerable<BrokerEndpoint> KnownBrokers => promptCluster.Client.Snapshot.Brokers.Union(Client.Snapshot.Brokers);

    /// <summary>Gets the producer of the records that he sends over HTTP. It begins with the first one.</summary>
    public Producer Producer => producer.Value;

    /// <summary>Gets the producer of his forms, which creates no topics.</summary>
    public Producer FormProducer => formProducer.Value;

    /// <summary>Gets the forms that he has sent.</summary>
    public SubmissionLog Submissions { get; }

    /// <summary>Gets the connections of <see cref="PromptCluster"/> that his live tails keep between their polls.</summary>
    public TailConnections Tails { get; } = new();

    /// <summary>Gets the tables that he may see.</summary>
    public TablesOfTopic Tables { get; }

    /// <summary>Gets what was measured since he came.</summary>
    public ClusterTrends Trends { get; }

    /// <summary>Gets what the doctor finds with his permissions.</summary>
    public Checkup Checkup { get; }

    /// <summary>Gets the secret in his forms. Pages of other servers cannot read it, and so not send what changes something.</summary>
    public string FormToken { get; }

    /// <summary>Returns whether a form has his secret.</summary>
    public bool HasSent(string token) =>
        CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(token), Encoding.UTF8.GetBytes(FormToken));

    /// <summary>Closes the producers and the clients.</summary>
    public async ValueTask DisposeAsync()
    {
        if (producer.IsValueCreated)
            await producer.Value.DisposeAsync();
        if (formProducer.IsValueCreated)
            await formProducer.Value.DisposeAsync();
        await cluster.DisposeAsync();
        await promptCluster.DisposeAsync();
        await doctorCluster.DisposeAsync();
    }

    // The whole page has to be there in that time. A broker gets half of it, an operation with its look-ups and retries a little more, and
    // the rest is for what the page asks the others before and after.
    private static ClientOptions Prompt(ClientOptions options, TimeSpan wait) =>
        options with
        {
            OperationTimeout = wait * 0.65,
            BrokerWaitMax = wait * 0.5,
            RequestTimeout = wait > options.RequestTimeout ? wait : options.RequestTimeout,
            ReconnectBackoff = ReconnectPause,
            ReconnectBackoffMax = ReconnectPause,
        };
}
