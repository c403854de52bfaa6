using Moldau.Broker.Coordination.Runtime;
using Moldau.Broker.Peers;
using Moldau.Broker.Publishing;
using Moldau.Client;
using Moldau.Coordinators.Runtime;
using Moldau.Coordinators.Transactions;
using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Coordination.Transactions;

/// <summary>Sends the markers of the transaction coordinator to the leaders of the partitions (WriteTxnMarkers). Thread-safe.</summary>
internal sealed class MarkerSender(
    BrokerId self,
    MarkerWriter local,
    MetadataCache metadata,
    BrokerChannel brokers,
    RefusedRequests refused
) : RequestBatcher<WriteMarker, IReadOnlyList<ErrorCode>>, IShardQuestions
{
    public async Task<Outcome<TAnswer>> AskAsync<TAnswer>(ShardQuestion<TAnswer> question)
    {
        var marker = (WriteMarker)(object)question;
        IReadOnlyList<ErrorCode> errors = marker.Leader == self ? await WriteHereAsync(marker) : await AskLeaderAsync(marker);
        return new Outcome<TAnswer>(ErrorCode.None, (TAnswer)errors);
    }

    protected override async Task<IReadOnlyList<IReadOnlyList<ErrorCode>>> SendAsync(Route route, IReadOnlyList<WriteMarker> items)
    {
        WriteTxnMarkersResponse response = await brokers.SendAsync(route, ToRequest(items));
        var errors = new Dictionary<(long, string, int), ErrorCode>();
        foreach (WriteTxnMarkersResponse.WritableTxnMarkerResult marker in response.Markers)
        {
            foreach (WriteTxnMarkersResponse.WritableTxnMarkerTopicResult topic in marker.Topics)
            {
                foreach (WriteTxnMarkersResponse.WritableTxnMarkerPartitionResult partition in topic.Partitions)
                    errors[(marker.ProducerId, topic.Name, partition.PartitionIndex)] = (ErrorCode)partition.ErrorCode;
            }
        }

        if (errors.ContainsValue(ErrorCode.ClusterAuthorizationFailed))
            refused.Report(route.Broker, ErrorCode.ClusterAuthorizationFailed);
        return [.. items.Select(item => ErrorsOf(item, errors))];
    }

    private static ErrorCode[] ErrorsOf(WriteMarker item, Dictionary<(long, string, int), ErrorCode> errors) =>
        [
            .. item.Partitions.Select(partition =>
                errors.GetValueOrDefault((item.End.Producer, partition.Topic, partition.Partition), ErrorCode.UnknownServerError)
            ),
        ];

    private async Task<IReadOnlyList<ErrorCode>> WriteHereAsync(WriteMarker marker)
    {
        // All appends begin before the first wait, so that one flush covers them.
        Task<ErrorCode>[] writes = [.. marker.Partitions.Select(partition => local.WriteAsync(partition, marker.End))];
        var errors = new ErrorCode[writes.Length];
        for (int i = 0; i < writes.Length; i++)
            errors[i] = await writes[i];
        return errors;
    }

    private async Task<IReadOnlyList<ErrorCode>> AskLeaderAsync(WriteMarker marker)
    {
        var parts = new List<(int[] Indexes, Task<IReadOnlyList<ErrorCode>> Errors)>();
        foreach (IGrouping<long, int> lane in Enumerable.Range(0, marker.Partitions.Count).GroupBy(i => LaneOf(marker.Partitions[i])))
        {
            WriteMarker part = marker with { Partitions = [.. lane.Select(i => marker.Partitions[i])] };
            parts.Add(([.. lane], AskInLaneAsync(lane.Key, part)));
        }

        var errors = new ErrorCode[marker.Partitions.Count];
        foreach ((int[] indexes, Task<IReadOnlyList<ErrorCode>> asked) in parts)
        {
            IReadOnlyList<ErrorCode> answers = await asked;
            for (int i = 0; i < indexes.Length; i++)
                errors[indexes[i]] = answers[i];
        }

        return errors;
    }

    // Never fails, so that all lanes have answered before a marker is repeated: a late one could end the next transaction.
    private async Task<IReadOnlyList<ErrorCode>> AskInLaneAsync(long lane, WriteMarker marker)
    {
        try
        {
            return await AskAsync(marker.Leader, lane, marker);
        }
        catch (KafkaException unreachable)
        {
            refused.Report(marker.Leader, unreachable.Message);
            return [.. marker.Partitions.Select(static _ => ErrorCode.NetworkException)];
        }
    }

    // A marker waits for the disks of the replicas, so partitions with the same ones and the same ISR are slow together, and may
    // share requests. A lane for each partition would need a connection for each. Offsets also wait for the loop of their shard.
    private long LaneOf(TopicPartition partition)
    {
        if (metadata.Image.Topics.Find(partition.Topic)?.Partition(partition.Partition) is not { } replicas)
            return 0;
        long lane = partition.Topic == TopicNames.ConsumerOffsets ? 1 + partition.Partition : 0;
        foreach (int replica in replicas.Replicas)
            lane += HashCode.Combine(replica, replicas.DirectoryOf(replica), replicas.Isr.Contains(replica));
        return lane;
    }

    private static WriteTxnMarkersRequest ToRequest(IReadOnlyList<WriteMarker> items)
    {
        var request = new WriteTxnMarkersRequest();
        foreach (WriteMarker item in items)
        {
            WriteTxnMarkersRequest.WritableTxnMarker marker = request.Markers.Add();
            marker.ProducerId = item.End.Producer;
            marker.ProducerEpoch = item.End.Epoch;
            marker.TransactionResult = item.End.IsCommitted;
            marker.CoordinatorEpoch = item.End.CoordinatorEpoch;
            marker.TransactionVersion = (sbyte)item.End.Version;
            foreach (IGrouping<string, int> topic in item.Partitions.GroupBy(static each => each.Topic, static each => each.Partition))
                marker.Topics.Add(new() { Name = topic.Key, PartitionIndexes = [.. topic] });
        }

        return request;
    }
}
