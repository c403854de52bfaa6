using Moldau.Broker.Partitions;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Storage.Epochs;

namespace Moldau.Broker.Replication;

/// <summary>
/// Reads the replicas on another broker up to their log ends, be they leaders or not, with Fetch and replica id -3. The broker may be one of
/// Apache Kafka. Used by one loop; <see cref="CloseAsync"/> may be called by any thread.
/// </summary>
internal sealed class ReplicaReader(LeaderConnection connection)
{
    /// <summary>The maximum size of the records in a response, unless its first batch is larger. They pass through memory.</summary>
    public const int ResponseBytesMax = 8 * 1024 * 1024;

    // Later versions have the replica id in another field, and nothing else that is needed here.
    private const short HighestVersion = 14;

    /// <summary>Gets the node id of the broker.</summary>
    public BrokerId Broker => connection.Id;

    /// <summary>Returns whether a request of any version has <see cref="SpecialReplicaId.AnyReplica"/>.</summary>
    public static bool IsRead(FetchRequest request) =>
        request.ReplicaId == SpecialReplicaId.AnyReplica || request.ReplicaState.ReplicaId == SpecialReplicaId.AnyReplica;

    /// <summary>Reads one replica. The first batch is returned even if it is larger than requested.</summary>
    /// <exception cref="KafkaException">The broker cannot be reached, or the connection was lost.</exception>
    public async Task<ReplicaRecords> ReadAsync(ReplicaRange range) => (await ReadAsync([range]))[0];

    /// <summary>
    /// Reads replicas of different partitions with one request, and returns the results in the same order. Once one of them has records, a
    /// later one may have none for lack of room.
    /// </summary>
    /// <exception cref="KafkaException">The broker cannot be reached, or the connection was lost.</exception>
    public async Task<ReplicaRecords[]> ReadAsync(IReadOnlyList<ReplicaRange> ranges)
    {
        FetchResponse response = await connection.AskAsync(RequestFor(ranges), HighestVersion);
        // Before version 13, responses have the names of topics instead of their ids.
        Dictionary<(Uuid, string, int), ReplicaRecords> found = [];
        foreach (FetchResponse.FetchableTopicResponse topic in response.Responses)
        {
            foreach (FetchResponse.PartitionData partition in topic.Partitions)
                found[(topic.TopicId, topic.Topic, partition.PartitionIndex)] = ResultOf(partition);
        }

        var missing = new ReplicaRecords(response.ErrorCode == 0 ? ErrorCode.UnknownServerError : (ErrorCode)response.ErrorCode);
        ReplicaRecords[] results =
        [
            .. ranges.Select(range =>
                found.TryGetValue((range.TopicId, "", range.Name.Partition), out ReplicaRecords byId)
                    ? byId
                    : found.GetValueOrDefault((Uuid.Zero, range.Name.Topic, range.Name.Partition), missing)
            ),
        ];
        bool hadRoom = Array.TrueForAll(results, static each => each.Records.IsEmpty);
        return Array.ConvertAll(results, each => each with { HadRoom = hadRoom });
    }

    /// <summary>Reads replicas, and asks for each log start that an OFFSET_OUT_OF_RANGE lacks, as that of Apache Kafka does.</summary>
    /// <exception cref="KafkaException">The broker cannot be reached, or the connection was lost.</exception>
    public async Task<ReplicaRecords[]> ReadWithStartsAsync(IReadOnlyList<ReplicaRange> ranges)
    {
        ReplicaRecords[] results = await ReadAsync(ranges);
        int[] due = [.. Enumerable.Range(0, results.Length).Where(i => results[i] is { Error: ErrorCode.OffsetOutOfRange, LogStart: < 0 })];
        if (due.Length == 0)
            return results;
        ListOffsetsRequest request = OffsetQuestions.For(SpecialOffsets.Earliest, due.Select(i => (ranges[i].Name, -1)));
        request.ReplicaId = SpecialReplicaId.Debugging;
        Dictionary<TopicPartition, long> starts = OffsetQuestions.Found(await connection.AskAsync(request, short.MaxValue));
        foreach (int i in due)
            results[i] = starts.TryGetValue(ranges[i].Name, out long start)
                ? new(ErrorCode.OffsetOutOfRange, start)
                : new(ErrorCode.OffsetNotAvailable);
        return results;
    }

    /// <summary>Closes the connection for good. A read that is in flight fails.</summary>
    public Task CloseAsync() => connection.CloseAsync();

    private static FetchRequest RequestFor(IReadOnlyList<ReplicaRange> ranges)
    {
        var request = new FetchRequest
        {
            ReplicaId = SpecialReplicaId.AnyReplica,
            MaxBytes = ResponseBytesMax,
            SessionEpoch = -1,
        };
        FetchRequest.FetchTopic? topic = null;
        foreach (ReplicaRange range in ranges)
        {
            if (topic is null || topic.TopicId != range.TopicId)
            {
                topic = request.Topics.Add();
                (topic.Topic, topic.TopicId) = (range.Name.Topic, range.TopicId);
            }

            FetchRequest.FetchPartition asked = topic.Partitions.Add();
            (asked.Partition, asked.FetchOffset) = (range.Name.Partition, range.From);
            (asked.LastFetchedEpoch, asked.PartitionMaxBytes) = (Math.Max(-1, range.LastEpoch), range.MaxBytes);
        }

        return request;
    }

    private ReplicaRecords ResultOf(FetchResponse.PartitionData partition) =>
        new((ErrorCode)partition.ErrorCode, partition.LogStartOffset, partition.HighWatermark)
        {
            Records = partition.Records.Memory,
            DamageEnd = partition.ErrorCode == (short)ErrorCode.CorruptMessage ? partition.LastStableOffset : -1,
            LeaderEnd = partition is { ErrorCode: 0, CurrentLeader.LeaderId: >= 0, LastStableOffset: >= 0 and var logEnd } ? logEnd : null,
            Divergence = partition.DivergingEpoch is { EndOffset: >= 0 } end ? new EpochStart((LeaderEpoch)end.Epoch, end.EndOffset) : null,
            LeadsIn = partition.CurrentLeader.LeaderId == Broker ? (LeaderEpoch)partition.CurrentLeader.LeaderEpoch : null,
            FollowsIn = partition.CurrentLeader is { LeaderId: < 0, LeaderEpoch: >= 0 and var known } ? (LeaderEpoch)known : null,
            IsUncompared = partition.IsUncompared,
            InSyncSince = partition.InSyncSince,
            StartEpoch = partition.StartEpoch ?? -1,
        };
}
