using Moldau.Coordinators.Runtime;
using Moldau.Protocol.Messages;
using Requested = Moldau.Protocol.Messages.StreamsGroupHeartbeatRequest;
using Stored = Moldau.Protocol.Messages.StreamsGroupTopologyValue;

namespace Moldau.Coordinators.Groups.Streams;

/// <summary>Converts the parts of a StreamsGroupHeartbeat that describe an application. The messages are recycled, and must not be kept.</summary>
internal static class RequestedTopology
{
    /// <summary>Returns the record of a topology.</summary>
    public static Stored ToRecord(Requested.TopologyEntry topology) =>
        new() { Epoch = topology.Epoch, Subtopologies = [.. topology.Subtopologies.Select(ToRecord)] };

    /// <summary>Returns whether two topologies are the same. Clients may send the subtopologies in any order.</summary>
    public static bool AreSame(Stored one, Stored other) => Encode(one).AsSpan().SequenceEqual(Encode(other));

    /// <summary>Returns the offsets of tasks; null if the member has not sent any.</summary>
    public static IReadOnlyDictionary<TaskId, long>? ReadOffsets(MessageArray<Requested.TaskOffset>? offsets)
    {
        if (offsets is null)
            return null;
        var read = new Dictionary<TaskId, long>();
        foreach (Requested.TaskOffset offset in offsets)
            read[new TaskId(offset.SubtopologyId, offset.Partition)] = offset.Offset;
        return read;
    }

    private static byte[] Encode(Stored topology)
    {
        var ordered = new Stored
        {
            Epoch = topology.Epoch,
            Subtopologies = [.. topology.Subtopologies.OrderBy(static part => part.SubtopologyId, StringComparer.Ordinal)],
        };
        return CoordinatorRecordCodec.EncodeValue(StreamsRecords.Topology("", ordered))!;
    }

    private static Stored.Subtopology ToRecord(Requested.Subtopology subtopology) =>
        new()
        {
            SubtopologyId = subtopology.SubtopologyId,
            SourceTopics = [.. subtopology.SourceTopics],
            SourceTopicRegex = [.. subtopology.SourceTopicRegex],
            StateChangelogTopics = [.. subtopology.StateChangelogTopics.Select(ToRecord)],
            RepartitionSinkTopics = [.. subtopology.RepartitionSinkTopics],
            RepartitionSourceTopics = [.. subtopology.RepartitionSourceTopics.Select(ToRecord)],
            CopartitionGroups =
            [
                .. subtopology.CopartitionGroups.Select(static group => new Stored.CopartitionGroup
                {
                    SourceTopics = [.. group.SourceTopics],
                    SourceTopicRegex = [.. group.SourceTopicRegex],
                    RepartitionSourceTopics = [.. group.RepartitionSourceTopics],
                }),
            ],
        };

    private static Stored.TopicInfo ToRecord(Requested.TopicInfo topic) =>
        new()
        {
            Name = topic.Name,
            Partitions = topic.Partitions,
            ReplicationFactor = topic.ReplicationFactor,
            TopicConfigs =
            [
                .. topic
                    .TopicConfigs.OrderBy(static config => config.Key, StringComparer.Ordinal)
                    .Select(static config => new Stored.TopicConfig { Key = config.Key, Value = config.Value }),
            ],
        };
}
