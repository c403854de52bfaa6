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

    private readonly ITaskHost host;
    private readonly TaskContext task;
    private readonly SourceQueue[] sources;
    private readonly InputMerge merge;
    private readonly long cacheBytesMax;
    private readonly Dictionary<string, IReadOnlyDictionary<string, long>> stateEntries;
    private readonly StoreFill? fill;
    private readonly StoredKeys storedKeys;
    private int partsOfCommit;
    private bool seesLag;

    // Whether a table may be in repair. The committed state can say so too.
    private bool hasGaps = true;

    public StreamTask(Topology topology, TaskPlan plan, TaskStart start, ITaskHost host)
    {
        (this.host, cacheBytesMax) = (host, start.CacheBytes);
        var memory = new TaskMemory(start.Committed, topology.Graph.Versions.HasLaterOnes);
        foreach ((string topic, StateCheck check) in plan.Checks)
            check.Verify(memory.Of(topic), host.PartitionCount(topic), topology.Forgotten);
        stateEntries = plan.Checks.ToDictionary(
            static each => each.Key,
            each => each.Value.EntriesAfter(memory.Of(each.Key), host.PartitionCount(each.Key), start.MissingStores)
        );
        task = new TaskContext(topology, start, host, memory);
        foreach (Step step in plan.Steps)
            step.Wire(new Node(task, step));
        foreach (Step sink in plan.Steps.Where(static step => step.IsRepartitionSink))
            PublishPending(sink);
        memory.Note(StateCheck.UnsentResults, () => HasUnsentResults ? 0 : null);
        seesLag = memory.Note(TaskMemory.LagKey, () => seesLag ? 0 : null) is not null;
        sources = [.. task.Sources.OrderByDescending(static source => source.IsTable)];
        Partitions = [.. sources.Select(static source => source.Partition)];
        merge = new InputMerge(task, sources, plan.MergesByTime);
        foreach (TaskOffset committed in start.Committed)
            (Source(committed.Partition).Position, Source(committed.Partition).Gaps.HasFollowed) = (committed.Offset, committed.Offset > 0);
        fill = StoreFill.Begin(task, plan.Steps, start, topology.Forgotten);
        storedKeys = new(task, plan.Steps.Where(step => step.HasState && !topology.Forgotten.Contains(step.StateName!)), start);

        // Watermarks wait until each task has committed the names of this version.
        task.NeedsCommit |= start.Committed.Any(each => plan.Checks[each.Partition.Topic].IsBehind(memory.Of(each.Partition.Topic)));
    }

    public TaskId Id => task.Id;

    public IReadOnlyList<TopicPartition> Partitions { get; }

    public TaskCounters Counters => task.Counters;

    public long StreamTimeMs => sources.Select(static source => source.TimeMs).Append(-1).Max();

    public long HighestTimeMs => task.Clocks.Select(static clock => clock.SeenMs).Append(StreamTimeMs).Max();

    public bool NeedsCommit => task.NeedsCommit;

    public int RunningCalls => task.RunningCalls;

    public bool AwaitsProgress => task.Clocks.Exists(static clock => clock.AwaitsProgress);

    public bool AwaitsEnds => merge.AwaitsEnds;

    public bool HasPausedCalls => task.CallPauses.Exists(static pause => pause.IsActive || pause.Outage.IsWaiting);

    public bool HasUnsentResults => task.Pausables.Exists(static each => each.HasUnsentResults);

    public IEnumerable<string> Problems =>
        task.CallPauses.Select(static pause => pause.Problem).Concat([merge.Problem, fill?.Problem]).OfType<string>();

    public IEnumerable<string> Losses => sources.SelectMany(static source => source.Gaps.Problems).Concat(storedKeys.Problems);

    public IEnumerable<WatermarkReport> Watermarks =>
        from clock in task.Clocks
        where clock.Operator is not null
        select new WatermarkReport($"{Id}", clock.Operator!, clock.Value, merge.Cause ?? clock.HeldBy);

    public long NextWakeMs => task.Alarms.Count == 0 || task.IsPaused ? long.MaxValue : task.Alarms.Min(static alarm => alarm.WakeMs);

    public bool AwaitsConfirmation => task.Alarms.Exists(static alarm => alarm is IdleAlarm { AwaitsConfirmation: true });

    public bool IsFilling(StoreDescription store) =>
        fill is { IsActive: true } && fill.Plan.Filled.Any(step => step.Stores.Exists(each => each == store));

    public void Add(in ConsumedRecord record) => Source(record.Partition).Add(record);

    public int Buffered(TopicPartition partition) => Source(partition).Count;

    public bool NeedsRecords(TopicPartition partition) => Source(partition).NeedsRecords;

    public void SetPosition(TopicPartition partition, long? position, bool atEnd)
    {
        SourceQueue source = Source(partition);
        source.IsAtEnd = atEnd;
        source.Gaps.HasFollowed |= atEnd;
        if (position is null)
            return;
        long? before = source.NextOffset;
        source.Position = position;
        task.NeedsCommit |= source.NextOffset != before;
    }

    public void NoteGap(TopicPartition partition, LogGap gap)
    {
        SourceQueue source = Source(partition);
        source.Repair?.Note(gap);
        hasGaps = true;

        // A table knows whether its results depend on the records that compaction has removed, unless it cannot read ahead.
        bool missesRecords = !source.IsTable && (source.Repair is { } repair ? !repair.IsFirstLoad : source.Gaps.HasFollowed);
        if (!gap.IsCompacted || missesRecords || task.Time.NeedsHistoryOf(partition.Topic))
            source.Gaps.Report(gap.IsCompacted, gap.Offset);
    }

    public long? TakeSeek(TopicPartition partition)
    {
        SourceQueue source = Source(partition);
        (long? offset, source.SeekOffset) = (source.SeekOffset, null);
        return offset;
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

    public void ConfirmEnd(TopicPartition partition, PartitionEnd end) => (Source(partition).Confirmed, merge.AwaitsEnds) = (end, false);

    public int Process(int recordsMax)
    {
        storedKeys.Verify();
        if (task.FullOperators == 0 && task.IsPaused)
            ResumeOperators();
        int processed = 0;
        for (; processed < recordsMax && task.FullOperators == 0 && !task.IsPaused && TryStep(); processed++)
            EndStep();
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
            let names = stateEntries[source.Partition.Topic]
            let state = fill?.EndOf(source) is { } end ? StateCheck.WithinReplay(names, end) : names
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

    /// <summary>Processes a record, or repairs a table for one step. Returns false if the task has to wait.</summary>
    private bool TryStep()
    {
        if (hasGaps && Repair() is var step and not RepairStep.None)
            return step == RepairStep.Worked;
        if (merge.Choose() is not { } source)
            return false;
        if (hasGaps && source.FeedsLookups && Array.Exists(sources, static each => each.Repair?.TryPrecedeJoin() == true))
            return false;
        task.NeedsCommit = true;
        if (fill?.Repeats(source) == true)
            task.Fill = fill.Plan;
        source.ProcessFirst(host);
        task.Fill = null;
        task.Counters.Processed++;
        return true;
    }

    private RepairStep Repair()
    {
        hasGaps = Array.Exists(sources, static each => each.Repair is { IsActive: true });
        foreach (SourceQueue source in sources)
        {
            if (source.Repair?.Step() is { } step and not RepairStep.None)
                return step;
        }

        return RepairStep.None;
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
