using Moldau.Client.Consuming;
using Moldau.Protocol;
using Moldau.Streams.Contract;
using Moldau.Streams.Topologies;

namespace Moldau.Streams.Tasks;

/// <summary>Takes the records of its partitions in the order of their times, and passes each through the operators, depth first.</summary>
internal sealed class StreamTask : IStreamTask
{
    // Bounds how long a commit works off waiting records, which is cheaper than to save them.
    private const int PartsPerCommit = 64;

    private readonly TaskPlan plan;
    private readonly ITaskHost host;
    private readonly TaskContext task;
    private readonly SourceQueue[] sources;
    private readonly long cacheBytesMax;
    private int partsOfCommit;

    public StreamTask(Topology topology, TaskPlan plan, TaskStart start, ITaskHost host)
    {
        (this.plan, this.host, cacheBytesMax) = (plan, host, start.CacheBytes);
        var memory = new TaskMemory(start.Committed);
        foreach ((string topic, StateCheck check) in plan.Checks)
            check.Verify(topic, memory.Of(topic), topology.Forgotten);
        task = new TaskContext(topology, start, host, memory);
        foreach (Step step in plan.Steps)
            step.Wire(new Node(task, step.Name));
        sources = [.. task.Sources.OrderByDescending(static source => source.IsTable)];
        Partitions = [.. sources.Select(static source => source.Partition)];
        foreach (TaskOffset committed in start.Committed)
            Source(committed.Partition).MoveTo(committed.Offset);
    }

    public TaskId Id => task.Id;

    public IReadOnlyList<TopicPartition> Partitions { get; }

    public TaskCounters Counters => task.Counters;

    public long StreamTimeMs => sources.Select(static source => source.TimeMs).Append(-1).Max();

    public bool NeedsCommit => task.NeedsCommit;

    public int RunningCalls => task.RunningCalls;

    public long NextWakeMs => task.Alarms.Count == 0 || task.IsPaused ? long.MaxValue : task.Alarms.Min(static alarm => alarm.WakeMs);

    public bool AwaitsConfirmation => task.Alarms.Exists(static alarm => alarm is IdleAlarm { AwaitsConfirmation: true });

    public void Add(in ConsumedRecord record) => Source(record.Partition).Add(record);

    public int Buffered(TopicPartition partition) => Source(partition).Count;

    public void SetPosition(TopicPartition partition, long? position, bool atEnd)
    {
        SourceQueue source = Source(partition);
        source.IsAtEnd = atEnd;
        if (position is null)
            return;
        long? before = source.NextOffset;
        source.MoveTo(position.Value);
        task.NeedsCommit |= source.NextOffset != before;
    }

    public void ConfirmRead(long asOfMs, bool afterOutage = false)
    {
        task.ReadUntilMs = asOfMs;
        if (afterOutage)
            task.ReconnectedMs = asOfMs;
    }

    public int Process(int recordsMax)
    {
        if (task.FullOperators == 0 && task.IsPaused)
            ResumeOperators();
        int processed = 0;
        for (; processed < recordsMax && task.FullOperators == 0 && !task.IsPaused && Choose() is { } source; processed++)
        {
            task.NeedsCommit = true;
            source.ProcessFirst(host);
            task.Counters.Processed++;
            EndStep();
        }

        return task.FullOperators == 0 && task.IsPaused ? recordsMax : processed;
    }

    public void AdvanceWallTime(long nowMs)
    {
        task.WallTimeMs = nowMs;
        foreach (IAlarm alarm in task.Alarms)
        {
            if (alarm.WakeMs > nowMs || task.IsPaused)
                continue;
            alarm.Ring();
            EndStep();
        }
    }

    public void Complete(AsyncCall call)
    {
        task.RunningCalls--;
        ((OperatorCall)call).Finish();
        EndStep();
    }

    public bool Flush()
    {
        // The results of running calls would change the caches again.
        if (task.RunningCalls > 0)
            return false;
        FlushCaches();
        task.EndStep();
        if (task.RunningCalls > 0)
            return false;
        bool worksOff = task.IsCrowded && (task.HasMoreToFlush || partsOfCommit++ < PartsPerCommit);
        if (worksOff || !task.Backlogs.TrueForAll(static backlog => backlog.CanSave))
        {
            ResumeOperators();
            return false;
        }

        if (task.HasMoreToFlush)
            return false;
        foreach (Backlog backlog in task.Backlogs)
            backlog.Save();
        return true;
    }

    public IReadOnlyList<TaskOffset> TakeOffsets()
    {
        Invariant.That(task.RunningCalls == 0 && !task.HasMoreToFlush);
        (task.NeedsCommit, partsOfCommit) = (false, 0);
        return
        [
            .. from source in sources
            where source.NextOffset is not null
            let state = plan.Checks[source.Partition.Topic].Entries
            select new TaskOffset(source.Partition, source.NextOffset!.Value, task.Memory.Encode(source.TimeMs, state)),
        ];
    }

    private SourceQueue Source(TopicPartition partition)
    {
        foreach (SourceQueue source in sources)
        {
            if (source.Partition == partition)
                return source;
        }

        throw new ArgumentException($"the task {Id} does not read {partition}", nameof(partition));
    }

    /// <summary>Returns the partition with the earliest record; null if an earlier one may still come.</summary>
    private SourceQueue? Choose()
    {
        SourceQueue? earliest = null;
        long earliestMs = 0;
        foreach (SourceQueue source in sources)
        {
            if (source.Count == 0 && source.IsAtEnd)
                continue;
            if (source.Count == 0 || source.PeekTime() is not { } timeMs)
                return null;
            if (earliest is null || timeMs < earliestMs)
                (earliest, earliestMs) = (source, timeMs);
        }

        return earliest;
    }

    /// <summary>Resumes the paused operators for one step, the last one first, so that records do not pile up at it.</summary>
    private void ResumeOperators()
    {
        task.EndStep();
        while (task.Pausables.FindLast(static each => each.IsPaused) is { } last)
        {
            last.Resume();
            if (last.IsPaused)
                break;
        }

        EndStep();
    }

    private void EndStep()
    {
        task.EndStep();
        if (task.CachedBytes >= cacheBytesMax)
            FlushCaches();
    }

    private void FlushCaches()
    {
        task.HasMoreToFlush = false;
        foreach (ICache cache in task.Caches)
            cache.Flush();
        if (task.CachedBytes < cacheBytesMax)
            return;
        foreach (ICache cache in task.Caches)
            cache.Clear();
        task.CachedBytes = 0;
    }
}
