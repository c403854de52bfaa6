using Moldau.Broker.Partitions;
using Moldau.Broker.Replication;
using Moldau.Broker.Scheduling;
using Moldau.Client;
using Moldau.Protocol;
using Moldau.Replication;
using Moldau.Runtime;

namespace Moldau.Broker.Recovery.Sources;

/// <summary>Reads records for a repair from the replicas on another broker, which may be one of Apache Kafka.</summary>
internal sealed class ReplicaRepairSource(LeaderConnection connection, Func<HostedPartition, bool> isInSync, IScheduler scheduler)
    : IRepairSource
{
    // The broker may have to validate a whole segment before it knows what it has.
    private static readonly TimeSpan AnswerTime = TimeSpan.FromSeconds(5);

    // A broker that does not answer must not cost that time for every damaged range.
    private const long PauseMs = 2_000;

    private readonly ReplicaReader reader = new(connection);
    private readonly DirectoryThreads threads = new(scheduler);
    private (long UntilMs, RepairRead Read) failure = (long.MinValue, default);

    public string Name { get; } = $"broker {connection.Id}";

    public async Task<RepairRead> ReadAsync(HostedPartition partition, long offset, int maxBytes, CancellationToken cancellation)
    {
        if (scheduler.Time.MonotonicMs < failure.UntilMs)
            return failure.Read;
        Task<RepairRead> answer = AskAsync(partition, offset, maxBytes);
        bool isLate = !await answer.EndsWithinAsync(AnswerTime, scheduler);
        if (isLate)
            connection.Disconnect();
        try
        {
            return await answer with { IsInSync = isInSync(partition) };
        }
        catch (Exception e) when (e is KafkaException or OperationCanceledException)
        {
            var read = RepairRead.Unreachable(isLate ? "it has not answered in time" : "it cannot be reached");
            failure = (scheduler.Time.MonotonicMs + (isLate ? PauseMs : 0), read);
            return read;
        }
    }

    /// <summary>Closes the connection for good. A read that is in flight ends.</summary>
    public Task CloseAsync() => reader.CloseAsync();

    // A repair takes equal epochs for equal records. After a loss of metadata only the ISR proves that, or an equal batch for the offsets
    // up to it. Without proof the repair waits, and the batches go with the refusal for a forced gap (docs/design/damage.md#two-histories).
    private async Task<RepairRead> AskAsync(HostedPartition partition, long offset, int maxBytes)
    {
        ReplicaRecords found = await reader.ReadAsync(new ReplicaRange(partition.Name, partition.TopicId, offset, LastEpoch: -1, maxBytes));
        // This log has later records below that start than the replica has deleted, so an unclean election has left it behind.
        LeaderEpoch latest = partition.Log.EpochForOffset((Offset)(Math.Min(found.LogStart, partition.Log.LogEndOffset) - 1));
        if (found.LogStart > offset && found.StartEpoch >= 0 && latest > found.StartEpoch && !isInSync(partition))
            return RepairRead.Absent("its log is of another history");
        if (found.Records.IsEmpty || !(found.IsUncompared is true || partition.IsHistoryUnknown))
            return ResultOf(found, offset);
        long next = partition.Log.Damage.FirstOrDefault(each => each.From <= offset && offset < each.To)?.To ?? offset;
        bool differs = false;
        foreach (long below in (long[])[found.HighWatermark, next + 1, offset])
        {
            if (await LastBatch.ReadAsync(partition.Log, threads, below) is not { } own)
                continue;
            ReplicaRecords other = await reader.ReadAsync(own.Range);
            if (own.Identity.LastOffset >= offset && BatchIdentity.Of(other.Records.Span) == own.Identity)
                return ResultOf(found with { Records = FetchedBatches.Through(found.Records, own.Identity.LastOffset) }, offset);
            if (own.Judge(other) == HistoryVerdict.Again)
                return ResultOf(other, offset);
            differs |= own.Judge(other) == HistoryVerdict.Other;
        }

        if (differs || isInSync(partition))
            return differs ? RepairRead.Absent("its log is of another history") : ResultOf(found, offset);
        RepairRead doubt = RepairRead.Unreachable("metadata was lost, and nothing proves that its records are of this history");
        // Only for damaged offsets: elsewhere, differing batches would get this log's intact ones rejected.
        return doubt with { IsUnproven = true, Batches = next > offset ? found.Records : default };
    }

    private static RepairRead ResultOf(in ReplicaRecords found, long offset) =>
        found.Error switch
        {
            ErrorCode.None when !found.Records.IsEmpty => RepairRead.Of(found.Records) with
            {
                CommittedEnd = Math.Max(0, found.HighWatermark),
            },
            ErrorCode.OffsetOutOfRange when found.LogStart > offset => RepairRead.Absent($"its log starts at offset {found.LogStart}") with
            {
                LogStart = found.LogStart,
                ResumesAt = found.LogStart,
            },
            ErrorCode.None => RepairRead.Absent($"its log ends at offset {offset}") with { IsAtEnd = true, ResumesAt = long.MaxValue },
            ErrorCode.OffsetOutOfRange => RepairRead.Absent($"its log does not have offset {offset}"),
            ErrorCode.OffsetMovedToTieredStorage => RepairRead.Absent($"it has offset {offset} only in tiered storage"),
            ErrorCode.CorruptMessage when found.DamageEnd == 0 => RepairRead.Unreachable("it has to repair its next records") with
            {
                IsRepairing = true,
            },
            ErrorCode.CorruptMessage => RepairRead.Absent("its copy is damaged too") with { ResumesAt = found.DamageEnd },
            // Also a broker without the log: it may be starting or stopping.
            _ => RepairRead.Unreachable($"it has answered {found.Error.KafkaName()}"),
        };
}
