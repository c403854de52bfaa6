using Moldau.Broker.Controllers;
using Moldau.Broker.Coordination.Groups;
using Moldau.Broker.Coordination.Sharing;
using Moldau.Broker.Insight;
using Moldau.Broker.Partitions;
using Moldau.Broker.Publishing;
using Moldau.Broker.Requests;

namespace Moldau.Broker.Handlers;

/// <summary>Lists the handlers of the APIs for groups: those of each protocol, and those for groups of every type.</summary>
internal static class GroupHandlerList
{
    /// <summary>Creates the handlers of all APIs for groups, except the ones for transactions.</summary>
    public static IEnumerable<ApiHandler> All(
        GroupCoordinator groups,
        GroupTopics topics,
        ServedProtocols protocols,
        ShareOffsetEditor shareOffsets,
        PartitionFinder partitions,
        LeadershipCheck leadership,
        TableChangeAudit tables,
        CommitOverlaps overlaps
    ) =>
        [
            .. Classic(groups),
            .. Consumer(groups, protocols),
            .. ForEveryType(groups, topics, shareOffsets, partitions, leadership, tables, overlaps),
        ];

    /// <summary>Creates the handlers of the APIs for share groups.</summary>
    public static IEnumerable<ApiHandler> Share(
        GroupCoordinator groups,
        ServedProtocols protocols,
        ShareOffsetEditor offsets,
        LatestOffsets latest,
        MetadataCache metadata
    ) =>
        [
            new ShareGroupHeartbeatHandler(groups, protocols),
            new ShareGroupDescribeHandler(groups, metadata),
            new DescribeShareGroupOffsetsHandler(offsets, latest, metadata),
            new AlterShareGroupOffsetsHandler(offsets, metadata),
            new DeleteShareGroupOffsetsHandler(offsets, metadata),
        ];

    /// <summary>Creates the handlers of the APIs for streams groups.</summary>
    public static IEnumerable<ApiHandler> Streams(GroupCoordinator groups, ServedProtocols protocols, ApplicationTopicCreation creation) =>
        [
            new StreamsGroupHeartbeatHandler(groups, protocols, creation),
            new StreamsGroupDescribeHandler(groups, protocols),
            new StreamsGroupTopologyDescriptionUpdateHandler(),
        ];

    private static IEnumerable<ApiHandler> Classic(GroupCoordinator groups) =>
        [
            new JoinGroupHandler(groups),
            new SyncGroupHandler(groups),
            new HeartbeatHandler(groups),
            new LeaveGroupHandler(groups),
            new DescribeGroupsHandler(groups),
        ];

    private static IEnumerable<ApiHandler> Consumer(GroupCoordinator groups, ServedProtocols protocols) =>
        [new ConsumerGroupHeartbeatHandler(groups, protocols), new ConsumerGroupDescribeHandler(groups, protocols)];

    private static IEnumerable<ApiHandler> ForEveryType(
        GroupCoordinator groups,
        GroupTopics topics,
        ShareOffsetEditor shareOffsets,
        PartitionFinder partitions,
        LeadershipCheck leadership,
        TableChangeAudit tables,
        CommitOverlaps overlaps
    ) =>
        [
            new OffsetCommitHandler(groups, topics, tables, overlaps),
            new OffsetFetchHandler(groups, topics, partitions, leadership),
            new OffsetDeleteHandler(groups, topics),
            new ListGroupsHandler(groups),
            new DeleteGroupsHandler(groups, shareOffsets),
        ];
}
