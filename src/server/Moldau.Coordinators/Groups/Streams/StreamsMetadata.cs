using Moldau.Protocol.Messages;
using Requested = Moldau.Protocol.Messages.StreamsGroupHeartbeatRequest;

namespace Moldau.Coordinators.Groups.Streams;

/// <summary>Creates and compares the metadata that members send with their heartbeats.</summary>
internal static class StreamsMetadata
{
    /// <summary>Returns the metadata of a member after a heartbeat, which has only what has changed.</summary>
    public static StreamsGroupMemberMetadataValue Update(
        StreamsGroupMemberMetadataValue? former,
        StreamsGroupHeartbeatRequest request,
        RequestOrigin origin
    ) =>
        new()
        {
            InstanceId = request.InstanceId ?? former?.InstanceId,
            RackId = request.RackId ?? former?.RackId,
            ClientId = origin.ClientId,
            ClientHost = origin.ClientHost,
            RebalanceTimeoutMs = request.RebalanceTimeoutMs >= 0 ? request.RebalanceTimeoutMs : former?.RebalanceTimeoutMs ?? -1,
            TopologyEpoch = request.Topology?.Epoch ?? former?.TopologyEpoch ?? -1,
            ProcessId = request.ProcessId ?? former?.ProcessId ?? "",
            // Null also says that a member which joins has no endpoint.
            UserEndpoint =
                request.UserEndpoint is { } endpoint
                    ? new StreamsGroupMemberMetadataValue.Endpoint { Host = endpoint.Host, Port = endpoint.Port }
                : request.MemberEpoch == 0 ? null
                : former?.UserEndpoint,
            ClientTags = request.ClientTags is { } tags ? Ordered(tags) : former?.ClientTags ?? [],
        };

    public static IReadOnlyDictionary<string, string> TagsOf(StreamsGroupMemberMetadataValue metadata)
    {
        var tags = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (StreamsGroupMemberMetadataValue.KeyValue tag in metadata.ClientTags)
            tags[tag.Key] = tag.Value;
        return tags;
    }

    public static bool AreSame(StreamsGroupMemberMetadataValue one, StreamsGroupMemberMetadataValue other) =>
        one.InstanceId == other.InstanceId
        && one.ClientId == other.ClientId
        && one.ClientHost == other.ClientHost
        && one.RebalanceTimeoutMs == other.RebalanceTimeoutMs
        && HasSameEndpoint(one, other)
        && NeedsSameTasks(one, other);

    /// <summary>Returns whether nothing is different that an assignment depends on.</summary>
    public static bool NeedsSameTasks(StreamsGroupMemberMetadataValue one, StreamsGroupMemberMetadataValue other) =>
        one.RackId == other.RackId
        && one.TopologyEpoch == other.TopologyEpoch
        && one.ProcessId == other.ProcessId
        && one.ClientTags.Select(static tag => (tag.Key, tag.Value))
            .SequenceEqual(other.ClientTags.Select(static tag => (tag.Key, tag.Value)));

    public static bool HasSameEndpoint(StreamsGroupMemberMetadataValue one, StreamsGroupMemberMetadataValue other) =>
        one.UserEndpoint?.Host == other.UserEndpoint?.Host && one.UserEndpoint?.Port == other.UserEndpoint?.Port;

    private static MessageArray<StreamsGroupMemberMetadataValue.KeyValue> Ordered(MessageArray<Requested.KeyValue> tags) =>
        [
            .. tags.OrderBy(static tag => tag.Key, StringComparer.Ordinal)
                .DistinctBy(static tag => tag.Key)
                .Select(static tag => new StreamsGroupMemberMetadataValue.KeyValue { Key = tag.Key, Value = tag.Value }),
        ];
}
