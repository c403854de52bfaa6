using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Quorum.Healing;
using Moldau.Broker.Quorum.Network;
using Moldau.Broker.Quorum.Snapshots;
using Moldau.Metadata;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Raft;
using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Storage;
using Moldau.Storage.Checkpoints;

namespace Moldau.Broker.Quorum;

/// <summary>
/// Represents this node's replica of the metadata log: runs the raft core on the log, the disk and the clock. One event loop owns the core.
/// Appends wait in an accumulator, flushes run in parallel, and listeners read from the log. Records are always flushed before they are
/// committed, whatever <c>moldau.durability</c> says.
/// </summary>
/// <remarks>
/// Thread-safe. Call <see cref="StartAsync"/> first (a quorum of one leads when it returns) and <see cref="StopAsync"/> last; the owner
/// closes the log store afterwards. Listeners may be registered before the start or later. A disk failure ends the loop and faults
/// <see cref="Completion"/>: the node has to stop.
/// </remarks>
public sealed class RaftNode
{
    /// <summary>
    /// Maximum number of requests and other commands that the metadata quorum handles before it writes what the controller has appended.
    /// </summary>
    private const int QuorumCommandsPerStep = 64;

    /// <summary>How long a stopping leader of the metadata quorum informs the other voters, as in Kafka.</summary>
    private static readonly TimeSpan ResignationTime = TimeSpan.FromSeconds(5);

    /// <summary>How long after its last record a voter counts as one that is founding its cluster.</summary>
    private static readonly TimeSpan FoundingTime = TimeSpan.FromMinutes(10);

    private static readonly string LostRecords =
        "this voter has lost metadata, or the disk that had it, and the quorum has no leader. Start the other voters. If most voters have "
        + $"lost theirs for good, stop all nodes, and start the voter with the latest metadata with {MetadataRecovery.PlanSetting}";

    private static readonly string NoLeader =
        "the KRaft quorum has no leader that this node can reach. Start a majority of the voters, and check their addresses and logs. If "
        + "most voters have lost their metadata for good, stop all nodes, and start the voter with the latest metadata with "
        + MetadataRecovery.PlanSetting;

    /// <summary>The partition of the metadata log.</summary>
    public static readonly TopicPartition Partition = new("__cluster_metadata", 0);

    private readonly RaftNodeOptions options;
    private readonly IFileSystem files;
    private readonly ITransport transport;
    private readonly IScheduler scheduler;
    private readonly ILogger logger;
    private readonly VoterConnections voters;
    private readonly BatchAccumulator accumulator;
    private readonly Signal work;
    private readonly CommandQueue commands;
    private readonly SharedCredentials credentials;
    private readonly QuorumClock clock;
    private readonly MetadataDisk disk;
    private readonly DamageSuspicions suspicions;
    private readonly List<ListenerFeed> feeds = [];
    private readonly TaskCompletionSource completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private RaftCore core = null!;
    private RaftLog log = null!;
    private SnapshotStore snapshots = null!;
    private SnapshotCreation snapshotCreation = null!;
    private RaftMessenger messenger = null!;
    private RaftEffectExecutor effects = null!;
    private ReplicaFiles replica = null!;
    private MetadataRepair repair = null!;
    private LogHealing healing = null!;
    private QuorumStatus status = QuorumStatus.Unknown;
    private LeaderTransition? lastTransition;
    private long stopDeadlineMs = long.MaxValue;
    private int epochToResign = -1;
    private bool isRunning,
        isStopping,
        isFlushed;

    /// <summary>Initializes a replica that has yet to be started.</summary>
    public RaftNode(RaftNodeOptions options, IFileSystem files, ITransport transport, IScheduler scheduler, ILogger logger)
    {
        (this.options, this.files, this.transport, this.scheduler, this.logger) = (options, files, transport, scheduler, logger);
        voters = new VoterConnections(options, transport, scheduler, logger);
        RefusedVoters = new RefusedVoters(logger);
        work = new Signal(scheduler.Time);
        clock = new QuorumClock(scheduler.Time);
        accumulator = new BatchAccumulator(() => clock.UtcMs, work.Set);
        commands = new CommandQueue(work);
        disk = new MetadataDisk(scheduler, options.MetadataDirectory);
        credentials = new SharedCredentials(disk);
        suspicions = new DamageSuspicions(work);
    }

    /// <summary>Gets the state of the quorum after the last step of the loop.</summary>
    public QuorumStatus Status => Volatile.Read(ref status);

    /// <summary>
    /// Gets a task that ends with the loop, and faults with <see cref="MetadataLogFailedException"/> when the disk fails.
    /// </summary>
    public Task Completion => completion.Task;

    /// <summary>Gets the bootstrap records that formatting has written; empty once a later snapshot exists.</summary>
    public IReadOnlyList<MetadataRecord> Bootstrap { get; private set; } = [];

    /// <summary>Gets the offset after the last record of the log.</summary>
    public long LogEndOffset => log.EndOffset;

    /// <summary>Gets whether the directory had the <see cref="MarkerFile.Unused"/> mark at the start.</summary>
    internal bool IsDirectoryUnused { get; private set; }

    /// <summary>Gets whether the last run began with an empty log, and ended before it had caught up.</summary>
    internal bool HadForgotten { get; private set; }

    /// <summary>Gets the voters whose requests the authorizer has refused.</summary>
    internal RefusedVoters RefusedVoters { get; }

    /// <summary>Gets why this replica and others that run do not work together; null if none refuses, or is refused.</summary>
    internal string? Refusal => RefusedVoters.Reason ?? voters.Refusal ?? (Status.HasLostRecords ? LostRecords : null);

    /// <summary>Gets why the quorum does not serve this node; null if unknown. After a start, the leader id may be a stale one.</summary>
    internal string? Problem => Refusal ?? (Status is { LeaderId: < 0 } or { CommittedAtStart: < 0 } ? NoLeader : null);

    /// <summary>Gets the need for a snapshot that replaces damaged files, which the owner of the metadata image meets.</summary>
    internal SnapshotDemand SnapshotDemand { get; } = new();

    private long NowMs => clock.NowMs;

    /// <summary>Recovers the replica from its log, which is created if absent, and starts the loop.</summary>
    /// <param name="store">The node's logs. Its listener must call <see cref="LogFlushed"/> after flushes of <see cref="Partition"/> and
    /// after failures of log directories.</param>
    /// <param name="cancellation">Cancels the start before the loop runs.</param>
    /// <exception cref="MetadataLogCorruptException">The files contradict each other, or a second quorum.</exception>
    /// <exception cref="UnsupportedQuorumException">The voters are unknown, or <see cref="RaftNodeOptions.RequiresOnlyVoter"/> and there
    /// are others.</exception>
    /// <exception cref="IOException">The disk failed.</exception>
    public async Task StartAsync(LogStore store, CancellationToken cancellation)
    {
        await disk.RunAsync(() => Recover(store));
        await AskFirstQuestionsAsync();
        cancellation.ThrowIfCancellationRequested();
        core.Start(NowMs);
        if (store.Runs.IsOlderThanOthers(options.MetadataDirectory))
            core.RolledBack(NowMs);
        await effects.RunAsync();
        await CompleteStepAsync();
        isRunning = true;
        store.FileChecks.Enqueue(CheckFiles);
        if (log.Damage.Count > 0)
            SuspectDamage();
        _ = scheduler.Start("raft", RunAsync);
    }

    /// <summary>Adds a listener. It receives the latest snapshot, or the log from its start.</summary>
    public void Register(IRaftListener listener) =>
        commands.Post(() =>
        {
            ListenerFeed feed = new(listener, log, snapshots, suspicions, Fail, scheduler);
            // The listener learns of the present leader after everything that is committed so far.
            LeaderTransition[] current = lastTransition is null
                ? []
                : [lastTransition with { Offset = Math.Max(lastTransition.Offset, core.HighWatermark) }];
            feed.Advance(core.HighWatermark, snapshots.Latest?.Id, current);
            feeds.Add(feed);
        });

    /// <inheritdoc cref="BatchAccumulator.HasRoom"/>
    internal bool HasRoom => accumulator.HasRoom;

    /// <inheritdoc cref="BatchAccumulator.NextOffset"/>
    internal long? NextOffset(int epoch) => accumulator.NextOffset(epoch);

    /// <inheritdoc cref="BatchAccumulator.Prepare"/>
    internal PreparedAppend Prepare(int epoch, IReadOnlyList<MetadataRecord> records, bool isAtomic) =>
        accumulator.Prepare(epoch, records, isAtomic);

    /// <inheritdoc cref="BatchAccumulator.Append(PreparedAppend)"/>
    internal void Append(PreparedAppend prepared) => accumulator.Append(prepared);

    /// <summary>Reports that the metadata log has been flushed, or that a log directory has failed. Any thread.</summary>
    public void LogFlushed()
    {
        Volatile.Write(ref isFlushed, true);
        work.Set();
    }

    /// <summary>Reports that a file of the metadata log may be damaged. The replica checks and repairs all files. Any thread.</summary>
    public void SuspectDamage() => suspicions.Raise();

    /// <inheritdoc cref="SnapshotCreation.RunAsync"/>
    public Task CreateSnapshotAsync(OffsetAndEpoch id, long lastContainedLogTimestampMs, IEnumerable<MetadataRecord> records) =>
        snapshotCreation.RunAsync(id, lastContainedLogTimestampMs, records);

    /// <summary>
    /// Returns the state of the quorum, and the leader's view of every replica; no replicas when this node does not lead.
    /// </summary>
    public Task<(QuorumStatus Quorum, IReadOnlyList<ReplicaStatus> Replicas)> DescribeAsync() =>
        commands.RunAsync(() => (Describe(), DescribeReplicas()));

    /// <inheritdoc cref="LocalCredentials"/>
    internal async Task<MetadataImage> ReadCredentialsAsync()
    {
        ReplicaContent now = await commands.RunAsync(() =>
            new ReplicaContent(snapshots.Latest?.Id, log.EndOffset, log.Epochs is { Count: > 0 } epochs ? epochs[^1].Epoch : 0)
        );
        return await credentials.GetAsync(now, () => LocalCredentials.Read(Bootstrap, log, snapshots, now.Snapshot));
    }

    /// <summary>Gets the cluster id; null if it is not checked.</summary>
    internal string? ClusterId => options.ClusterId;

    /// <summary>Gets the node id.</summary>
    internal int NodeId => options.NodeId;

    /// <summary>
    /// Gets whether the cluster id is only a proposal: no record is known to be committed, and this node may have to take another id.
    /// </summary>
    internal bool ProposesCluster => options.Membership == ClusterMembership.Proposed && Status.HighWatermark <= 0;

    /// <summary>
    /// Gets whether this node has been away since its cluster was founded: no record of its log is known to be committed, and the last one
    /// is old. The others may have committed metadata since. A new voter must not found the cluster again with this log.
    /// </summary>
    /// <exception cref="IOException">The log cannot be read.</exception>
    internal bool HasMissedFounding =>
        ProposesCluster && log.LastAppendMs is { } last && clock.UtcMs - last > (long)FoundingTime.TotalMilliseconds;

    /// <summary>Gets the cluster ids that candidates have named which belong to another cluster, by their node ids.</summary>
    internal ConcurrentDictionary<int, string> NamedClusters { get; } = new();

    /// <summary>Called when a candidate belongs to another cluster than the one that this node proposes.</summary>
    internal void ClusterNamed(int candidateId, string id)
    {
        if (Status.Voters.Find(candidateId) is not null)
            NamedClusters[candidateId] = id;
    }

    /// <inheritdoc cref="RaftCore.Introduced"/>
    /// <remarks>Does nothing if the queue is full: the caller asks the voter again.</remarks>
    internal void Introduced(int voterId, bool isKnown) => commands.TryPost(() => core.Introduced(voterId, isKnown));

    /// <inheritdoc cref="RaftCore.RolledBack"/>
    /// <remarks>Completes when the loss is on the disk.</remarks>
    internal async Task RolledBackAsync()
    {
        commands.PostResult(() => core.RolledBack(NowMs));
        // The effects of a command are performed before the next command runs.
        await DescribeAsync();
    }

    /// <inheritdoc cref="RaftMessenger.ReceiveAsync"/>
    /// <remarks>A leader answers the fetches of a <see cref="LogHealing"/> like all others.</remarks>
    internal Task<RaftResponse?> ReceiveAsync(RaftRequest request) =>
        request is RaftFetchRequest { Replica.Id: SpecialReplicaId.Debugging } fetch && Status.LeaderId != options.NodeId
            ? messenger.AnswerAsync(() => healing.Serve(fetch, from => effects.ReadLog(from, LogPiece.BytesMax)))
            : messenger.ReceiveAsync(request);

    /// <summary>
    /// Gives up the leadership of an epoch, because this node's state machine cannot continue. Another voter is elected; a single voter
    /// leads again in the next epoch. Any thread.
    /// </summary>
    public void Resign(int epoch)
    {
        Volatile.Write(ref epochToResign, epoch);
        work.Set();
    }

    /// <summary>Resigns if this node leads, and ends the loop and the feeds. Pending appends are written before.</summary>
    public async Task StopAsync()
    {
        // Without a successful start there is no loop to end.
        if (!isRunning)
        {
            replica?.Promises.Dispose();
            return;
        }

        Volatile.Write(ref stopDeadlineMs, NowMs + (long)ResignationTime.TotalMilliseconds);
        Volatile.Write(ref isStopping, true);
        work.Set();
        try
        {
            await completion.Task;
        }
        catch (MetadataLogFailedException)
        {
            // Reported through Completion.
        }

        await voters.CloseAsync();
        foreach (ListenerFeed feed in feeds)
            await feed.StopAsync();
    }

    // Without warnings: the other nodes of a new cluster are not running yet.
    private async Task AskFirstQuestionsAsync()
    {
        if (core.FirstQuestions.ToArray() is not [_, ..] questions)
            return;
        logger.SecondQuorumSought(options.NodeId);
        var others = new VoterConnections(options, transport, scheduler, NullLogger.Instance);
        RaftResponse?[] answers = await Task.WhenAll(questions.Select(each => others.SendAsync(each.To, each.Request)));
        await others.CloseAsync();
        foreach (((VoterNode from, _), RaftResponse? answer) in questions.Zip(answers))
            core.FirstAnswered(from, answer);
        await effects.RunAsync();
    }

    private void Recover(LogStore store)
    {
        PartitionLog partition = store.Find(Partition)
            ?? store.Create(Partition, Uuid.ClusterMetadata, LogConfig.Metadata, options.DirectoryId);
        // Formatting creates the folder with a snapshot only.
        if (partition.TopicId == Uuid.Zero)
            partition.AssignTopicId(Uuid.ClusterMetadata);
        partition.Config = LogConfig.Metadata with { SegmentBytes = options.SegmentBytes, SegmentMs = options.SegmentMs };
        partition.FlushOnAppend = false;
        log = new RaftLog(partition);
        snapshots = new SnapshotStore(files, options.Folder);
        var recovery = new RaftRecovery(log, snapshots, options.ConfiguredVoters);
        var promises = new PromiseStore(files, options);
        Salvage salvage = new Salvage(files, options.Folder).Load();
        replica = new ReplicaFiles(files, log, snapshots, promises, salvage, new DamageLedger(files, partition.Directory));
        ReplicaLoss loss = promises.LossOf(recovery.Log.End);
        // The lost records may have the voters. Their leader introduces itself.
        if (loss.HasAllRecords)
        {
            RequireStaticVoters(recovery.Voters.Current, promises.StaticVoters);
            CheckVoters(recovery.Voters.Current);
        }

        Bootstrap = snapshots.Latest is null or { Id.Offset: 0 } ? BootstrapRecords.Read(files, options.MetadataDirectory, snapshots) : [];
        HadForgotten = promises.Current.HasForgotten;
        RaftOptions coreOptions = options.Core with { CommittedBefore = promises.Current.Committed, HadForgotten = HadForgotten };
        core = new RaftCore(coreOptions, promises.Current.Election, recovery.Log, recovery.Voters, Random, loss);
        if (core.IsOnlyVoter && loss == default && recovery.Log is { EndOffset: 0, LatestSnapshot: null })
            RequireNewNode(store);
        if (
            log.EndOffset == 0
            && loss == default
            && core.Voters is { KRaftVersion: > 0, Current.Count: > 1 }
            && core.Voters.Current.Contains(options.Core.Local)
        )
            MarkerFile.Unused.WriteDurably(files, options.MetadataDirectory);
        if ((log.EndOffset == 0 || loss.LogEnd is not null) && store.Logs.Any(static other => other.Partition != Partition))
            MarkerFile.LostMetadata.WriteDurably(files, options.MetadataDirectory);
        store.Uncompared.AreAllDue = MarkerFile.LostMetadata.Exists(files, options.MetadataDirectory);
        IsDirectoryUnused = MarkerFile.Unused.Exists(files, options.MetadataDirectory);
        replica.Ledger.Mended(promises.Flaws, loss.Votes ? "the node abstains until no earlier vote can matter" : "it is written again");
        if (loss.LogEnd is not null)
            replica.Ledger.Open(options.Folder, $"records from offset {log.EndOffset} on are lost");
        if (loss.MayBeShort)
            replica.Ledger.Open(Path.Join(options.MetadataDirectory, PromiseFile.Name), "the end of the acknowledged records is lost");
        promises.Open(core);
        Connect();
    }

    // Formatting leaves a checkpoint, or no partitions. An empty cluster would put them all aside.
    private void RequireNewNode(LogStore store)
    {
        if (store.LogsWhere(static other => other.Partition != Partition).Any())
            throw DamageLedger.Beyond([], 0, new Flaw(options.Folder, FlawKind.Missing, 0, 0) { From = 0 });
    }

    // For the scrubber, which reads the segments itself.
    private void CheckFiles()
    {
        suspicions.RaisePromiseCheck();
        if (log.Damage.Count > 0 || snapshots.All.Any(snapshot => !snapshots.IsIntact(snapshot.Id, isUncached: true)))
            SuspectDamage();
    }

    private void Connect()
    {
        messenger = new RaftMessenger(core, voters, commands, scheduler, clock)
        {
            ReportsRefusalsOf = options.MayReplaceEarly,
            History = new HistoryCheck(core, offset => effects.ChecksumBefore(offset)),
        };
        effects = new RaftEffectExecutor(
            core,
            log,
            replica.Promises,
            accumulator,
            snapshots,
            new SnapshotTransfer(snapshots, files, suspicions),
            messenger,
            disk,
            suspicions,
            clock,
            logger
        );
        snapshotCreation = new SnapshotCreation(
            core,
            log,
            snapshots,
            options.Retention,
            SnapshotDemand,
            commands,
            files,
            disk,
            clock,
            logger
        );
        repair = new MetadataRepair(core, replica, suspicions, SnapshotDemand, disk, clock);
        healing = new LogHealing(core, options, replica, messenger, disk, clock, logger);
    }

    /// <summary>
    /// Refuses a voter that has lost its controller role. It would fetch as a voter, and look healthy until the next election. Called when
    /// the node has caught up, because it may have been removed while it was stopped.
    /// </summary>
    /// <exception cref="NodeStartException">The node is such a voter.</exception>
    internal void RequireRoleOfVoter()
    {
        if (!options.CanLead && Status.Voters.Contains(options.Core.Local))
            throw new NodeStartException(
                "process.roles lacks 'controller', but this node is a voter of the KRaft quorum. It would stop voting, and the quorum could "
                    + $"lose its majority. Add the role again, or run 'moldau cluster voters remove {options.NodeId}' before this start"
            );
    }

    // The node would follow the leader as an observer, and look healthy. The quorum would end when too few voters are left.
    private void RequireStaticVoters(VoterSet current, int[] former)
    {
        if (current.Count == 0 && former.Contains(options.NodeId.Value))
            throw new NodeStartException(
                $"controller.quorum.voters is missing, but this node is one of the static voters {string.Join(", ", former.Order())}, and "
                    + "its metadata log has no voters yet (kraft.version 0). It would stop voting, and the KRaft quorum would lose its majority. "
                    + "Set controller.quorum.voters again, start the node, and run 'moldau cluster set-feature kraft.version=1'. "
                    + "When all voters have that change, controller.quorum.bootstrap.servers can replace the key"
            );
    }

    private void CheckVoters(VoterSet current)
    {
        if (current.Count == 0 && options.BootstrapServers.Count > 0 && !options.RequiresOnlyVoter)
            return;
        if (current.Count > 0 && (!options.RequiresOnlyVoter || current.IsOnly(options.Core.Local)))
            return;
        throw new UnsupportedQuorumException(
            current.Count == 0
                ? "the metadata log names no voters: set controller.quorum.bootstrap.servers to join a quorum, or format the directory with the initial voters"
                : $"the voters of the KRaft quorum are {current}: this node is {options.Core.Local} and has no listener for other voters; set controller.listener.names to one that does not serve clients"
        );
    }

    // Failures of the metadata log are caught here only: the loop ends, and the owner stops the node.
    private async Task RunAsync()
    {
        try
        {
            // A resigned leader informs the other voters, which may be unreachable.
            while (!core.IsStopped && NowMs < Volatile.Read(ref stopDeadlineMs))
            {
                long deadlineMs = Math.Min(core.NextDeadlineMs, healing.NextDeadlineMs);
                await work.WaitUntilAsync(Math.Min(deadlineMs, Volatile.Read(ref stopDeadlineMs)), NowMs);
                await StepAsync();
            }

            completion.TrySetResult();
        }
        catch (IOException failure)
        {
            accumulator.Close(core.Epoch);
            Fail(failure);
        }
        finally
        {
            messenger.Close();
            replica.Promises.Dispose();
            foreach (ListenerFeed feed in feeds)
                _ = feed.StopAsync();
            completion.TrySetException(new InvariantViolationException("the raft loop broke"));
        }
    }

    private async Task StepAsync()
    {
        log.ThrowIfFailed();
        await WriteAppendsAsync();
        if (Interlocked.Exchange(ref isFlushed, false))
            core.Flushed(NowMs, log.FlushedOffset, core.Log.Generation);
        await effects.RunAsync();
        int executed = 0;
        while (executed++ < QuorumCommandsPerStep && commands.Take() is { } command)
        {
            command();
            await effects.RunAsync();
        }

        // The next step follows at once. Otherwise, followers that fetch a long log could keep appends and flushes waiting.
        if (executed > QuorumCommandsPerStep)
            work.Set();
        if (Volatile.Read(ref epochToResign) == core.Epoch && core.IsLeader)
            core.Resign(NowMs, core.Epoch);
        if (Volatile.Read(ref isStopping))
            core.Stop(NowMs);
        else if (core.NextDeadlineMs <= NowMs)
            core.Tick(NowMs);
        await effects.RunAsync();
        await repair.StepAsync();
        await effects.RunAsync();
        await CompleteStepAsync();
    }

    private async Task WriteAppendsAsync()
    {
        List<EncodedBatch> batches = accumulator.Drain();
        int taken = 0;
        // The core may resign after any of them, because the voters have not fetched for too long. The others are dropped, as if they had
        // not been appended: nobody was told that they are committed.
        for (; taken < batches.Count && core.IsLeader; taken++)
        {
            EncodedBatch batch = batches[taken];
            long baseOffset = batch.Control.IsEmpty ? core.Append(NowMs, batch.Count) : core.AppendControl(NowMs, batch.Control);
            Invariant.That(baseOffset == batch.BaseOffset);
        }

        if (taken == 0)
            return;
        batches.RemoveRange(taken, batches.Count - taken);
        log.Append(batches.Count == 1 ? batches[0].Bytes : batches.SelectMany(static batch => batch.Bytes).ToArray());
        // Requests a flush. Its end is reported to LogFlushed; the step that follows raises the high watermark, and the listeners receive
        // the records.
        await effects.RunAsync();
    }

    private async Task CompleteStepAsync()
    {
        await healing.StepAsync();
        await effects.RunAsync();
        IReadOnlyList<LeaderTransition> transitions = effects.TakeTransitions();
        if (transitions is [.., var latest])
        {
            if (latest.LeaderId >= 0)
                logger.LeaderChanged(latest.LeaderId, latest.Epoch);
            else if (lastTransition is { LeaderId: >= 0 })
                logger.LeaderLost(latest.Epoch);
            lastTransition = latest;
        }

        QuorumStatus next = Describe();
        if (next != status)
            Volatile.Write(ref status, next);
        foreach (ListenerFeed feed in feeds)
            feed.Advance(core.HighWatermark, snapshots.Latest?.Id, transitions);
    }

    private QuorumStatus Describe()
    {
        // A replica that asks for votes has not reached the leader for too long.
        int leader = core.Role is RaftRole.Leader or RaftRole.Follower ? core.LeaderId : ElectionState.NoLeader;
        return new QuorumStatus(core.Epoch, leader, core.HighWatermark, core.Voters.Current, core.Voters.KRaftVersion)
        {
            CommittedAtStart = core.CommittedAtStart,
            HasLostRecords =
                (leader < 0 || core.CommittedAtStart < 0) && options.Endpoints.Count > 0 && (!core.Loss.HasAllRecords || core.HasLostDisk),
            LeaderEndpoint = leader < 0 ? null : VoterConnections.Choose(options, core.LeaderEndpoints),
        };
    }

    private IReadOnlyList<ReplicaStatus> DescribeReplicas() =>
        [
            .. core.DescribeReplicas(NowMs)
                .Select(replica =>
                    replica with
                    {
                        LastFetchMs = clock.ToUtcMs(replica.LastFetchMs),
                        LastCaughtUpMs = clock.ToUtcMs(replica.LastCaughtUpMs),
                    }
                ),
        ];

    private void Fail(IOException failure)
    {
        logger.MetadataLogFailed(failure);
        completion.TrySetException(failure as MetadataLogFailedException ?? new MetadataLogFailedException(failure));
    }

    private int Random(int bound) => (int)(BitConverter.ToUInt32(RandomIds.Bytes(scheduler, sizeof(uint))) % (uint)bound);
}
