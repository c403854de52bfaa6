using Moldau.Broker.Configuration;
using Moldau.Broker.Controllers;
using Moldau.Broker.Coordination.Runtime;
using Moldau.Configuration;
using Moldau.Coordinators.Groups;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Protocol.Compression;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Coordination.Groups;

/// <summary>Represents the configuration of the group coordinator.</summary>
internal sealed record GroupCoordinatorOptions
{
    private const string AssignorPackage = "org.apache.kafka.coordinator.group.";

    /// <summary>Gets the settings of the shards.</summary>
    public GroupConfig Groups { get; init; } = new();

    /// <summary>Gets the settings of the runtime, with Kafka's defaults.</summary>
    public CoordinatorOptions Runtime { get; init; } =
        new()
        {
            Kind = CoordinatorKind.Group,
            Topic = TopicOf(partitions: 50, replicationFactor: 3, segmentBytes: 100 * 1024 * 1024),
            WriteTimeout = TimeSpan.FromSeconds(5),
            LoadBufferBytes = 5 * 1024 * 1024,
        };

    /// <summary>Reads the configuration.</summary>
    /// <param name="values">The values at the start of the node.</param>
    /// <param name="current">Returns the current values, with dynamic changes.</param>
    /// <param name="settings">The configuration of single groups.</param>
    public static GroupCoordinatorOptions From(ConfigValues values, Func<ConfigValues> current, GroupSettings settings) =>
        new()
        {
            Groups = new GroupConfig
            {
                MinSessionTimeoutMs = values.Get(GroupKeys.GroupMinSessionTimeoutMs),
                MaxSessionTimeoutMs = values.Get(GroupKeys.GroupMaxSessionTimeoutMs),
                InitialRebalanceDelayMs = values.Get(GroupKeys.GroupInitialRebalanceDelayMs),
                MaxSize = values.Get(GroupKeys.GroupMaxSize),
                Consumers = ConsumersOf(values, settings),
                Shares = SharesOf(values, settings),
                Streams = StreamsOf(values, settings),
                OffsetMetadataMaxBytes = values.Get(OffsetKeys.OffsetMetadataMaxBytes),
                OffsetsRetentionMs = values.Get(OffsetKeys.OffsetsRetentionMinutes) * 60_000L,
                OffsetsRetentionCheckIntervalMs = values.Get(OffsetKeys.OffsetsRetentionCheckIntervalMs),
            },
            Runtime = new CoordinatorOptions
            {
                Kind = CoordinatorKind.Group,
                Topic = TopicOf(
                    values.Get(OffsetKeys.OffsetsTopicNumPartitions),
                    values.Get(OffsetKeys.OffsetsTopicReplicationFactor),
                    values.Get(OffsetKeys.OffsetsTopicSegmentBytes)
                ),
                WriteTimeout = TimeSpan.FromMilliseconds(values.Get(OffsetKeys.OffsetsCommitTimeoutMs)),
                LoadBufferBytes = values.Get(OffsetKeys.OffsetsLoadBufferSize),
                Compression = (CompressionType)values.Get(OffsetKeys.OffsetsTopicCompressionCodec),
                CachedBufferBytes = () => current().Get(GroupKeys.GroupCoordinatorCachedBufferMaxBytes),
            },
        };

    private static ConsumerGroupConfig ConsumersOf(ConfigValues values, GroupSettings settings)
    {
        string policy = values.Get(GroupKeys.GroupConsumerMigrationPolicy)!.ToLowerInvariant();

        // The limits may be narrower than when a group was configured.
        int minSessionTimeoutMs = values.Get(GroupKeys.GroupConsumerMinSessionTimeoutMs);
        int maxSessionTimeoutMs = values.Get(GroupKeys.GroupConsumerMaxSessionTimeoutMs);
        var pace = new GroupPaceOptions(
            values.Get(MoldauKeys.RebalanceHeartbeatIntervalMs),
            GroupConfigKeys.ConsumerHeartbeatIntervalMs,
            (values.Get(GroupKeys.GroupConsumerMinHeartbeatIntervalMs), values.Get(GroupKeys.GroupConsumerMaxHeartbeatIntervalMs)),
            GroupConfigKeys.ConsumerAssignmentIntervalMs,
            (values.Get(GroupKeys.GroupConsumerMinAssignmentIntervalMs), values.Get(GroupKeys.GroupConsumerMaxAssignmentIntervalMs))
        );
        return new ConsumerGroupConfig
        {
            MaxSize = values.Get(GroupKeys.GroupConsumerMaxSize),
            Assignors = AssignorsOf(values, GroupKeys.GroupConsumerAssignors, "uniform", "range"),
            AllowsUpgrade = policy is "bidirectional" or "upgrade",
            AllowsDowngrade = policy is "bidirectional" or "downgrade",
            RegexRefreshIntervalMs = values.Get(GroupKeys.GroupConsumerRegexRefreshIntervalMs),
            Of = group =>
            {
                ConfigValues own = settings.Of(group);
                return new ConsumerGroupIntervals(
                    Math.Clamp(own.Get(GroupConfigKeys.ConsumerSessionTimeoutMs), minSessionTimeoutMs, maxSessionTimeoutMs),
                    pace.Of(own)
                );
            },
        };
    }

    private static ShareGroupConfig SharesOf(ConfigValues values, GroupSettings settings)
    {
        int minSessionTimeoutMs = values.Get(ShareGroupKeys.GroupShareMinSessionTimeoutMs);
        int maxSessionTimeoutMs = values.Get(ShareGroupKeys.GroupShareMaxSessionTimeoutMs);
        var pace = new GroupPaceOptions(
            values.Get(MoldauKeys.RebalanceHeartbeatIntervalMs),
            GroupConfigKeys.ShareHeartbeatIntervalMs,
            (values.Get(ShareGroupKeys.GroupShareMinHeartbeatIntervalMs), values.Get(ShareGroupKeys.GroupShareMaxHeartbeatIntervalMs)),
            GroupConfigKeys.ShareAssignmentIntervalMs,
            (values.Get(ShareGroupKeys.GroupShareMinAssignmentIntervalMs), values.Get(ShareGroupKeys.GroupShareMaxAssignmentIntervalMs))
        );

        ConfigKey<IReadOnlyList<string>?> assignors = ShareGroupKeys.GroupShareAssignors;
        if (AssignorsOf(values, assignors, "simple").Count > 1)
            throw new ConfigException(assignors.Name, string.Join(',', values.Get(assignors)!), "share groups have one assignor");
        return new ShareGroupConfig
        {
            MaxSize = values.Get(ShareGroupKeys.GroupShareMaxSize),
            Of = group =>
            {
                ConfigValues own = settings.Of(group);
                return new ShareGroupIntervals(
                    Math.Clamp(own.Get(GroupConfigKeys.ShareSessionTimeoutMs), minSessionTimeoutMs, maxSessionTimeoutMs),
                    pace.Of(own)
                );
            },
        };
    }

    private static StreamsGroupConfig StreamsOf(ConfigValues values, GroupSettings settings)
    {
        IReadOnlyList<string> assignors = AssignorsOf(values, StreamsGroupKeys.GroupStreamsAssignors, "sticky");

        // The limits may be narrower than when a group was configured.
        int minSessionTimeoutMs = values.Get(StreamsGroupKeys.GroupStreamsMinSessionTimeoutMs);
        int maxSessionTimeoutMs = values.Get(StreamsGroupKeys.GroupStreamsMaxSessionTimeoutMs);
        var pace = new GroupPaceOptions(
            values.Get(MoldauKeys.RebalanceHeartbeatIntervalMs),
            GroupConfigKeys.StreamsHeartbeatIntervalMs,
            (
                values.Get(StreamsGroupKeys.GroupStreamsMinHeartbeatIntervalMs),
                values.Get(StreamsGroupKeys.GroupStreamsMaxHeartbeatIntervalMs)
            ),
            GroupConfigKeys.StreamsAssignmentIntervalMs,
            (
                values.Get(StreamsGroupKeys.GroupStreamsMinAssignmentIntervalMs),
                values.Get(StreamsGroupKeys.GroupStreamsMaxAssignmentIntervalMs)
            )
        );
        int minTaskOffsetIntervalMs = values.Get(StreamsGroupKeys.GroupStreamsMinTaskOffsetIntervalMs);
        int maxStandbyReplicas = values.Get(StreamsGroupKeys.GroupStreamsMaxStandbyReplicas);
        return new StreamsGroupConfig
        {
            MaxSize = values.Get(StreamsGroupKeys.GroupStreamsMaxSize),
            Of = group =>
            {
                ConfigValues own = settings.Of(group);
                string? assignor = own.Get(GroupConfigKeys.StreamsAssignorName);
                return new StreamsGroupSettings
                {
                    SessionTimeoutMs = Math.Clamp(
                        own.Get(GroupConfigKeys.StreamsSessionTimeoutMs),
                        minSessionTimeoutMs,
                        maxSessionTimeoutMs
                    ),
                    Pace = pace.Of(own),
                    InitialRebalanceDelayMs = own.Get(GroupConfigKeys.StreamsInitialRebalanceDelayMs),
                    StandbyReplicas = Math.Min(own.Get(GroupConfigKeys.StreamsNumStandbyReplicas), maxStandbyReplicas),
                    RackAwareAssignmentTags = own.Get(GroupConfigKeys.StreamsRackAwareAssignmentTags) ?? [],
                    TaskOffsetIntervalMs = Math.Max(own.Get(GroupConfigKeys.StreamsTaskOffsetIntervalMs), minTaskOffsetIntervalMs),
                    AcceptableRecoveryLag = own.Get(GroupConfigKeys.StreamsAcceptableRecoveryLag),
                    Assignor = assignor is not null && assignors.Contains(assignor, StringComparer.Ordinal) ? assignor : assignors[0],
                };
            },
        };
    }

    /// <summary>
    /// Returns the configured assignors of a kind of groups. Apache Kafka also knows them by the names of their classes, and could load others.
    /// </summary>
    private static IReadOnlyList<string> AssignorsOf(ConfigValues values, ConfigKey<IReadOnlyList<string>?> key, params string[] known)
    {
        return [.. values.Get(key)!.Select(ToName)];

        string ToName(string configured) =>
            Array.Find(known, name => configured == name || IsClassOf(name, configured))
            ?? throw new ConfigException(key.Name, configured, $"it must be one of {string.Join(", ", known)}");

        static bool IsClassOf(string name, string configured) =>
            configured.StartsWith(AssignorPackage, StringComparison.Ordinal)
            && configured[(configured.LastIndexOf('.') + 1)..] is var type
            && (
                type.Equals($"{name}Assignor", StringComparison.OrdinalIgnoreCase)
                || type.Equals($"{name}TaskAssignor", StringComparison.OrdinalIgnoreCase)
            );
    }

    private static InternalTopic TopicOf(int partitions, short replicationFactor, int segmentBytes) =>
        new(TopicNames.ConsumerOffsets, partitions, replicationFactor)
        {
            Config = [("cleanup.policy", "compact"), ("segment.bytes", segmentBytes.ToString()), ("compression.type", "producer")],
        };
}
