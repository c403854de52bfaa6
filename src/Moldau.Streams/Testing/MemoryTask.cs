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

    /// <summary>Forgets all that is not committed.</summary>
    public void Restart()
    {
        uncommitted.Clear();
        Calls.Clear();
        Stores.Clear();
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
        };
        Core = application.Topology.CreateTask(start, this);
        foreach (TopicPartition partition in Core.Partitions)
            positions[partition] = (int)application.Committed.GetValueOrDefault(partition).Offset;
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
        }

        if (Core.Partitions.All(partition => positions[partition] == application.Topics.Of(partition).Count))
            Core.ConfirmRead(application.NowMs);
        Core.AdvanceWallTime(application.NowMs);
    }

    public async Task RunAsync(AsyncCall call, CancellationToken cancellation)
    {
        Calls.Remove(call);
        await call.RunAsync(application.Options.Services, cancellation).WaitAsync(cancellation);
        cancellation.ThrowIfCancellationRequested();
        Core.Complete(call);
    }

    public async Task CommitAsync(CancellationToken cancellation)
    {
        while (!Core.Flush())
        {
            if (Calls.Count > 0)
                await RunAsync(Calls[0], cancellation);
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

    public void Send(in ProducerRecord record, StoreDescription? changelogOf) =>
        uncommitted.Add(record with { Key = record.Key.ToArray(), Value = record.Value.ToArray() });

    public void Start(AsyncCall call) => Calls.Add(call);

    public void Report(in Incident incident) => application.Incidents.Add(incident);

    public IDisposable? BeginRecord(in ConsumedRecord record) => null;
}
