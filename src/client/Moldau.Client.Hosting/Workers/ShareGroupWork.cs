using Microsoft.Extensions.Logging;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Sharing;

namespace Moldau.Client.Hosting.Workers;

/// <summary>
/// Connects a worker to a share group: acquires records when a handler has none, and acknowledges each of them. Records that wait for a retry
/// or the end of a pause stay locked, so that they do not use up their deliveries.
/// </summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
internal sealed class ShareGroupWork<TKey, TValue> : IWorkerGroup<TKey, TValue>
{
    private static readonly TimeSpan LongestPoll = TimeSpan.FromSeconds(1);

    private readonly WorkerSettings settings;
    private readonly WorkDispatcher dispatcher;
    private readonly ILogger logger;
    private readonly ShareConsumer consumer;
    private readonly TimeSpan pollTime;
    private readonly ShareGroupAdmin admin;
    private readonly string groupId;
    private bool isPrepared;

    public ShareGroupWork(
        WorkerSettings settings,
        ShareConsumerOptions options,
        KafkaSource source,
        WorkDispatcher dispatcher,
        ILogger logger
    )
    {
        (this.settings, this.dispatcher, this.logger) = (settings, dispatcher, logger);
        pollTime = options.PollIntervalMax / 2 < LongestPoll ? options.PollIntervalMax / 2 : LongestPoll;
        // It never subscribes, and so sends no requests.
        Reader = new Consumer<TKey, TValue>(
            source.Client,
            new ConsumerOptions { GroupId = settings.Group, AutoCommit = false },
            settings.ChangeSerdes(source.Serdes)
        );
        consumer = new ShareConsumer(source.Client, options);
        admin = source.Client.Admin.ShareGroups;
        groupId = options.GroupId;
    }

    public Consumer<TKey, TValue> Reader { get; }

    public string? PauseReason => null;

    public string? Stall => consumer.Stall;

    public bool IsMember => consumer.IsMember;

    public void Subscribe(CancellationToken hurry) => consumer.Subscribe(settings.Topics);

    public async Task PollAsync(CancellationToken hurry)
    {
        if (!isPrepared)
            await PrepareAsync(hurry);
        // Another member would fail in the same way, and each delivery counts. A probe that hangs does not keep the records for good.
        if (dispatcher.IsBetweenProbes || settings.IsSwitchedOff)
            consumer.KeepLocks();
        dispatcher.Cancel(slot => slot.Items.Exists(item => !item.IsDone && !slot.HasSucceeded && IsWithdrawn(item)));
        try
        {
            if (dispatcher.NeedsRecords)
                dispatcher.AddShared(await consumer.PollAsync(pollTime, hurry));
            else
                await consumer.IdleAsync(pollTime, hurry);
        }
        catch (CorruptRecordsException e)
        {
            // The consumer has released the records.
            logger.RecordsDamaged(e.Partition, e.Offset, e.Message);
        }
    }

    public ValueTask<ConsumedRecord<TKey, TValue>> DeserializeAsync(in ConsumedRecord record, CancellationToken cancellation) =>
        Reader.DeserializeAsync(record, cancellation);

    public void Wake() => consumer.Wake();

    public bool IsWithdrawn(WorkItem<ConsumedRecord> item) => !consumer.Holds((SharedRecord)item.Delivery!);

    public int EarlierDeliveries(WorkItem<ConsumedRecord> item) => ((SharedRecord)item.Delivery!).DeliveryCount - 1;

    public void Postpone(WorkItem<ConsumedRecord> item, TimeSpan delay) => consumer.Postpone((SharedRecord)item.Delivery!, delay);

    public void Accept(WorkSlot slot)
    {
        foreach (WorkItem<ConsumedRecord> item in slot.Items)
        {
            if (!item.IsDone)
                consumer.AcknowledgeConcurrently((SharedRecord)item.Delivery!, Acknowledgement.Accept);
        }
    }

    public Task GiveUpAsync(WorkItem<ConsumedRecord> item, Exception failure, bool isPermanent, CancellationToken cancellation)
    {
        var record = (SharedRecord)item.Delivery!;
        consumer.AcknowledgeConcurrently(
            record,
            isPermanent ? Acknowledgement.Reject : Acknowledgement.Release,
            FailureHeaders.ReasonOf(failure)
        );
        if (isPermanent)
        {
            WorkerCounters.DeadLetter(settings.Group, record.Partition.Topic, failure);
            logger.RecordRejected(failure, record.Partition, record.Offset, settings.Group);
        }
        else
        {
            WorkerCounters.Retry(settings.Group, record.Partition.Topic, failure);
            logger.RecordReleased(failure, record.Partition, record.Offset, record.DeliveryCount, settings.Group);
        }

        return Task.CompletedTask;
    }

    public async Task CloseAsync()
    {
        await consumer.CloseAsync(CancellationToken.None);
        await Reader.CloseAsync(CancellationToken.None);
    }

    // Before the first record, which the group would drop if it failed.
    private async Task PrepareAsync(CancellationToken hurry)
    {
        try
        {
            if (settings.DeadLetterTopic is { } topic)
                await admin.SetDeadLetterTopicAsync(groupId, topic, hurry);
            isPrepared = true;
        }
        catch (KafkaException e) when (!e.IsRetriable)
        {
            throw new KafkaException(
                e.Code,
                $"the worker cannot give share group '{groupId}' the dead letter topic '{settings.DeadLetterTopic}': {e.Message}",
                e
            );
        }
    }
}
