using Moldau.Broker.Partitions;
using Moldau.Broker.Tiering;
using Moldau.Protocol;
using Moldau.Storage;

namespace Moldau.Broker.Recovery.Sources;

/// <summary>Provides the local part of a replica for the repair of a remote segment. Another replica's segment may reach into it.</summary>
internal sealed class OwnDiskSource(TieredPartition tiered) : IRepairSource
{
    /// <inheritdoc/>
    public string Name => $"broker {tiered.Services.NodeId}";

    /// <inheritdoc/>
    public async Task<RepairRead> ReadAsync(HostedPartition partition, long offset, int maxBytes, CancellationToken cancellation)
    {
        PartitionLog log = partition.Log;
        if (log.LocalStartOffset.Value is var start && offset < start)
            return RepairRead.Absent($"it has offset {offset} only in tiered storage") with { ResumesAt = start };
        if (log.Directory.IsOffline || log.IsBlocked)
            return RepairRead.Unreachable("its disk does not answer");
        return await tiered.OnDiskAsync(() => Read(log, offset, maxBytes));
    }

    private static RepairRead Read(PartitionLog log, long offset, int maxBytes) =>
        StoredReplicas.Copy(log, new ReadRange(offset, log.LogEndOffset, maxBytes)) switch
        {
            { Error: ErrorCode.None, Records: { IsEmpty: false } records } => RepairRead.Of(records),
            { Error: ErrorCode.KafkaStorageError } => RepairRead.Unreachable("its disk cannot be read"),
            _ => RepairRead.Absent($"its disk has no intact copy of offset {offset}"),
        };
}
