using System.Globalization;
using Moldau.Broker.Partitions;
using Moldau.Insight;
using Moldau.Protocol;
using Moldau.Storage;

namespace Moldau.Broker.Handlers;

/// <summary>Explains why a batch was not stored.</summary>
internal static class RefusedBatch
{
    /// <summary>
    /// Returns whether an error is part of the normal life of a cluster: a leader or coordinator changes, and producers send their batches
    /// again, in order.
    /// </summary>
    public static bool IsRoutine(ErrorCode error) =>
        error
            is ErrorCode.NotLeaderOrFollower
                or ErrorCode.UnknownTopicOrPartition
                or ErrorCode.UnknownTopicId
                or ErrorCode.OutOfOrderSequenceNumber
                or ErrorCode.ConcurrentTransactions
                or ErrorCode.CoordinatorLoadInProgress
                or ErrorCode.CoordinatorNotAvailable
                or ErrorCode.NotCoordinator;

    /// <summary>Returns the refusal of a batch, without a time.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="partition">The partition; null if this node does not have it.</param>
    /// <param name="batch">The bytes in the request.</param>
    /// <param name="error">The error.</param>
    /// <param name="reason">The message of the error, or that of the first record.</param>
    public static RecordRefusal Of(string topic, IPartition? partition, ReadOnlySpan<byte> batch, ErrorCode error, string? reason)
    {
        (string Name, string Value)? setting = partition is null ? null : SettingOf(partition, batch.Length, error, reason);
        return new RecordRefusal(topic, error.KafkaName(), UnvalidatedBatch.CountOf(batch), LastMs: 0)
        {
            Bytes = batch.Length,
            Reason = reason?.TrimEnd('.'),
            Setting = setting?.Name,
            Limit = setting?.Value,
        };
    }

    private static (string, string)? SettingOf(IPartition partition, int bytes, ErrorCode error, string? reason)
    {
        LogConfig config = partition.Config;
        return error switch
        {
            // Otherwise the batch is too large when it is decompressed, or compressed with the codec of the topic.
            ErrorCode.MessageTooLarge when bytes > config.MaxMessageBytes => ("max.message.bytes", Text(config.MaxMessageBytes)),
            ErrorCode.RecordListTooLarge => ("segment.bytes", Text(config.SegmentBytes)),
            ErrorCode.NotEnoughReplicas => ("min.insync.replicas", Text(partition.Replicas.MinInSyncReplicas)),
            // With both limits, the reason has the range.
            ErrorCode.InvalidTimestamp when config.TimestampBeforeMaxMs == long.MaxValue => (
                "message.timestamp.after.max.ms",
                Text(config.TimestampAfterMaxMs)
            ),
            ErrorCode.InvalidRecord when config.Compact && reason?.Contains("need a key", StringComparison.Ordinal) == true => (
                "cleanup.policy",
                "compact"
            ),
            _ => null,
        };
    }

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
