using Moldau.Broker;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Recovery.Refills;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Simulation.Disk;
using Moldau.Storage;

namespace Moldau.Simulation.Tests.Nodes;

/// <summary>
/// A machine with a node on it, as it ships: <see cref="BrokerNode"/> on the machine's network, disk, clock and scheduler. Whatever ends
/// the process, a new one is started after a while, until <see cref="IsSupervised"/> is taken back. Called from the driver.
/// </summary>
internal sealed class SimulatedNode
{
    public const string Name = "node";
    public const int Port = 9092;

    /// <summary>The key that scenarios without slow nodes turn off: the timers of demotion would only add steps to their seeds.</summary>
    public const string Demotion = "moldau.demotion.enable";

    private readonly SimulatedWorld world;
    private readonly SeededRandom random;
    private BrokerNode? node;
    private IAsyncDisposable? service;
    private string? failedDirectory; // the last one that the node has reported

    public SimulatedNode(SimulatedWorld world, string name = Name, bool isWindows = false)
    {
        this.world = world;
        Host = world.AddHost(name, isWindows);
        random = world.Random.Fork();
        Reports = new DamageReports(world, Host, () => MayBeDamaged || Host.Disk.Lie != DiskLie.None);
    }

    /// <summary>The machine.</summary>
    public SimulatedHost Host { get; }

    /// <summary>What the node is given as its properties, by key.</summary>
    public SortedDictionary<string, string> Properties { get; init; } = DefaultProperties();

    /// <summary>Gets or sets the object store that each process is given.</summary>
    public IObjectStore? Store { get; set; }

    /// <summary>Gets or sets what adds records to refilled partitions from the next start on.</summary>
    public Func<string, ILogSupplement?>? SupplementOf { get; set; }

    /// <summary>Gets or sets what starts a built-in service on each started node. The service stops before the node does.</summary>
    public Func<BrokerNode, IAsyncDisposable>? Service { get; set; }

    /// <summary>Gets or sets what is called when a node with the role of a broker has started.</summary>
    public Action<BrokerNode>? BrokerStarted { get; set; }

    /// <summary>Gets or sets what stands between this node and the network from the next start on.</summary>
    public Func<ITransport, ITransport> Seam { get; set; } = static transport => transport;

    /// <summary>The node in the running process, from the beginning of its start; null: no process runs.</summary>
    public BrokerNode? Running => Host.Process is null ? null : node;

    /// <summary>Gets whether the node has the role of a broker.</summary>
    public bool IsBroker => Properties.GetValueOrDefault("process.roles", "broker").Contains("broker", StringComparison.Ordinal);

    /// <summary>How often it has been started.</summary>
    public int Boots { get; private set; }

    /// <summary>Whether it serves clients.</summary>
    public bool IsServing { get; private set; }

    /// <summary>Whether the running process was told to stop. <see cref="IsServing"/> stays true until it has ended.</summary>
    public bool IsStopping { get; private set; }

    /// <summary>Whether a new process is started when one has ended.</summary>
    public bool IsSupervised { get; set; } = true;

    /// <summary>Called when a process begins, before the node looks at what the last one has left on the disk.</summary>
    public Action? Inspecting { get; set; }

    /// <summary>Gets or sets whether the node is right to report corruption. It is on a disk that lies, too.</summary>
    public bool MayBeDamaged { get; set; }

    /// <summary>Gets what the node logs to.</summary>
    public DamageReports Reports { get; }

    /// <summary>Whether the disk may fail: a node that ends by itself then is right to do so.</summary>
    public bool DiskMayFail { get; set; }

    /// <summary>Whether one of several directories may fail: the node then goes on with the others.</summary>
    public bool DirectoryMayFail { get; set; }

    /// <summary>Whether the node needs others to start: it gives up when they are away for too long, and is right to do so.</summary>
    public bool NeedsOthers { get; init; }

    /// <summary>Gets or sets a function that returns whether the node is right to refuse to start or to go on, given the reason.</summary>
    public Func<Exception, bool>? MayRefuse { get; set; }

    /// <summary>Its log directories; the metadata are in the first.</summary>
    public IReadOnlyList<string> Directories => Properties["log.dirs"].Split(',');

    /// <summary>The properties of a node on a machine of this name, and nothing else.</summary>
    public static SortedDictionary<string, string> DefaultProperties() =>
        new(StringComparer.Ordinal)
        {
            ["node.id"] = "1",
            ["log.dirs"] = "/data",
            ["listeners"] = $"PLAINTEXT://{Name}:{Port}",
            ["offsets.topic.replication.factor"] = "1",
            [Demotion] = "false",
        };

    /// <summary>Keeps the node running.</summary>
    public async Task SuperviseAsync()
    {
        while (IsSupervised)
        {
            Boots++;
            node = null;
            IsStopping = false;
            SimulatedProcess process = Host.Start();
            await Task.WhenAny(process.Scheduler.Start("node", () => LiveAsync(process)), process.Ended);
            IsServing = false;
            failedDirectory = node?.Part<StoragePart>().Store?.Directories.FirstOrDefault(static directory => directory.IsOffline)?.Path
                ?? failedDirectory;
            if (Host.Process == process || DirectoryMayFail)
                EndProcess();
            await world.Driver.Scheduler.Delay(random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(2)));
        }
    }

    /// <summary>Waits until it serves clients.</summary>
    public async Task ServingAsync()
    {
        while (!IsServing)
            await world.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(10));
    }

    /// <summary>Stops the node in order.</summary>
    public void Stop()
    {
        if (Host.Process is not { } process || node is not { } running || !IsServing)
            return;
        IsStopping = true;
        IAsyncDisposable? first = service;
        _ = process.Scheduler.Start("stop", first is null ? running.StopAsync : StopBothAsync);

        async Task StopBothAsync()
        {
            await first.DisposeAsync();
            await running.StopAsync();
        }
    }

    /// <summary>Stops the node in order, for good, and completes when it has ended.</summary>
    public async Task StopForGoodAsync()
    {
        IsSupervised = false;
        await ServingAsync();
        Stop();
        while (Host.Process is not null)
            await world.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(10));
    }

    /// <summary>Ends the process in one of the three ways, and completes when it has been started again.</summary>
    public async Task RestartAsync()
    {
        int boots = Boots;
        switch (random.Below(3))
        {
            case 0:
                Host.PowerCut();
                break;
            case 1:
                Host.Kill();
                break;
            default:
                Stop();
                break;
        }

        while (Boots == boots)
            await world.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(10));
    }

    private async Task LiveAsync(SimulatedProcess process)
    {
        Inspecting?.Invoke();
        Memory.MemoryFaults.Current?.Starting(world, this);
        BrokerNode starting = node = new BrokerNode(
            NodeOptions.Parse(Properties),
            Seam(process.Transport),
            process.Files,
            process.Scheduler,
            Reports
        )
        {
            Store = Store,
            SupplementOf = SupplementOf,
        };
        try
        {
            await starting.StartAsync();
        }
        catch (Exception refusal) when (refusal is IOException or NodeStartException && MayRefuse?.Invoke(refusal) == true)
        {
            return;
        }
        catch (IOException failure) when (DiskMayFail)
        {
            world.Trace.Lines?.Invoke($"{Host.Name} does not start: {failure.Message}");
            return;
        }
        catch (NodeStartException failure) when (failure.InnerException is DuplicateLogException duplicate && failedDirectory is not null)
        {
            MoveAway(duplicate.Partition, failedDirectory);
            return;
        }
        catch (NodeStartException failure) when (NeedsOthers || failure.InnerException is OutOfMemoryException)
        {
            world.Trace.Lines?.Invoke($"{Host.Name} gives up: {failure.Message}");
            Reports.Warned?.Invoke(failure.Message);
            return;
        }

        if (IsBroker)
        {
            SessionAuditor.Attach(world, Host.Name, starting);
            BrokerStarted?.Invoke(starting);
        }

        IsServing = true;
        service = Service?.Invoke(starting);
        NodeExit exit = await starting.Completion;
        bool mayEnd = DiskMayFail || starting.Failure is OutOfMemoryException;
        if (exit == NodeExit.Failed && !mayEnd && MayRefuse?.Invoke(starting.Failure!) != true)
            throw new BrokenPromiseException($"{Host.Name} has ended by itself: {starting.Failure?.Message}", starting.Failure);
    }

    // The node was restarted while one of its directories was offline, and made a new log for a partition whose directory the controller
    // did not know yet. It refuses to choose when the directory is back, as Kafka does, and its message tells the operator to take away the
    // log of the disk that had failed.
    private void MoveAway(TopicPartition partition, string directory)
    {
        world.Driver.Note($"moves {partition} away from {directory} of {Host.Name}");
        Host.Disk.DeleteDirectory($"{directory}/{partition}");
        Host.Disk.FlushDirectory(directory);
    }

    // After a failed flush the page cache shows what the disk does not have: the machine is started anew, as its operator is told to.
    private void EndProcess()
    {
        if (DiskMayFail || DirectoryMayFail)
            Host.PowerCut();
        else
            Host.Kill();
        Host.Disk.Faults.Clear();
        DiskMayFail = DirectoryMayFail = false;
    }
}
