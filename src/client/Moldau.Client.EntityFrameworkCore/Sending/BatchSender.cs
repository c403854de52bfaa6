using Moldau.Client.Clusters;
using Moldau.Client.EntityFrameworkCore.Tables;
using Moldau.Client.Producing;
using Moldau.Client.Serialization;
using Moldau.Protocol;

namespace Moldau.Client.EntityFrameworkCore.Sending;

/// <summary>Commits the batches of one session in Kafka, and finds the rows that are refused. Any exception ends its use.</summary>
/// <param name="parts">The outbox.</param>
/// <param name="relayId">The id of the relay.</param>
/// <param name="token">The token of the last batch, which names the transactional id.</param>
internal sealed class BatchSender(OutboxParts parts, string relayId, Guid token) : IAsyncDisposable
{
    private readonly ProgressTopic progressTopic = new(parts.Client, relayId);
    private readonly Producer producer = new(
        parts.Client,
        parts.Kafka.ProducerOptions with
        {
            TransactionalId = SpareId.TransactionalIdOf(relayId, token),
            Acks = Acks.All,
            Idempotence = true,
            // The next session aborts what this one leaves open.
            CloseTimeout = TimeSpan.FromSeconds(1),
        }
    );

    private readonly HashSet<(string Topic, int? Partition)> awaited = [];
    private volatile List<Outgoing> sending = [];

    /// <summary>Excludes all earlier relays with this id, and ends their open transaction.</summary>
    public async Task FenceAsync(CancellationToken cancellation) =>
        await (await producer.BeginTransactionAsync(null, cancellation)).CommitAsync(cancellation);

    /// <summary>Commits the rows with the progress, or none of them.</summary>
    /// <returns>The errors of refused rows by their ids; none if the batch is committed.</returns>
    public async Task<Dictionary<long, string>> SendAsync(List<KafkaOutboxRecord> rows, Progress progress, CancellationToken cancellation)
    {
        sending = [];
        Dictionary<long, string> refused = [];
        await Task.WhenAll(rows.GroupBy(static row => (row.Topic, row.Partition)).Select(RefuseIfMissingAsync));
        List<Outgoing> records = new(rows.Count);
        foreach (KafkaOutboxRecord row in rows)
        {
            try
            {
                records.Add(new Outgoing(row.Id, await parts.Format.ToRecordAsync(row, cancellation)));
            }
            catch (SerializationException e)
            {
                refused[row.Id] = e.Message;
            }
        }

        await RefuseOfflineAsync(records, refused, cancellation);
        if (refused.Count > 0)
            return refused;
        sending = records;
        List<Delivery> deliveries = new(rows.Count);
        return await TryTransactionAsync(records, deliveries, progress, cancellation) is { } refusal
            ? await FindRefusedAsync(records, deliveries, refusal, cancellation)
            : refused;

        async Task RefuseIfMissingAsync(IGrouping<(string Topic, int? Partition), KafkaOutboxRecord> alike)
        {
            if (await FindAbsenceAsync(alike.Key.Topic, alike.Key.Partition, cancellation) is not { } absence)
                return;
            lock (refused)
            {
                foreach (KafkaOutboxRecord row in alike)
                    refused[row.Id] = absence;
            }
        }
    }

    /// <summary>Gives up a slow batch that waits for a partition, so that the next session parks the rows of that partition. Thread-safe.</summary>
    /// <exception cref="BatchBlockedException">The batch waits for a partition.</exception>
    public void ThrowIfBlocked()
    {
        if (sending.Select(each => KnownOffline(each.Record)).FirstOrDefault(static error => error is not null) is { } offline)
            throw new BatchBlockedException(offline);
        if (producer.RetriedFailure is { Code: ErrorCode.ConcurrentTransactions })
            throw new BatchBlockedException("the last transaction has not ended, as when one of its partitions takes no writes");
    }

    public ValueTask DisposeAsync() => producer.DisposeAsync();

    private static bool RefusesTopic(ErrorCode code) => code is ErrorCode.TopicAuthorizationFailed or ErrorCode.InvalidTopicException;

    private static bool Refuses(ErrorCode code) =>
        RefusesTopic(code) || OutcomeRules.RefusesRecords(code) || code is ErrorCode.InvalidTimestamp or ErrorCode.PolicyViolation;

    // Before the transaction, which cannot end while one of its partitions is offline. The client's metadata may be stale.
    private async Task RefuseOfflineAsync(List<Outgoing> records, Dictionary<long, string> refused, CancellationToken cancellation)
    {
        foreach (var suspects in records.Where(each => KnownOffline(each.Record) is not null).GroupBy(static each => each.Record.Topic))
        {
            TopicMetadata topic = (await parts.Client.Admin.Topics.DescribeAsync([suspects.Key], cancellation))[0];
            foreach (Outgoing each in suspects)
            {
                if (FindOffline(topic, each.Record) is { } error)
                    refused[each.Id] = error;
            }
        }
    }

    private string? KnownOffline(ProducerRecord record) => FindOffline(parts.Client.Snapshot.Topic(record.Topic), record);

    private string? FindOffline(TopicMetadata? topic, ProducerRecord record)
    {
        if (topic is null || topic.Partitions.All(static each => each.LeaderId >= 0))
            return null;
        // For a record without a key, the producer chooses a partition that has a leader.
        int number = record.Partition
            ?? parts.Kafka.ProducerOptions.Partitioner?.Choose(topic, record)
            ?? (
                record.Key.HasValue
                    ? Murmur2.Partition(record.Key.Span, topic.Partitions.Count)
                    : topic.Partitions.MaxBy(static each => each.LeaderId)!.Number
            );
        return topic.Partition(number) is { LeaderId: < 0 } ? Obstacles.Offline(topic.Name, number) : null;
    }

    // The producer would wait a minute for a missing topic, and all other keys with it.
    private async Task<string?> FindAbsenceAsync(string topic, int? partition, CancellationToken cancellation)
    {
        if (new NeededMetadata(topic, partition).In(parts.Client.Snapshot) is not null)
            return null;
        bool isFirst;
        lock (awaited)
            isFirst = awaited.Add((topic, partition));
        try
        {
            // Time for the brokers to create it.
            if (isFirst)
                await parts.Client.Cluster.TopicAsync(topic, mayCreate: true, parts.Options.LeaseTime / 2, cancellation);
        }
        catch (KafkaException)
        {
            // Only a broker's answer below tells a missing topic from an outage.
        }

        TopicMetadata found = (await parts.Client.Admin.Topics.DescribeAsync([topic], cancellation))[0];
        if (found.Error == ErrorCode.UnknownTopicOrPartition || RefusesTopic(found.Error))
            return KafkaException.Of(found.Error, $"topic '{topic}'", ApiKey.Metadata).Message;
        found.ThrowIfFailed();
        return partition >= found.Partitions.Count ? Obstacles.MissingPartition(topic, partition) : null;
    }

    // Without a progress, the transaction only tries the records, and is aborted. Returns the refusal that has aborted it, if any.
    private async Task<KafkaException?> TryTransactionAsync(
        List<Outgoing> records,
        List<Delivery> deliveries,
        Progress? progress,
        CancellationToken cancellation
    )
    {
        await using Transaction transaction = await producer.BeginTransactionAsync(null, cancellation);
        try
        {
            foreach (Outgoing each in records)
                deliveries.Add(await transaction.EnqueueAsync(each.Record, cancellation));
            if (progress is null)
                await deliveries[^1].AsTask().WaitAsync(cancellation);
            else
            {
                await transaction.EnqueueAsync(progressTopic.RecordOf(progress.Value), cancellation);
                await transaction.CommitAsync(cancellation);
            }

            return null;
        }
        catch (KafkaException e)
            when ((e is TransactionFailedException ? e.InnerException : e) is KafkaException cause && Refuses(cause.Code))
        {
            return cause;
        }
    }

    // A broker refuses whole record batches, so each suspect is tried alone.
    private async Task<Dictionary<long, string>> FindRefusedAsync(
        List<Outgoing> records,
        List<Delivery> deliveries,
        KafkaException refusal,
        CancellationToken cancellation
    )
    {
        List<Outgoing> suspects = [];
        for (int i = 0; i < deliveries.Count; i++)
        {
            if (deliveries[i].IsCompleted && deliveries[i].AsTask().Exception?.InnerException is KafkaException e && Refuses(e.Code))
                suspects.Add(records[i]);
        }

        // The producer itself may have refused the next record, or the coordinator a topic.
        suspects.AddRange(records.Skip(deliveries.Count).Take(1));
        if (RefusesTopic(refusal.Code))
            suspects = [.. records.DistinctBy(static each => each.Record.Topic)];
        Dictionary<long, string> refused = [];
        long began = parts.Time.GetTimestamp();
        foreach (Outgoing suspect in suspects)
        {
            if (await TryTransactionAsync([suspect], [], null, cancellation) is not { } error)
                continue;
            foreach (
                Outgoing each in RefusesTopic(error.Code) ? records.Where(each => each.Record.Topic == suspect.Record.Topic) : [suspect]
            )
                refused[each.Id] = error.Message;
            if (parts.Time.GetElapsedTime(began) > parts.Options.LeaseTime / 4)
                break;
        }

        return refused.Count > 0 ? refused : throw refusal;
    }

    private readonly record struct Outgoing(long Id, ProducerRecord Record);
}
