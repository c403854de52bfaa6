using System.Diagnostics;
using System.Net;
using Moldau.Client;
using Moldau.Load.Compare.Runs;
using Moldau.Load.Compare.Wire;
using Moldau.Processes;

namespace Moldau.Load.Compare.Brokers;

/// <summary>One broker, or a cluster of several, on fresh data directories that are deleted with it.</summary>
internal sealed class BrokerUnderTest : IAsyncDisposable
{
    // What a cell has written goes before the next one begins, not a minute later in the middle of another.
    private static readonly Dictionary<string, string> Always = new() { ["log.segment.delete.delay.ms"] = "100" };

    private readonly NodeProcess[] nodes;
    private readonly string folder;
    private readonly int[] encryptedPorts;
    private KafkaClient? client;

    private BrokerUnderTest(
        Contender contender,
        FlushTier tier,
        int count,
        IReadOnlyDictionary<string, string> beside,
        bool isEncrypted,
        CoreSplit? cores
    )
    {
        (Contender, Tier) = (contender, tier);
        folder = Directory.CreateTempSubdirectory("moldau-load-").FullName;
        IReadOnlyList<NodeSetup> setups = count == 1 ? [new NodeSetup(folder, FreePorts.NextPair())] : NodeSetup.OfCluster(folder, count);
        encryptedPorts = isEncrypted ? [.. setups.Select(static _ => FreePorts.NextPair())] : [];
        NodeProgram program = cores?.Pin(contender.Program) ?? contender.Program;
        nodes = [.. setups.Select((setup, i) => new NodeProcess(program, Configure(setup, i)))];

        NodeSetup Configure(NodeSetup setup, int index)
        {
            IEnumerable<KeyValuePair<string, string>> all =
            [
                .. contender.Settings(tier),
                .. Always,
                .. beside,
                .. isEncrypted ? EncryptedListener.Settings(setup.Port, encryptedPorts[index]) : [],
                .. isEncrypted && count > 1 ? EncryptedListener.BetweenNodes : [],
            ];
            return setup with
            {
                ByPropertiesFile = isEncrypted,
                Settings = all.Reverse().DistinctBy(static each => each.Key).ToDictionary(),
            };
        }
    }

    public Contender Contender { get; }

    public FlushTier Tier { get; }

    /// <summary>How many nodes there are.</summary>
    public int Nodes => nodes.Length;

    /// <summary>The only node, or the first.</summary>
    public IPEndPoint EndPoint => nodes[0].EndPoint;

    /// <summary>Where the only node also listens, with TLS; null: nowhere.</summary>
    public TlsEndPoint? Encrypted => encryptedPorts is [var port] ? new TlsEndPoint(port) : null;

    /// <summary>Gets where the nodes listen with TLS.</summary>
    public string EncryptedBootstrap => string.Join(',', encryptedPorts.Select(static port => $"127.0.0.1:{port}"));

    /// <summary>Gets the processes of the running nodes.</summary>
    public IReadOnlyList<int> ProcessIds => [.. Running.SelectMany(static node => ProcessTree.Members(node.ProcessId))];

    /// <summary>Gets or sets whether the warm-up ended before the JIT compiler rested.</summary>
    public bool WasCompiling { get; set; }

    /// <summary>A node by its id, which is 1 for the only one.</summary>
    public IPEndPoint EndPointOf(int id) => nodes[id - 1].EndPoint;

    /// <summary>The nodes of a cluster that are running, by their ids.</summary>
    public IReadOnlyDictionary<int, IPEndPoint> EndPoints =>
        nodes
            .Select(static (node, i) => (Id: i + 1, Node: node))
            .Where(static each => each.Node.IsRunning)
            .ToDictionary(static each => each.Id, static each => each.Node.EndPoint);

    /// <summary>The data of the only node, or of the first.</summary>
    public string DataFolder => nodes[0].Setup.DataFolder;

    /// <summary>What goes with the broker: its data and what is put beside it.</summary>
    public string Folder => folder;

    public string Bootstrap => string.Join(',', nodes.Select(static node => node.Setup.Bootstrap));

    /// <summary>From the start of the process to the first acknowledged record.</summary>
    public TimeSpan Start { get; private set; }

    /// <summary>For what is prepared and looked at beside the measurement.</summary>
    public KafkaClient Client =>
        client ??= KafkaClient.Create(
            ClientOptions.For(Bootstrap) with
            {
                RequestTimeout = Limits.PartitionsStep,
                OperationTimeout = Limits.PartitionsStep,
            }
        );

    public TimeSpan ProcessorTime => TimeSpan.FromTicks(Running.Sum(static node => ProcessTree.ProcessorTime(node.ProcessId).Ticks));

    public long ResidentBytes => Running.Sum(static node => ProcessTree.ResidentBytes(node.ProcessId));

    public long PeakBytes => Running.Sum(static node => ProcessTree.PeakBytes(node.ProcessId));

    private IEnumerable<NodeProcess> Running => nodes.Where(static node => node.IsRunning);

    /// <summary>Formats where that is a step of its own, starts, and waits for the first acknowledged record.</summary>
    /// <param name="contender">What is started.</param>
    /// <param name="tier">When a write counts.</param>
    /// <param name="nodes">How many nodes there are.</param>
    /// <param name="beside">Configuration beside that of the tier; null: none.</param>
    /// <param name="isEncrypted">Whether the nodes also listen with TLS. Those of a cluster then use it between them.</param>
    /// <param name="cores">The core of the nodes; null if they may use all.</param>
    public static async Task<BrokerUnderTest> StartAsync(
        Contender contender,
        FlushTier tier,
        int nodes = 1,
        IReadOnlyDictionary<string, string>? beside = null,
        bool isEncrypted = false,
        CoreSplit? cores = null
    )
    {
        var broker = new BrokerUnderTest(contender, tier, nodes, beside ?? new Dictionary<string, string>(), isEncrypted, cores);
        try
        {
            await Task.WhenAll(broker.nodes.Select(node => contender.Program.PrepareAsync(node.Setup, CancellationToken.None)));
            foreach (NodeProcess node in broker.nodes)
                node.Start();
            if (nodes == 1)
                broker.Start = await broker.nodes[0].TimeUntilServingAsync(CancellationToken.None);
            else
                await ClusterJoin.WaitAsync(broker.nodes, broker.Bootstrap);
            return broker;
        }
        catch
        {
            await broker.DisposeAsync();
            throw;
        }
    }

    /// <summary>Suspends all nodes when they have finished their deletions, so that they use no CPU time while another broker runs.</summary>
    public async Task SuspendAsync()
    {
        try
        {
            await SettleAsync(TimeSpan.Zero);
        }
        finally
        {
            foreach (NodeProcess node in Running)
                node.Suspend();
        }
    }

    /// <summary>Lets all nodes go on, and waits until the elections and fencings that their pause has caused are over.</summary>
    public async Task ResumeAsync()
    {
        foreach (NodeProcess node in Running)
            node.Resume();
        await Task.Delay(Limits.Resumption);
        await ClusterJoin.WaitAsync(nodes, Bootstrap);
    }

    /// <summary>Kills one node of a cluster.</summary>
    public Task KillNodeAsync(int id) => nodes[id - 1].KillAsync();

    /// <summary>Suspends one node of a cluster, which then closes no connection and answers nothing.</summary>
    public void SuspendNode(int id) => nodes[id - 1].Suspend();

    /// <summary>Lets a suspended node go on.</summary>
    public void ResumeNode(int id) => nodes[id - 1].Resume();

    /// <summary>Starts a node of a cluster that was killed.</summary>
    public void StartNode(int id) => nodes[id - 1].Start();

    /// <summary>Ends the only broker, by kill -9 or in peace, and starts it on what it left.</summary>
    /// <param name="kill">Whether by kill -9.</param>
    /// <param name="topic">A topic all partitions of which must be served.</param>
    /// <returns>From the start of the process to the first acknowledged record, and until every partition of the topic tells its end
    /// offset.</returns>
    public async Task<TimeSpan> StartAgainAsync(bool kill, TestTopic topic)
    {
        await CloseClientAsync();
        NodeProcess node = nodes[0];
        if (kill)
            await node.KillAsync();
        else
            await node.StopAsync();
        node.Start();
        await node.ServingAsync(CancellationToken.None);
        await topic.EndsAsync();
        return node.SinceStart;
    }

    /// <summary>
    /// Waits until deleted topics are gone and all else is on the disk: gigabytes that are written back or given up occupy a processor for
    /// milliseconds at a time, and would be the slowest requests of whoever is measured then.
    /// </summary>
    /// <param name="diskCalmWait">How long the disk is given to become calm after that.</param>
    public async Task SettleAsync(TimeSpan diskCalmWait)
    {
        long began = Stopwatch.GetTimestamp();
        while (nodes.Any(static node => Directory.EnumerateDirectories(node.Setup.DataFolder, "*-delete").Any()))
        {
            if (Stopwatch.GetElapsedTime(began) > Limits.Settling)
                throw new ReplayException($"deleted topics are still there after {Limits.Settling}");
            await Task.Delay(Limits.SettlingStep);
        }

        Disk.Settle();
        await Disk.CalmAsync(folder, diskCalmWait);
    }

    public async ValueTask DisposeAsync()
    {
        await CloseClientAsync();
        foreach (NodeProcess node in nodes)
            await node.DisposeAsync();
        Directory.Delete(folder, recursive: true);
    }

    private async Task CloseClientAsync()
    {
        if (client == null)
            return;
        await client.DisposeAsync();
        client = null;
    }
}
