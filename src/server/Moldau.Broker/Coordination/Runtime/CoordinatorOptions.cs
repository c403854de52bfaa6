using Moldau.Broker.Controllers;
using Moldau.Coordinators.Runtime;
using Moldau.Insight;
using Moldau.Protocol.Compression;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Broker.Coordination.Runtime;

/// <summary>Represents what the runtime has to know about a coordinator.</summary>
internal sealed record CoordinatorOptions
{
    /// <summary>Default of <c>group.coordinator.cached.buffer.max.bytes</c>.</summary>
    private const int CoordinatorCachedBufferBytes = 1_048_588;

    /// <summary>Gets the coordinator, which determines the record types of its topic and the key type in FindCoordinator.</summary>
    public required CoordinatorKind Kind { get; init; }

    /// <summary>Gets the internal topic. Each of its partitions is a shard.</summary>
    public required InternalTopic Topic { get; init; }

    /// <summary>Gets how long an operation waits for its records to be committed.</summary>
    public required TimeSpan WriteTimeout { get; init; }

    /// <summary>Gets the number of bytes that are read at a time while a partition is loaded.</summary>
    public required int LoadBufferBytes { get; init; }

    public MemoryBudget Memory { get; init; } = new();

    /// <summary>Gets the codec of the batches that the coordinator writes.</summary>
    public CompressionType Compression { get; init; } = CompressionType.None;

    /// <summary>Gets the size of the largest buffer that a shard keeps after a write, in bytes. May change while the node runs.</summary>
    public Func<int> CachedBufferBytes { get; init; } = static () => CoordinatorCachedBufferBytes;

    /// <summary>Gets what is called with each record that a shard has appended, by the loops of all shards.</summary>
    public Action<CoordinatorRecord> OnAppended { get; init; } = static _ => { };

    /// <summary>Gets what is called with a partition when its shard has been unloaded; null: nothing is.</summary>
    public Action<int>? OnUnloaded { get; init; }

    /// <summary>Gets what is called with each event of a shard, by the loops of all shards.</summary>
    public Action<Occurrence> OnEvent { get; init; } = static _ => { };
}
