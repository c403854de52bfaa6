using Moldau.Broker.Partitions;
using Moldau.Broker.Requests;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Handlers;

/// <summary>AlterReplicaLogDirs (key 34, v1-2): moves replicas between the log directories of this node (KIP-113).</summary>
/// <remarks>
/// The response is sent when the moves have started; DescribeLogDirs shows their progress. If this node has no such replica yet, the
/// directory is remembered for its creation and the response is REPLICA_NOT_AVAILABLE or UNKNOWN_TOPIC_OR_PARTITION. Other errors:
/// LOG_DIR_NOT_FOUND, KAFKA_STORAGE_ERROR (any log directory is offline, because it may contain a copy of the log),
/// INVALID_REPLICA_ASSIGNMENT (the directory is cordoned), INVALID_TOPIC_EXCEPTION (the topic name is too long for the folder name of the
/// copy).
/// </remarks>
internal sealed class AlterReplicaLogDirsHandler(DirectoryPlacement placement)
    : ApiHandler<AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse>(ApiKey.AlterReplicaLogDirs, 1, 2)
{
    protected internal override async ValueTask HandleAsync(Context context)
    {
        var answers = new Dictionary<string, AlterReplicaLogDirsResponse.AlterReplicaLogDirTopicResult>(StringComparer.Ordinal);
        foreach (AlterReplicaLogDirsRequest.AlterReplicaLogDir asked in context.Request.Dirs)
        {
            foreach (AlterReplicaLogDirsRequest.AlterReplicaLogDirTopic topic in asked.Topics)
            {
                if (!answers.TryGetValue(topic.Name, out var answer))
                    answers.Add(topic.Name, answer = context.Response.Results.Add());
                answer.TopicName = topic.Name;
                foreach (int number in topic.Partitions)
                {
                    ErrorCode error = await placement.PlaceAsync(new TopicPartition(topic.Name, number), asked.Path);
                    answer.Partitions.Add(new() { PartitionIndex = number, ErrorCode = (short)error });
                }
            }
        }
    }

    // The response has errors of partitions only.
    internal override void Refuse(RequestContext context, ErrorCode error)
    {
        var refused = (Context)context;
        foreach (var topic in refused.Request.Dirs.SelectMany(static directory => directory.Topics))
        {
            AlterReplicaLogDirsResponse.AlterReplicaLogDirTopicResult answer = refused.Response.Results.Add();
            answer.TopicName = topic.Name;
            foreach (int number in topic.Partitions)
                answer.Partitions.Add(new() { PartitionIndex = number, ErrorCode = (short)error });
        }
    }
}
