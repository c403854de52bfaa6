using Moldau.Client.Admin;
using Moldau.Protocol;

namespace Moldau.Client.Consuming;

/// <summary>
/// Detects a consumer that makes no progress: its caller takes longer than <see cref="ConsumerOptions.PollIntervalMax"/> to handle the
/// records of a poll, so that the consumer leaves the group before they are committed, and then reads the same records again. Thread-safe.
/// </summary>
internal sealed class SlowConsumerDetector(ConsumerOptions options)
{
    private const int LeftInVainMax = 2;
    private readonly Lock gate = new();
    private readonly Dictionary<TopicPartition, long> committed = [];
    private bool hasUncommitted;
    private int leftInVain;

    /// <summary>Notes that a poll returns records.</summary>
    public void RecordsReturned()
    {
        lock (gate)
            hasUncommitted = true;
    }

    /// <summary>Notes a commit. The same offsets again are no progress.</summary>
    public void OffsetsCommitted(IEnumerable<CommittedOffset> offsets)
    {
        lock (gate)
        {
            foreach (CommittedOffset offset in offsets)
            {
                if (committed.TryGetValue(offset.Partition, out long last) && last == offset.Offset)
                    continue;
                committed[offset.Partition] = offset.Offset;
                hasUncommitted = false;
                leftInVain = 0;
            }
        }
    }

    /// <summary>Notes that the consumer has left the group because its caller did not poll.</summary>
    /// <exception cref="KafkaException">This has happened <see cref="LeftInVainMax"/> times in a row without a commit.</exception>
    public void MemberLeft()
    {
        lock (gate)
        {
            // Without automatic commits, the caller's own commit fails. A caller that never commits stores its positions elsewhere.
            if (!hasUncommitted || !options.AutoCommit)
                return;
            hasUncommitted = false;
            if (++leftInVain < LeftInVainMax)
                return;
        }

        throw new KafkaException(
            ErrorCode.UnknownMemberId,
            $"the consumer has left group '{options.GroupId}' again before its records were committed, and would read the same records again: handling them takes longer than {options.PollIntervalMax}; "
                + "increase ConsumerOptions.PollIntervalMax (max.poll.interval.ms) or reduce PollRecordsMax (max.poll.records)"
        );
    }
}
