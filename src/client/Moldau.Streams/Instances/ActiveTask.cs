using System.Runtime.ExceptionServices;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Streams.Contract;
using Moldau.Streams.Disk;
using Moldau.Streams.Formats;

namespace Moldau.Streams.Instances;

/// <summary>Holds a store of a running task with its uncommitted writes.</summary>
internal sealed class TaskStore(KeptStore kept)
{
    public KeptStore Kept => kept;

    public UncommittedStore Writes { get; } = new(kept.Disk);

    public string MarkKey { get; } = ChangelogMarks.KeyOf(kept.Description.Name);

    /// <summary>Gets or sets the last record of the changelog that was sent since the last commit.</summary>
    public Delivery? LastSent { get; set; }

    /// <summary>Gets or sets the offset behind the last delivered record of the changelog.</summary>
    public long End { get; set; } = kept.Disk.Checkpoint.Progress;

    /// <summary>Gets or sets the time before which windows have expired since the last commit; null if none have.</summary>
    public long? ExpiredMs { get; set; }
}

/// <summary>Holds what the tasks of a thread share.</summary>
internal sealed record ThreadParts(
    Session Session,
    Consumer Consumer,
    Outbox Outbox,
    CallRunner Calls,
    IncidentLog Incidents,
    ThreadWatch Watch,
    Action Wake
);

/// <summary>
/// Represents one life of a task on a thread, from its claim of the stores until it is dropped. After an abort another one begins. Used by the
/// thread only, except for <see cref="Prepare"/> and <see cref="Fail"/>.
/// </summary>
internal sealed class ActiveTask : ITaskHost
{
    private readonly ThreadParts thread;
    private readonly InstanceContext context;
    private readonly StateClaim claim;
    private readonly CancellationTokenSource dropped = new();
    private readonly long createdAt;
    private readonly TaskCounters counted = new();
    private readonly IdleCheck idle;
    private volatile TaskOrigin? origin;
    private volatile ExceptionDispatchInfo? failure;
    private bool hasUncommitted;

    // Not the wall time of the task, which tests may replace while the brokers keep theirs.
    private long clusterTimeMs;

    public ActiveTask(TaskId id, ThreadParts thread)
    {
        (this.thread, context) = (thread, thread.Session.Context);
        Kept = thread.Session.State.Tasks[id];
        Partitions = [.. thread.Session.Plan.PartitionsOf(id)];
        createdAt = context.Time.GetTimestamp();
        idle = new IdleCheck(id, thread, dropped.Token);
        claim = new StateClaim(id, thread.Wake);
        thread.Session.Keeper.Add(claim);
    }

    public TaskId Id => Kept.Id;

    public KeptTask Kept { get; }

    public TopicPartition[] Partitions { get; }

    /// <summary>Gets the task; null until <see cref="TryStart"/> has succeeded.</summary>
    public IStreamTask? Core { get; private set; }

    public TaskStore[] Stores { get; private set; } = [];

    public bool IsDropped => dropped.IsCancellationRequested;

    /// <summary>Gets whether the task cannot start, and has to be replaced by another one.</summary>
    public bool IsVoid => claim.IsVoid;

    public bool NeedsCommit => Core is not null && (hasUncommitted || Core.NeedsCommit);

    public void Prepare(TaskOrigin found, RestoreGoal[] goals)
    {
        origin = found;
        claim.Goals = goals;
        thread.Session.Keeper.Notify();
    }

    public void Fail(Exception reason)
    {
        failure = ExceptionDispatchInfo.Capture(reason);
        thread.Wake();
    }

    /// <summary>Starts the task if its stores are restored, and sets the positions of its partitions.</summary>
    /// <exception cref="Exception">Why it cannot start.</exception>
    public bool TryStart()
    {
        failure?.Throw();
        if (!claim.IsGranted)
            return false;
        CheckOffsetsOfState(origin!);
        Stores = [.. Kept.Stores.Select(static store => new TaskStore(store))];
        clusterTimeMs = context.Time.GetUtcNow().ToUnixTimeMilliseconds();
        Core = context.Topology.CreateTask(StartAt(origin!), this);
        foreach (TopicPartition partition in Partitions)
        {
            long position = Core.TakeSeek(partition) ?? origin!.Positions[partition];
            Seek(partition, position);
            Core.SetPosition(partition, position, atEnd: false);
        }

        // Where the group begins must be committed, or the next owner would begin at a later end.
        hasUncommitted |= origin!.Committed.Count < Partitions.Length || origin.IsRecovered;
        foreach (KeptStore store in Kept.Stores)
            store.IsServing = !Core.IsFilling(store.Description);
        claim.IsInUse = true;
        context.Logger.TaskRuns(context.ApplicationId, Id, context.Time.GetElapsedTime(createdAt));
        return true;
    }

    /// <summary>Moves the consumer, and forgets a gap that it has passed before.</summary>
    public void Seek(TopicPartition partition, long offset)
    {
        thread.Consumer.Seek(partition, offset);
        thread.Consumer.TakeGap(partition);
    }

    /// <summary>Gives the running task the time, and asks the brokers if it seems to be idle.</summary>
    public void AdvanceWallTime(long nowMs)
    {
        clusterTimeMs = context.Time.GetUtcNow().ToUnixTimeMilliseconds();
        idle.Confirm(Core!);
        Core!.AdvanceWallTime(nowMs);
        if (Core.AwaitsConfirmation)
            idle.Begin();
    }

    /// <summary>
    /// Returns the offsets to commit, after all records were delivered. They are committed also if only timers have run: the group checks with
    /// them that the task still belongs to this member.
    /// </summary>
    public async Task<IEnumerable<CommittedOffset>> TakeOffsetsAsync()
    {
        IReadOnlyList<TaskOffset> offsets = Core!.TakeOffsets();
        Invariant.That(offsets.Count == Partitions.Length);
        foreach (TaskStore store in Stores)
        {
            // A broker may confirm a repeated batch without its offset. A checkpoint that is too low only restores records again.
            if (store.LastSent is { } last)
                store.End = Math.Max(store.End, (await last).Offset + 1);
            store.LastSent = null;
        }

        return offsets.Select(
            (offset, index) =>
                new CommittedOffset(
                    offset.Partition,
                    offset.Offset,
                    Metadata: index > 0 ? offset.Metadata : ChangelogMarks.Insert(offset.Metadata, Stores)
                )
        );
    }

    /// <summary>Makes the writes part of the committed state, after the commit has succeeded.</summary>
    public void Committed(TopicPurge purge)
    {
        hasUncommitted = false;
        foreach (TaskStore store in Stores)
        {
            store.Writes.Commit(store.Kept.Disk.Checkpoint.With(0, store.End));
            if (store.Kept is { Description.RetentionMs: not null, Topic.RetentionMs: null })
                purge.WindowsCommitted(store.Kept.Partitions[0], store.End, Core!.HighestTimeMs, store.ExpiredMs);
            store.ExpiredMs = null;
            if (!store.Kept.IsServing)
                store.Kept.IsServing = !Core!.IsFilling(store.Kept.Description);
        }

        TaskCounters now = Core!.Counters;
        StreamsTelemetry.Processed.Add(now.Processed - counted.Processed, context.Tag);
        StreamsTelemetry.Produced.Add(now.Produced - counted.Produced, context.Tag);
        (counted.Processed, counted.Produced) = (now.Processed, now.Produced);
    }

    /// <summary>Forgets the uncommitted writes, cancels the running calls and returns the stores.</summary>
    public void Drop()
    {
        foreach (TaskStore store in Stores)
            store.Kept.IsServing = false;
        (Core, Stores) = (null, []);
        claim.IsReleased = true;
        thread.Session.Keeper.Notify();
        dropped.Cancel();
    }

    IOrderedStore ITaskHost.OpenStore(StoreDescription store) => Find(store).Writes;

    IOrderedReader ITaskHost.OpenGlobalStore(StoreDescription store) =>
        thread.Session.State.Globals.First(kept => kept.Description == store);

    int ITaskHost.PartitionCount(string topic) => thread.Session.Topics.ByName[topic].Partitions;

    int ITaskHost.RecordBytesMax(string topic) =>
        thread.Session.Topics.ByName.GetValueOrDefault(topic)?.RecordBytesMax ?? context.Clients.RecordBytesMax(null);

    void ITaskHost.Expire(StoreDescription store, long beforeMs) => Find(store).ExpiredMs = beforeMs;

    void ITaskHost.Send(in ProducerRecord record, StoreDescription? changelogOf)
    {
        hasUncommitted = true;
        if (changelogOf is null)
            thread.Outbox.Add(record, null);
        else
            thread.Outbox.Add(changelogOf.ProtectFromRetention(record, clusterTimeMs), Find(changelogOf));
    }

    void ITaskHost.Start(AsyncCall call) => thread.Calls.Start(this, call, dropped.Token);

    void ITaskHost.Report(in Incident incident) => thread.Incidents.Report(incident);

    IDisposable? ITaskHost.BeginRecord(in ConsumedRecord record) =>
        StreamsTelemetry.Source.HasListeners() ? thread.Consumer.BeginProcessing(record) : null;

    private TaskStart StartAt(TaskOrigin found) =>
        new(Id, found.Committed, context.WallTimeMs)
        {
            LogStarts = found.LogStarts,
            Skipped = context.Options.Skip,
            ReadLosses = context.ReadLosses,
            MissingStores =
            [
                .. context.Topology.SubTopologies[Id.SubTopology].Stores.Except(Kept.Stores.Select(static store => store.Description)),
            ],
            Gap = RetentionGap.Find(Kept, context.Topology.Forgotten),
            TombstoneMs = topic => thread.Session.Topics.ByName[topic].TombstoneMs,
            CacheBytes = thread.Session.TaskCacheBytes,
            ResultsPerStep = context.Memory.ResultsPerStep,
            IsTransactional = context.Options.Guarantee == ProcessingGuarantee.ExactlyOnce,
        };

    // This happens only to state that has no checkpoints yet: that of Kafka Streams, or of an earlier release.
    private void CheckOffsetsOfState(TaskOrigin found)
    {
        string[] filled = [.. Kept.Stores.Where(static store => !store.Disk.IsEmpty).Select(static store => store.Description.Name)];
        if (filled.Length == 0 || found.Committed.Any(static offset => OffsetMetadata.Parse(offset.Metadata) != OffsetMetadata.None))
            return;

        // Without transactions, a crash before the first commit leaves state too.
        bool countsTwice = found.Committed.Count == 0 && context.Options.Guarantee == ProcessingGuarantee.ExactlyOnce;
        if (countsTwice && !filled.Any(context.Topology.Forgotten.Contains))
            throw new TopologyException(
                $"task {Id} has state in '{filled[0]}' but no committed offsets, which have expired or were deleted, so it would count its input twice: "
                    + "set the offsets of the group to where it had stopped, or reset the application (StreamsInstance.ResetAsync)"
            );
        context.Logger.StateWithoutOffsets(context.ApplicationId, Id);
    }

    private TaskStore Find(StoreDescription description)
    {
        foreach (TaskStore store in Stores)
        {
            if (store.Kept.Description == description)
                return store;
        }

        throw new ArgumentException($"task {Id} has no store '{description.Name}'", nameof(description));
    }
}
