using Moldau.Broker.Partitions;
using Moldau.Broker.Requests;
using Moldau.Broker.Scheduling;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Protocol.Transport;
using Moldau.Storage;

namespace Moldau.Broker.Handlers;

/// <summary>DescribeLogDirs (key 35, v1-5): returns the log directories of this node and the sizes of the logs in them (KIP-113).</summary>
/// <remarks>
/// A log that is being moved is also listed in the target directory, with its lag. v4 has the total and free size of the volume (KIP-827),
/// v5 whether the directory is cordoned (KIP-1066).
/// Error per directory: KAFKA_STORAGE_ERROR if it is offline.
/// </remarks>
internal sealed class DescribeLogDirsHandler(LogStore store, PartitionTable partitions, IScheduler scheduler)
    : ApiHandler<DescribeLogDirsRequest, DescribeLogDirsResponse>(ApiKey.DescribeLogDirs, 1, 5)
{
    private const long UnknownLag = -1;

    private readonly DirectoryThreads threads = new(scheduler);

    protected internal override async ValueTask HandleAsync(RequestContext<DescribeLogDirsRequest, DescribeLogDirsResponse> context)
    {
        HashSet<TopicPartition>? asked = context.Request.Topics is { } topics
            ?
            [
                .. topics.SelectMany(
                    static topic => topic.Partitions,
                    static (topic, partition) => new TopicPartition(topic.Topic, partition)
                ),
            ]
            : null;
        PartitionLog[] logs =
        [
            .. store.LogsWhere(log =>
                log.Partition.Topic != Metadata.TopicNames.ClusterMetadata && asked?.Contains(log.Partition) != false
            ),
        ];
        foreach (LogDirectory directory in store.Directories)
        {
            DescribeLogDirsResponse.DescribeLogDirsResult answer = context.Response.Results.Add();
            answer.LogDir = Path.GetFullPath(directory.Path);
            answer.IsCordoned = directory.IsCordoned;
            if (!directory.IsOffline)
                (answer.TotalBytes, answer.UsableBytes) = await MeasureAsync(directory);
            if (directory.IsOffline)
                answer.ErrorCode = (short)ErrorCode.KafkaStorageError;
            else
                AddLogs(answer, logs, directory);
            if (!directory.IsOffline)
                AddMoves(answer, asked, directory);
        }
    }

    // Before v3 the response has no error, and no directories either.
    internal override void Refuse(RequestContext context, ErrorCode error) => context.TryFail(error);

    // A disk that hangs does not answer. The unknown size of its volume does not affect the logs in the directory.
    private async Task<(long Total, long Usable)> MeasureAsync(LogDirectory directory)
    {
        (long, long) hangs = (-1, 0),
            size = hangs;
        if (directory.IsBlocked)
            return hangs;
        Task measured = threads.RunAsync(directory.Path, () => size = Measure(directory));
        return await measured.EndsWithinAsync(Limits.DirectoryReadTime, scheduler) ? size : hangs;
    }

    private static (long Total, long Usable) Measure(LogDirectory directory)
    {
        try
        {
            // No space can be used while records are refused, also if a quota is the reason.
            return (directory.TotalBytes, directory.CanStoreRecords ? directory.FreeBytes : 0);
        }
        catch (IOException)
        {
            return (-1, -1);
        }
    }

    private void AddLogs(DescribeLogDirsResponse.DescribeLogDirsResult answer, PartitionLog[] logs, LogDirectory directory)
    {
        DescribeLogDirsResponse.DescribeLogDirsTopic? topic = null;
        foreach (PartitionLog log in logs)
        {
            if (log.Directory != directory)
                continue;
            if (topic is null || topic.Name != log.Partition.Topic)
            {
                topic = answer.Topics.Add();
                topic.Name = log.Partition.Topic;
            }

            DescribeLogDirsResponse.DescribeLogDirsPartition partition = topic.Partitions.Add();
            partition.PartitionIndex = log.Partition.Partition;
            partition.PartitionSize = log.SizeInBytes;
            partition.OffsetLag = partitions.Of(log.Partition) is { } hosted
                ? Math.Max(0, hosted.HighWatermark - log.LogEndOffset)
                : UnknownLag;
        }
    }

    private void AddMoves(DescribeLogDirsResponse.DescribeLogDirsResult answer, HashSet<TopicPartition>? asked, LogDirectory directory)
    {
        Dictionary<string, DescribeLogDirsResponse.DescribeLogDirsTopic> topics = answer
            .Topics.DistinctBy(static topic => topic.Name)
            .ToDictionary(static topic => topic.Name);
        foreach (LogMove move in store.Moves)
        {
            if (move.Target != directory || asked?.Contains(move.Log.Partition) == false)
                continue;
            string name = move.Log.Partition.Topic;
            if (!topics.TryGetValue(name, out DescribeLogDirsResponse.DescribeLogDirsTopic? topic))
                (topics[name] = topic = answer.Topics.Add()).Name = name;
            DescribeLogDirsResponse.DescribeLogDirsPartition partition = topic.Partitions.Add();
            partition.PartitionIndex = move.Log.Partition.Partition;
            partition.PartitionSize = move.SizeInBytes;
            partition.OffsetLag = move.OffsetLag;
            partition.IsFutureKey = true;
        }
    }
}
