using Moldau.Broker.Partitions;
using Moldau.Broker.Replication;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>
/// Answers a Fetch with replica id -3, which reads any replica up to its log end, as in Apache Kafka. Brokers use it to compare and repair
/// their logs. It does not wait, has no session and ignores the current leader epoch. The answer has the leader epoch that the replica
/// knows, and names a current leader only if the replica itself leads.
/// </summary>
internal sealed class AnyReplicaFetch(StoredReplicas replicas, int nodeId)
{
    private const short FirstVersionWithEpochs = 12,
        FirstVersionWithTopicIds = 13;

    /// <summary>Returns whether a request has this replica id, and its sender may act as a broker. Others are served as consumers.</summary>
    public static bool Serves(FetchRequest request, Access access) =>
        ReplicaReader.IsRead(request)
        && (!access.IsRestricted || access.Check(ApiKey.Fetch, ResourceType.Cluster, Access.ClusterName) == ErrorCode.None);

    /// <summary>Fills the response, and returns the number of record bytes in it.</summary>
    public async Task<long> AnswerAsync(FetchRequest request, short version, FetchResponse response)
    {
        Func<Uuid, string?> nameOf = replicas.NamesOfTopics();
        int maxBytes = Math.Clamp(request.MaxBytes, 0, ReplicaReader.ResponseBytesMax);
        long bytes = 0;
        foreach (FetchRequest.FetchTopic topic in request.Topics)
        {
            FetchResponse.FetchableTopicResponse answer = response.Responses.Add();
            (answer.Topic, answer.TopicId) = (topic.Topic, topic.TopicId);
            bool byId = version >= FirstVersionWithTopicIds;
            (string? name, Uuid id) = byId ? (nameOf(topic.TopicId), topic.TopicId) : (topic.Topic, replicas.IdOf(topic.Topic));
            foreach (FetchRequest.FetchPartition asked in topic.Partitions)
            {
                var read = new ReplicaRecords(byId ? ErrorCode.UnknownTopicId : ErrorCode.UnknownTopicOrPartition);
                if (name is not null && id != Uuid.Zero)
                {
                    int room = (int)Math.Max(0, Math.Min(asked.PartitionMaxBytes, maxBytes - bytes));
                    var partition = new TopicPartition(name, asked.Partition);
                    var range = new ReplicaRange(partition, id, asked.FetchOffset, asked.LastFetchedEpoch, room);
                    read = await replicas.ReadAsync(range, atLeastOneBatch: bytes == 0);
                }

                read = read with { IsUncompared = replicas.IsUncompared(id, asked.Partition) };
                Fill(answer.Partitions.Add(), asked.Partition, read, version);
                bytes += read.Records.Length;
            }
        }

        return bytes;
    }

    private void Fill(FetchResponse.PartitionData partition, int index, in ReplicaRecords read, short version)
    {
        partition.PartitionIndex = index;
        partition.ErrorCode = (short)read.Error;
        partition.HighWatermark = read.HighWatermark;
        partition.LogStartOffset = read.LogStart;
        // Brokers do not need the last stable offset here, so the field has one of two other offsets. With an error, Kafka sends -1.
        partition.LastStableOffset = read.Error == ErrorCode.None ? read.LeaderEnd ?? -1 : read.DamageEnd;
        partition.Records = new RecordBytes(read.Records);
        partition.AbortedTransactions = null;
        if (read.Divergence is { } end)
            (partition.DivergingEpoch.Epoch, partition.DivergingEpoch.EndOffset) = (end.Epoch, end.StartOffset);
        if (version < FirstVersionWithEpochs)
            return;
        partition.IsUncompared = read.IsUncompared is true;
        partition.InSyncSince = read.InSyncSince;
        partition.StartEpoch = read.StartEpoch >= 0 ? read.StartEpoch : null;
        if ((read.LeadsIn ?? read.FollowsIn) is { } epoch)
            (partition.CurrentLeader.LeaderId, partition.CurrentLeader.LeaderEpoch) = (read.LeadsIn is null ? -1 : nodeId, epoch);
    }
}
