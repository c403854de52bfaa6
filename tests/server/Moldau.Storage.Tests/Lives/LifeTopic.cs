using Moldau.Protocol;
using Moldau.Simulation;
using Moldau.Storage.Tests.Cleaning;

namespace Moldau.Storage.Tests.Lives;

/// <summary>Contains what was acknowledged in a partition at some moment.</summary>
/// <param name="Name">The topic.</param>
/// <param name="Id">The topic id. A recreated topic has another one.</param>
/// <param name="Written">The written records by offset.</param>
/// <param name="Acknowledged">The offset below which records were durable.</param>
/// <param name="Start">The offset below which records may be missing.</param>
/// <param name="DeletedTo">The offset below which records must be missing.</param>
/// <param name="NowMs">The time.</param>
internal sealed record LifePromise(
    string Name,
    Uuid Id,
    WrittenRecord[] Written,
    long Acknowledged,
    long Start,
    long DeletedTo,
    long NowMs
);

/// <summary>Represents a partition of the workload and the records written to it. Recreating its topic resets it.</summary>
internal sealed class LifeTopic(string name, LogConfig config, SeededRandom random)
{
    private KeyedWriter writer = new(random, config.Compact);
    private long acknowledged,
        start,
        deletedTo;
    private long lives;

    public TopicPartition Partition { get; } = new(name, 0);

    public LogConfig Config => config;

    public Uuid Id { get; private set; }

    /// <summary>Gets whether the log exists, from its creation until its deletion.</summary>
    public bool Exists { get; private set; }

    /// <summary>Creates the log.</summary>
    public void Create(TestStore store)
    {
        Id = new Uuid(name.Length, ++lives);
        writer = new KeyedWriter(random, config.Compact);
        acknowledged = start = deletedTo = 0;
        Exists = true;
        store.Logs.Create(Partition, Id, config);
    }

    /// <summary>Deletes the log. From then on nothing is acknowledged in it.</summary>
    public void Delete(TestStore store)
    {
        Exists = false;
        store.Logs.Delete(Partition);
    }

    public void Append(PartitionLog log, long nowMs) => writer.Append(log, nowMs);

    /// <summary>Deletes records at the start, durably.</summary>
    public void DeleteRecords(PartitionLog log)
    {
        var before = (Offset)random.Between(log.LogStartOffset, log.HighWatermark);
        if (log.DeleteRecords(before) == ErrorCode.None && log.PersistLogStart() == ErrorCode.None)
            deletedTo = log.LogStartOffset;
    }

    /// <summary>Returns what is acknowledged now. While the log is closed or its directory offline, the last values still apply.</summary>
    public LifePromise Promise(TestStore? store, long nowMs)
    {
        if (store?.Logs.Find(Partition) is { } log && log.TopicId == Id)
            (acknowledged, start) = (Math.Max(acknowledged, log.FlushedOffset), Math.Max(start, log.LogStartOffset));
        return new LifePromise(name, Id, writer.Written, acknowledged, start, deletedTo, nowMs);
    }
}
