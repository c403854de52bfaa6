using Moldau.Client.Groups.Heartbeats;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Sharing;

/// <summary>
/// Represents the session of a share consumer with one leader (KIP-932). The leader remembers the partitions, and releases all records of
/// the consumer when the session ends. One request at a time. Guarded by the lock of the <see cref="ShareFetcher"/>.
/// </summary>
internal sealed class ShareSession(string group, string memberId)
{
    private const int FirstEpoch = 0;
    private const int LastEpoch = -1;
    private HashSet<TopicIdPartition> known = [];
    private int epoch = FirstEpoch;

    /// <summary>Gets whether the leader has a session, without which it accepts no acknowledgements.</summary>
    public bool IsOpen => epoch != FirstEpoch;

    /// <summary>Gets a number that changes with each session.</summary>
    public int Number { get; private set; }

    /// <summary>Fills a fetch request. All acknowledgements have to be for wanted partitions.</summary>
    public void Fill(ShareFetchRequest request, IReadOnlySet<TopicIdPartition> wanted, PendingAcknowledgements acknowledgements)
    {
        request.GroupId = group;
        request.MemberId = memberId;
        request.ShareSessionEpoch = epoch;
        foreach (
            IGrouping<Uuid, TopicIdPartition> topic in wanted
                .Where(partition => !known.Contains(partition) || acknowledgements.Partitions.Contains(partition))
                .GroupBy(static partition => partition.TopicId)
        )
        {
            ShareFetchRequest.FetchTopic entry = request.Topics.Add();
            entry.TopicId = topic.Key;
            foreach (TopicIdPartition partition in topic)
            {
                ShareFetchRequest.FetchPartition added = entry.Partitions.Add();
                added.PartitionIndex = partition.Partition;
                if (!acknowledgements.Partitions.Contains(partition))
                    continue;
                foreach ((long first, long last, sbyte type, string? cause) in acknowledgements.RangesOf(partition))
                {
                    ShareFetchRequest.AcknowledgementBatch range = added.AcknowledgementBatches.Add();
                    (range.FirstOffset, range.LastOffset, range.AcknowledgeTypes) = (first, last, [type]);
                    range.Cause = cause;
                }
            }
        }

        foreach (
            IGrouping<Uuid, TopicIdPartition> topic in known
                .Where(partition => !wanted.Contains(partition))
                .GroupBy(static partition => partition.TopicId)
        )
        {
            ShareFetchRequest.ForgottenTopic entry = request.ForgottenTopicsData.Add();
            entry.TopicId = topic.Key;
            entry.Partitions = [.. topic.Select(static partition => partition.Partition)];
        }

        known = [.. wanted];
    }

    /// <summary>Fills a request with acknowledgements only.</summary>
    /// <param name="request">The request.</param>
    /// <param name="acknowledgements">The acknowledgements.</param>
    /// <param name="isLast">Whether to end the session.</param>
    public void Fill(ShareAcknowledgeRequest request, PendingAcknowledgements acknowledgements, bool isLast)
    {
        request.GroupId = group;
        request.MemberId = memberId;
        request.ShareSessionEpoch = isLast ? LastEpoch : epoch;
        request.IsRenewAck = acknowledgements.HasRenewals;
        foreach (IGrouping<Uuid, TopicIdPartition> topic in acknowledgements.Partitions.GroupBy(static partition => partition.TopicId))
        {
            ShareAcknowledgeRequest.AcknowledgeTopic entry = request.Topics.Add();
            entry.TopicId = topic.Key;
            foreach (TopicIdPartition partition in topic)
            {
                ShareAcknowledgeRequest.AcknowledgePartition added = entry.Partitions.Add();
                added.PartitionIndex = partition.Partition;
                foreach ((long first, long last, sbyte type, string? cause) in acknowledgements.RangesOf(partition))
                {
                    ShareAcknowledgeRequest.AcknowledgementBatch range = added.AcknowledgementBatches.Add();
                    (range.FirstOffset, range.LastOffset, range.AcknowledgeTypes) = (first, last, [type]);
                    range.Cause = cause;
                }
            }
        }
    }

    /// <summary>Notes the response to a request.</summary>
    public void Continue() => epoch = epoch == int.MaxValue ? FirstEpoch + 1 : epoch + 1;

    /// <summary>
    /// Begins another session with the next fetch. The leader releases the records of the former one, also if it has not noticed its end.
    /// </summary>
    public void Restart()
    {
        epoch = FirstEpoch;
        known = [];
        Number++;
    }
}
