using System.Text.RegularExpressions;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Quorum.Formatting;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Insight;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Lies;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Rewinds;

/// <summary>
/// Represents a cluster with an operator, who starts, stops and formats its nodes, reads their refusals and does what these advise. A node
/// that refuses stays down. Called from the driver.
/// </summary>
internal sealed partial class OperatedCluster
{
    public const string Data = SimulatedCluster.Data,
        MetadataFolder = Data + "/__cluster_metadata-0",
        Recover = "moldau.metadata.recover",
        Rewound = "moldau.metadata.rewound",
        AcceptLoss = "moldau.recovery.accept.loss",
        Unclean = "unclean.leader.election.enable";

    private const string ClusterId = "4L6g3nShT-eMCtK--X86sw";

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    private readonly SimulatedWorld world;
    private readonly Dictionary<int, Task> supervising = [];
    private readonly Dictionary<int, string> refusals = [];
    private KafkaClient? client;

    /// <summary>Prepares nodes with the given roles, whose properties are those given and what keeps a run short.</summary>
    public OperatedCluster(SimulatedWorld world, IReadOnlyList<string> roles, bool isDynamic, SortedDictionary<string, string> properties)
    {
        (this.world, IsDynamic) = (world, isDynamic);
        Replicas = Math.Min(3, roles.Count(static role => role != SimulatedCluster.Controller));
        properties["offsets.topic.replication.factor"] = properties["transaction.state.log.replication.factor"] = $"{Replicas}";
        properties["offsets.topic.num.partitions"] = "2";
        properties["transaction.state.log.num.partitions"] = properties["transaction.state.log.min.isr"] = "1";
        properties["auto.create.topics.enable"] = "false";
        properties["log.initial.task.delay.ms"] = "0";
        properties["log.cleaner.backoff.ms"] = properties["log.retention.check.interval.ms"] = "1000";
        properties["log.cleaner.dedupe.buffer.size"] = "1048576";
        properties["initial.broker.registration.timeout.ms"] = "30000";
        Cluster = new SimulatedCluster(world, roles, properties, isDynamic);
        SimulatedCluster.PreferWholeMessages(world);
        foreach (int id in Ids)
            this[id].MayRefuse = refusal => Refused(id, refusal);
    }

    public SimulatedCluster Cluster { get; }

    /// <summary>Gets the last message of each node that has waited in vain for the others, and is started again.</summary>
    public Dictionary<int, string> Timeouts { get; } = [];

    /// <summary>Gets whether the voters are in the metadata log.</summary>
    public bool IsDynamic { get; }

    /// <summary>Gets the replication factor of all topics.</summary>
    public int Replicas { get; }

    public int[] Ids => [.. Enumerable.Range(1, Cluster.Nodes.Count)];

    public KafkaClient Client => client ??= ManagedClient.On(world.Driver, Cluster.Servers);

    /// <summary>Gets the metadata of the first node that serves.</summary>
    public MetadataImage Image => Cluster.Nodes.First(static node => node.IsServing).Running!.Context.Metadata.Image;

    public SimulatedNode this[int id] => Cluster.Nodes[id - 1];

    /// <summary>Formats and starts all nodes, as on the first day.</summary>
    public async Task FoundAsync()
    {
        foreach (int id in Ids)
            await FormatAsync(id);
        await StartAsync(Ids);
    }

    /// <summary>Formats the empty directories of a node; by default with the command of the first day.</summary>
    public Task FormatAsync(int id, InitialQuorum? quorum = null)
    {
        bool isController = Cluster.ControllerIds.Contains(id);
        return new StorageFormatter(this[id].Host.Disk, world.Driver.Scheduler).FormatAsync(
            new FormatOptions
            {
                ClusterId = ClusterId,
                NodeId = (BrokerId)id,
                Directories = this[id].Directories,
                MetadataDirectory = Data,
                IsController = isController,
                HasConfiguredVoters = !IsDynamic,
                ControllerAddress = (this[id].Host.Name, SimulatedCluster.ControllerPort),
                Quorum = IsDynamic && isController ? quorum ?? InitialQuorum.InitialControllers : InitialQuorum.Unspecified,
                InitialControllers =
                [
                    .. Cluster.ControllerIds.Select(static voter => new InitialController(
                        (BrokerId)voter,
                        SimulatedCluster.NameOf(voter),
                        SimulatedCluster.ControllerPort,
                        new Uuid(voter, voter)
                    )),
                ],
                IgnoreFormatted = true,
            }
        );
    }

    /// <summary>Empties the log directories of stopped nodes.</summary>
    public void Empty(params IEnumerable<int> ids)
    {
        foreach (int id in ids)
        foreach (string directory in this[id].Directories)
            DiskCopy.Remove(this[id].Host.Disk, directory);
    }

    /// <summary>Starts nodes, and does not wait for them.</summary>
    public void Launch(params IEnumerable<int> ids)
    {
        foreach (int id in ids)
        {
            refusals.Remove(id);
            this[id].IsSupervised = true;
            supervising[id] = this[id].SuperviseAsync();
        }
    }

    /// <summary>Starts nodes, which have to serve.</summary>
    public async Task StartAsync(params IReadOnlyList<int> ids)
    {
        Launch(ids);
        foreach (int id in ids)
            if (await OutcomeAsync(id) is { } refusal)
                throw new BrokenPromiseException($"node {id} does not start: {refusal}");
    }

    /// <summary>Starts a node that has to refuse, and returns its reason.</summary>
    public async Task<string> RefusalAsync(int id)
    {
        Launch(id);
        return await OutcomeAsync(id) ?? throw new BrokenPromiseException($"node {id} starts");
    }

    /// <summary>Waits until a node serves, or returns why it has refused.</summary>
    public async Task<string?> OutcomeAsync(int id)
    {
        await UntilAsync(() => this[id].IsServing || refusals.ContainsKey(id) ? null : $"node {id} neither serves nor refuses");
        return refusals.ContainsKey(id) ? await EndAsync(id) : null;
    }

    /// <summary>Returns whether a node has refused to start or to go on.</summary>
    public bool HasRefused(int id) => refusals.ContainsKey(id);

    /// <summary>Waits until a node has refused to start or to go on, and returns its reason.</summary>
    public async Task<string> EndAsync(int id)
    {
        await UntilAsync(() => refusals.ContainsKey(id) ? null : $"node {id} goes on");
        await supervising[id];
        return refusals[id];
    }

    /// <summary>Stops nodes gracefully, one after the other.</summary>
    public async Task StopAsync(params IEnumerable<int> ids)
    {
        foreach (int id in ids)
        {
            await this[id].StopForGoodAsync();
            await supervising[id];
        }
    }

    /// <summary>Kills nodes at the same instant.</summary>
    public async Task KillAsync(params IReadOnlyList<int> ids)
    {
        foreach (int id in ids)
        {
            this[id].IsSupervised = false;
            this[id].Host.Kill();
        }

        foreach (int id in ids)
            await supervising[id];
    }

    /// <summary>Changes the messages of the nodes that start from now on.</summary>
    public void Tamper(MessageLie lie)
    {
        Func<ITransport, ITransport> before = world.Network.Seam;
        world.Network.Seam = transport => new LyingTransport(before(transport), lie);
    }

    /// <summary>Replaces the client, which ignores leaders of earlier epochs than it has seen.</summary>
    public async Task RestartClientAsync()
    {
        await Client.DisposeAsync();
        client = null;
    }

    /// <summary>Asks a stopped controller for its plan, and returns it.</summary>
    public Task<string> PlanAsync(int id)
    {
        this[id].Properties[Recover] = "plan";
        return RefusalAsync(id);
    }

    /// <summary>Sets the value that a plan names. The setting stays, as in the file of a tired operator.</summary>
    public void Agree(int id, string plan) =>
        this[id].Properties[Recover] = Consent().Match(plan) is { Success: true } found
            ? found.Groups[1].Value
            : throw new BrokenPromiseException($"no plan in: {plan}");

    /// <summary>Returns the value of <see cref="AcceptLoss"/> that a message names.</summary>
    public static string AcceptanceIn(string message) => message.Split(AcceptLoss + "=")[1].Split(' ', '"')[0].TrimEnd('.');

    /// <summary>Returns what a running broker reports to the doctor about the replicas that wait for an operator.</summary>
    public DamageEntry[] HeldBy(int id) =>
        Array.FindAll(DamageOf(id), static each => each.Problem.Contains("the replica has gone back in time", StringComparison.Ordinal));

    /// <summary>Restarts a broker with the values that it names for held replicas. The setting stays.</summary>
    public async Task AcceptLossAsync(int id, params DamageEntry[] held)
    {
        this[id].Properties[AcceptLoss] = string.Join(',', held.Select(static each => AcceptanceIn(each.Reason)));
        await StopAsync(id);
        await StartAsync(id);
    }

    /// <summary>Lets other replicas lead in place of those that a broker holds, as docs/runbooks/held-partitions.md says.</summary>
    public async Task ElectOthersAsync(int id)
    {
        await StopAsync(id);
        await UntilAsync(() => Image.Cluster.Broker(id)!.Fenced ? null : $"broker {id} is not fenced");
        await ElectAsync();
        await StartAsync(id);
    }

    /// <summary>Replaces all log directories of a stopped node by a copy.</summary>
    public void PutBack(int id, DiskCopy copy)
    {
        foreach (string directory in this[id].Directories)
            copy.PutBack(directory);
    }

    /// <summary>Ends the suspension of retention and compaction.</summary>
    public Task ResumeAsync() => ConfigureAsync(new ConfigResource(ConfigResourceType.Broker, ""), Rewound, null);

    /// <summary>Sets or deletes a config.</summary>
    public Task ConfigureAsync(ConfigResource resource, string key, string? value) =>
        RepeatAsync(() =>
            Client.Admin.Configs.AlterAsync(resource, [new(key, value is null ? ConfigOperation.Delete : ConfigOperation.Set, value)])
        );

    /// <summary>Runs <c>moldau topic elect --unclean</c> once the brokers that serve are unfenced.</summary>
    public async Task ElectAsync()
    {
        await PauseAsync(TimeSpan.FromSeconds(1));
        TopicPartition[] leaderless =
        [
            .. from topic in Image.Topics.All
            from each in topic.Partitions
            where !each.Value.HasLeader
            select new TopicPartition(topic.Name, each.Key),
        ];
        if (leaderless.Length > 0)
            await RepeatAsync(() => Client.Admin.Replicas.ElectLeadersAsync(ElectionType.Unclean, leaderless));
    }

    /// <summary>Replaces a stopped node by an empty one, as docs/reference/recovery.md says for a lost node.</summary>
    public async Task ReplaceAsync(int id)
    {
        Empty(id);
        if (IsDynamic && (await QuorumAsync()).Voters.FirstOrDefault(voter => voter.Id == id) is { } lost)
            await RepeatAsync(() => Client.Admin.Quorum.RemoveVoterAsync(id, lost.DirectoryId));
        await FormatAsync(id, InitialQuorum.NoInitialControllers);
        await StartAsync(id);
        await AddVoterAsync(id);
    }

    /// <summary>Makes a running controller a voter again, if the quorum lists it with the directory of another disk.</summary>
    public async Task RejoinAsync(int id)
    {
        Uuid directory = this[id].Running!.Part<StoragePart>().Identity.MetadataDirectoryId;
        if (
            !IsDynamic
            || (await QuorumAsync()).Voters.FirstOrDefault(voter => voter.Id == id && voter.DirectoryId != directory) is not { } lost
        )
            return;
        await RepeatAsync(() => Client.Admin.Quorum.RemoveVoterAsync(id, lost.DirectoryId));
        await AddVoterAsync(id);
    }

    /// <summary>Makes a running controller a voter of a dynamic quorum.</summary>
    public async Task AddVoterAsync(int id)
    {
        Uuid directory = this[id].Running!.Part<StoragePart>().Identity.MetadataDirectoryId;
        if (IsDynamic)
            await RepeatAsync(() =>
                Client.Admin.Quorum.AddVoterAsync(id, directory, [new("CONTROLLER", this[id].Host.Name, SimulatedCluster.ControllerPort)])
            );
    }

    public Task<QuorumDescription> QuorumAsync() => ManagedClient.AskAsync(world.Driver, () => Client.Admin.Quorum.DescribeAsync());

    /// <summary>Returns the damage that a node reports to the doctor as not repaired.</summary>
    public DamageEntry[] DamageOf(int id) =>
        [.. this[id].Running!.Part<IntegrityPart>().Reporter.Report().Damage.Where(static entry => entry.IsOpen)];

    /// <summary>Runs <c>moldau cluster scrub --forget-files</c>, and leaves the pass some time.</summary>
    public Task ForgetFilesAsync(int id) =>
        OrderAsync(
            id,
            new()
            {
                Scrub = new() { ForgetsFiles = true, BytesPerSecond = 0 },
            }
        );

    /// <summary>Sends an order about damage to a broker, and leaves it some time.</summary>
    public async Task OrderAsync(int id, IntegrityOrder order)
    {
        await RepeatAsync(async () =>
            await (await Client.Cluster.BrokerAsync(id, LinkPurpose.Reports, default)).SendAsync(InsightTag.Ask(InsightParts.None, order))
        );
        await PauseAsync(TimeSpan.FromSeconds(3));
    }

    /// <summary>Waits until all nodes serve, and all replicas are in sync.</summary>
    public Task WholeAsync() => UntilAsync(Cluster.FindTrouble);

    public Task PauseAsync(TimeSpan time) => world.Driver.Scheduler.Delay(time);

    /// <summary>Waits until nothing is wrong, and fails if that takes too long.</summary>
    public async Task UntilAsync(Func<string?> findTrouble)
    {
        for (long end = world.NowTicks + Limit.Ticks; findTrouble() is { } trouble; await PauseAsync(TimeSpan.FromMilliseconds(100)))
            if (world.NowTicks > end)
                throw new BrokenPromiseException($"after {Limit.TotalMinutes} minutes, {trouble}");
    }

    [GeneratedRegex(@"moldau\.metadata\.recover=([0-9a-f]{8})")]
    private static partial Regex Consent();

    private Task<bool> RepeatAsync(Func<Task> command) => ManagedClient.AskAsync(world.Driver, async () =>
        {
            await command();
            return true;
        });

    // A node that has only waited in vain for the others is started again.
    private bool Refused(int id, Exception refusal)
    {
        world.Driver.Note($"reads the refusal of node {id}: {refusal.Message}");
        bool mustRecover =
            refusal.Message.Contains(Recover, StringComparison.Ordinal)
            && !refusal.Message.Contains("no leader that this node can reach", StringComparison.Ordinal);
        if (refusal.Message.Contains("could not register", StringComparison.Ordinal) && !mustRecover)
        {
            Timeouts[id] = refusal.Message;
            return true;
        }

        refusals[id] = refusal.Message;
        this[id].IsSupervised = false;
        return true;
    }
}
