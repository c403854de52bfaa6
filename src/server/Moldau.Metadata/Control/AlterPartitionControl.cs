using System.Collections.Immutable;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Control;

/// <summary>Handles AlterPartition.</summary>
internal sealed class AlterPartitionControl(
    ControllerState state,
    ClusterControl cluster,
    ConfigControl configs,
    PartitionControl partitions
)
{
    private readonly record struct IsrMember(int Broker, long Epoch);

    // The partitions whose new replicas were refused because their directories are not known, with the time of the first refusal.
    private readonly Dictionary<TopicIdPartition, long> unreported = [];

    /// <summary>
    /// Handles AlterPartition (key 56, KIP-497), with which a leader changes the ISR. Stale requests are recognized by their epochs.
    /// </summary>
    /// <remarks>
    /// Errors: STALE_BROKER_EPOCH for the request; by partition: UNKNOWN_TOPIC_ID, UNKNOWN_TOPIC_OR_PARTITION, FENCED_LEADER_EPOCH,
    /// NOT_CONTROLLER, INVALID_UPDATE_VERSION, INVALID_REQUEST, INELIGIBLE_REPLICA, NEW_LEADER_ELECTED.
    /// </remarks>
    internal ControllerResult<AlterPartitionResponse> Alter(ControllerContext context, AlterPartitionRequest request)
    {
        var response = new AlterPartitionResponse { ErrorCode = (short)cluster.CheckEpoch(request.BrokerId, request.BrokerEpoch) };
        var records = new List<MetadataRecord>();
        if (response.ErrorCode != 0)
            return ControllerResult<AlterPartitionResponse>.Of(response);
        foreach (AlterPartitionRequest.TopicData asked in request.Topics)
        {
            var answer = new AlterPartitionResponse.TopicData { TopicId = asked.TopicId };
            response.Topics.Add(answer);
            TopicImage? topic = state.Topics.Find(asked.TopicId);
            foreach (AlterPartitionRequest.PartitionData data in asked.Partitions)
            {
                var result = new AlterPartitionResponse.PartitionData { PartitionIndex = data.PartitionIndex };
                answer.Partitions.Add(result);
                result.ErrorCode = (short)(
                    topic is null ? ErrorCode.UnknownTopicId : Alter(request.BrokerId, topic, data, context, records, result)
                );
            }
        }

        return new ControllerResult<AlterPartitionResponse>(records, response, false);
    }

    private ErrorCode Alter(
        int leader,
        TopicImage topic,
        AlterPartitionRequest.PartitionData data,
        in ControllerContext context,
        List<MetadataRecord> records,
        AlterPartitionResponse.PartitionData result
    )
    {
        if (topic.Partition(data.PartitionIndex) is not { } partition)
            return ErrorCode.UnknownTopicOrPartition;
        ImmutableArray<IsrMember> members =
            context.ApiVersion >= 3
                ? [.. data.NewIsrWithEpochs.Select(member => new IsrMember(member.BrokerId, member.BrokerEpoch))]
                : [.. data.NewIsr.Select(broker => new IsrMember(broker, -1))];
        ImmutableArray<int> isr = [.. members.Select(member => member.Broker)];
        ErrorCode error = Check(leader, partition, data, isr, members);
        if (error == ErrorCode.IneligibleReplica)
            AskForDirectories(new TopicIdPartition(topic.Id, data.PartitionIndex), partition, isr, context.NowMs, records);
        if (error != ErrorCode.None)
            return error;
        if (
            isr.Any(member =>
                !partition.Isr.Contains(member) && state.Demotions.KeepsOut(partition, member, configs.DemotionMinIsr(topic.Name))
            )
        )
            return ErrorCode.IneligibleReplica;

        PartitionChangeBuilder change = partitions.BuilderFor(
            topic,
            data.PartitionIndex,
            partition,
            partitions.ElectionFor(topic.Name),
            (LeaderRecoveryState)data.LeaderRecoveryState
        );
        change.Isr = isr;
        if (change.Build() is { } record)
        {
            records.Add(record);
            var message = (PartitionChangeRecord)record.Message;
            partition = partition.Merge(message);

            // The change completed a reassignment that removed the requesting leader. It must fetch the new leader before it continues.
            if (message.Leader != leader && message.Leader != PartitionRegistration.NoLeaderChange)
                return ErrorCode.NewLeaderElected;
        }

        result.LeaderId = partition.Leader;
        result.LeaderEpoch = partition.LeaderEpoch;
        result.Isr = [.. partition.Isr];
        result.LeaderRecoveryState = (sbyte)partition.RecoveryState;
        result.PartitionEpoch = partition.PartitionEpoch;
        return ErrorCode.None;
    }

    private ErrorCode Check(
        int leader,
        PartitionRegistration partition,
        AlterPartitionRequest.PartitionData data,
        ImmutableArray<int> isr,
        ImmutableArray<IsrMember> members
    )
    {
        // An epoch that this controller does not know yet: there is a newer controller.
        if (data.LeaderEpoch > partition.LeaderEpoch || data.PartitionEpoch > partition.PartitionEpoch)
            return ErrorCode.NotController;
        if (data.LeaderEpoch < partition.LeaderEpoch)
            return ErrorCode.FencedLeaderEpoch;
        if (leader != partition.Leader)
            return ErrorCode.InvalidRequest;
        if (data.PartitionEpoch < partition.PartitionEpoch)
            return ErrorCode.InvalidUpdateVersion;
        if (!ReplicaLists.IsValidIsr(partition.Replicas, isr) || !isr.Contains(leader))
            return ErrorCode.InvalidRequest;
        if (data.LeaderRecoveryState is not (0 or 1))
            return ErrorCode.InvalidRequest;
        bool recovering = data.LeaderRecoveryState == (sbyte)LeaderRecoveryState.Recovering;
        if (recovering && (isr.Length > 1 || partition.RecoveryState == LeaderRecoveryState.Recovered))
            return ErrorCode.InvalidRequest;

        // A replica that has restarted since its last fetch may have lost records, and may no longer be in sync.
        bool eligible = members.All(member =>
            state.Cluster.Broker(member.Broker) is { IsActive: true } broker
            && (member.Epoch == -1 || member.Epoch == broker.Epoch)
            && MayBeInSync(partition, broker)
        );
        return eligible ? ErrorCode.None : ErrorCode.IneligibleReplica;
    }

    /// <summary>
    /// Repeats the directories of a partition if a new replica has not been assigned to one for a while. Apache Kafka's brokers do not
    /// report the directory of a replica that a reassignment has added until a record of the partition has directories.
    /// </summary>
    private void AskForDirectories(
        TopicIdPartition id,
        PartitionRegistration partition,
        ImmutableArray<int> isr,
        long nowMs,
        List<MetadataRecord> records
    )
    {
        if (!isr.Any(replica => !partition.Isr.Contains(replica) && partition.DirectoryOf(replica) == Uuid.UnassignedDirectory))
            return;
        if (unreported.Count >= Limits.UnreportedDirectories)
            unreported.Clear();
        if (unreported.TryAdd(id, nowMs) || nowMs - unreported[id] < Limits.DirectoryReportMs)
            return;
        unreported.Remove(id);
        records.Add(
            new MetadataRecord(
                new PartitionChangeRecord
                {
                    TopicId = id.TopicId,
                    PartitionId = id.Partition,
                    Directories = [.. partition.Directories],
                },
                state.MetadataVersion.PartitionChangeRecordVersion
            )
        );
    }

    // A replica joins the ISR when the directory of its log is known and online. Otherwise it could not lead as the last one in the ISR,
    // and keep the partition without a leader. If the directory was unknown when it was lost, the empty log that takes its place could be
    // elected.
    private bool MayBeInSync(PartitionRegistration partition, BrokerRegistration broker)
    {
        if (partition.Isr.Contains(broker.Id))
            return true;
        Uuid directory = partition.DirectoryOf(broker.Id) ?? Uuid.UnassignedDirectory;
        return broker.HasOnlineDirectory(directory)
            && (directory != Uuid.UnassignedDirectory || !state.MetadataVersion.SupportsDirectories);
    }
}
