using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Streams.Contract;

namespace Moldau.Streams.Testing;

/// <summary>The smallest shell of a task. Its output is a transaction: others see it at the commit, and a crash forgets it.</summary>
internal sealed class MemoryTask : ITaskHost
{
    private readonly MemoryApplication application;
    private readonly TaskId id;
    private readonly List<ProducerRecord> uncommitted = [];
    private readonly Dictionary<TopicPartition, int> positions = [];
    private readonly Dictionary<string, int> failuresOfOperator = [];

    public MemoryTask(MemoryApplication application, TaskId id)
    {
        (this.application, this.id) = (application, id);
        Restart();
    }

    public IStreamTask Core { get; private set; } = null!;

    public Dictionary<StoreDescription, MemoryStore> Stores { get; } = [];

    /// <summary>Gets the calls that the task has started, and that have not run yet.</summary>
    public List<AsyncCall> Calls { get; } = [];

    /// <summary>Gets the earliest timestamp among the next records of the partitions; null if all records are committed.</summary>
    public long? NextTimeMs =>
        Core.Partitions.Min(partition =>
            application.Topics.Of(partition) is var log
            && application.Committed.GetValueOrDefault(partition).Offset is var next
            && next < log.Count
                ? log[(int)next].TimestampMs
                : (long?)null
        );

    private AsyncCall NextCall => application.Options.DelaysCalls ? Calls[^1] : Calls[0];

    /// <summary>
    /// Returns whether the calls of an operator have failed so many times in a row in the current pause, and an instance would now wait before
    /// it tries a failing operator again.
    /// </summary>
    public bool WaitsAfter(int failures) =>
        failuresOfOperator.Values.Any(count => count >= failures)
        && Calls.TrueForAll(call => call.IsRepeated || failuresOfOperator.GetValueOrDefault(call.Operator) == 0);

    /// <summary>Forgets the failures that <see cref="WaitsAfter"/> counts.</summary>
    public void ResetFailures() => failuresOfOperator.Clear();

    /// <summary>Forgets all that is not committed.</summary>
    public void Restart()
    {
        uncommitted.Clear();
        Calls.Clear();
        Stores.Clear();
        ResetFailures();
        IReadOnlyList<string> topics = application.Topology.SubTopologies[id.SubTopology].SourceTopics;
        TaskOffset[] committed =
        [
            .. application.Committed.Values.Where(offset =>
                offset.Partition.Partition == id.Partition && topics.Contains(offset.Partition.Topic)
            ),
        ];
        var start = new TaskStart(id, committed, application.NowMs)
        {
            CacheBytes = application.Options.CacheBytes,
            ResultsPerStep = application.Options.ResultsPerStep,
            ChecksFutureTimes = application.Options.Start is not null,
            AwaitsLaggingInput = application.Topology.IdlePartitionMs is not null,
            IgnoresWatermarks = application.Options.IgnoresWatermarks,
            SkipsUndo = application.Options.SkipsUndo,
        };
        Core = application.Topology.CreateTask(start, this);
        foreach (TopicPartition partition in Core.Partitions)
            positions[partition] = (int)(Core.TakeSeek(partition) ?? application.Committed.GetValueOrDefault(partition).Offset);
    }

    /// <summary>Gives the task the time, and new records of each partition.</summary>
    public void Poll(int recordsMax = int.MaxValue)
    {
        foreach (TopicPartition partition in Core.Partitions)
        {
            List<ConsumedRecord> log = application.Topics.Of(partition);
            for (int added = 0; added < recordsMax && positions[partition] < log.Count; added++)
                Core.Add(log[positions[partition]++]);
            Core.SetPosition(partition, positions[partition], positions[partition] == log.Count);
            Core.ConfirmEnd(partition, new PartitionEnd(log.Count, log.Count, application.NowMs));
        }

        if (Core.Partitions.All(partition => positions[partition] == application.Topics.Of(partition).Count))
            Core.ConfirmRead(application.NowMs);
        Core.AdvanceWallTime(application.NowMs);
        if (Core.AwaitsProgress)
            Core.Follow(application.LookUpProgress());
    }

    /// <summary>Processes the records of one commit. Paused calls end the turn.</summary>
    public async Task ProcessAsync(CancellationToken cancellation)
    {
        for (int left = application.Options.RecordsPerCommit; left > 0; )
        {
            bool hasProcessed = Core.Process(1) > 0;
            left -= hasProcessed ? 1 : 0;
            if (!hasProcessed && (Calls.Count == 0 || Core.HasPausedCalls))
                return;
            while (Calls.Count > 0 && !Core.HasPausedCalls && !(application.Options.DelaysCalls && hasProcessed))
            {
                await RunAsync(NextCall, cancellation);
                hasProcessed = true;
            }
        }
    }

    public async Task RunAsync(AsyncCall call, CancellationToken cancellation)
    {
        Calls.Remove(call);

#pragma warning disable RS0030 // A call that hangs does so in real time.
        await call.RunAsync(application.Options.Services, TimeProvider.System, cancellation).WaitAsync(cancellation);
#pragma warning restore RS0030
        cancellation.ThrowIfCancellationRequested();
        Core.Complete(call);
        if (Core.HasPausedCalls)
            failuresOfOperator[call.Operator] = call.HasFailed ? failuresOfOperator.GetValueOrDefault(call.Operator) + 1 : 0;
        else
            ResetFailures();

        // A retry has a delay, so it ends after the other calls.
        if (application.Options.DelaysCalls && !Core.HasPausedCalls && Calls.Remove(call))
            Calls.Insert(0, call);
    }

    /// <summary>Commits, unless the calls are paused after one more attempt.</summary>
    public async Task CommitAsync(CancellationToken cancellation)
    {
        while (!Core.Flush())
        {
            if (Calls.Count > 0)
                await RunAsync(Core.HasPausedCalls ? Calls[0] : NextCall, cancellation);
            if (Core.HasPausedCalls)
                return;
        }

        foreach (TaskOffset offset in Core.TakeOffsets())
            application.Committed[offset.Partition] = offset;
        foreach (ProducerRecord record in uncommitted)
            application.Append(record);
        uncommitted.Clear();
    }

    public IOrderedStore OpenStore(StoreDescription store) =>
        Stores[store] = MemoryApplication.Restore(store, application.Topics.Of(new TopicPartition(store.Topic, id.Partition)));

    public IOrderedReader OpenGlobalStore(StoreDescription store) => application.GlobalStores[store];

    public int PartitionCount(string topic) => application.PartitionCount(topic);

    public int RecordBytesMax(string topic) => application.Options.RecordBytesMax;

    // The changelogs of a test keep all records.
    public void Expire(StoreDescription store, long beforeMs) { }

    public void Send(in ProducerRecord record, StoreDescription? changelogOf)
    {
        int? partition = record.Partition
            ?? (record.Key.HasValue ? Murmur2.Partition(record.Key.Span, PartitionCount(record.Topic)) : null);
        uncommitted.Add(record with { Key = record.Key.ToArray(), Value = record.Value.ToArray(), Partition = partition });
    }

    public void Start(AsyncCall call) => Calls.Add(call);

    public void Report(in Incident incident) => application.Incidents.Add(incident);

    public IDisposable? BeginRecord(in ConsumedRecord record) => null;
}
