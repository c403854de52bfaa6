using Moldau.Broker.Partitions;
using Moldau.Broker.Requests;
using Moldau.Broker.Scheduling;
using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>
/// DeleteRecords (key 21, v0-2): advances the log start offset, so that earlier records can no longer be read. Offset -1 stands for the
/// high watermark.
/// </summary>
/// <remarks>
/// The response is sent after the new log start offset is durable and the live replicas have taken it over, so that deleted records do not
/// reappear after a crash. In Kafka they can, until its next checkpoint. Records that were appended before the request are flushed first,
/// so that they can be deleted too (docs/design/replication.md#commits). Each log directory writes its checkpoint once for all partitions
/// of the request. After a timeout the deletion continues, and the response has the previous log start offset. The timeout bounds the wait
/// for followers; the disk of this node has at least <see cref="Limits.OwnFlushWait"/>.
/// Errors: OFFSET_OUT_OF_RANGE (above the high watermark, or negative), POLICY_VIOLATION (a mirror topic, or only compacted),
/// INVALID_TOPIC_EXCEPTION (internal topics), UNKNOWN_TOPIC_OR_PARTITION, NOT_LEADER_OR_FOLLOWER, REQUEST_TIMED_OUT, KAFKA_STORAGE_ERROR,
/// TOPIC_AUTHORIZATION_FAILED.
/// </remarks>
internal sealed class DeleteRecordsHandler(PartitionFinder partitions, Purgatory purgatory, IScheduler scheduler)
    : ApiHandler<DeleteRecordsRequest, DeleteRecordsResponse>(ApiKey.DeleteRecords, 0, 2)
{
    private const long NoLowWatermark = -1;

    private readonly DirectoryThreads threads = new(scheduler);

    protected internal override async ValueTask HandleAsync(Context context)
    {
        long deadline = purgatory.DeadlineAfter(TimeSpan.FromMilliseconds(Math.Max(0, context.Request.TimeoutMs)));
        long diskDeadline = Math.Max(deadline, purgatory.DeadlineAfter(Limits.OwnFlushWait));
        // In parallel, so that a disk that hangs only delays its own partitions.
        await Task.WhenAll(
            Find(context)
                .GroupBy(static deletion => deletion.Partition.Disk)
                .Select(directory => DeleteAsync([.. directory], diskDeadline, deadline))
        );
    }

    private List<Deletion> Find(Context context)
    {
        var found = new List<Deletion>();
        foreach (DeleteRecordsRequest.DeleteRecordsTopic topic in context.Request.Topics)
        {
            if (topic.Partitions.Count == 0)
                continue;
            DeleteRecordsResponse.DeleteRecordsTopicResult answer = context.Response.Topics.Add();
            answer.Name = topic.Name;
            ErrorCode refusal = context.Check(ResourceType.Topic, topic.Name);
            foreach (DeleteRecordsRequest.DeleteRecordsPartition asked in topic.Partitions)
            {
                DeleteRecordsResponse.DeleteRecordsPartitionResult partition = answer.Partitions.Add();
                partition.PartitionIndex = asked.PartitionIndex;
                IPartition? hosted = null;
                ErrorCode error =
                    refusal != ErrorCode.None ? refusal
                    : TopicNames.IsInternal(topic.Name) ? ErrorCode.InvalidTopicException
                    : partitions.Find(topic.Name, asked.PartitionIndex, out hosted);
                Answer(partition, error, NoLowWatermark);
                if (error == ErrorCode.None)
                    found.Add(new Deletion(hosted!, asked.Offset, partition));
            }
        }

        return found;
    }

    private async Task DeleteAsync(List<Deletion> deletions, long diskDeadline, long deadline)
    {
        var flushes = new PendingFlushes();
        foreach (Deletion deletion in deletions.Where(static each => each.Offset < 0 || each.Offset > each.Partition.HighWatermark))
            flushes.Add(deletion.Partition);
        bool isFlushed = await flushes.WaitAsync(purgatory, diskDeadline);
        deletions.RemoveAll(deletion => !TryAdvanceLogStart(deletion, isFlushed));
        if (deletions.Count == 0)
            return;
        // After a timeout, the partitions keep the REQUEST_TIMED_OUT that TryAdvanceLogStart has set.
        if (await PersistLogStartsAsync(deletions, diskDeadline) is not { } errors)
            return;
        for (int i = 0; i < deletions.Count; i++)
        {
            // Sequential waits take no longer than the slowest partition.
            IPartition partition = deletions[i].Partition;
            ErrorCode error = errors[i];
            if (error == ErrorCode.None)
                error = await partition.WaitForLogStartAsync(partition.LogStartOffset, purgatory, deadline);
            Answer(deletions[i].Answer, error, partition.Replicas.LowestLogStart);
        }
    }

    // Returns the result for each partition of one log directory; null if the deadline passes first, after which the work continues. The
    // first partition writes the checkpoint file, which has the offsets of all logs, so that the others write only their manifests.
    private async ValueTask<List<ErrorCode>?> PersistLogStartsAsync(List<Deletion> deletions, long deadline)
    {
        List<ErrorCode>? errors = null;
        var ended = new Waiter();
        _ = scheduler.Start("delete-records", async () =>
        {
            await deletions[0].Partition.RunBlockingAsync(threads, PersistAll);
            ended.TryEnd(true);
        });
        return await purgatory.WaitAsync(ended, deadline, CancellationToken.None) ? errors : null;

        void PersistAll() => errors = deletions.ConvertAll(static each => each.Partition.Writer.PersistLogStart());
    }

    private static bool TryAdvanceLogStart(Deletion deletion, bool isFlushed)
    {
        long before = deletion.Partition.LogStartOffset;
        ErrorCode error = deletion.Partition.Writer.DeleteRecords(deletion.Offset);
        // The offset is valid but not committed yet, because the flush took too long.
        if (
            error == ErrorCode.OffsetOutOfRange
            && !isFlushed
            && deletion.Offset >= 0
            && deletion.Offset <= deletion.Partition.HighWatermarkAfterFlush
        )
            error = ErrorCode.RequestTimedOut;
        Answer(deletion.Answer, error == ErrorCode.None ? ErrorCode.RequestTimedOut : error, before);
        return error == ErrorCode.None;
    }

    private static void Answer(DeleteRecordsResponse.DeleteRecordsPartitionResult answer, ErrorCode error, long lowWatermark)
    {
        answer.ErrorCode = (short)error;
        answer.LowWatermark = error is ErrorCode.None or ErrorCode.RequestTimedOut ? lowWatermark : NoLowWatermark;
    }

    private readonly record struct Deletion(IPartition Partition, long Offset, DeleteRecordsResponse.DeleteRecordsPartitionResult Answer);
}
