using Moldau.Broker.Partitions;
using Moldau.Broker.Requests;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Handlers;

/// <summary>DescribeLogDirs (key 35, v1-5): returns the log directories of this node and the sizes of the logs in them (KIP-113).</summary>
/// <remarks>
/// A log that is being moved is also listed in the target directory, with its lag. v4 has the total and free size of the volume (KIP-827),
/// v5 whether the directory is cordoned (KIP-1066).
/// Error per directory: KAFKA_STORAGE_ERROR if it is offline.
/// </remarks>
internal sealed class DescribeLogDirsHandler(DirectoryUsage directories)
    : ApiHandler<DescribeLogDirsRequest, DescribeLogDirsResponse>(ApiKey.DescribeLogDirs, 1, 5)
{
    protected internal override async ValueTask HandleAsync(Context context)
    {
        HashSet<TopicPartition>? asked = context
            .Request.Topics?.SelectMany(static topic => topic.Partitions.Select(partition => new TopicPartition(topic.Topic, partition)))
            .ToHashSet();
        foreach (DescribedDirectory directory in await directories.DescribeAsync(asked))
        {
            DescribeLogDirsResponse.DescribeLogDirsResult answer = context.Response.Results.Add();
            answer.LogDir = directory.Path;
            answer.IsCordoned = directory.IsCordoned;
            (answer.TotalBytes, answer.UsableBytes) = (directory.TotalBytes, directory.UsableBytes);
            if (directory.Logs is null)
                answer.ErrorCode = (short)ErrorCode.KafkaStorageError;
            else
                AddLogs(answer, directory.Logs);
        }
    }

    // Before v3 the response has no error, and no directories either.
    internal override void Refuse(RequestContext context, ErrorCode error) => context.TryFail(error);

    private static void AddLogs(DescribeLogDirsResponse.DescribeLogDirsResult answer, IReadOnlyList<DescribedLog> logs)
    {
        foreach (IGrouping<string, DescribedLog> ofTopic in logs.GroupBy(static log => log.Partition.Topic))
        {
            DescribeLogDirsResponse.DescribeLogDirsTopic topic = answer.Topics.Add();
            topic.Name = ofTopic.Key;
            foreach (DescribedLog log in ofTopic)
            {
                DescribeLogDirsResponse.DescribeLogDirsPartition partition = topic.Partitions.Add();
                partition.PartitionIndex = log.Partition.Partition;
                partition.PartitionSize = log.Bytes;
                partition.OffsetLag = log.OffsetLag;
                partition.IsFutureKey = log.IsFuture;
            }
        }
    }
}
