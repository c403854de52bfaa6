using Moldau.Client.Consuming;
using Moldau.Protocol;
using Moldau.Streams.Contract;
using Moldau.Streams.Disk;

namespace Moldau.Streams.Instances;

/// <summary>Holds the tasks of a thread, and feeds those that run. Only partitions of running tasks are not paused.</summary>
internal sealed class TaskSet(ThreadParts thread, CancellationToken ending)
{
    private const int BufferedRecordsMax = 2000,
        BufferedBytesMax = 1 << 20,
        ProblemsNamed = 5;

    private readonly InstanceContext context = thread.Session.Context;
    private readonly WriteBudget budget = new(thread.Session.Context.Memory.CommittedWrites);
    private readonly List<ActiveTask> starting = [];
    private readonly Dictionary<TopicPartition, Input> inputs = [];
    private readonly Dictionary<TopicPartition, long> starts = [];
    private readonly ProgressCheck progress = new(thread, ending);
    private readonly EndCheck ends = new(thread, ending);

    public List<ActiveTask> Running { get; } = [];

    public IEnumerable<TaskId> Ids => Running.Concat(starting).Select(static task => task.Id);

    public bool NeedsCommit => Running.Exists(static task => task.NeedsCommit);

    /// <summary>Gets whether all tasks run, and have committed all records of their partitions.</summary>
    public bool IsIdle => starting.Count == 0 && !NeedsCommit && inputs.Values.All(static input => input.IsAtEnd);

    public bool HasRunningCalls => Running.Exists(static task => task.Core!.RunningCalls > 0);

    public bool HasPausedCalls => Running.Exists(static task => task.Core!.HasPausedCalls);

    /// <summary>Gets what the tasks wait for; null if nothing is wrong.</summary>
    public string? Problem => Summarize(Running.SelectMany(static task => task.Core!.Problems).Append(thread.Calls.Problem));

    /// <summary>Gets which records the results lack; null if they lack none.</summary>
    public string? Loss => Summarize(Running.SelectMany(static task => task.Core!.Losses).Concat(thread.Incidents.Problems));

    public long UncommittedBytes => thread.Outbox.Bytes + Running.Sum(static task => task.Stores.Sum(static store => store.Writes.Bytes));

    /// <summary>Gets whether a task has records, and waits to hear from its other partitions. An empty fetch does not end a poll.</summary>
    public bool AwaitsFetch => inputs.Any(static input => input.Value.Core.RunningCalls == 0 && input.Value.Core.Buffered(input.Key) > 0);

    public long NextWakeMs => Running.Count == 0 ? long.MaxValue : Running.Min(static task => task.Core!.NextWakeMs);

    /// <summary>Begins to restore tasks, whose partitions are assigned and paused.</summary>
    public void Add(IEnumerable<TaskId> ids)
    {
        ActiveTask[] added = [.. ids.Select(id => new ActiveTask(id, thread))];
        if (added.Length == 0)
            return;
        starting.AddRange(added);
        _ = context.Scheduler.Start("streams startup", () =>
            new TaskStartup(context, thread.Session.Topics, added, starts).RunAsync(ending)
        );
    }

    /// <summary>Drops tasks with their uncommitted work, and returns their ids.</summary>
    public List<TaskId> Drop(Predicate<ActiveTask> which)
    {
        List<ActiveTask> dropped = [.. Running.FindAll(which), .. starting.FindAll(which)];
        if (dropped.Count == 0)
            return [];
        HashSet<TopicPartition> assigned = [.. thread.Consumer.Assignment];
        foreach (ActiveTask task in dropped)
        {
            Running.Remove(task);
            starting.Remove(task);
            foreach (TopicPartition partition in task.Partitions.Where(inputs.Remove).Where(assigned.Contains))
                thread.Consumer.Pause(partition);
            task.Drop();
        }

        return dropped.ConvertAll(static task => task.Id);
    }

    /// <summary>Starts the tasks whose stores are restored.</summary>
    public void StartRestored()
    {
        if (starting.Count == 0)
            return;
        Add(Drop(static task => task.Core is null && task.IsVoid));
        foreach (ActiveTask task in starting.ToArray().Where(static task => task.TryStart()))
        {
            starting.Remove(task);
            Running.Add(task);
            foreach (TopicPartition partition in task.Partitions)
                inputs[partition] = new Input(task)
                {
                    RestartedAt = thread.Consumer.EndOffset(partition) is null ? null : context.Time.GetTimestamp(),
                };
        }
    }

    /// <summary>Gives the records of a poll, and the positions after it, to the tasks.</summary>
    public void Feed(IReadOnlyList<ConsumedRecord> records)
    {
        Input? input = null;
        TopicPartition last = default;
        for (int i = 0; i < records.Count; i++)
        {
            ConsumedRecord record = records[i];
            if (input is null || record.Partition != last)
                input = inputs[last = record.Partition];
            input.RecordBytes += (record.Key.Length + record.Value.Length - input.RecordBytes) / 16;
            input.Core.Add(record);
        }

        SetPositions();
    }

    /// <summary>Lets the stores write to the disk. Returns whether they have room for more.</summary>
    public bool MaintainStores()
    {
        long nowMs = context.Time.GetUtcNow().ToUnixTimeMilliseconds();
        foreach (ActiveTask task in Running)
        {
            foreach (KeptStore store in task.Kept.Stores)
            {
                store.Touch(nowMs);
                store.Disk.Maintain();
            }
        }

        return budget.Apply(Running.SelectMany(static task => task.Kept.Stores, static (_, store) => store.Disk));
    }

    /// <summary>Gives each task a turn. Returns whether one of them could go on at once.</summary>
    public bool Process() => thread.Watch.Run(this, static tasks => tasks.TakeTurns());

    /// <summary>Sends the next part of the final results that tasks have begun to send. Returns whether a task had any.</summary>
    public bool SendUnsentResults() => thread.Watch.Run(Running.FindAll(static task => task.Core!.HasUnsentResults), static tasks =>
        {
            tasks.ForEach(static task => task.Core!.Process(recordsMax: 0));
            return tasks.Count > 0;
        });

    /// <summary>Passes the calls that have ended to their tasks. Returns whether there were any.</summary>
    public bool CompleteCalls() => thread.Watch.Run(thread.Calls, static calls => calls.CompleteEnded());

    /// <summary>Flushes all tasks, so that the calls which they start run side by side. Returns whether they can be committed.</summary>
    public bool TryFlush() => thread.Watch.Run(Running, static tasks => tasks.FindAll(static task => !task.Core!.Flush()).Count == 0);

    /// <summary>Moves the partitions that tasks read again, pauses those of which they have enough records, and resumes the others.</summary>
    public void SteerConsumer()
    {
        foreach ((TopicPartition partition, Input input) in inputs)
        {
            if (input.Core.TakeSeek(partition) is { } offset)
                input.Task.Seek(partition, offset);
            int buffered = input.Core.Buffered(partition);
            bool isFull =
                (buffered >= BufferedRecordsMax || buffered * input.RecordBytes >= BufferedBytesMax) && !input.Core.NeedsRecords(partition);
            if (isFull && !input.IsPaused)
                thread.Consumer.Pause(partition);
            else if (!isFull && input.IsPaused)
                thread.Consumer.Resume(partition);
            input.IsPaused = isFull;
        }
    }

    private static string? Summarize(IEnumerable<string?> problems) =>
        problems.OfType<string>().Distinct().ToList() is { Count: > 0 } all
            ? string.Join("; ", all.Take(ProblemsNamed)) + (all.Count > ProblemsNamed ? $"; and {all.Count - ProblemsNamed} more" : "")
            : null;

    private bool TakeTurns()
    {
        bool hasMore = false;
        long nowMs = context.WallTimeMs;
        foreach (ActiveTask task in Running)
            task.AdvanceWallTime(nowMs);
        thread.Calls.CompleteEnded();
        progress.Review(Running);
        ends.Confirm(Running);
        foreach (ActiveTask task in Running)
            hasMore |= TaskTurn.Run(task.Core!, context.Time);
        ends.Begin(Running);
        return hasMore;
    }

    // After the restart of a task the consumer has the ends of long ago, and a join that trusted them would take its records out of order.
    private void SetPositions()
    {
        long now = context.Time.GetTimestamp();
        foreach ((TopicPartition partition, Input each) in inputs)
        {
            if (thread.Consumer.TakeGap(partition) is { } gap)
                each.Core.NoteGap(partition, gap);
            long? position = thread.Consumer.Position(partition);
            each.IsAtEnd = !IsRecent(each.RestartedAt) && position >= thread.Consumer.EndOffset(partition);
            each.Core.SetPosition(partition, position, each.IsAtEnd);
        }

        bool IsRecent(long? timestamp) =>
            timestamp is { } since && context.Time.GetElapsedTime(since, now) <= 2 * context.Clients.Consumer.FetchWaitMax;
    }

    private sealed class Input(ActiveTask task)
    {
        public ActiveTask Task => task;

        public IStreamTask Core { get; } = task.Core!;

        public bool IsPaused { get; set; } = true;

        public bool IsAtEnd { get; set; }

        /// <summary>Gets when the task began, as a timestamp of the clock, if the consumer still had an end from its last life.</summary>
        public long? RestartedAt { get; init; }

        /// <summary>Gets or sets the mean size of the latest records.</summary>
        public long RecordBytes { get; set; }
    }
}
