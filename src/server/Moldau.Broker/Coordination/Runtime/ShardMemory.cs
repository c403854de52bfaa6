using Moldau.Coordinators.Runtime;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Broker.Coordination.Runtime;

/// <summary>Counts the state of a shard in the memory budget of the node. Used by the shard's load, and then by its loop.</summary>
/// <remarks>
/// Only leaders have shards. One that is replicated counts twice, which leaves room for the shards of a broker that fails.
/// </remarks>
internal sealed class ShardMemory(CoordinatorOptions options, ICoordinatorLog log)
{
    private readonly StateMemory state = options.Memory.State;
    private long bytes,
        headroom,
        unloaded;

    private StateAccount Account =>
        options.Kind switch
        {
            CoordinatorKind.Transaction => state.Transactions,
            CoordinatorKind.Share => state.SharePartitions,
            _ => state.Groups,
        };

    /// <inheritdoc cref="IShardContext.AdmitsNew"/>
    /// <remarks>A transactional id is also a producer: its markers are never refused.</remarks>
    public bool AdmitsNew() => Account.AdmitsNew() && (Account != state.Transactions || state.Producers.AdmitsNew());

    /// <inheritdoc cref="IShardContext.AdmitsMore"/>
    public bool AdmitsMore() => Account.AdmitsMore();

    /// <summary>Sets the size of the state.</summary>
    public void Count(long stateBytes)
    {
        if (stateBytes == bytes)
            return;
        (long before, long headroomBefore) = (bytes, headroom);
        (bytes, headroom) = (stateBytes, log.HasOtherReplicas ? stateBytes : 0);
        Account.Add(bytes - before, headroom - headroomBefore);
    }

    /// <summary>Records that the log is about to be loaded.</summary>
    public void BeginLoad() => Account.Expect(unloaded = log.SizeInBytes);

    /// <summary>Records that some bytes of the log were replayed.</summary>
    public void Loaded(long logBytes)
    {
        logBytes = Math.Min(logBytes, unloaded);
        unloaded -= logBytes;
        Account.Loaded(logBytes);
    }

    /// <summary>Records that no more of the log is replayed.</summary>
    public void EndLoad()
    {
        Account.Expect(-unloaded);
        unloaded = 0;
    }
}
