using Microsoft.Extensions.Logging;
using Moldau.Broker.Partitions;
using Moldau.Broker.Peers;
using Moldau.Broker.Publishing;
using Moldau.Broker.Scheduling;
using Moldau.Client;
using Moldau.Coordinators.Sharing;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Broker.Sharing;

/// <summary>Writes the failed records of a share group to its dead letter topic (KIP-1191), with Kafka's headers. Thread-safe.</summary>
internal sealed class DeadLetterQueue(
    DeadLetterTopics topics,
    MetadataCache metadata,
    BrokerChannel brokers,
    ShareStatistics statistics,
    IScheduler scheduler,
    ILogger logger
)
{
    /// <summary>How long the tier may take for records. After that their copies fail, and are tried again.</summary>
    private static readonly TimeSpan TierTime = TimeSpan.FromSeconds(30);

    private readonly DirectoryThreads threads = new(scheduler);

    // Each line names other records.
    private readonly WarningLimiter warnings = new(scheduler.Time, TimeSpan.FromSeconds(1), burst: 100);

    private readonly WarningLimiter stalls = new(scheduler.Time, Limits.RepeatedWarning, burst: 10);

    /// <summary>Writes records, and tells their partition of each batch that is committed.</summary>
    /// <returns>Why some of them were not written; null if all were.</returns>
    public async Task<string?> CopyAsync(HostedSharePartition source, DeadRecords dead, ShareSettings group, CancellationToken cancellation)
    {
        string? reason;
        try
        {
            reason = topics.Objection(group.DeadLetterTopic) ?? await CopyAllAsync(source, dead, group, cancellation);
        }
        catch (Exception e) when (e is not InvariantViolationException)
        {
            reason = e.Message;
        }

        if (reason is not null && !cancellation.IsCancellationRequested)
            statistics.Of(source.Key.GroupId).CountDeadLetters().Failed();
        return reason;
    }

    /// <summary>Logs that the dead letters of a partition wait.</summary>
    public void ReportWaiting(HostedSharePartition source, string reason)
    {
        if (stalls.ShouldLog(out int times))
            logger.DeadLettersWaiting(source.Key.GroupId, source.WaitingDeadLetters, source.Log.Name.ToString(), reason, times);
    }

    private bool ShouldLog()
    {
        if (!warnings.ShouldLog(out int times))
            return false;
        if (times > 1)
            logger.DeadLetterWarningsDropped(times - 1);
        return true;
    }

    private async Task<string?> CopyAllAsync(
        HostedSharePartition source,
        DeadRecords dead,
        ShareSettings group,
        CancellationToken cancellation
    )
    {
        (TopicImage? topic, string? refusal) = await topics.FindAsync(group.DeadLetterTopic);
        if (topic is null)
            return $"topic {group.DeadLetterTopic} could not be created: {refusal}";
        DeadLetterCounts counts = statistics.Of(source.Key.GroupId).CountDeadLetters();
        DeadLetterExtent extent = DeadLetterExtent.Full;
        while (dead.FirstOffset <= dead.LastOffset)
        {
            cancellation.ThrowIfCancellationRequested();
            DeadLetterBatch batch = await ReadAsync(source, dead, group, extent, cancellation);
            counts.Requested();
            ErrorCode error = await ProduceAsync(topic, source.Key.Partition % topic.Partitions.Count, batch.Records);
            if (error is ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge && extent.After(batch) is { } smaller)
            {
                extent = smaller;
                continue;
            }

            if (error != ErrorCode.None)
                return $"a write to topic {topic.Name} has failed with {error.KafkaName()}";
            counts.Written(batch.Count);
            foreach ((long offset, string omitted) in group.CopiesRecords ? batch.Omissions : [])
            {
                if (ShouldLog())
                    logger.DeadLetterIncomplete(source.Key.GroupId, source.Log.Name.ToString(), offset, group.DeadLetterTopic, omitted);
            }

            source.DeadLettersCopied(dead with { LastOffset = batch.Last });
            dead = dead with { FirstOffset = batch.Last + 1 };
            extent = extent.Next();
        }

        return null;
    }

    private async Task<DeadLetterBatch> ReadAsync(
        HostedSharePartition source,
        DeadRecords dead,
        ShareSettings group,
        DeadLetterExtent extent,
        CancellationToken cancellation
    )
    {
        bool isExhausted = dead.DeliveryCount >= group.Limits.DeliveryLimit;
        string cause = dead.Cause ?? (isExhausted ? "Offset delivery count exceeded the threshold." : "Offset rejected by client.");
        long nowMs = scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();
        DeadLetterBatch? batch = null;
        if (!group.CopiesRecords)
        {
            await scheduler.RunBlocking(() => Write(DeadLetterOriginals.NotWanted(dead.LastOffset)));
            return batch!;
        }

        using PartitionRead read = await ReadOriginalsAsync(source.Log, dead.FirstOffset, cancellation);
        await source.Log.Memory.DecompressAsync(
            copy => source.Log.RunBlockingAsync(threads, copy),
            () => Write(DeadLetterOriginals.Copy(read, dead.FirstOffset, dead.LastOffset))
        );
        return batch!;

        void Write(DeadLetterOriginals originals) => batch = DeadLetterBatch.Write(source, dead, cause, originals, extent, nowMs);
    }

    private async Task<PartitionRead> ReadOriginalsAsync(IPartition partition, long first, CancellationToken cancellation)
    {
        ReadRange range = DeadLetterOriginals.RangeOf(partition, first);
        PartitionRead read = await partition.Reader.ReadAsync(range);
        if (read.Error != ErrorCode.OffsetMovedToTieredStorage)
            return read;
        using var timeout = new CancellationTokenSource(TierTime, scheduler.Time);
        using var over = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        read = await partition.Reader.ReadTierAsync(range, over.Token);
        if (read.Error != ErrorCode.None)
            cancellation.ThrowIfCancellationRequested();
        return read;
    }

    private async Task<ErrorCode> ProduceAsync(TopicImage topic, int partition, byte[] records)
    {
        int leader = metadata.Image.Topics.Find(topic.Id)?.Partition(partition)?.Leader ?? BrokerId.None;
        if (leader == BrokerId.None)
            return ErrorCode.LeaderNotAvailable;
        var request = new ProduceRequest { Acks = -1, TimeoutMs = 30_000 };
        ProduceRequest.TopicProduceData data = request.TopicData.Add();
        data.Name = topic.Name;
        data.TopicId = topic.Id;
        data.PartitionData.Add(new() { Index = partition, Records = new RecordBytes(records) });
        try
        {
            ProduceResponse response = await brokers.SendAsync(new BrokerId(leader), request);
            return response.Responses is [{ PartitionResponses: [var result] }]
                ? (ErrorCode)result.ErrorCode
                : ErrorCode.UnknownServerError;
        }
        catch (KafkaException)
        {
            return ErrorCode.NetworkException;
        }
    }
}
