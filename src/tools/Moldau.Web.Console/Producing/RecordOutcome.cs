using Moldau.Client;
using Moldau.Client.Clusters;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Web.Visitors;

namespace Moldau.Web.Producing;

/// <summary>Represents what has become of a record.</summary>
/// <param name="Report">Where it was written.</param>
/// <param name="Failure">Why it was not written; null if it was.</param>
internal readonly record struct RecordOutcome(DeliveryReport Report, KafkaException? Failure)
{
    /// <summary>Writes records of one topic in their order, and waits until each is stored or refused.</summary>
    public static async Task<RecordOutcome[]> WriteAsync(Visitor visitor, IReadOnlyList<ProducerRecord> records)
    {
        var outcomes = new RecordOutcome[records.Count];
        Delivery[] deliveries = await EnqueueAsync(visitor, records, outcomes);
        for (int i = 0; i < outcomes.Length; i++)
        {
            try
            {
                if (outcomes[i].Failure is null)
                    outcomes[i] = new RecordOutcome(await deliveries[i].AsTask().WaitAsync(visitor.Cluster.Cancellation), null);
            }
            catch (KafkaException e)
            {
                outcomes[i] = new RecordOutcome(default, e);
            }
        }

        return outcomes;
    }

    // One after the other, so that the producer keeps no waiting call for each. What one record has waited for in vain, the others do not
    // wait for again.
    private static async Task<Delivery[]> EnqueueAsync(Visitor visitor, IReadOnlyList<ProducerRecord> records, RecordOutcome[] outcomes)
    {
        var deliveries = new Delivery[records.Count];
        KafkaException? ofAll = null;
        TopicMetadata? confirmed = null;
        for (int i = 0; i < records.Count; i++)
        {
            ProducerRecord record = records[i];
            outcomes[i] = new RecordOutcome(default, ofAll ?? MissingPartition(confirmed, record));
            try
            {
                if (outcomes[i].Failure is null)
                    deliveries[i] = await visitor.Producer.EnqueueAsync(record, visitor.Cluster.Cancellation);
            }
            catch (KafkaException e)
            {
                outcomes[i] = new RecordOutcome(default, e);
                if (visitor.Client.Snapshot.Topic(record.Topic) is var topic && MissingPartition(topic, record) is not null)
                    confirmed = topic;
                else if (e.Code != ErrorCode.MessageTooLarge)
                    ofAll = e;
            }
        }

        return deliveries;
    }

    private static KafkaException? MissingPartition(TopicMetadata? topic, ProducerRecord record) =>
        topic is { Error: ErrorCode.None } && record.Partition is { } number && topic.Partition(number) is null
            ? new KafkaException(ErrorCode.UnknownTopicOrPartition, $"topic '{topic.Name}' has no partition {number}")
            : null;
}
