using System.Collections.Concurrent;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Streams.Assignment;
using Moldau.Streams.Contract;
using Moldau.Streams.Disk;

namespace Moldau.Streams.Instances;

/// <summary>
/// Owns the stores that no running task has: restores them, keeps standbys and global stores up to date, rebuilds damaged ones and deletes
/// those that have moved away. It has a loop of its own, so that tasks run while others are restored. The public methods are thread-safe.
/// </summary>
internal sealed class StateKeeper
{
    // A position that moves over markers does not end a poll.
    private static readonly TimeSpan RestoringPoll = TimeSpan.FromMilliseconds(50),
        IdlePoll = TimeSpan.FromSeconds(2),
        ReviewInterval = TimeSpan.FromSeconds(10);

    private readonly InstanceContext context;
    private readonly LocalState state;
    private readonly ChangelogReader reader;
    private readonly StoreAudit audit;
    private readonly WriteBudget budget;
    private readonly RestorationProgress progress;
    private readonly Signal work;
    private readonly TaskCompletionSource<bool> ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentQueue<StateClaim> incoming = new();
    private readonly List<StateClaim> waiting = [];
    private List<KeptStore> owned = [];
    private List<KeptTask> restoring = [];
    private volatile Standbys? standbys;
    private volatile bool hasChanged = true;
    private long reviewedAt;
    private bool hasDeletedUnknown;

    public StateKeeper(InstanceContext context, SessionTopics topics, GroupPlan plan, LocalState state)
    {
        audit = new StoreAudit(context, topics, plan);
        (this.context, this.state) = (context, state);
        reader = new ChangelogReader(context);
        budget = new WriteBudget(context.Memory.CommittedWrites);
        progress = new RestorationProgress(context, state);
        work = new Signal(context.Time);
        reviewedAt = context.Time.GetTimestamp();
    }

    private long NowMs => context.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Returns true when the files are open and the global stores filled; false if the token is cancelled first.</summary>
    public async Task<bool> WaitUntilReadyAsync(CancellationToken cancellation)
    {
        using (cancellation.Register(() => ready.TrySetResult(false)))
            return await ready.Task;
    }

    public void Add(StateClaim claim)
    {
        incoming.Enqueue(claim);
        Notify();
    }

    /// <summary>Sets the standbys of the instance; null while it is no member, and cannot know which state it will need.</summary>
    public void SetStandbys(IEnumerable<TaskId>? tasks)
    {
        standbys = tasks is null ? null : new Standbys([.. tasks], context.Time.GetTimestamp());
        Notify();
    }

    /// <summary>Tells that a claim has changed.</summary>
    public void Notify()
    {
        hasChanged = true;
        Wake();
    }

    public async Task RunAsync(CancellationToken stop)
    {
        await using ChangelogReader closing = reader;
        using CancellationTokenRegistration registration = stop.Register(Wake);
        HashSet<string> existing = await state.FindPrefixesAsync();
        foreach (KeptStore store in state.Stores.Where(store => existing.Contains(store.FilePrefix)))
            await OpenAsync(store);
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await StepAsync(stop);
                context.Problems.Clear(this);
            }
            catch (KafkaException e) when (ProblemBoard.IsTemporary(e))
            {
                hasChanged = true;
                context.Problems.Raise(this, $"the restoration waits for the cluster: {e.Message}");
                await context.Scheduler.PauseAsync(InstanceContext.RetryPause, stop);
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                break;
            }
        }

        context.Problems.Clear(this, isSolved: false);
        context.Problems.Clear(progress, isSolved: false);
    }

    private void Wake()
    {
        reader.Wake();
        work.Set();
    }

    private async Task StepAsync(CancellationToken stop)
    {
        if (hasChanged)
            await ArrangeAsync(stop);
        bool hasRoom = await MaintainAsync();
        bool hasGlobals = await ServeGlobalsAsync(stop);
        if (hasGlobals)
            GrantRestored();
        progress.Report(restoring.Count, isRestoring: restoring.Count > 0 || !hasGlobals);
        if (context.Time.GetElapsedTime(reviewedAt) >= ReviewInterval)
            await DeleteUnusedAsync();
        if (!hasRoom)
            await work.WaitAsync(IdlePoll);
        else if (await reader.ReadAsync(restoring.Count > 0 || !hasGlobals ? RestoringPoll : IdlePoll, stop) is { } cut)
            VoidClaimOf(cut);
        // Polls complete at once while there are records, and other loops need the thread too.
        await Task.Yield();
    }

    private async Task ArrangeAsync(CancellationToken stop)
    {
        hasChanged = false;
        while (incoming.TryDequeue(out StateClaim? claim))
            waiting.Add(claim);
        waiting.RemoveAll(static claim => claim.IsReleased);
        foreach (KeptTask task in state.Tasks.Values)
        {
            if (task.Claim is not null || task.IsStandby)
                task.NeededAt = context.Time.GetTimestamp();
            if (task.Claim is not { IsReleased: false })
                task.Claim = waiting.Find(claim => claim.Task == task.Id);
            task.IsStandby = standbys?.Tasks.Contains(task.Id) == true;
            if (task.IsLent)
                continue;
            foreach ((int index, KeptStore store) in task.Stores.Index())
                await ArrangeAsync(store, task, task.Claim?.Goals?[index], stop);
        }

        foreach (KeptStore store in state.Globals)
            await ArrangeAsync(store, null, null, stop);
        restoring = [.. state.Tasks.Values.Where(static task => task.Claim is { IsGranted: false })];
        owned =
        [
            .. state
                .Tasks.Values.Where(static task => !task.IsLent)
                .SelectMany(static task => task.Stores)
                .Concat(state.Globals)
                .Where(static store => store.IsOpen),
        ];
    }

    // A global store has no task.
    private async Task ArrangeAsync(KeptStore store, KeptTask? task, RestoreGoal? goal, CancellationToken stop)
    {
        store.Disk.Wake = Wake;
        if (task is { Claim: null, IsStandby: false })
        {
            if (store.IsFollowed)
                reader.Unfollow(store);
            if (store.IsOpen && store.Disk.ActiveBytes > 0)
                store.Disk.BeginFlush();
            return;
        }

        if (!store.IsOpen)
            await OpenAsync(store);
        if (!store.IsFollowed)
        {
            if (task is null && (store.IsOutOfRange || store.IsOlderThanTombstones(NowMs)))
                await RebuildAsync(store, "its topic may have dropped records or tombstones that it has not read");
            if (task is null && await HasOtherKeysAsync(store, stop))
                await RebuildAsync(store, "the application now writes its keys with other bytes");
            if (task is not null && audit.IsNeeded(store) && !await PassesAuditAsync(store, task, goal, stop))
                return;
            store.IsOutOfRange = false;
            reader.Follow(store);
        }

        if (goal?.End > (store.Ends?[0] ?? -1))
            store.Ends = [goal.Value.End];
    }

    private static async Task<bool> HasOtherKeysAsync(KeptStore store, CancellationToken stop)
    {
        try
        {
            return await store.Description.HasOtherKeysAsync(store.Disk, stop);
        }
        catch (StoreDamagedException e)
        {
            store.Failure = e.Message;
            return false;
        }
    }

    private async Task<bool> PassesAuditAsync(KeptStore store, KeptTask task, RestoreGoal? goal, CancellationToken stop)
    {
        if (task.Claim is not null && (goal is null || task.Claim.IsVoid))
            return false;
        AuditResult result = await audit.JudgeAsync(task.Id, store, goal?.Committed, stop);

        // A standby stays as it is, and so never looks complete.
        if (result.Loss is not null && task.Claim is null)
        {
            context.Logger.StepFailed(context.ApplicationId, $"the standby of task {task.Id}", result.Loss);
            return false;
        }

        if (result.Loss is not null)
            new ChangelogEnds(context).RefuseLoss(store.Description.Name, result.Loss);
        if (result.Rebuild is not null)
            await RebuildAsync(store, result.Rebuild);
        if (result.GapMs is { } gapMs)
        {
            RetentionGap.Mark(store, gapMs);
            context.Logger.WindowsMayBeMissing(context.ApplicationId, store.Partitions[0]);
        }

        return true;
    }

    private async Task OpenAsync(KeptStore store)
    {
        try
        {
            await store.Disk.OpenAsync();
        }
        catch (StoreDamagedException e)
        {
            await RebuildAsync(store, e.Message);
        }

        store.IsOpen = true;
    }

    private async Task RebuildAsync(KeptStore store, string reason)
    {
        context.Logger.StoreRebuilt(store.Description.Name, store.Description.Topic, reason);
        store.IsServing = false;
        reader.Unfollow(store);
        await store.Disk.ClearAsync();
        store.Failure = null;
        Notify();
    }

    private async Task<bool> MaintainAsync()
    {
        long nowMs = NowMs;
        foreach (KeptStore store in owned)
        {
            try
            {
                store.Disk.Maintain();
            }
            catch (StoreDamagedException e)
            {
                store.Failure = e.Message;
            }

            if (store.Failure is { } reason)
                await RebuildAsync(store, reason);
            else if (store.IsFollowed)
                store.Touch(nowMs);
        }

        return budget.Apply(owned.Select(static store => store.Disk));
    }

    // Returns whether all global stores have what their topics had when they began to be filled.
    private async Task<bool> ServeGlobalsAsync(CancellationToken stop)
    {
        foreach (KeptStore store in state.Globals.Where(static store => !store.IsServing && store.IsFollowed))
        {
            if (store.FirstEnds is null)
            {
                Dictionary<TopicPartition, long> found = await LogOffsets.FindAsync(
                    context.Client,
                    store.Partitions,
                    OffsetSpec.Latest,
                    IsolationLevel.ReadUncommitted,
                    stop
                );
                store.Ends = store.FirstEnds = [.. store.Partitions.Select(partition => found[partition])];
            }

            store.IsServing = store.FirstEnds.Index().All(end => reader.HasReached(store, end.Index, end.Item));
        }

        bool areServing = Array.TrueForAll(state.Globals, static store => store.IsServing);
        if (areServing)
            ready.TrySetResult(true);
        return areServing;
    }

    private void GrantRestored()
    {
        foreach (KeptTask task in restoring.FindAll(IsRestored))
        {
            foreach (KeptStore store in task.Stores)
            {
                reader.Unfollow(store);
                owned.Remove(store);
                store.Disk.Wake = task.Claim!.Wake;
            }

            restoring.Remove(task);
            task.Claim!.IsGranted = true;
            task.Claim.Wake();
        }
    }

    private bool IsRestored(KeptTask task) =>
        task.Claim is { Goals: { } goals, IsVoid: false }
        && task.Stores.Index().All(each => each.Item.IsFollowed && reader.HasReached(each.Item, 0, goals[each.Index].End));

    // The goals may be behind the end of a log that was cut, and would never be reached.
    private void VoidClaimOf(KeptStore cut)
    {
        hasChanged = true;
        if (restoring.Find(task => task.Stores.Contains(cut))?.Claim is not { } claim)
            return;
        claim.IsVoid = true;
        claim.Wake();
    }

    private async Task DeleteUnusedAsync()
    {
        reviewedAt = context.Time.GetTimestamp();
        if (standbys is not { } current || !IsLongAgo(current.AssignedAt))
            return;
        if (!hasDeletedUnknown)
            await state.DeleteUnknownAsync();
        hasDeletedUnknown = true;
        foreach (KeptTask task in state.Tasks.Values.Where(task => task is { Claim: null, IsStandby: false } && IsLongAgo(task.NeededAt)))
        {
            foreach (KeptStore store in task.Stores.Where(static store => store.IsOpen))
            {
                store.IsOpen = false;
                owned.Remove(store);
                await store.Disk.ClearAsync();
                context.Logger.StateDeleted(context.ApplicationId, $"'{store.Description.Name}' of task {task.Id}");
            }
        }

        bool IsLongAgo(long timestamp) => context.Time.GetElapsedTime(timestamp) >= context.Options.UnusedStateAge;
    }

    private sealed record Standbys(HashSet<TaskId> Tasks, long AssignedAt);
}
