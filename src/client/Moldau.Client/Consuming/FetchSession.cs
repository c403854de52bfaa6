using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Consuming;

/// <summary>
/// Represents a fetch session with one broker (KIP-227): the broker remembers the partitions, so that a request contains only changes. One
/// request at a time.
/// </summary>
internal sealed class FetchSession
{
    private const int NoSession = 0;
    private const int FirstEpoch = 0;
    private const int WithoutSession = -1;
    private Dictionary<TopicPartition, FetchPosition> known = [];
    private int id = NoSession;
    private int epoch = FirstEpoch;
    private bool byId;

    /// <summary>Gets whether the broker is asked for no session, so that each request is a full one.</summary>
    public bool IsOff { get; init; }

    /// <summary>Adds the partitions to the next request.</summary>
    /// <param name="request">The request.</param>
    /// <param name="wanted">All partitions to fetch.</param>
    /// <param name="usesIds">Whether the request contains topic ids instead of names. A change starts a new session.</param>
    public void Fill(FetchRequest request, Dictionary<TopicPartition, FetchPosition> wanted, bool usesIds)
    {
        if (usesIds != byId)
            Restart();
        byId = usesIds;
        request.SessionId = id;
        request.SessionEpoch = IsOff ? WithoutSession : epoch;
        bool isFull = epoch == FirstEpoch;
        Dictionary<string, FetchRequest.FetchTopic> topics = new(StringComparer.Ordinal);
        foreach ((TopicPartition partition, FetchPosition position) in wanted)
        {
            if (!isFull && known.TryGetValue(partition, out FetchPosition last) && last == position)
                continue;
            Add(request, topics, partition, position);
        }

        if (!isFull)
            Forget(request, wanted);
        known = wanted;
    }

    /// <summary>
    /// Makes the next response contain a partition. The broker leaves out one that has not changed, also if the consumer has dropped what it
    /// knew of it, as after a new assignment.
    /// </summary>
    public void Require(TopicPartition partition)
    {
        // With the old id, so that the broker frees the slot of that session.
        if (known.ContainsKey(partition))
            (epoch, known) = (FirstEpoch, []);
    }

    /// <summary>Updates the session from a response.</summary>
    /// <returns>Whether the response has no error and its partitions can be read.</returns>
    public bool Handle(FetchResponse response)
    {
        if (response.ErrorCode != 0)
        {
            Restart();
            return false;
        }

        id = response.SessionId;
        epoch =
            id == NoSession ? FirstEpoch
            : epoch == int.MaxValue ? FirstEpoch + 1
            : epoch + 1;
        return true;
    }

    /// <summary>
    /// Starts a new session with the next request. After a failure it is unknown whether the broker has received the last request.
    /// </summary>
    public void Restart()
    {
        id = NoSession;
        epoch = FirstEpoch;
        known = [];
    }

    private static void Add(
        FetchRequest request,
        Dictionary<string, FetchRequest.FetchTopic> topics,
        TopicPartition partition,
        FetchPosition position
    )
    {
        if (!topics.TryGetValue(partition.Topic, out FetchRequest.FetchTopic? topic))
        {
            topics[partition.Topic] = topic = request.Topics.Add();
            topic.Topic = partition.Topic;
            topic.TopicId = position.TopicId;
        }

        FetchRequest.FetchPartition entry = topic.Partitions.Add();
        entry.Partition = partition.Partition;
        entry.CurrentLeaderEpoch = position.LeaderEpoch;
        entry.FetchOffset = position.Offset;
        entry.LastFetchedEpoch = position.LastEpoch;
        entry.PartitionMaxBytes = position.BytesMax;
    }

    private void Forget(FetchRequest request, Dictionary<TopicPartition, FetchPosition> wanted)
    {
        Dictionary<string, FetchRequest.ForgottenTopic> topics = new(StringComparer.Ordinal);
        foreach ((TopicPartition partition, FetchPosition position) in known)
        {
            // If a topic was created again, its old id is removed from the session and the new id is added.
            if (wanted.TryGetValue(partition, out FetchPosition now) && now.TopicId == position.TopicId)
                continue;
            if (!topics.TryGetValue(partition.Topic, out FetchRequest.ForgottenTopic? topic))
            {
                topics[partition.Topic] = topic = request.ForgottenTopicsData.Add();
                topic.Topic = partition.Topic;
                topic.TopicId = position.TopicId;
            }

            topic.Partitions.Add(partition.Partition);
        }
    }
}

/// <summary>Represents the requested position in a partition.</summary>
internal readonly record struct FetchPosition(Uuid TopicId, long Offset, int LastEpoch, int LeaderEpoch, int BytesMax);
