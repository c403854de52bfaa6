using Microsoft.Extensions.Logging;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Serialization;
using Moldau.Protocol;

namespace Moldau.Client.Hosting.Workers;

/// <summary>Connects a worker to a consumer group: polls, commits what is done, and writes failed records to other topics.</summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
internal sealed class ConsumerGroupWork<TKey, TValue> : IWorkerGroup<TKey, TValue>
{
    /// <summary>The shortest time of a poll without records, if offsets are committed more often.</summary>
    private static readonly TimeSpan ShortestPoll = TimeSpan.FromMilliseconds(100);

    private readonly WorkerSettings settings;
    private readonly WorkDispatcher dispatcher;
    private readonly ILogger logger;
    private readonly TimeProvider time;
    private readonly TimeSpan commitInterval;
    private readonly Consumer consumer;
    private readonly FailedRecords failed;
    private readonly DamagedRecords damaged;
    private readonly KafkaClient client;
    private readonly IOffsetGuard? guard;
    private readonly RetryOwnership retries;
    private readonly CancellationTokenSource closing = new();

    // By the topic whose serializers they use for the retry topics.
    private readonly Dictionary<string, Consumer<TKey, TValue>> retryReaders = [];
    private long committedAt;

    public ConsumerGroupWork(
        WorkerSettings settings,
        ConsumerOptions options,
        KafkaSource source,
        WorkDispatcher dispatcher,
        ILogger logger
    )
    {
        (this.settings, this.dispatcher, this.logger) = (settings, dispatcher, logger);
        (client, time) = (source.Client, source.Client.Scheduler.Time);
        guard = settings.Guard?.Offsets;
        source.WarnOfOverruled(settings, options);
        commitInterval = options.AutoCommitInterval;
        string[] retryTopics = [.. settings.RetryTopics.Select(static stage => stage.Topic)];
        Reader = new Consumer<TKey, TValue>(
            source.Client,
            options with
            {
                AutoCommit = false,
                // Its default would follow AutoCommit.
                CommitStart = options.CommitStart,
                // Their records are committed in the original topic already, and would be lost if the worker began after them.
                TopicsFromStart = retryTopics,
                FirstInWork = dispatcher.Offsets.FirstOpen,
            },
            settings.ChangeSerdes(source.Serdes.WithCopies(settings.Topic, retryTopics))
        );
        consumer = Reader.Untyped;
        dispatcher.Follow(consumer.Lease!);
        foreach (string origin in settings.Topics.Concat(settings.FormerTopics))
        {
            SerdeSet serdes = settings.ChangeSerdes(source.Serdes.WithCopies(origin, retryTopics));
            retryReaders[origin] = new Consumer<TKey, TValue>(consumer, serdes.Get<TKey>(), serdes.Get<TValue>());
        }

        retries = new RetryOwnership(settings, options.GroupId!, logger);
        failed = new FailedRecords(source, settings, options.GroupId!, logger);
        damaged = new DamagedRecords(settings, failed, consumer, logger, source.Clock);
    }

    public Consumer<TKey, TValue> Reader { get; }

    public string? PauseReason => damaged.PauseReason;

    public string? Stall => consumer.Stall;

    public bool IsMember => consumer.Lease!.IsValid;

    public void Subscribe(CancellationToken hurry)
    {
        committedAt = time.GetTimestamp();
        _ = client.Scheduler.Start("former retry topics", () => retries.WatchAsync(client, closing.Token));
        consumer.Subscribe(settings.Subscription, new RebalanceDrain(settings, dispatcher, consumer, logger, time, hurry));
    }

    public async Task PollAsync(CancellationToken hurry)
    {
        foreach ((TopicPartition partition, long offset) in dispatcher.TakeRewound())
        {
            consumer.Seek(partition, offset);
            consumer.Resume(partition);
            guard?.Rewound(partition);
        }

        if (time.GetElapsedTime(committedAt) >= commitInterval || guard is { IsDue: true })
        {
            await CommitAsync(hurry);
            if (guard is not null)
                await guard.RewindLostAsync(dispatcher.Repeat, hurry);
            committedAt = time.GetTimestamp();
        }

        IReadOnlyList<ConsumedRecord> records = [];
        try
        {
            records = await consumer.PollAsync(commitInterval > ShortestPoll ? commitInterval : ShortestPoll, hurry);
        }
        catch (CorruptRecordsException e)
        {
            await damaged.HandleAsync(e, hurry);
        }

        damaged.EndPauseIfPassed();
        (List<TopicPartition> pause, List<TopicPartition> resume) = dispatcher.Add(retries.OwnOf(records));
        foreach (TopicPartition partition in pause)
            consumer.Pause(partition);
        foreach (TopicPartition partition in resume)
            consumer.Resume(partition);
    }

    public ValueTask<ConsumedRecord<TKey, TValue>> DeserializeAsync(in ConsumedRecord record, CancellationToken cancellation)
    {
        if (retries.OriginOf(record) is not { } origin)
            return Reader.DeserializeAsync(record, cancellation);
        if (retryReaders.TryGetValue(origin, out Consumer<TKey, TValue>? reader))
            return reader.DeserializeAsync(record, cancellation);
        // No other member of the group gets the record, so that it cannot be left to its own worker.
        throw SerializationException.ForReading(
            new SerializationContext(record.Partition.Topic, RecordPart.Value),
            record.Partition,
            record.Offset,
            record.Value,
            typeof(TValue),
            new InvalidOperationException($"it has failed in topic '{origin}', which this worker does not read"),
            $"Give each worker of the group its own retry topic. If this worker has read '{origin}' before, add AdoptRetries(topic: \"{origin}\")"
        );
    }

    public void Wake() => consumer.Wake();

    // The dispatcher starts no record without the lease, and cancels those in work at its end.
    public bool IsWithdrawn(WorkItem<ConsumedRecord> item) => false;

    public void Accept(WorkSlot slot)
    {
        // The next commit covers the records.
    }

    public async Task GiveUpAsync(WorkItem<ConsumedRecord> item, Exception failure, bool isPermanent, CancellationToken cancellation)
    {
        if (await failed.WriteAsync(item, failure, isPermanent, cancellation) is not { } topic)
            throw new WorkerStoppedException(settings.Group, item.Partition.Name, item.Offset, failure);
        if (topic == settings.DeadLetterTopic)
            WorkerCounters.DeadLetter(settings.Group, item.Partition.Name.Topic, failure);
        else
            WorkerCounters.Retry(settings.Group, item.Partition.Name.Topic, failure);
        logger.RecordGivenUp(failure, item.Partition.Name, item.Offset, topic);
    }

    // Calls the rebalance listener, which waits for handlers that are still busy, and commits what is done.
    public Task CloseAsync()
    {
        closing.Cancel();
        return consumer.CloseAsync(CancellationToken.None);
    }

    private async Task CommitAsync(CancellationToken hurry)
    {
        HashSet<TopicPartition> assigned = [.. consumer.Assignment];
        List<CommittedOffset> offsets = dispatcher.Offsets.Uncommitted(null, partition =>
            assigned.Contains(partition) ? consumer.Position(partition) : null
        );
        if (guard is not null)
            offsets = await guard.MarkAsync(offsets, consumer.Start!, hurry);
        if (offsets.Count == 0)
            return;
        try
        {
            await consumer.CommitAsync(offsets, hurry);
            dispatcher.Offsets.Committed(offsets);
        }
        catch (KafkaException e) when (e.IsRetriable || OffsetCommitter.IsRebalance(e.Code))
        {
            logger.CommitFailed(settings.Group, e.Message);
        }
    }
}
