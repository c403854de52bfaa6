using Microsoft.Extensions.Logging;
using Moldau.Broker.Insight;
using Moldau.Broker.Partitions;
using Moldau.Broker.Peers;
using Moldau.Broker.Publishing;
using Moldau.Broker.Scheduling;
using Moldau.Client;
using Moldau.Client.Waiting;
using Moldau.Coordinators.Sharing.State;
using Moldau.Insight;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Protocol.Transport;

namespace Moldau.Broker.Sharing;

/// <summary>
/// Writes records that a share group could not process to its dead letter topic (KIP-1191), with Kafka's headers. If that is not possible,
/// they are reported in the log and not delivered again either. Thread-safe.
/// </summary>
internal sealed class DeadLetterQueue(
    DeadLetterTopics topics,
    MetadataCache metadata,
    BrokerChannel brokers,
    ShareStatistics statistics,
    IScheduler scheduler,
    ILogger logger
)
{
    /// <summary>
    /// How often a write is tried. The pauses double, and last 31 seconds in all: as long as the election of a leader may take.
    /// </summary>
    private const int Attempts = 6;

    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(1);

    /// <summary>How long the tier may take for records. After that their dead letters say that key and value were unreadable.</summary>
    private static readonly TimeSpan TierTime = TimeSpan.FromSeconds(30);

    private readonly DirectoryThreads threads = new(scheduler);

    // Each line names other records.
    private readonly WarningLimiter warnings = new(scheduler.Time, TimeSpan.FromSeconds(1), burst: 100);

    /// <summary>Gets the events, which name the records that a group without a dead letter topic gives up; null: none.</summary>
    public EventLog? Events { get; init; }

    /// <summary>Reports records that have reached the delivery limit of a group without a dead letter topic.</summary>
    public void ReportDiscarded(HostedSharePartition source, long records, long lastOffset, int deliveryLimit) =>
        Events?.Add(
            EventCatalog
                .RecordsDiscarded.Of(source.Key.GroupId)
                .With(EventField.Topic, source.Log.Name.Topic)
                .With(EventField.Partition, source.Key.Partition)
                .With(EventField.Records, records)
                .With(EventField.Offset, lastOffset)
                .With(EventField.Setting, "share.delivery.count.limit")
                .With(EventField.Limit, deliveryLimit)
        );

    /// <summary>Writes records. Completes when they are committed, or when that has failed.</summary>
    public async Task CopyAsync(HostedSharePartition source, DeliveryBatch dead, ShareSettings group, CancellationToken cancellation)
    {
        string? reason;
        try
        {
            reason = await CopyAllAsync(source, dead, group, cancellation);
        }
        catch (OutOfMemoryException)
        {
            // The records stay in the state of the coordinator, and are copied after the next load.
            source.End();
            throw;
        }
        catch (Exception e) when (e is not InvariantViolationException)
        {
            reason = e.Message;
        }

        // If it was cancelled, the next leader copies them.
        if (reason is not null && !cancellation.IsCancellationRequested)
            Report(source, dead, reason);
    }

    /// <summary>Logs records that were deleted from their partition before their copying began.</summary>
    public void ReportDeleted(HostedSharePartition source, DeliveryBatch dead) =>
        Report(source, dead, "they were deleted from the partition before they could be copied");

    private void Report(HostedSharePartition source, DeliveryBatch dead, string reason)
    {
        if (ShouldLog())
            logger.DeadLettersNotCopied(source.Key.GroupId, source.Log.Name.ToString(), dead.FirstOffset, dead.LastOffset, reason);
    }

    private bool ShouldLog()
    {
        lock (warnings)
        {
            if (!warnings.ShouldLog(out int times))
                return false;
            if (times > 1)
                logger.DeadLetterWarningsDropped(times - 1);
            return true;
        }
    }

    // Returns why some of the records were not written; null if all were.
    private async Task<string?> CopyAllAsync(
        HostedSharePartition source,
        DeliveryBatch dead,
        ShareSettings group,
        CancellationToken cancellation
    )
    {
        DeadLetterExtent extent = DeadLetterExtent.Full;
        while (dead.FirstOffset <= dead.LastOffset)
        {
            DeadLetterBatch batch = await ReadAsync(source, dead, group, extent, cancellation);
            DeadLetterCounts? counts = statistics.DeadLettersOf(source.Key.GroupId);
            (ErrorCode error, string? reason) = await WriteAsync(source.Key.Partition, batch.Records, group, counts, cancellation);
            if (error is ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge && extent.After(batch) is { } smaller)
            {
                extent = smaller;
                continue;
            }

            if (reason is not null)
            {
                counts?.Failed();
                return reason;
            }

            counts?.Written(batch.Count);
            foreach ((long offset, string omitted) in group.CopiesRecords ? batch.Omissions : [])
            {
                if (ShouldLog())
                    logger.DeadLetterIncomplete(source.Key.GroupId, source.Log.Name.ToString(), offset, group.DeadLetterTopic, omitted);
            }

            dead = dead with { FirstOffset = batch.Last + 1 };
            extent = extent.Next();
        }

        return null;
    }

    private async Task<DeadLetterBatch> ReadAsync(
        HostedSharePartition source,
        DeliveryBatch dead,
        ShareSettings group,
        DeadLetterExtent extent,
        CancellationToken cancellation
    )
    {
        string cause =
            dead.DeliveryCount >= group.Limits.DeliveryLimit
                ? "Offset delivery count exceeded the threshold."
                : "Offset rejected by client.";
        long nowMs = scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();
        DeadLetterBatch? batch = null;
        if (!group.CopiesRecords)
        {
            await scheduler.RunBlocking(() => Write(DeadLetterOriginals.NotWanted(dead.LastOffset)));
            return batch!;
        }

        PartitionRead read = await ReadOriginalsAsync(source.Log, dead.FirstOffset, cancellation);
        try
        {
            await source.Log.Memory.DecompressAsync(
                copy => source.Log.RunBlockingAsync(threads, copy),
                () => Write(DeadLetterOriginals.Copy(read, dead.FirstOffset, dead.LastOffset))
            );
            return batch!;
        }
        finally
        {
            read.Release();
        }

        void Write(DeadLetterOriginals originals) => batch = DeadLetterBatch.Write(source, dead, cause, originals, extent, nowMs);
    }

    private async Task<PartitionRead> ReadOriginalsAsync(IPartition partition, long first, CancellationToken cancellation)
    {
        ReadRange range = DeadLetterOriginals.RangeOf(partition, first);
        PartitionRead read = await partition.ReadAsync(range, threads);
        if (read.Error != ErrorCode.OffsetMovedToTieredStorage)
            return read;
        using var timeout = new CancellationTokenSource(TierTime, scheduler.Time);
        using var over = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        read = await partition.ReadTierAsync(range, over.Token);
        if (read.Error != ErrorCode.None)
            cancellation.ThrowIfCancellationRequested();
        return read;
    }

    // Returns the error of the last attempt, and why the records were not written; null if they were.
    private async Task<(ErrorCode Error, string? Reason)> WriteAsync(
        int partition,
        byte[] records,
        ShareSettings group,
        DeadLetterCounts? counts,
        CancellationToken cancellation
    )
    {
        if (topics.Objection(group.DeadLetterTopic) is { } objection)
            return (ErrorCode.None, objection);
        ErrorCode error = ErrorCode.None;
        string reason = "";
        for (int attempt = 0; attempt < Attempts; attempt++)
        {
            if (attempt > 0 && !await scheduler.PauseAsync(Backoff.WithoutJitter(FirstPause, TimeLimit.Longest, attempt - 1), cancellation))
                break;
            if (await topics.FindAsync(group.DeadLetterTopic) is not { } topic)
            {
                reason = $"topic {group.DeadLetterTopic} could not be created";
                continue;
            }

            counts?.Requested();
            error = await ProduceAsync(topic, partition % topic.Partitions.Count, records);
            if (error == ErrorCode.None)
                return (error, null);
            reason = error.KafkaName();
            if (error is ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge or ErrorCode.InvalidRecord)
                break;
        }

        return (error, reason);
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
        ProduceRequest.PartitionProduceData entry = data.PartitionData.Add();
        entry.Index = partition;
        entry.Records = new RecordBytes(records);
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
