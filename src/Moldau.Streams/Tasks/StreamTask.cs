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
    private readonly Dictionary<string, IReadOnlyDictionary<string, long>> stateEntries;
    private int partsOfCommit;
    private bool seesLag;

    public StreamTask(Topology topology, TaskPlan plan, TaskStart start, ITaskHost host)
    {
        (this.plan, this.host, cacheBytesMax) = (plan, host, start.CacheBytes);
        var memory = new TaskMemory(start.Committed);
        foreach ((string topic, StateCheck check) in plan.Checks)
            check.Verify(topic, memory.Of(topic), topology.Forgotten);
        stateEntries = plan.Checks.ToDictionary(static each => each.Key, each => each.Value.EntriesAfter(memory.Of(each.Key)));
        task = new TaskContext(topology, start, host, memory);
        foreach (Step step in plan.Steps)
            step.Wire(new Node(task, step));
        foreach (Step sink in plan.Steps.Where(static step => step.IsRepartitionSink))
            PublishPending(sink);
        memory.Note(StateCheck.UnsentResults, () => HasUnsentResults ? 0 : null);
        seesLag = memory.Note(TaskMemory.LagKey, () => seesLag ? 0 : null) is not null;
        sources = [.. task.Sources.OrderByDescending(static source => source.IsTable)];
        Partitions = [.. sources.Select(static source => source.Partition)];
        foreach (TaskOffset committed in start.Committed)
            Source(committed.Partition).MoveTo(committed.Offset);
    }

    public TaskId Id => task.Id;

    public IReadOnlyList<TopicPartition> Partitions { get; }

    public TaskCounters Counters => task.Counters;

    public long StreamTimeMs => sources.Select(static source => source.TimeMs).Append(-1).Max();

    public long HighestTimeMs => task.Clocks.Select(static clock => clock.SeenMs).Append(StreamTimeMs).Max();

    public bool NeedsCommit => task.NeedsCommit;

    public int RunningCalls => task.RunningCalls;

    public bool AwaitsProgress => task.Clocks.Exists(static clock => clock.AwaitsProgress);

    public bool AwaitsEnds { get; private set; }

    public bool HasPausedCalls => task.CallPauses.Exists(static pause => pause.IsActive || pause.Outage.IsWaiting);

    public bool HasUnsentResults => task.Pausables.Exists(static each => each.HasUnsentResults);

    public IEnumerable<string> Problems => task.CallPauses.Select(static pause => pause.Problem).OfType<string>();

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

    public void Follow(UpstreamProgress progress)
    {
        foreach (EventClock clock in task.Clocks)
            clock.Follow(progress);
        task.NeedsCommit |= seesLag != progress.HasLaggingInput;
        seesLag = progress.HasLaggingInput;
        AdvanceClocks();
    }

    public void ConfirmEnds(TopicPartition partition, long known, long end) =>
        (Source(partition).Confirmed, AwaitsEnds) = ((known, end), false);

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

        AdvanceClocks();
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
        if (task.RunningCalls > 0 || AdvanceClocks())
            return false;
        if ((task.IsCrowded && partsOfCommit++ < PartsPerCommit) || !task.Backlogs.TrueForAll(static backlog => backlog.CanSave))
        {
            ResumeOperators();
            return false;
        }

        foreach (Backlog backlog in task.Backlogs)
            backlog.Save();
        return true;
    }

    public IReadOnlyList<TaskOffset> TakeOffsets()
    {
        Invariant.That(task.RunningCalls == 0);
        (task.NeedsCommit, partsOfCommit) = (false, 0);
        return
        [
            .. from source in sources
            where source.NextOffset is not null
            let state = stateEntries[source.Partition.Topic]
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

        return earliest is not null && plan.MergesByTime && !AreOthersEmpty(earliest) ? null : earliest;
    }

    /// <summary>
    /// Returns whether the input topics without buffered records had none either when the first record of a partition was written. What the
    /// consumer knows of their ends may be older than that record.
    /// </summary>
    private bool AreOthersEmpty(SourceQueue chosen)
    {
        foreach (SourceQueue other in sources)
        {
            if (other.Count > 0 || other.IsInternal)
                continue;
            AwaitsEnds = chosen.NextOffset >= chosen.Confirmed.Known;
            if (AwaitsEnds || other.NextOffset < other.Confirmed.End)
                return false;
        }

        AwaitsEnds = false;
        return true;
    }

    /// <summary>Commits the earliest time of the results that are on their way to a repartition topic, for the tasks that read it.</summary>
    private void PublishPending(Step sink)
    {
        if (task.HoldsOf(sink.Upstream()).ToArray() is { Length: > 0 } holds)
            task.Memory.Note(TaskMemory.PendingKey(sink.SinkTopic!), () =>
                holds.Min(static hold => hold()) is < long.MaxValue and long ms ? ms : null
            );
    }

    private bool AdvanceClocks()
    {
        bool hasMoved = false;
        foreach (EventClock clock in task.Clocks)
            hasMoved |= clock.Advance();
        task.NeedsCommit |= hasMoved;
        return hasMoved;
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
        if (task.CachedBytes >= cacheBytesMax || task.NeedsFlush)
            FlushCaches();
    }

    private void FlushCaches()
    {
        foreach (ICache cache in task.Caches)
            cache.Flush();
        task.NeedsFlush = false;
        if (task.CachedBytes < cacheBytesMax)
            return;
        foreach (ICache cache in task.Caches)
            cache.Clear();
        task.CachedBytes = 0;
    }
}
