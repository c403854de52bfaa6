using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;

namespace Moldau.Web.Records;

/// <summary>Represents the place of a batch in a log, and in a transaction.</summary>
/// <param name="First">The first offset.</param>
/// <param name="Last">The last offset.</param>
/// <param name="Producer">The producer id of its transaction; -1 if it belongs to none.</param>
/// <param name="Marker">How it ends the transaction; null if it has records.</param>
internal readonly record struct BatchOutline(long First, long Last, long Producer, ControlRecordType? Marker);

/// <summary>Reads the headers of batches and the markers of transactions, which a consumer does not show.</summary>
internal sealed class BatchOutlineReader(IClusterAccess cluster)
{
    private const int FetchBytes = 256 * 1024;
    private const short LastVersionByName = 12;

    /// <summary>
    /// Returns the batches of one fetch, and the aborted transactions that the broker lists. None if the offset is not in the log.
    /// </summary>
    /// <exception cref="KafkaException">The partition cannot be read.</exception>
    public async Task<(List<BatchOutline> Batches, List<(long Producer, long First)> Aborted)> ReadAsync(
        TopicPartition partition,
        long offset,
        IsolationLevel isolation
    )
    {
        FetchRequest request = Request(partition, offset, isolation);
        FetchResponse.PartitionData? data = null;
        Dictionary<TopicPartition, ErrorCode> errors = await new LeaderRequests(cluster.Client.Cluster).RunAsync(
            [partition],
            $"transactions of {partition}",
            cluster.Timeout,
            async (connection, _, token) =>
            {
                short version = connection.VersionOf(ApiKey.Fetch, LastVersionByName);
                FetchResponse response = await connection.SendAsync(request, version: version, cancellation: token);
                data = response.Responses.SelectMany(static topic => topic.Partitions).FirstOrDefault();
                return [(partition, (ErrorCode)(data?.ErrorCode ?? response.ErrorCode))];
            },
            cluster.Cancellation
        );
        if (errors[partition] is not (ErrorCode.None or ErrorCode.OffsetOutOfRange))
            throw KafkaException.Of(errors[partition], $"transactions of {partition}", ApiKey.Fetch);
        return data is null
            ? ([], [])
            : (
                Outline(data.Records.ToMemory()),
                [.. (data.AbortedTransactions ?? []).Select(static each => (each.ProducerId, each.FirstOffset))]
            );
    }

    private static FetchRequest Request(TopicPartition partition, long offset, IsolationLevel isolation)
    {
        var request = new FetchRequest { MaxBytes = FetchBytes, IsolationLevel = (sbyte)isolation };
        FetchRequest.FetchTopic topic = request.Topics.Add();
        topic.Topic = partition.Topic;
        FetchRequest.FetchPartition entry = topic.Partitions.Add();
        (entry.Partition, entry.FetchOffset, entry.PartitionMaxBytes) = (partition.Partition, offset, FetchBytes);
        return request;
    }

    private static List<BatchOutline> Outline(ReadOnlyMemory<byte> bytes)
    {
        List<BatchOutline> batches = [];
        while (RecordBatch.Probe(bytes.Span, out int size) == BatchScan.Batch)
        {
            RecordBatchHeader header = new(bytes.Span[..size]);
            ControlRecordType? marker = header.IsControl ? MarkerOf(bytes[..size]) : null;
            // Compaction can leave a control batch without its marker.
            bool counts = header.IsTransactional && header.IsControl == marker is not null;
            batches.Add(new BatchOutline(header.BaseOffset.Value, header.LastOffset.Value, counts ? header.ProducerId.Value : -1, marker));
            bytes = bytes[size..];
        }

        return batches;
    }

    private static ControlRecordType? MarkerOf(ReadOnlyMemory<byte> batch)
    {
        try
        {
            using RecordReader records = RecordReader.Open(batch);
            return records.MoveNext() ? records.Current.ControlType : null;
        }
        catch (RecordFormatException e)
        {
            throw new KafkaException(ErrorCode.CorruptMessage, $"the marker of a transaction is damaged: {e.Message}", e);
        }
    }
}
