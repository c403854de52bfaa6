using Moldau.Metadata.Control;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Tests.Control;

/// <summary>Sends requests that concern one partition.</summary>
internal static class PartitionCommands
{
    /// <summary>Changes the ISR as the leader does: with the epochs of the partition and of the brokers.</summary>
    internal static AlterPartitionResponse.PartitionData AlterIsr(this TestCluster cluster, string topic, params int[] isr)
    {
        PartitionRegistration partition = cluster.Partition(topic);
        var data = new AlterPartitionRequest.PartitionData
        {
            LeaderEpoch = partition.LeaderEpoch,
            PartitionEpoch = partition.PartitionEpoch,
            NewIsrWithEpochs =
            [
                .. isr.Select(id => new AlterPartitionRequest.BrokerState { BrokerId = id, BrokerEpoch = cluster.Epoch(id) }),
            ],
        };
        return cluster.AlterPartition(topic, partition.Leader, data);
    }

    internal static AlterPartitionResponse.PartitionData AlterPartition(
        this TestCluster cluster,
        string topic,
        int broker,
        AlterPartitionRequest.PartitionData data
    )
    {
        var request = new AlterPartitionRequest { BrokerId = broker, BrokerEpoch = cluster.Epoch(broker) };
        request.Topics.Add(new AlterPartitionRequest.TopicData { TopicId = cluster.Image.Topics.Find(topic)!.Id, Partitions = [data] });
        return cluster.Run(cluster.Controller.AlterPartition(cluster.Context(3), request)).Topics[0].Partitions[0];
    }

    /// <summary>Reassigns a partition; null cancels.</summary>
    internal static (ErrorCode Error, string? Message) Reassign(
        this TestCluster cluster,
        string topic,
        int partition,
        int[]? replicas,
        bool mayChangeFactor = true
    )
    {
        var request = new AlterPartitionReassignmentsRequest { AllowReplicationFactorChange = mayChangeFactor };
        request.Topics.Add(
            new() { Name = topic, Partitions = [new() { PartitionIndex = partition, Replicas = replicas is null ? null : [.. replicas] }] }
        );
        var result = cluster.Run(cluster.Controller.AlterPartitionReassignments(request)).Responses[0].Partitions[0];
        return ((ErrorCode)result.ErrorCode, result.ErrorMessage);
    }

    internal static (ErrorCode Error, string? Message) Elect(this TestCluster cluster, sbyte type, string topic, int partition)
    {
        var request = new ElectLeadersRequest
        {
            ElectionType = type,
            TopicPartitions = [new() { Topic = topic, Partitions = [partition] }],
        };
        ElectLeadersResponse.PartitionResultEntry result = cluster
            .Run(cluster.Controller.ElectLeaders(request))
            .ReplicaElectionResults[0]
            .PartitionResult[0];
        return ((ErrorCode)result.ErrorCode, result.ErrorMessage);
    }

    /// <summary>Sets a configuration key of a topic.</summary>
    internal static void Set(this TestCluster cluster, string topic, string name, string value)
    {
        var changes = new ResourceChanges(ConfigResource.Topic(topic), [new ConfigChange(name, ConfigOperation.Set, value)]);
        Assert.Equal(ErrorCode.None, cluster.Run(cluster.Controller.AlterConfigs([changes], false))[0].Code);
    }

    /// <summary>Reports the log directory of a replica.</summary>
    internal static ErrorCode AssignDirectory(this TestCluster cluster, int broker, Uuid directory, string topic, int partition = 0)
    {
        var request = new AssignReplicasToDirsRequest { BrokerId = broker, BrokerEpoch = cluster.Epoch(broker) };
        request.Directories.Add(
            new AssignReplicasToDirsRequest.DirectoryData
            {
                Id = directory,
                Topics = [new() { TopicId = cluster.Image.Topics.Find(topic)!.Id, Partitions = [new() { PartitionIndex = partition }] }],
            }
        );
        return (ErrorCode)cluster.Run(cluster.Controller.AssignReplicasToDirs(request)).Directories[0].Topics[0].Partitions[0].ErrorCode;
    }
}
