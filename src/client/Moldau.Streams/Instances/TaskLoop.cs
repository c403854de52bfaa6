using Moldau.Client;
using Moldau.Client.Consuming;
using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Streams.Contract;
using Moldau.Streams.Disk;

namespace Moldau.Streams.Instances;

/// <summary>
/// Runs one thread of an instance: a member of the group with its consumer, its producer and its tasks. It polls, processes and commits.
/// </summary>
/// <remarks>
/// All temporary failures have one remedy, also a fenced producer and a commit whose outcome is unknown: the tasks are dropped with their
/// uncommitted writes, and start again as they would on another instance, from the stable offsets and the changelogs.
/// </remarks>
internal sealed class TaskLoop : IRebalanceListener
{
    // Below this, records wait for the commit, so that a transaction is open for milliseconds only.
    private const int SendBytes = 256 * 1024;

    private static readonly TimeSpan PollMin = TimeSpan.FromMilliseconds(1),
        FetchPoll = TimeSpan.FromMilliseconds(25),
        ReportInterval = TimeSpan.FromMilliseconds(200),
        IdlePoll = TimeSpan.FromSeconds(1);

    private readonly InstanceContext context;
    private readonly CancellationToken ending,
        abandon;
    private readonly ConsumerOptions options;
    private readonly Consumer consumer;
    private readonly Signal work;
    private readonly ThreadParts parts;
    private readonly TaskSet tasks;
    private readonly GroupMembership membership;
    private readonly ThreadOutput output;
    private readonly TopicPurge purge;
    private readonly ThreadCommit commit;
    private readonly Backoff backoff;
    private readonly bool hasCalls;
    private volatile WatermarkReport[] watermarks = [];
    private long reportedAt;
    private bool hasMore;

    /// <param name="session">The session.</param>
    /// <param name="number">The number of the thread, from 1.</param>
    /// <param name="ending">Ends the loop after a last commit.</param>
    /// <param name="abandon">Gives up that commit.</param>
    public TaskLoop(Session session, int number, CancellationToken ending, CancellationToken abandon)
    {
        (context, this.ending, this.abandon) = (session.Context, ending, abandon);
        membership = new GroupMembership(session, number, () => tasks!.Ids);
        options = context.Clients.MemberOf(session.Address.Id, number, membership);
        consumer = new Consumer(context.Client, options);
        (work, hasCalls) = (new Signal(context.Time), context.Topology.HasCalls);
        parts = new ThreadParts(
            session,
            consumer,
            new Outbox(),
            new CallRunner(context, Wake),
            new IncidentLog(context),
            new ThreadWatch(context, number),
            Wake
        );
        tasks = new TaskSet(parts, ending);
        output = new ThreadOutput(context.Client, context.Clients.ProducerOf(session.Address.Id, number), consumer, parts.Outbox);
        purge = new TopicPurge(context, ending);
        commit = new ThreadCommit(parts, tasks, output, purge, work);
        backoff = new Backoff(context.Scheduler, InstanceContext.RetryPause / 10, 5 * InstanceContext.RetryPause);
    }

    /// <inheritdoc cref="GroupMembership.Active"/>
    public TaskId[]? Assigned => membership.Active;

    public ThreadWatch Watch => parts.Watch;

    /// <summary>Gets the watermarks of the tasks, as of a moment ago. Thread-safe.</summary>
    public WatermarkReport[] Watermarks => watermarks;

    private bool IsFull => tasks.UncommittedBytes + output.UnconfirmedBytes > context.Memory.Uncommitted;

    // A transaction that is open while calls run would time out with slow ones, and be repeated for ever.
    private bool MaySend =>
        output.IsTransactional ? parts.Outbox.Bytes >= SendBytes && !hasCalls && !tasks.HasRunningCalls : parts.Outbox.Count > 0;

    public async Task RunAsync()
    {
        using CancellationTokenRegistration waking = ending.Register(Wake),
            giving = abandon.Register(Wake);
        bool isReplaced = false;
        try
        {
            consumer.Subscribe(parts.Session.Plan.Sources.Select(static source => source.Topic), this);
            while (!ending.IsCancellationRequested)
                await TryAsync(StepAsync);
            await TryAsync(CommitLastAsync);
        }
        catch (KafkaException e)
            when (e.Code == ErrorCode.FencedInstanceId || e.InnerException is KafkaException { Code: ErrorCode.FencedInstanceId })
        {
            isReplaced = true;
            throw new KafkaException(
                ErrorCode.FencedInstanceId,
                $"another instance has joined as '{options.GroupInstanceId}': it has a copy of the state in {parts.Session.Disk.Folder.Name}, or the same GroupInstanceId. Delete the file 'instance' in a copy",
                e
            );
        }
        finally
        {
            await AbortAsync();
            await consumer.CloseAsync(CancellationToken.None);
            if (!isReplaced)
                await membership.LeaveAsync(options);
            context.Problems.Clear(this, isSolved: false);
            context.Problems.Clear(tasks, isSolved: false);
            context.Problems.Clear(parts.Incidents, isSolved: false);
        }
    }

    public ValueTask AssignedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation)
    {
        foreach (TopicPartition partition in partitions)
        {
            consumer.Pause(partition);
            // Any position keeps the consumer from looking for one. The task sets it when it starts.
            consumer.Seek(partition, 0);
        }

        tasks.Add((membership.Active ?? []).Except(tasks.Ids).ToList());
        return default;
    }

    public async ValueTask RevokedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation)
    {
        HashSet<TopicPartition> revoked = [.. partitions];
        try
        {
            // The group waits for one poll interval at most. The next owners repeat the calls that take longer.
            if (await CommitAsync(options.PollIntervalMax / 2) == CommitOutcome.AwaitsCalls)
            {
                context.Logger.StepFailed(context.ApplicationId, "the commit before a rebalance", "calls have not ended");
                await RestartTasksAsync();
            }
        }
        finally
        {
            // After a failure, which the poll throws, the other tasks start again too.
            tasks.Drop(task => task.Partitions.Any(revoked.Contains));
        }
    }

    public async ValueTask LostAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation)
    {
        membership.Lose();
        await AbortAsync();
    }

    private void Wake()
    {
        consumer.Wake();
        work.Set();
    }

    private async Task StepAsync()
    {
        await output.OpenAsync(ending);
        tasks.Feed(await consumer.PollAsync(hasMore ? TimeSpan.Zero : PollTimeout(), CancellationToken.None));
        membership.Review(consumer);
        tasks.StartRestored();
        bool hasRoom = tasks.MaintainStores();

        // Paused calls may need further records for their probes.
        bool onlyCompletes = commit.IsWaiting && (!tasks.HasPausedCalls || IsFull);
        if (onlyCompletes)
            tasks.CompleteCalls();
        hasMore = !onlyCompletes && hasRoom && tasks.Process();
        tasks.SteerConsumer();
        if (commit.IsWaiting || IsFull || (tasks.NeedsCommit && commit.DueIn <= TimeSpan.Zero))
            await CommitAsync(TimeSpan.Zero);
        else if (MaySend)
            await output.SendAsync(abandon);
        else if (membership.Active is not null && tasks.IsIdle)
            Recovered();
        Report();
        purge.BeginIfDue();

        // Polls complete at once while there are records, and other loops need the thread too.
        await Task.Yield();
    }

    private void Report()
    {
        if (context.Time.GetElapsedTime(reportedAt) < ReportInterval)
            return;
        reportedAt = context.Time.GetTimestamp();
        watermarks = [.. tasks.Running.SelectMany(static task => task.Core!.Watermarks)];
        if (tasks.Problem is { } problem)
            context.Problems.Raise(tasks, problem);
        else
            context.Problems.Clear(tasks);

        // A loss is shown for long. As a part of the other problem it would delay the logging of a new wait by up to an hour.
        if (tasks.Loss is { } loss)
            context.Problems.Raise(parts.Incidents, loss);
        else
            context.Problems.Clear(parts.Incidents, isSolved: false);
    }

    private TimeSpan PollTimeout()
    {
        // A call that ends wakes the thread.
        if (commit.IsWaiting)
            return IdlePoll;
        TimeSpan timeout = tasks.AwaitsFetch ? FetchPoll : IdlePoll;
        if (tasks.NeedsCommit && commit.DueIn < timeout)
            timeout = commit.DueIn;
        if (tasks.NextWakeMs - context.WallTimeMs is long wakeMs && wakeMs < timeout.TotalMilliseconds)
            timeout = TimeSpan.FromMilliseconds(Math.Max(0, wakeMs));
        return timeout > PollMin ? timeout : PollMin;
    }

    private async Task<CommitOutcome> CommitAsync(TimeSpan patience)
    {
        CommitOutcome outcome = await commit.RunAsync(patience, abandon);
        if (outcome == CommitOutcome.Committed)
            Recovered();

        // Calls that were completed for the commit have made room for buffered records.
        hasMore = outcome != CommitOutcome.AwaitsCalls;
        return outcome;
    }

    // Final results that have begun to leave are finished, so that an earlier release can take over.
    private async Task CommitLastAsync()
    {
        CommitOutcome outcome;
        do outcome = await CommitAsync(TimeSpan.MaxValue);
        while (outcome == CommitOutcome.Committed && !abandon.IsCancellationRequested && tasks.SendUnsentResults());
        if (outcome == CommitOutcome.AwaitsCalls)
            context.Logger.StepFailed(context.ApplicationId, "the last commit", "calls are paused");
    }

    private void Recovered()
    {
        backoff.Reset();
        context.Problems.Clear(this);
    }

    private async Task TryAsync(Func<Task> step)
    {
        try
        {
            await step();
        }
        catch (KafkaException e) when (!tasks.Ids.Any() && membership.TryWaitFor(e))
        {
            await context.Scheduler.PauseAsync(InstanceContext.RetryPause, ending);
        }
        catch (Exception e) when (e is StoreDamagedException || (e is KafkaException failure && ProblemBoard.IsTemporary(failure)))
        {
            await RestartAsync(e);
        }
        catch (SerdeNotReadyException e)
        {
            await RestartTasksAsync();
            await TryAsync(() => AwaitSchemaAsync(e));
        }
        catch (OperationCanceledException) when (ending.IsCancellationRequested)
        {
            if (tasks.NeedsCommit)
                context.Logger.StepFailed(
                    context.ApplicationId,
                    "the last commit",
                    $"it has not ended within {context.Options.StopTimeout} (StopTimeout)"
                );
            await AbortAsync();
        }
    }

    private async Task AwaitSchemaAsync(SerdeNotReadyException waiting)
    {
        try
        {
            await waiting.Ready.OrCancelled(ending);
        }
        catch (Exception e) when (SerdeNotReadyException.IsOutage(e) && !ending.IsCancellationRequested)
        {
            throw new KafkaConnectionException($"{waiting.Message}: {e.Message}", e);
        }
    }

    private async Task RestartAsync(Exception reason)
    {
        StreamsTelemetry.Restarts.Add(1, context.Tag);
        context.Problems.Raise(this, $"the tasks go back to their last commit: {reason.Message}");
        await RestartTasksAsync();
        await context.Scheduler.PauseAsync(backoff.Next(), ending);
    }

    private async Task RestartTasksAsync()
    {
        List<TaskId> ids = await AbortAsync();
        if (!ending.IsCancellationRequested)
            tasks.Add(ids);
    }

    private async Task<List<TaskId>> AbortAsync()
    {
        List<TaskId> ids = tasks.Drop(static _ => true);
        commit.Cancel();
        await output.CloseAsync();
        return ids;
    }
}
