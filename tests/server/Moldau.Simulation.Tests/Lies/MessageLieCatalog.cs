using System.Buffers.Binary;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Simulation.Tests.Lies;

/// <summary>Messages with the effects that bugs in a cluster would have.</summary>
internal static class MessageLieCatalog
{
    private const int LeaderEpochPosition = 12; // in a batch, behind its base offset and length; no checksum covers it

    /// <summary>Voters of the metadata quorum vote for whoever asks.</summary>
    public static MessageLie GrantedVotes() =>
        new(ApiKey.Vote)
        {
            Answered = static (_, response) =>
            {
                foreach (var topic in ((VoteResponse)response).Topics)
                {
                    foreach (var partition in topic.Partitions)
                        partition.VoteGranted = partition.ErrorCode == 0;
                }
            },
        };

    /// <summary>Followers take everything that they have for committed: of the metadata log, or of the partitions.</summary>
    public static MessageLie EarlyHighWatermarks(bool ofMetadata) =>
        Fetched(ofMetadata, static partition =>
            partition.HighWatermark = partition.HighWatermark < 0 ? partition.HighWatermark : long.MaxValue / 2
        );

    /// <summary>Followers are not told where their logs diverge from the leader's.</summary>
    public static MessageLie IgnoredDivergence(bool ofMetadata) =>
        Fetched(ofMetadata, static partition => partition.DivergingEpoch = new());

    /// <summary>Followers write another leader epoch into their logs.</summary>
    public static MessageLie OtherEpochs() => Fetched(ofMetadata: false, static partition =>
        {
            if (partition.Records.Length == 0)
                return;
            byte[] records = partition.Records.ToMemory().ToArray();
            BinaryPrimitives.WriteInt32BigEndian(records.AsSpan(LeaderEpochPosition), 0);
            partition.Records = new RecordBytes(records);
        });

    /// <summary>The second half of the records that a node sends reads as zeros.</summary>
    public static MessageLie DamagedRecords() =>
        new(ApiKey.Fetch)
        {
            Answered = static (_, response) =>
            {
                foreach (var partition in ((FetchResponse)response).Responses.SelectMany(static topic => topic.Partitions))
                {
                    byte[] records = partition.Records.ToMemory().ToArray();
                    records.AsSpan(records.Length / 2).Clear();
                    partition.Records = new RecordBytes(records);
                }
            },
        };

    /// <summary>A search by time begins a second too late.</summary>
    public static MessageLie LateSearches() =>
        new(ApiKey.ListOffsets)
        {
            Asked = static request =>
            {
                foreach (var partition in ((ListOffsetsRequest)request).Topics.SelectMany(static topic => topic.Partitions))
                    partition.Timestamp += partition.Timestamp < 0 ? 0 : 1000;
            },
        };

    /// <summary>The controller gives the same producer ids to several brokers.</summary>
    public static MessageLie SharedProducerIds() =>
        new(ApiKey.AllocateProducerIds) { Answered = static (_, response) => ((AllocateProducerIdsResponse)response).ProducerIdStart = 0 };

    /// <summary>Leaders acknowledge what no other replica has.</summary>
    public static MessageLie EarlyAcknowledgements() =>
        new(ApiKey.Produce) { Asked = static request => ((ProduceRequest)request).Acks = 1 };

    /// <summary>Coordinators acknowledge the offsets that they refuse.</summary>
    public static MessageLie RefusedCommits() =>
        new(ApiKey.OffsetCommit)
        {
            Answered = static (_, response) =>
            {
                foreach (var topic in ((OffsetCommitResponse)response).Topics)
                {
                    foreach (var partition in topic.Partitions)
                        partition.ErrorCode = 0;
                }
            },
        };

    /// <summary>
    /// The controller never hears that a leader goes on without some of its replicas, and the leader believes that it does.
    /// </summary>
    public static MessageLie LostIsrChanges(int replicas) =>
        new(ApiKey.AlterPartition)
        {
            Asked = request =>
            {
                // Refused, as from a leader that has been replaced.
                foreach (var partition in Partitions(request).Where(partition => partition.NewIsrWithEpochs.Count < replicas))
                    partition.LeaderEpoch--;
            },
            Answered = (request, response) =>
            {
                foreach (var topic in ((AlterPartitionResponse)response).Topics)
                {
                    foreach (var answer in topic.Partitions)
                    {
                        var asked = ((AlterPartitionRequest)request)
                            .Topics.First(each => each.TopicId == topic.TopicId)
                            .Partitions.First(each => each.PartitionIndex == answer.PartitionIndex);
                        if (asked.NewIsrWithEpochs.Count >= replicas || answer.ErrorCode != (short)ErrorCode.FencedLeaderEpoch)
                            continue;
                        (answer.ErrorCode, answer.LeaderEpoch, answer.PartitionEpoch) = (0, asked.LeaderEpoch + 1, asked.PartitionEpoch);
                        answer.Isr = [.. asked.NewIsrWithEpochs.Select(static broker => broker.BrokerId)];
                    }
                }
            },
        };

    private static IEnumerable<AlterPartitionRequest.PartitionData> Partitions(IRequest request) =>
        ((AlterPartitionRequest)request).Topics.SelectMany(static topic => topic.Partitions);

    private static MessageLie Fetched(bool ofMetadata, Action<FetchResponse.PartitionData> change) =>
        new(ApiKey.Fetch)
        {
            Answered = (request, response) =>
            {
                var fetch = (FetchRequest)request;
                if (fetch.ReplicaId < 0 && fetch.ReplicaState is not { ReplicaId: >= 0 })
                    return;
                foreach (var topic in ((FetchResponse)response).Responses)
                {
                    if (topic.TopicId == Uuid.ClusterMetadata != ofMetadata)
                        continue;
                    foreach (var partition in topic.Partitions)
                        change(partition);
                }
            },
        };
}
