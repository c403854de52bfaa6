using Microsoft.Extensions.Logging;
using Moldau.Broker.Quorum;
using Moldau.Broker.Scheduling;
using Moldau.Insight;
using Moldau.Metadata;
using Moldau.Metadata.Control;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Security;

namespace Moldau.Broker.Controllers;

/// <summary>
/// Runs the controller core on one event loop. The records of an operation are encoded, replayed and appended to the metadata log, and the
/// operation completes when they are committed. The quorum reports commits, snapshots and leader changes to the loop.
/// </summary>
/// <remarks>
/// An operation that throws, or whose records cannot be encoded or replayed, fails without effect: the core is reverted, and nothing has
/// reached the log. A committed record that cannot be replayed stops the node, as in Kafka.
/// </remarks>
internal sealed class ControllerLoop
{
    /// <summary>
    /// Maximum number of metadata batches that the controller has appended and that are not committed yet. Further operations wait. Smaller
    /// than <see cref="Raft.Limits.PendingBatches"/>, so that the quorum never refuses an append.
    /// </summary>
    internal const int UncommittedMetadataBatches = 512;

    /// <summary>
    /// Maximum number of operations that wait on the controller because too many batches are uncommitted. Further ones are refused: clients
    /// repeat a request that has timed out, and while a disk hangs nothing removes the first one.
    /// </summary>
    internal const int OperationsWaitingForCommits = 10_000;

    private readonly Controller controller;
    private readonly IMetadataWriter log;
    private readonly ILogger logger;
    private readonly int nodeId;
    private readonly IReadOnlyList<MetadataRecord> bootstrap;
    private readonly IScheduler scheduler;
    private readonly EventLoop loop;
    private readonly Queue<(long Offset, Action<bool> Complete)> uncommitted = new();
    private readonly Queue<LoopEvent> waitingForRoom = new();
    private readonly WarningLimiter refusals;
    private int epoch = -1;
    private int lastLeader = -1;

    /// <summary>Initializes a loop that has yet to be started.</summary>
    /// <param name="controller">The core; owned by the loop.</param>
    /// <param name="log">Appends to the metadata log.</param>
    /// <param name="nodeId">This node's <c>node.id</c>.</param>
    /// <param name="bootstrap">The records to write to an empty metadata log.</param>
    /// <param name="scheduler">Runs the loop.</param>
    /// <param name="deadlines">Wakes the loop for periodic tasks.</param>
    /// <param name="logger">The logger.</param>
    public ControllerLoop(
        Controller controller,
        IMetadataWriter log,
        int nodeId,
        IReadOnlyList<MetadataRecord> bootstrap,
        IScheduler scheduler,
        Purgatory deadlines,
        ILogger logger
    )
    {
        this.controller = controller;
        this.log = log;
        this.nodeId = nodeId;
        this.bootstrap = bootstrap;
        this.logger = logger;
        this.scheduler = scheduler;
        refusals = new WarningLimiter(scheduler.Time, Limits.RepeatedWarning);
        var timers = new LoopTimers(() => HasRoom ? controller.NextDeadlineMs : long.MaxValue, Tick, logger.ControllerTaskFailed);
        loop = new EventLoop("controller", scheduler, deadlines, timers);
    }

    /// <summary>Gets what tests whether a broker that seems to be gone has crashed; null if nothing does.</summary>
    public CrashProbe? Probe { get; init; }

    /// <summary>Gets what receives the events of the controller; null if nothing does.</summary>
    public Action<Occurrence>? Report { get; init; }

    /// <summary>Gets what gives up the leadership of the quorum in an epoch; null if nothing does.</summary>
    public Action<int>? GiveUpLeadership { get; init; }

    // Without room, something is uncommitted: the next commit resumes the waiting operations.
    private bool HasRoom => log.HasRoom && controller.UncommittedBatches < UncommittedMetadataBatches;

    /// <summary>Starts the loop. Events posted before are handled first.</summary>
    public void Start() => loop.Start();

    /// <summary>Stops the loop. Uncommitted operations fail with NOT_CONTROLLER.</summary>
    public async Task StopAsync()
    {
        Probe?.Stop();
        await loop.StopAsync();
        if (controller.IsActive)
            controller.Deactivate();
        FailUncommitted();
    }

    /// <summary>
    /// Runs an operation, and completes when its records are committed. Fails with UNKNOWN_SERVER_ERROR if the operation throws, with
    /// POLICY_VIOLATION if it has too many records, and with RECORD_LIST_TOO_LARGE if they are too large for one batch. A failed operation
    /// changes nothing.
    /// </summary>
    /// <param name="operation">The operation. Called on the loop; it must not keep the core.</param>
    /// <param name="apiVersion">The version of the request.</param>
    /// <param name="access">The caller's principal and permissions.</param>
    /// <param name="gate">Closed when the request gives up; null if it never does.</param>
    public Task<CommittedResult<T>> SubmitAsync<T>(
        Func<Controller, ControllerContext, ControllerResult<T>> operation,
        short apiVersion,
        Access access,
        OperationGate? gate = null
    )
        where T : class
    {
        var completion = new TaskCompletionSource<CommittedResult<T>>(TaskCreationOptions.RunContinuationsAsynchronously);
        var work = new LoopEvent(Work, Fail);
        if (!loop.TryPost(() => RunWhenThereIsRoom(work), Fail))
            completion.SetResult(Failed<T>(ErrorCode.NotController));
        return completion.Task;

        void Work()
        {
            if (gate?.TryEnter() == false)
            {
                completion.SetResult(Failed<T>(ErrorCode.RequestTimedOut));
                return;
            }

            try
            {
                Run(operation, apiVersion, access, completion);
            }
            finally
            {
                gate?.Leave();
            }
        }

        void Fail(Exception failure)
        {
            ErrorCode error = failure switch
            {
                OperationTooLargeException => ErrorCode.PolicyViolation,
                MetadataBatchTooLargeException => ErrorCode.RecordListTooLarge,
                // As when the loop's own queue is full: clients repeat the request.
                QuorumBusyException => ErrorCode.NotController,
                _ => ErrorCode.UnknownServerError,
            };
            if (error == ErrorCode.UnknownServerError)
                logger.ControllerOperationFailed(failure);
            completion.TrySetResult(Failed<T>(error));
        }
    }

    /// <summary>
    /// Handles a change of the quorum's leader or epoch. Leader changes and commits must be reported in the order of the log.
    /// </summary>
    /// <param name="leader">The leader's node id; -1 if there is none.</param>
    /// <param name="leaderEpoch">The epoch.</param>
    public void LeaderChanged(int leader, int leaderEpoch) =>
        loop.Post(() =>
        {
            if (controller.IsActive)
                Resign();
            epoch = leaderEpoch;
            int previous = lastLeader;
            if (leader >= 0)
                lastLeader = leader;
            if (leader == nodeId)
                Activate(previous == nodeId ? -1 : previous);
        });

    /// <summary>Called when the connection on which a broker has sent its heartbeats was closed.</summary>
    public void BrokerDisconnected(int broker) =>
        loop.Post(() =>
        {
            controller.BrokerDisconnected(broker, loop.NowMs);
            ProbeIfSuspect(broker);
        });

    /// <summary>Returns <see cref="Controller.CutOffSinceMs"/> of a broker, without waiting for a commit.</summary>
    public async Task<long?> CutOffSinceMsAsync(int broker)
    {
        long? since = null;
        await PostAsync(() => since = controller.CutOffSinceMs(broker, loop.NowMs));
        return since;
    }

    /// <summary>
    /// Handles a committed batch: commits it if the active core has replayed it before the append, and replays it otherwise. Completes
    /// afterwards.
    /// </summary>
    public Task CommittedAsync(IReadOnlyList<MetadataRecord> records, long baseOffset, long lastOffset) =>
        PostAsync(() =>
        {
            if (!controller.IsActive)
                controller.ReplayBatch(records, baseOffset);
            Commit(lastOffset);
        });

    /// <summary>
    /// Replaces the core's state by a snapshot. The active core has replayed everything in the snapshot: it only commits it. It receives a
    /// snapshot if the log was deleted up to there before this loop had handled all commits. Completes afterwards.
    /// </summary>
    public Task SnapshotLoadedAsync(IReadOnlyList<MetadataRecord> records, long lastContainedOffset) =>
        PostAsync(() =>
        {
            if (controller.IsActive)
                Commit(lastContainedOffset);
            else
                controller.LoadSnapshot(records, lastContainedOffset);
        });

    private void Commit(long lastOffset)
    {
        controller.Commit(lastOffset);
        while (uncommitted.TryPeek(out (long Offset, Action<bool> Complete) first) && first.Offset <= lastOffset)
            uncommitted.Dequeue().Complete(true);
        while (HasRoom && waitingForRoom.TryDequeue(out LoopEvent next))
            next.Run();
    }

    private Task PostAsync(Action update)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        bool isPosted = loop.Post(() =>
        {
            update();
            done.SetResult();
        });
        return isPosted ? done.Task : Task.CompletedTask;
    }

    private void Activate(int previousController)
    {
        // Without an offset, this node has already lost the epoch; the leader change that says so follows.
        if (log.NextOffset(epoch) is not { } nextOffset)
            return;
        controller.QuorumNodeIds = log.VoterIds;
        ControllerResult<string> first = controller.Activate(loop.NowMs, nextOffset, bootstrap, previousController);
        logger.ControllerActive(nodeId, epoch, first.Response);
        Append(first.Records, first.IsAtomic, out _);
        ProbeIfSuspect(previousController);
    }

    private void ProbeIfSuspect(int broker)
    {
        if (Probe is null || controller.FindSuspect(broker) is not { } suspect)
            return;
        _ = scheduler.Start("crash probe", async () =>
        {
            if (await Probe.IsRefusedAsync(suspect))
                loop.Post(() => controller.BrokerRefused(suspect, loop.NowMs));
        });
    }

    private void Resign()
    {
        logger.ControllerResigned(nodeId, epoch);
        controller.Deactivate();
        FailUncommitted();
    }

    // Operations that wait for room run, and fail because this node is no longer the controller.
    private void FailUncommitted()
    {
        while (uncommitted.TryDequeue(out (long Offset, Action<bool> Complete) failed))
            failed.Complete(false);
        while (waitingForRoom.TryDequeue(out LoopEvent next))
            next.Run();
    }

    private void RunWhenThereIsRoom(LoopEvent work)
    {
        if (!controller.IsActive || (waitingForRoom.Count == 0 && HasRoom))
            work.Run();
        else if (waitingForRoom.Count < OperationsWaitingForCommits)
            waitingForRoom.Enqueue(work);
        else
            work.Failed!(new QuorumBusyException());
    }

    private void Run<T>(
        Func<Controller, ControllerContext, ControllerResult<T>> operation,
        short apiVersion,
        Access access,
        TaskCompletionSource<CommittedResult<T>> completion
    )
        where T : class
    {
        if (!controller.IsActive || log.NextOffset(epoch) is not { } nextOffset)
        {
            completion.SetResult(Failed<T>(ErrorCode.NotController));
            return;
        }

        controller.QuorumNodeIds = log.VoterIds;
        controller.KRaftVersion = log.KRaftVersion;
        var context = new ControllerContext(loop.NowMs, access, apiVersion, nextOffset);
        ControllerResult<T> result = operation(controller, context with { UtcMs = scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds() });
        if (result.Refusal is { } refusal && refusals.ShouldLog(out int times))
            logger.NodeRefused(times, refusal);
        if (!Append(result.Records, result.IsAtomic, out long offset))
        {
            completion.SetResult(Failed<T>(ErrorCode.NotController));
            return;
        }

        // An operation without records waits too: it may have read uncommitted state.
        WhenCommitted(offset, isCommitted =>
            completion.SetResult(
                isCommitted ? new CommittedResult<T>(ErrorCode.None, result.Response, offset) : Failed<T>(ErrorCode.NotController)
            )
        );
    }

    // Completes an operation in Commit, or in FailUncommitted when leadership is lost before.
    private void WhenCommitted(long offset, Action<bool> complete)
    {
        if (offset <= controller.CommittedOffset)
            complete(true);
        else
            uncommitted.Enqueue((offset, complete));
    }

    // Without records, lastOffset is that of the last record in the log.
    private bool Append(IReadOnlyList<MetadataRecord> records, bool isAtomic, out long lastOffset)
    {
        lastOffset = controller.LastOffset;
        if (records.Count == 0)
            return true;
        while (log.Prepare(epoch, records, isAtomic) is { } prepared)
        {
            try
            {
                if (!ReplayAndAppend(prepared))
                    break;
                lastOffset = prepared.LastOffset;
                return true;
            }
            catch (OffsetTakenException)
            {
                // The quorum has written a change of its voters in the meantime: the records follow it.
            }
        }

        // The quorum has another leader or epoch; the leader change that says so follows.
        Resign();
        return false;
    }

    private bool ReplayAndAppend(PreparedAppend prepared)
    {
        long before = controller.LastOffset;
        try
        {
            // Batch by batch, because each of them may be the last that is committed.
            foreach ((long baseOffset, IReadOnlyList<MetadataRecord> batch) in prepared.ByBatch())
                controller.ReplayBatch(batch, baseOffset);
            return log.TryAppend(prepared);
        }
        catch (Exception e) when (LoopEvent.IsContained(e))
        {
            controller.RevertTo(before);
            throw;
        }
    }

    private void Tick(long nowMs)
    {
        ControllerResult<PeriodicTask> result = controller.Tick(nowMs);
        if (!Append(result.Records, result.IsAtomic, out long offset) || result.Response is PeriodicTask.None or PeriodicTask.NoOp)
            return;

        // A controller that has been replaced finds every broker silent, and commits nothing.
        WhenCommitted(offset, isCommitted =>
        {
            if (isCommitted)
                Conclude(result, offset);
        });
    }

    private void Conclude(ControllerResult<PeriodicTask> committed, long offset)
    {
        if ((FencingEvents.Of(committed) ?? DemotionEvents.Of(committed.Demotion)) is { } occurrence)
            Report?.Invoke(occurrence);
        if (committed.Response == PeriodicTask.DemoteReplicas)
            logger.ReplicasDemoted(committed.Records.Count, offset);
        if (committed.Response != PeriodicTask.Resign)
            return;
        logger.DemotedControllerResigns(nodeId, epoch);
        GiveUpLeadership?.Invoke(epoch);
    }

    private static CommittedResult<T> Failed<T>(ErrorCode error)
        where T : class => new(error, null, -1);
}
