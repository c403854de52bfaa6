using Moldau.Broker.Coordination.Transactions;
using Moldau.Broker.Requests;
using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Handlers;

/// <summary>
/// WriteTxnMarkers (key 27, v1-2): writes the end of transactions to partitions. Transaction coordinators send it, and administrators who
/// abort a hanging transaction.
/// </summary>
/// <remarks>
/// v2 the version of the transaction, by which late markers are recognised (KIP-1228). Errors by partition: UNKNOWN_TOPIC_OR_PARTITION,
/// NOT_LEADER_OR_FOLLOWER, NOT_ENOUGH_REPLICAS, NOT_ENOUGH_REPLICAS_AFTER_APPEND, REQUEST_TIMED_OUT, KAFKA_STORAGE_ERROR,
/// INVALID_PRODUCER_EPOCH, TRANSACTION_COORDINATOR_FENCED, POLICY_VIOLATION (a transaction that a mirror has copied).
/// </remarks>
internal sealed class WriteTxnMarkersHandler(MarkerWriter markers)
    : ApiHandler<WriteTxnMarkersRequest, WriteTxnMarkersResponse>(ApiKey.WriteTxnMarkers, 1, 2)
{
    protected internal override async ValueTask HandleAsync(Context context)
    {
        // All appends begin before the first wait, so that one flush covers them.
        List<(TopicPartition Partition, TransactionEnd End, Task<ErrorCode> Error)> writes =
        [
            .. MarkersOf(context.Request)
                .Select(marker => (marker.Partition, marker.End, markers.WriteAsync(marker.Partition, marker.End))),
        ];
        var outcomes = new List<(TopicPartition, TransactionEnd, ErrorCode)>(writes.Count);
        foreach ((TopicPartition partition, TransactionEnd end, Task<ErrorCode> error) in writes)
            outcomes.Add((partition, end, await error));
        Fill(context.Response, outcomes);
    }

    // The response has errors of partitions only.
    internal override void Refuse(RequestContext context, ErrorCode error)
    {
        var refused = (Context)context;
        Fill(refused.Response, MarkersOf(refused.Request).Select(marker => (marker.Partition, marker.End, error)));
    }

    private static IEnumerable<(TopicPartition Partition, TransactionEnd End)> MarkersOf(WriteTxnMarkersRequest request)
    {
        foreach (WriteTxnMarkersRequest.WritableTxnMarker marker in request.Markers)
        {
            var end = new TransactionEnd(
                new ProducerId(marker.ProducerId),
                marker.ProducerEpoch,
                marker.CoordinatorEpoch,
                marker.TransactionResult,
                marker.TransactionVersion
            );
            foreach (WriteTxnMarkersRequest.WritableTxnMarkerTopic topic in marker.Topics)
            {
                foreach (int partition in topic.PartitionIndexes)
                    yield return (new TopicPartition(topic.Name, partition), end);
            }
        }
    }

    private static void Fill(
        WriteTxnMarkersResponse response,
        IEnumerable<(TopicPartition Partition, TransactionEnd End, ErrorCode Error)> outcomes
    )
    {
        foreach (var producer in outcomes.GroupBy(static outcome => outcome.End.Producer))
        {
            WriteTxnMarkersResponse.WritableTxnMarkerResult result = response.Markers.Add();
            result.ProducerId = producer.Key;
            foreach (var topic in producer.GroupBy(static outcome => outcome.Partition.Topic, StringComparer.Ordinal))
            {
                WriteTxnMarkersResponse.WritableTxnMarkerTopicResult entry = result.Topics.Add();
                entry.Name = topic.Key;
                foreach ((TopicPartition partition, _, ErrorCode error) in topic)
                {
                    WriteTxnMarkersResponse.WritableTxnMarkerPartitionResult written = entry.Partitions.Add();
                    (written.PartitionIndex, written.ErrorCode) = (partition.Partition, (short)error);
                }
            }
        }
    }
}
