using Moldau.Broker.Configuration;
using Moldau.Broker.Controllers;
using Moldau.Broker.Node.Monitoring;
using Moldau.Broker.Partitions;
using Moldau.Broker.Peers;
using Moldau.Broker.Recovery.Starting;
using Moldau.Broker.Scheduling;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Demoting;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Storage;

namespace Moldau.Broker.Node;

/// <summary>
/// Registers the broker with the controller and sends heartbeats (KIP-631). The controller unfences the broker once it has replayed its own
/// registration, and moves its leaderships to other brokers before a controlled shutdown. Each turn sends a heartbeat.
/// </summary>
/// <param name="node">The node.</param>
/// <param name="controller">The channel to the controller.</param>
/// <param name="directories">Returns the log directories.</param>
/// <param name="partitions">The partitions on this node.</param>
internal sealed class BrokerLifecycle(
    NodeContext node,
    IControllerChannel controller,
    Func<IReadOnlyList<LogDirectory>> directories,
    PartitionTable partitions
) : BackgroundLoop(node.Scheduler, "heartbeat")
{
    /// <summary>
    /// Pause after a heartbeat that no controller has answered. Shorter than the usual interval, because a new controller soon takes a
    /// broker for dead that it does not hear.
    /// </summary>
    private static readonly TimeSpan HeartbeatRetry = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// How long the report of a failed log directory waits until the controller knows of the replicas that were moved from it.
    /// </summary>
    private static readonly TimeSpan MoveReport = TimeSpan.FromSeconds(1);

    /// <summary>
    /// When a heartbeat follows the loss of a leader. The controller replaces a crashed broker only by those that it has heard since: by
    /// then it has seen the crash too, and brokers that fail together are gone.
    /// </summary>
    private static readonly TimeSpan AfterPeerLoss = TimeSpan.FromMilliseconds(50);

    /// <summary>Interval of heartbeats during a controlled shutdown. Short, because the response says when the broker may stop.</summary>
    private static readonly TimeSpan ShutdownPoll = TimeSpan.FromMilliseconds(20);

    /// <summary>
    /// Maximum duration of a controlled shutdown. The controller moves all leaderships with the first heartbeat; after that a broker waits
    /// only until the others know of it. Kafka waits up to 5 minutes, also for a controller. When a whole cluster stops there is none any
    /// more, and containers are killed after 10 seconds, which would cost a recovery of the logs.
    /// </summary>
    private static readonly TimeSpan ControlledShutdownTime = TimeSpan.FromSeconds(5);

    /// <summary>How long a stopping broker lets its followers catch up. With the controlled shutdown, that stays below those 10 seconds.</summary>
    private static readonly TimeSpan CatchUpTime = TimeSpan.FromSeconds(3);

    /// <summary>Interval of heartbeats while the controller decides about a stall, or waits for a hand-over.</summary>
    private static readonly TimeSpan DecisionPoll = TimeSpan.FromMilliseconds(50);

    /// <summary>For how long beyond its limit a stall causes such heartbeats.</summary>
    private const int DecisionMs = 3_000;

    private readonly FailureReports reports = new(
        node.Purgatory,
        TimeSpan.FromMilliseconds(node.Options.Values.Get(LogKeys.LogDirFailureTimeoutMs)),
        node.Scheduler,
        node.Fatal
    );
    private readonly Waiter unfenced = new();
    private readonly Waiter canShutDown = new();

    // The offline directories of which all replicas were lost, as far as the controller knows.
    private readonly HashSet<Uuid> settled = [];
    private volatile bool isBeating,
        wantsShutDown;
    private string? lastError;
    private BrokerRegistrationRequest registration = null!;
    private Task epochSaved = Task.CompletedTask;

    /// <summary>Gets the epoch of the last registration; null if it is not kept.</summary>
    public PreviousRegistration? Previous { get; init; }

    /// <summary>Gets what finds lost records before the first registration; null for none.</summary>
    public StartRecovery? Recovery { get; init; }

    /// <summary>Gets a function that returns why the quorum does not serve this node, or null if no reason is known.</summary>
    public Func<string?>? QuorumProblem { get; init; }

    /// <summary>Gets what runs when the broker has the metadata up to its registration, and is still fenced; null for nothing.</summary>
    public Func<CancellationToken, Task>? BeforeFirstHeartbeat { get; init; }

    /// <summary>Gets what measures the delays that heartbeats report; null if this broker does not take part in demotion.</summary>
    public DelayMeter? Delays { get; init; }

    /// <summary>Gets what gives up the leaderships of this broker; null if it has no partitions.</summary>
    public LeaderHandOver? HandOver { get; init; }

    // The only broker is never fenced early, and stays idle.
    private bool IsWatched => FastFailover.MayBeFencedEarly(node.Options.Values) && node.Metadata.Image.Cluster.Brokers.Count > 1;

    /// <summary>Registers the broker. Completes when the broker is unfenced and the node has published that metadata.</summary>
    /// <exception cref="NodeStartException">The controller did not accept the registration within
    /// <c>initial.broker.registration.timeout.ms</c>.</exception>
    public async Task StartAsync(BrokerRegistrationRequest request, CancellationToken cancellation)
    {
        registration = request;
        if (Previous is { IsDirectoryUnused: true })
        {
            await InTimeAsync(Recovery!.WaitForMetadataAsync, cancellation);
            await Previous.CheckUnusedDirectoryAsync();
        }

        if (Recovery is { IsDue: true })
        {
            await InTimeAsync(Recovery.WaitForMetadataAsync, cancellation);
            await Recovery.RunAsync(cancellation);
        }

        if (Previous is not null)
            await Previous.BeginAsync();
        long epoch = -1;
        await InTimeAsync(async ended => epoch = await RegisterAsync(ended), cancellation);
        Begin(epoch);
        // The broker epoch is the offset of the registration in the metadata log.
        await WaitForMetadataAsync(epoch).WaitAsync(cancellation);
        if (Recovery is not null)
            await Recovery.CompareLateAsync(cancellation);
        if (BeforeFirstHeartbeat is not null)
            await BeforeFirstHeartbeat(cancellation);
        isBeating = true;
        Delays?.StallsChanged += Wake;
        node.Session.PeerLost += () => _ = IsWatched ? node.Scheduler.Start("early heartbeat", HurryAsync) : null;
        DirectoriesChanged();
        await node.Purgatory.WaitAsync(unfenced, long.MaxValue, cancellation);
        // The metadata batch that unfences the broker also returns its leaderships. Before it is published, clients would find partitions
        // without a leader.
        await WaitUntilActiveAsync().WaitAsync(cancellation);
    }

    /// <summary>Called when a log directory has failed or its cordoned state has changed. Sends a heartbeat at once.</summary>
    public void DirectoriesChanged()
    {
        // Before the first heartbeat the broker is fenced, so that no partition depends on its directories.
        if (!isBeating)
            return;
        reports.Track(OfflineDirectories());
        Wake();
    }

    /// <summary>Stops the heartbeats.</summary>
    /// <param name="clean">Whether to request a controlled shutdown first and to wait until leadership has been moved, for at most
    /// <see cref="ControlledShutdownTime"/>.</param>
    public async Task StopAsync(bool clean)
    {
        if (clean && isBeating && node.Options.Values.Get(NodeKeys.ControlledShutdownEnable))
        {
            if (HandOver is not null)
                await HandOver.PrepareAsync(CatchUpTime);
            wantsShutDown = true;
            Wake();
            await node.Purgatory.WaitAsync(canShutDown, node.Purgatory.DeadlineAfter(ControlledShutdownTime), CancellationToken.None);
        }

        Task lastHeartbeat = StopAsync();
        reports.End();
        // The epoch is saved before the directories are closed. A controller whose disk has failed does not answer the last heartbeat.
        if (clean)
            await Task.WhenAll(epochSaved, lastHeartbeat).EndsWithinAsync(ControlledShutdownTime, node.Scheduler);
    }

    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        if (LacksDirectories())
            await TryRegisterAsync(CancellationToken.None);
        if (IsReplaced() && await TryRegisterAsync(CancellationToken.None) is { } epoch)
            Begin(epoch);
        Uuid[] offline = OfflineDirectories();
        await SettleAsync(offline);
        // An operator who prefers waiting for a frozen broker to a leader change also waits for a stalled volume.
        DirectoryStall[] stalls = IsWatched ? Delays?.Stalls.Sample() ?? [] : [];
        long sentAt = node.Scheduler.Time.GetTimestamp();
        var heartbeat = new BrokerHeartbeatRequest
        {
            BrokerId = node.Options.NodeId,
            BrokerEpoch = node.BrokerEpoch,
            CurrentMetadataOffset = node.Metadata.Image.Provenance.LastContainedOffset,
            WantShutDown = wantsShutDown,
            OfflineLogDirs = [.. offline],
            CordonedLogDirs = CordonedDirectories(),
            Delays = RecentDelay.ToSamples(Delays?.Latest ?? []),
            Stalls = DirectoryStall.ToSamples(stalls),
        };
        HandOver?.Report(heartbeat, isStalled: stalls.Any(static each => each.IsOverdue));
        BrokerHeartbeatResponse? response = await controller.SendOwnAsync(heartbeat);
        HandleResponse(response, offline, sentAt);
        HandOver?.Answered(response);
        return NextTurn.Within(PauseAfter(response, stalls));
    }

    private async Task InTimeAsync(Func<CancellationToken, Task> step, CancellationToken cancellation)
    {
        int timeoutMs = node.Options.Values.Get(NodeKeys.InitialBrokerRegistrationTimeoutMs);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task done = step(ended.Token);
        if (await done.EndsWithinAsync(TimeSpan.FromMilliseconds(timeoutMs), node.Scheduler))
        {
            await done;
            return;
        }

        ended.Cancel();
        throw new NodeStartException(
            $"broker {node.Options.NodeId} could not register with the controller within {timeoutMs} ms "
                + $"(initial.broker.registration.timeout.ms): {lastError ?? QuorumProblem?.Invoke() ?? "it did not answer"}"
        );
    }

    private async Task<long> RegisterAsync(CancellationToken cancellation)
    {
        while (true)
        {
            if (await TryRegisterAsync(cancellation) is { } epoch)
                return epoch;
            await node.Scheduler.Delay(Limits.RegistrationRetry, cancellation);
        }
    }

    // Returns the epoch of the registration; null if the controller has refused it or not answered.
    private async Task<long?> TryRegisterAsync(CancellationToken cancellation)
    {
        if (Previous is not null)
        {
            if (Previous.Find() is not { } previous)
                return null;
            registration.PreviousBrokerEpoch = previous;
        }

        BrokerRegistrationResponse? response = await controller.SendOwnAsync(registration).WaitAsync(cancellation);
        if (response is null)
            return null;
        if (response.ErrorCode == (short)ErrorCode.None)
            return response.BrokerEpoch;
        // Usual reasons: the session of the previous run has not expired yet, or the quorum has no leader yet.
        string error = NodeRefusals.Explain((ErrorCode)response.ErrorCode);
        if (response.ErrorCode == (short)ErrorCode.DuplicateBrokerRegistration && !isBeating)
            Recovery?.ServeOthers();
        // Logged once and not for each of the many retries.
        if (error != lastError)
            node.Logger.RegistrationRefused(node.Options.NodeId, error);
        lastError = error;
        return null;
    }

    // Separate methods: with a token, waiting for the cache's own task would continue outside the scheduler.
    private async Task WaitForMetadataAsync(long offset) => await node.Metadata.WaitForAsync(offset);

    private async Task WaitUntilActiveAsync() => await node.Metadata.WaitUntilAsync(image => image.Cluster.IsActive(node.Options.NodeId));

    private async Task HurryAsync()
    {
        await node.Scheduler.Delay(AfterPeerLoss);
        Wake();
    }

    // A replica that was moved from a directory is reported before the failure of the directory: otherwise the controller would take its
    // log for lost. Waits once, and not for long, because the other partitions of the directory need new leaders.
    private async Task SettleAsync(Uuid[] offline)
    {
        Uuid[] failed = [.. offline.Where(settled.Add)];
        if (failed.Length > 0)
            await node.Metadata.HoldsWithinAsync(image => !failed.Any(each => HasMovedFrom(each, image)), MoveReport, node.Scheduler);
    }

    // Returns whether the metadata has replicas in a directory whose logs are in another one that is online.
    private bool HasMovedFrom(Uuid directory, MetadataImage image) =>
        partitions.All.Any(partition =>
            partition.Log.Directory is { IsOffline: false } current
            && current.Id != directory
            && image.Topics.Partition(partition.TopicId, partition.Name.Partition)?.DirectoryOf(node.Options.NodeId) == directory
        );

    // Before metadata.version 3.7-IV2, registrations had no directories. After an upgrade the controller would not elect other leaders for
    // the partitions in a failed one. The broker keeps its epoch.
    private bool LacksDirectories() =>
        node.Metadata.Image is { Features.MetadataVersion.SupportsDirectories: true } image
        && image.Cluster.Broker(node.Options.NodeId) is { Directories.IsEmpty: true };

    // The registration of an earlier run can reach the controller after that of this one, if the network or the controller was slow. Or the
    // answer to the registration that followed was lost: then the controller repeats it. As long as another process with this id sends
    // heartbeats, the controller refuses to replace it.
    private bool IsReplaced() => node.Metadata.Image.Cluster.Broker(node.Options.NodeId) is { } known && known.Epoch > node.BrokerEpoch;

    private void Begin(long epoch)
    {
        node.BrokerEpoch = epoch;
        node.Logger.Registered(node.Options.NodeId, epoch);
        epochSaved = SaveEpochAfterAsync(epochSaved, epoch);
    }

    // Heartbeats do not wait for it, because a disk can hang.
    private async Task SaveEpochAfterAsync(Task earlier, long epoch)
    {
        await earlier;
        if (Previous is not null)
            await Previous.EndAsync(epoch);
    }

    private TimeSpan PauseAfter(BrokerHeartbeatResponse? response, DirectoryStall[] stalls)
    {
        if (wantsShutDown && !canShutDown.IsDone)
            return ShutdownPoll;
        if (HandOver?.IsAwaited == true || stalls.Any(static each => each.IsSuspect && each.ForMs < each.LimitMs + DecisionMs))
            return DecisionPoll;
        int intervalMs = node.Options.Values.Get(NodeKeys.BrokerHeartbeatIntervalMs);
        var interval = TimeSpan.FromMilliseconds(IsWatched ? Math.Min(intervalMs, FastFailover.HeartbeatIntervalMs) : intervalMs);
        return response is null && interval > HeartbeatRetry ? HeartbeatRetry : interval;
    }

    private Uuid[] IdsOfDirectories(Func<LogDirectory, bool> isWanted) => [.. directories().Where(isWanted).Select(static each => each.Id)];

    // A directory without an id failed before its meta.properties was read. It was not part of the registration.
    private Uuid[] OfflineDirectories() => IdsOfDirectories(static directory => directory.IsOffline && directory.Id != Uuid.Zero);

    // Null if no directory is cordoned and the controller knows that.
    private MessageArray<Uuid>? CordonedDirectories()
    {
        Uuid[] cordoned = IdsOfDirectories(static directory => directory.IsCordoned && !directory.IsOffline);
        bool mustReport =
            cordoned.Length > 0 || node.Metadata.Image.Cluster.Broker(node.Options.NodeId)?.CordonedDirectories is { Length: > 0 };
        return mustReport ? [.. cordoned] : null;
    }

    private void HandleResponse(BrokerHeartbeatResponse? response, Uuid[] offline, long sentAt)
    {
        if (response is null)
            return;
        if (response.ErrorCode != (short)ErrorCode.None)
        {
            var error = (ErrorCode)response.ErrorCode;
            node.Logger.HeartbeatRefused(
                node.Options.NodeId,
                error == ErrorCode.ClusterAuthorizationFailed
                    ? NodeRefusals.Explain(error)
                    : $"{error.KafkaName()}. If this repeats, check that no other node has the same node.id"
            );
            return;
        }

        node.Session.Prolong(sentAt, IsWatched);
        reports.Acknowledge(offline);
        if (!response.IsFenced)
            unfenced.TryEnd(true);
        if (response.ShouldShutDown)
            canShutDown.TryEnd(true);
    }
}
