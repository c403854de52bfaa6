using Microsoft.Extensions.Logging;
using Moldau.Metadata.Configuration;
using Moldau.Runtime;

namespace Moldau.Broker.Configuration;

/// <summary>Derives the memory budget of a node from its configuration.</summary>
internal static class MemoryOptions
{
    // With less, the shares would not hold ordinary requests.
    private const long BytesMin = 32 * 1024 * 1024;

    /// <summary>Gets the heap that this process may use: the hard limit of the garbage collector, or else the memory of the machine.</summary>
    public static long ProcessBytes => GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    /// <summary>Returns the budget of a node.</summary>
    /// <param name="node">The configuration.</param>
    /// <param name="defaultBytes">The size unless <c>moldau.memory.bytes</c> is set.</param>
    public static MemoryBudget BudgetOf(NodeOptions node, long defaultBytes = MemoryBudget.AmpleBytes) =>
        new(
            node.Values.Get(MoldauKeys.MemoryBytes) ?? Math.Max(BytesMin, defaultBytes),
            [
                .. from service in node.Services
                where service.Memory is not null
                select (service.Name, service.IsOn(node.Values) ? service.Memory!.Value.Percent : 0),
            ]
        );

    /// <summary>Warns of configured sizes that cannot have their full effect.</summary>
    public static void Warn(NodeOptions node, MemoryBudget memory, ILogger logger)
    {
        ConfigValues values = node.Values;
        if (values.Get(MoldauKeys.MemoryBytes) is { } bytes && bytes > ProcessBytes)
            logger.BudgetExceedsHeap(bytes, ProcessBytes);
        (ConfigKey Key, long Limit)[] limits =
        [
            (ListenerKeys.SocketRequestMaxBytes, memory.ProduceBytesMax),
            (RetentionKeys.LogCleanerDedupeBufferSize, memory.Cleaner.Limit),
            (ReplicationKeys.ReplicaFetchResponseMaxBytes, memory.Replication.Limit / 2),
            (RemoteStorageKeys.RemoteLogIndexFileCacheTotalSizeBytes, memory.TierIndexes.Limit),
            (OffsetKeys.OffsetsLoadBufferSize, memory.LoadBytesMax),
            (TransactionKeys.TransactionStateLogLoadBufferSize, memory.LoadBytesMax),
            (ShareGroupKeys.ShareCoordinatorLoadBufferSize, memory.LoadBytesMax),
            .. from service in node.Services
            where service.Memory?.Limits is not null && service.IsOn(values)
            select (service.Memory!.Value.Limits!, memory.Named(service.Name).Limit),
        ];
        foreach ((ConfigKey key, long limit) in limits)
        {
            if (long.TryParse(values.Given.GetValueOrDefault(key.Name), out long value) && value > limit)
                logger.LimitedByMemory(key.Name, value, limit);
        }
    }
}
