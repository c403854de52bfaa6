using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Control;

/// <summary>Handles AssignReplicasToDirs (KIP-858).</summary>
internal sealed class DirectoryControl(ControllerState state, ClusterControl cluster, PartitionControl partitions)
{
    /// <summary>
    /// Handles AssignReplicasToDirs (key 73), with which a broker reports the log directories of its replicas. If a log was moved from a
    /// directory that the broker no longer has, a Moldau broker first reports <see cref="Uuid.UnassignedDirectory"/>: the replica is not
    /// lost.
    /// </summary>
    /// <remarks>
    /// Errors: UNSUPPORTED_VERSION below metadata.version 3.7-IV2, STALE_BROKER_EPOCH; by partition: UNKNOWN_TOPIC_ID,
    /// UNKNOWN_TOPIC_OR_PARTITION, NOT_LEADER_OR_FOLLOWER, INELIGIBLE_REPLICA if the last replica in sync would be lost on request.
    /// </remarks>
    internal ControllerResult<AssignReplicasToDirsResponse> Assign(AssignReplicasToDirsRequest request)
    {
        ErrorCode error = state.MetadataVersion.SupportsDirectories
            ? cluster.CheckEpoch(request.BrokerId, request.BrokerEpoch)
            : ErrorCode.UnsupportedVersion;
        var response = new AssignReplicasToDirsResponse { ErrorCode = (short)error };
        if (error != ErrorCode.None)
            return ControllerResult<AssignReplicasToDirsResponse>.Of(response);

        BrokerRegistration broker = state.Cluster.Broker(request.BrokerId)!;
        var records = new List<MetadataRecord>();
        foreach (AssignReplicasToDirsRequest.DirectoryData directory in request.Directories)
        {
            var answer = new AssignReplicasToDirsResponse.DirectoryData { Id = directory.Id };
            response.Directories.Add(answer);
            foreach (AssignReplicasToDirsRequest.TopicData asked in directory.Topics)
            {
                var topicAnswer = new AssignReplicasToDirsResponse.TopicData { TopicId = asked.TopicId };
                answer.Topics.Add(topicAnswer);
                TopicImage? topic = state.Topics.Find(asked.TopicId);
                foreach (AssignReplicasToDirsRequest.PartitionData data in asked.Partitions)
                {
                    ErrorCode outcome = topic is null
                        ? ErrorCode.UnknownTopicId
                        : Assign(broker, topic, data.PartitionIndex, directory.Id, records);
                    topicAnswer.Partitions.Add(
                        new AssignReplicasToDirsResponse.PartitionData { PartitionIndex = data.PartitionIndex, ErrorCode = (short)outcome }
                    );
                }
            }
        }

        return new ControllerResult<AssignReplicasToDirsResponse>(records, response, false);
    }

    private ErrorCode Assign(BrokerRegistration broker, TopicImage topic, int number, Uuid directory, List<MetadataRecord> records)
    {
        if (topic.Partition(number) is not { } partition)
            return ErrorCode.UnknownTopicOrPartition;
        if (partition.DirectoryOf(broker.Id) is not { } before)
            return ErrorCode.NotLeaderOrFollower;
        // A broker suspends a replica in this way while its disk is full. The others in the ISR may have left it meanwhile.
        if (directory == Uuid.LostDirectory && partition.Replicas.Length > 1 && partition.Isr is [var last] && last == broker.Id)
            return ErrorCode.IneligibleReplica;

        // The broker has created the replica again because its directory is gone. Its log is empty, and must not replace those of other
        // replicas.
        bool isOnline = broker.HasOnlineDirectory(directory),
            isEmpty = isOnline && directory != Uuid.UnassignedDirectory && before != directory && !broker.HasOnlineDirectory(before);
        PartitionChangeBuilder change = partitions.BuilderFor(
            topic,
            number,
            partition,
            partitions.ElectionFor(topic.Name),
            moved: (broker.Id, directory),
            emptyReplica: isEmpty ? broker.Id : PartitionRegistration.NoLeader
        );

        // A replica in an offline directory is offline too.
        if (!isOnline)
            change.Isr = partition.Isr.Without(broker.Id);
        if (change.Build() is { } record)
            records.Add(record);
        return ErrorCode.None;
    }
}
