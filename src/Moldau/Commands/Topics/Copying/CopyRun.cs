using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Commands.Records;
using Moldau.Operations.Formats;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands.Topics.Copying;

/// <summary>
/// Copies records up to the present end of the source, and saves the progress every second. The first signal stops it; what was read is still
/// delivered.
/// </summary>
internal sealed class CopyRun(Session session, KafkaClient target, CopyPlan plan, ClientProperties properties, SchemaGuard? schemas)
{
    /// <summary>The number of records after which the progress is saved.</summary>
    public const int PendingMax = 50_000;
    private static readonly TimeSpan PollTimeout = TimeSpan.FromSeconds(1),
        SaveInterval = TimeSpan.FromSeconds(1);

    private readonly Dictionary<TopicPartition, PartitionCopy> partitions = plan.Partitions.ToDictionary(static each => each.Source);
    private readonly List<(PartitionCopy Partition, long Offset, long TimestampMs, Delivery Delivery)> pending = [];
    private readonly ExpiryWarning expiry = new(target.Admin, plan.Target, session.Time);
    private bool isRestamped;
    private long savedAt = session.Time.GetTimestamp();

    /// <summary>Gets the number of copied records.</summary>
    public long Copied { get; private set; }

    public SourceGuard Guard { get; } = new(session, plan, new UnsavedRecords(session, target, plan.Target));

    /// <exception cref="KafkaException">A record was not delivered, or a cluster cannot be reached.</exception>
    public async Task<int> RunAsync()
    {
        // Large polls, because each one costs a request for the id of the topic.
        ConsumerOptions options = session.Properties.ApplyTo(
            new ConsumerOptions { IsolationLevel = IsolationLevel.ReadCommitted, PollRecordsMax = 10_000 }
        ) with
        {
            GroupId = null,
            AutoCommit = false,
            OffsetReset = OffsetReset.None,
        };
        long beganMs = session.Time.GetUtcNow().ToUnixTimeMilliseconds();
        PartitionEnds ends = await PartitionEnds.ReadAsync(session, partitions.Keys, options.IsolationLevel);
        await using var consumer = new Consumer(session.Client, options);
        await using var producer = new Producer(target, ProducerOptionsOf());
        await BeginAsync(consumer, ends);
        long total = ends.Readable.Sum(partition => Math.Max(0, ends.Of(partition) - partitions[partition].Next));
        var progress = new ProgressLine("copying", Terminal.IsInteractive && !session.Json ? Console.Error : null, session.Time);
        bool hasProgressed = true;
        while (
            ends.Readable.Count > 0 && !session.Cancellation.IsCancellationRequested && !await ends.AreReachedAsync(consumer, hasProgressed)
        )
        {
            IReadOnlyList<ConsumedRecord> records = await PollAsync(consumer, producer);
            hasProgressed = records.Count > 0;
            // The consumer follows the name, so these records may be those of a topic that was created again.
            if (hasProgressed)
                await Guard.CheckTopicAsync();
            await SendAsync(producer, records, ends);
            if (pending.Count >= PendingMax || session.Time.GetElapsedTime(savedAt) >= SaveInterval)
                await SaveAsync(producer);
            progress.Show(Copied + pending.Count, total, $"{Copied} of {Numbers.Count(total, "record")}");
        }

        await SaveAsync(producer);
        if (!session.Cancellation.IsCancellationRequested && ends.IsComplete)
            await CompleteAsync(ends, beganMs);
        progress.End();
        ends.Report();
        return session.Cancellation.IsCancellationRequested ? ExitCode.Interrupted
            : ends.IsComplete && Guard.Gaps.Count == 0 ? ExitCode.Success
            : ExitCode.Failure;
    }

    // The brokers of the target decide how large a record may be.
    private ProducerOptions ProducerOptionsOf() =>
        properties.ApplyTo(
            session.Properties.ApplyTo(
                new ProducerOptions
                {
                    BatchBytes = 256 * 1024,
                    RequestBytesMax = 64 * 1024 * 1024,
                    BlockTimeout = session.Timeout,
                }
            )
        ) with
        {
            TransactionalId = null,
            // The next call continues at a record that was refused, so none may pass it.
            StopsAtFailure = true,
            // SaveAsync awaits each delivery after the flush.
            ThrowOnUnobservedFailures = false,
        };

    private async Task BeginAsync(Consumer consumer, PartitionEnds ends)
    {
        PartitionCopy[] readable = [.. ends.Readable.Select(each => partitions[each])];
        await Guard.ResumeAsync(readable);
        // From now on, what the source deletes first is a gap, also in a partition that is still empty.
        await plan.SaveAsync(target, readable);
        consumer.Assign(ends.Readable);
        foreach (PartitionCopy partition in readable)
            consumer.Seek(partition.Source, partition.Next);
    }

    // The offsets after the last record are markers or aborted records, whose deletion is no gap.
    private Task CompleteAsync(PartitionEnds ends, long beganMs)
    {
        foreach (PartitionCopy each in plan.Partitions)
            (each.Next, each.CompleteAtMs) = (Math.Max(each.Next, ends.Of(each.Source)), beganMs);
        return plan.SaveAsync(target, plan.Partitions);
    }

    private async Task SendAsync(Producer producer, IReadOnlyList<ConsumedRecord> records, PartitionEnds ends)
    {
        foreach (ConsumedRecord record in records)
        {
            // Another call copies what was written in the meantime.
            if (record.Offset >= ends.Of(record.Partition))
                continue;
            if (schemas is not null && await schemas.ObjectionToAsync(record) is { } objection)
            {
                await SaveAsync(producer);
                throw new KafkaException(
                    ErrorCode.InvalidRecord,
                    $"offset {record.Offset} of {record.Partition} was not copied: {objection}. "
                        + "Use 'moldau consume --decode' and 'moldau produce --value-schema', or copy the bytes with --keep-schema-ids"
                );
            }

            Delivery delivery = await producer.EnqueueAsync(
                new ProducerRecord(plan.Target, record.Key, record.Value)
                {
                    Partition = record.Partition.Partition,
                    Headers = record.Headers.ToArray(),
                    Timestamp = TimeOf(record.TimestampMs),
                }
            );
            pending.Add((partitions[record.Partition], record.Offset, record.TimestampMs, delivery));
            if (await expiry.FindAsync(TimeOf(record.TimestampMs)) is { } warning)
                Terminal.Warning($"offset {record.Offset} of {record.Partition}: {warning}");
        }
    }

    // The progress covers delivered records only.
    private async Task SaveAsync(Producer producer)
    {
        await producer.FlushAsync();
        KafkaException? failure = null;
        HashSet<PartitionCopy> progressed = [],
            stuck = [];
        foreach ((PartitionCopy partition, long offset, long timestampMs, Delivery delivery) in pending)
        {
            try
            {
                DeliveryReport report = await delivery;
                partition.End = report.Offset + 1;
                progressed.Add(partition);
                if (stuck.Contains(partition))
                    continue;
                partition.Next = offset + 1;
                Copied++;
                WarnIfRestamped(timestampMs, report);
            }
            catch (KafkaException e)
            {
                failure ??= new KafkaException(
                    e.Code,
                    $"offset {offset} of {partition.Source} was not copied, and the next call continues there: {e.Message}",
                    e
                );
                stuck.Add(partition);
            }
        }

        pending.Clear();
        await plan.SaveAsync(target, progressed);
        savedAt = session.Time.GetTimestamp();
        if (failure is not null)
            throw failure;
        await Guard.CheckTopicAsync();
    }

    private void WarnIfRestamped(long timestampMs, DeliveryReport report)
    {
        if (isRestamped || report.TimestampMs == timestampMs || TimeOf(timestampMs) is null)
            return;
        isRestamped = true;
        Terminal.Warning(
            $"the copies get new timestamps, because '{plan.Target}' has {CopyPlan.TimestampType}=LogAppendTime. To keep the timestamps, copy to a topic that has CreateTime"
        );
    }

    private async Task<IReadOnlyList<ConsumedRecord>> PollAsync(Consumer consumer, Producer producer)
    {
        try
        {
            return await consumer.PollAsync(PollTimeout, session.Cancellation);
        }
        catch (OffsetOutOfRangeException overtaken)
        {
            await SaveAsync(producer);
            PartitionCopy partition = partitions[overtaken.Partition];
            await Guard.LocateAsync([partition], isRunning: true);
            if (partition.Next <= overtaken.Offset)
                throw;
            consumer.Seek(partition.Source, partition.Next);
            return [];
        }
        catch (OperationCanceledException)
        {
            return [];
        }
    }

    /// <summary>Returns null, which lets the producer set the current time, for a timestamp that DateTimeOffset cannot represent.</summary>
    public static DateTimeOffset? TimeOf(long timestampMs) =>
        timestampMs >= 0 && timestampMs <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? DateTimeOffset.FromUnixTimeMilliseconds(timestampMs)
            : null;
}
