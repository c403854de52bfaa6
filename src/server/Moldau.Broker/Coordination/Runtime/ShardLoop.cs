using Moldau.Broker.Scheduling;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker.Coordination.Runtime;

/// <summary>
/// Runs one shard of a coordinator: loads it, then executes its operations and carries out their results on one loop. Serves until another
/// node leads the partition; the next leadership has a new loop and shard.
/// </summary>
/// <remarks>
/// Failures: a log that cannot be read is read again after a pause until the leadership ends; an invalid record leaves the shard out of service
/// (NOT_COORDINATOR) until the next leader epoch. The shard answers requests whose records cannot be appended or committed. An operation
/// that throws is answered with UNKNOWN_SERVER_ERROR; only a violated invariant ends the node. After a failed allocation the
/// shard is discarded and loaded again; one during the load ends the node.
/// </remarks>
internal sealed class ShardLoop<TShard> : IShardContext, IShardServices
    where TShard : class, ICoordinatorShard
{
    /// <summary>The threads for long computations of all coordinators (<see cref="IScheduler.RunBlockingOn"/>).</summary>
    private const string ComputationThreads = "coordinator computations";

    /// <summary>Pause before a coordinator reads its log again after an error.</summary>
    private static readonly TimeSpan CoordinatorLoadRetry = TimeSpan.FromSeconds(1);

    /// <summary>Pause before a coordinator's timer fires again after its operation has thrown.</summary>
    private static readonly TimeSpan CoordinatorTimerRetry = TimeSpan.FromMinutes(1);

    private readonly TShard shard;
    private readonly CoordinatorServices<TShard> services;
    private readonly Func<ShardLoop<TShard>, bool> reload;
    private readonly EventLoop loop;
    private readonly TimerQueue timers = new();
    private readonly PendingRequestTable requests = new();
    private readonly ShardCommits commits;
    private readonly ShardMemory memory;
    private readonly CancellationTokenSource ended = new();
    private ShardWriter? writer;
    private Task loading = Task.CompletedTask;
    private volatile ShardState state = ShardState.Loading;
    private int leaderEpoch;
    private bool isDiscarded;
    private IClusterView cluster;

    /// <summary>Initializes a loop that has yet to be started.</summary>
    /// <param name="leadership">The partition to load.</param>
    /// <param name="services">What the shards of the coordinator share.</param>
    /// <param name="cluster">The current metadata.</param>
    /// <param name="reload">Replaces this loop by a new one, which replays the log. Returns false if it was replaced before.</param>
    public ShardLoop(
        PartitionLeadership leadership,
        CoordinatorServices<TShard> services,
        IClusterView cluster,
        Func<ShardLoop<TShard>, bool> reload
    )
    {
        Leadership = leadership;
        leaderEpoch = leadership.LeaderEpoch;
        this.services = services;
        this.cluster = cluster;
        this.reload = reload;
        Name = $"{services.Options.Topic.Name}-{leadership.Partition}";
        var loopTimers = new LoopTimers(() => timers.NextDeadlineMs ?? long.MaxValue, FireTimers, Report);
        loop = new EventLoop(Name, services.Scheduler, services.Purgatory, loopTimers) { Discard = Discard };
        commits = new ShardCommits(leadership.Log, services.Options.WriteTimeout, work => loop.Post(work), ReportCommits, Complete);
        memory = new ShardMemory(services.Options, leadership.Log);
        shard = services.NewShard(this);
    }

    /// <summary>Gets the topic and partition.</summary>
    public string Name { get; }

    public PartitionLeadership Leadership { get; private set; }

    public ShardState State => state;

    /// <summary>Gets the shard, for those of its members that any thread may read.</summary>
    public TShard Shard => shard;

    /// <summary>
    /// Gets whether the shard serves, or is being loaded. False if its log is corrupt or in a failed log directory, and after the
    /// leadership.
    /// </summary>
    public bool IsInService => state != ShardState.Ended && !IsOver;

    /// <summary>Begins to load the shard, and then to serve.</summary>
    /// <param name="former">
    /// The end of this node's former loop for the partition, or a completed task. Until then that loop may append records, which this one
    /// would miss.
    /// </param>
    public void Start(Task former)
    {
        // An empty log needs no loading: the shard serves before any client can know that this node is the leader, so that the first commit
        // to a new topic does not fail.
        bool isAtOnce = former.IsCompletedSuccessfully && Leadership.Log.EndOffset == 0;
        loading = isAtOnce ? LoadAsync(former) : services.Scheduler.Start($"load {Name}", () => LoadAsync(former));
        if (loading.IsFaulted)
            loading.GetAwaiter().GetResult();
    }

    /// <summary>
    /// Continues in the next leader epoch, which begins with the same leader when a replica is removed, for example. Returns false if the
    /// partition must be loaded again: it is out of service, or another node may have led.
    /// </summary>
    public bool TryContinue(int leaderEpoch)
    {
        // Each change of the leader begins an epoch. If one was skipped, this node has not seen who led in it.
        if (leaderEpoch != Leadership.LeaderEpoch + 1 || state == ShardState.Ended || !Leadership.Log.IsLed)
            return false;
        Leadership = Leadership with { LeaderEpoch = leaderEpoch };
        loop.Post(() => this.leaderEpoch = leaderEpoch);
        return true;
    }

    int IShardContext.Partition => Leadership.Partition;

    int IShardContext.LeaderEpoch => leaderEpoch;

    bool IShardContext.HasEnoughReplicas => Leadership.Log.HasEnoughReplicas;

    IClusterView IShardContext.Cluster => cluster;

    bool IShardContext.AdmitsNew() => memory.AdmitsNew();

    bool IShardContext.AdmitsMore() => memory.AdmitsMore();

    /// <summary>Shows the shard new metadata.</summary>
    public void ClusterChanged(IClusterView changed, ClusterChange change) =>
        loop.Post(
            () =>
            {
                cluster = changed;
                if (IsServing && shard.OnClusterChanged(NowMs, change) is { } result)
                    CarryOut(result);
            },
            Report
        );

    /// <summary>Unloads the shard. Requests without an answer get NOT_COORDINATOR.</summary>
    public async Task StopAsync()
    {
        ended.Cancel();
        await loading;
        loop.Post(Unload);
        await loop.StopAsync();
        writer?.Dispose();
        memory.Count(0);
    }

    /// <summary>Runs an operation of the shard and completes with its answer.</summary>
    /// <param name="operation">The operation, which runs on the loop.</param>
    /// <param name="onError">Creates the answer for an error.</param>
    public Task<T> ExecuteAsync<T>(ShardOperation<TShard> operation, Func<ErrorCode, T> onError)
    {
        if (state == ShardState.Loading)
            return Task.FromResult(onError(ErrorCode.CoordinatorLoadInProgress));
        var request = new PendingRequest<T>(onError);
        if (!loop.TryPost(() => Execute(operation, request), Report))
            request.Fail(ErrorCode.NotCoordinator);
        return request.Task.StayOnLoop();
    }

    /// <summary>Runs an operation that answers no request, if the shard is loaded.</summary>
    public void Post(Func<TShard, long, CoordinatorResult> operation) =>
        loop.Post(
            () =>
            {
                if (IsServing)
                    CarryOut(operation(shard, NowMs));
            },
            Report
        );

    void IShardServices.Ask<TAnswer>(ShardQuestion<TAnswer> question, Func<long, Outcome<TAnswer>, CoordinatorResult> then) =>
        _ = ContinueAsync(services.Questions.AskAsync(question), then);

    void IShardServices.Compute<T>(Func<T> work, Func<long, Outcome<T>, CoordinatorResult> then) =>
        _ = ContinueAsync(ComputeAsync(work), then);

    private async Task<Outcome<T>> ComputeAsync<T>(Func<T> work) =>
        new Outcome<T>(ErrorCode.None, await services.Scheduler.ComputeOn(ComputationThreads, work));

    private async Task ContinueAsync<T>(Task<Outcome<T>> work, Func<long, Outcome<T>, CoordinatorResult> then)
    {
        var outcome = new Outcome<T>(ErrorCode.UnknownServerError, default);
        try
        {
            outcome = await work;
        }
        catch (Exception e) when (e is not InvariantViolationException)
        {
            Report(e);
        }

        Post((_, now) => then(now, outcome));
    }

    private bool IsServing => state == ShardState.Active && !IsOver;

    // The partition knows of the next leader before this loop is told to stop.
    private bool IsOver => ended.IsCancellationRequested || !Leadership.Log.IsLed;

    private long NowMs => services.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();

    private async Task LoadAsync(Task former)
    {
        await former;
        var loader = new ShardLoader(shard, Leadership.Log, services.Options, services.LoadTurns) { Memory = memory };
        memory.BeginLoad();
        ShardState loaded = ShardState.Ended;
        try
        {
            await ReadAsync(loader);
            if (loader.UnknownRecords > 0)
                services.Logger.UnknownCoordinatorRecords(Name, loader.UnknownRecords);
            if (!IsOver)
            {
                writer = new ShardWriter(shard, Leadership.Log, services.Options, loader.End, Report) { Memory = memory };
                CarryOut(shard.OnLoaded(NowMs));
                // Records of the former leader may not be committed yet.
                commits.Watch(writer.End);
                services.Logger.CoordinatorLoaded(Name, loader.Records);
                loaded = ShardState.Active;
            }
        }
        catch (Exception corruption) when (LoopEvent.IsContained(corruption) && corruption is not OperationCanceledException)
        {
            services.Logger.CoordinatorCorrupt(Name, corruption);
        }

        memory.EndLoad();
        state = loaded;
        loop.Start();
    }

    // Every error may be temporary: a lack of descriptors or memory, a log that is being moved, a start offset that has just risen, damage
    // that is repaired or accepted. If the log directory has failed or another node leads, this loop is stopped.
    private async Task ReadAsync(ShardLoader loader)
    {
        for (bool isFirst = true; ; isFirst = false)
        {
            ErrorCode error = await loader.LoadAsync(services.Scheduler, ended.Token);
            if (error == ErrorCode.None || IsOver)
                return;
            if (isFirst)
                services.Logger.CoordinatorNotLoaded(Name, error.KafkaName());
            if (!await services.Scheduler.PauseAsync(CoordinatorLoadRetry, ended.Token))
                return;
        }
    }

    private void Execute<T>(ShardOperation<TShard> operation, PendingRequest<T> request)
    {
        if (state == ShardState.Ended || IsOver || Leadership.Log.IsInDoubt)
        {
            request.Fail(ErrorCode.NotCoordinator);
            return;
        }

        ReplyToken token = requests.Add(request);
        try
        {
            ReportCommits();
            CarryOut(operation(shard, NowMs, token));
        }
        catch (Exception e) when (LoopEvent.IsContained(e))
        {
            requests.Fail(token, ErrorCode.UnknownServerError);
            throw;
        }
    }

    // The order is part of the contract of CoordinatorResult. What follows a commit or a failed write is a result too, with records of its
    // own in the case of a rebalance.
    private void CarryOut(CoordinatorResult result)
    {
        ErrorCode error = Write(result);
        foreach (TimerCommand command in result.Timers)
            timers.Apply(OnLoopClock(command, result.NowMs));
        foreach (Reply reply in result.Replies)
            requests.Answer(reply);
        if (error == ErrorCode.None && state != ShardState.Ended)
        {
            for (int i = 0; i < result.Events.Count; i++)
                services.Options.OnEvent(result.Events[i]);
            result.StartWork(this);
        }

        if (error != ErrorCode.None)
            CarryOut(result.Complete(NowMs, error));
        else if (result.AwaitsCommit)
            commits.Await(result, writer!.End);
        else if (result.HasWrites)
            commits.Watch(writer!.End);
        if (writer!.IsOutOfSync && reload(this))
            services.Logger.CoordinatorOutOfSync(Name);
    }

    private ErrorCode Write(CoordinatorResult result)
    {
        // While the shard is unloaded, failed writes may begin rebalances: nothing can be written any more.
        if (state == ShardState.Ended)
            return result.HasWrites || result.AwaitsCommit ? ErrorCode.NotLeaderOrFollower : ErrorCode.None;
        return result.HasWrites ? writer!.Append(result) : ErrorCode.None;
    }

    private void Complete(CoordinatorResult result, ErrorCode outcome)
    {
        ReportCommits();
        try
        {
            CarryOut(result.Complete(NowMs, outcome));
        }
        catch (Exception e) when (LoopEvent.IsContained(e))
        {
            // The results after this one must still be completed.
            Report(e);
            foreach (ReplyToken token in result.DeferredTokens)
                requests.Fail(token, ErrorCode.UnknownServerError);
        }
    }

    private void FireTimers(long dueMs)
    {
        // The next coordinator decides who is still a member: clients may already send their heartbeats there.
        if (IsOver)
            timers.Clear();
        ReportCommits();
        while (timers.TryTakeDue(dueMs, out TimerKey? timer))
        {
            try
            {
                CarryOut(shard.OnTimer(NowMs, timer));
            }
            catch (Exception e) when (LoopEvent.IsContained(e))
            {
                Report(e);
                timers.Apply(new TimerCommand(timer, dueMs + (long)CoordinatorTimerRetry.TotalMilliseconds));
            }
        }
    }

    private void ReportCommits()
    {
        if (!isDiscarded && shard.OnCommitted(NowMs, Leadership.Log.HighWatermark) is { } result)
            CarryOut(result);
    }

    private void Report(Exception failure) => services.Logger.CoordinatorOperationFailed(Name, failure);

    // Shards use wall-clock time, which their records contain and which may jump. Timers run on the loop's monotonic clock.
    private TimerCommand OnLoopClock(TimerCommand command, long nowMs) =>
        command.DeadlineMs is { } deadlineMs ? command with { DeadlineMs = loop.NowMs + deadlineMs - nowMs } : command;

    // The shard may be half changed, and is not called again.
    private void Discard()
    {
        (state, isDiscarded) = (ShardState.Ended, true);
        timers.Clear();
        commits.Forget();
        requests.FailAll(ErrorCode.NotCoordinator);
        services.Options.Memory.ReportOutOfMemory($"the coordinator of {Name}, which is loaded again");
        reload(this);
    }

    private void Unload()
    {
        if (state != ShardState.Active)
            return;
        state = ShardState.Ended;
        commits.End(ErrorCode.NotLeaderOrFollower);
        CarryOut(shard.OnUnloaded(NowMs));
        timers.Clear();
        Invariant.That(requests.Count == 0);
    }
}
