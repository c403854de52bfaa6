using Moldau.Broker.Partitions;
using Moldau.Broker.Requests;
using Moldau.Broker.Scheduling;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Protocol.Transport;
using Moldau.Storage;

namespace Moldau.Broker.Handlers;

/// <summary>AlterReplicaLogDirs (key 34, v1-2): moves replicas between the log directories of this node (KIP-113).</summary>
/// <remarks>
/// The response is sent when the moves have started; DescribeLogDirs shows their progress. If this node has no such replica yet, the
/// directory is remembered for its creation and the response is REPLICA_NOT_AVAILABLE or UNKNOWN_TOPIC_OR_PARTITION. Other errors:
/// LOG_DIR_NOT_FOUND, KAFKA_STORAGE_ERROR (any log directory is offline, because it may contain a copy of the log),
/// INVALID_REPLICA_ASSIGNMENT (the directory is cordoned), INVALID_TOPIC_EXCEPTION (the topic name is too long for the folder name of the
/// copy).
/// </remarks>
internal sealed class AlterReplicaLogDirsHandler(LogStore store, PartitionFinder finder, ReplicaMover mover, IScheduler scheduler)
    : ApiHandler<AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse>(ApiKey.AlterReplicaLogDirs, 1, 2)
{
    private readonly DirectoryThreads threads = new(scheduler);

    protected internal override async ValueTask HandleAsync(RequestContext<AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse> context)
    {
        var answers = new Dictionary<string, AlterReplicaLogDirsResponse.AlterReplicaLogDirTopicResult>(StringComparer.Ordinal);
        foreach (AlterReplicaLogDirsRequest.AlterReplicaLogDir asked in context.Request.Dirs)
        {
            LogDirectory? directory = store.Directories.FirstOrDefault(each => Path.GetFullPath(each.Path) == asked.Path);
            foreach (AlterReplicaLogDirsRequest.AlterReplicaLogDirTopic topic in asked.Topics)
            {
                if (!answers.TryGetValue(topic.Name, out var answer))
                    answers.Add(topic.Name, answer = context.Response.Results.Add());
                answer.TopicName = topic.Name;
                foreach (int number in topic.Partitions)
                {
                    var name = new TopicPartition(topic.Name, number);
                    ErrorCode error = LogStore.CanMove(name) ? ErrorCode.LogDirNotFound : ErrorCode.InvalidTopicException;
                    if (directory is not null)
                        await threads.RunAsync(directory.Path, () => error = Alter(name, directory));
                    AlterReplicaLogDirsResponse.AlterReplicaLogDirPartitionResult partition = answer.Partitions.Add();
                    partition.PartitionIndex = number;
                    partition.ErrorCode = (short)error;
                }
            }
        }
    }

    // The response has errors of partitions only.
    internal override void Refuse(RequestContext context, ErrorCode error)
    {
        var refused = (RequestContext<AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse>)context;
        foreach (
            AlterReplicaLogDirsRequest.AlterReplicaLogDirTopic topic in refused.Request.Dirs.SelectMany(static directory =>
                directory.Topics
            )
        )
        {
            AlterReplicaLogDirsResponse.AlterReplicaLogDirTopicResult answer = refused.Response.Results.Add();
            answer.TopicName = topic.Name;
            foreach (int number in topic.Partitions)
            {
                AlterReplicaLogDirsResponse.AlterReplicaLogDirPartitionResult partition = answer.Partitions.Add();
                (partition.PartitionIndex, partition.ErrorCode) = (number, (short)error);
            }
        }
    }

    private ErrorCode Alter(TopicPartition name, LogDirectory directory)
    {
        if (!LogStore.CanMove(name))
            return ErrorCode.InvalidTopicException;
        if (directory.IsOffline)
            return ErrorCode.KafkaStorageError;
        if (directory.IsCordoned)
            return ErrorCode.InvalidReplicaAssignment;
        ErrorCode error = finder.Find(name.Topic, name.Partition, out HostedPartition? hosted);
        if (hosted is null)
        {
            if (error != ErrorCode.KafkaStorageError)
                store.Prefer(name, directory);
            return error == ErrorCode.NotLeaderOrFollower ? ErrorCode.ReplicaNotAvailable : error;
        }

        if (error != ErrorCode.None)
            return error;
        LogMove? current = store.FindMove(name);
        if (current?.Target == directory)
            return ErrorCode.None;
        current?.Cancel();
        if (hosted.Log.Directory == directory)
            return ErrorCode.None;
        // As in Kafka, because the offline directory may contain a copy of this log.
        if (store.Directories.Any(static each => each.IsOffline))
            return ErrorCode.KafkaStorageError;
        mover.Begin(hosted, directory);
        return ErrorCode.None;
    }
}
