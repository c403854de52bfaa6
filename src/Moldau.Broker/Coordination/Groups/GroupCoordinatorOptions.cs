using Moldau.Broker.Configuration;
using Moldau.Broker.Controllers;
using Moldau.Broker.Coordination.Runtime;
using Moldau.Coordinators.Groups;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Protocol.Compression;
using Moldau.Protocol.Messages;
using static Moldau.Metadata.Configuration.GroupConfigKeys;
using static Moldau.Metadata.Configuration.GroupKeys;
using static Moldau.Metadata.Configuration.ShareGroupKeys;
using static Moldau.Metadata.Configuration.StreamsGroupKeys;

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
                MinSessionTimeoutMs = values.Get(GroupMinSessionTimeoutMs),
                MaxSessionTimeoutMs = values.Get(GroupMaxSessionTimeoutMs),
                InitialRebalanceDelayMs = values.Get(GroupInitialRebalanceDelayMs),
                MaxSize = values.Get(GroupMaxSize),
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
                CachedBufferBytes = () => current().Get(GroupCoordinatorCachedBufferMaxBytes),
            },
        };

    private static ConsumerGroupConfig ConsumersOf(ConfigValues values, GroupSettings settings)
    {
        string policy = values.Get(GroupConsumerMigrationPolicy)!.ToLowerInvariant();

        var session = new BoundedKey(values, ConsumerSessionTimeoutMs, GroupConsumerMinSessionTimeoutMs, GroupConsumerMaxSessionTimeoutMs);
        var pace = new GroupPaceOptions(
            values.Get(MoldauKeys.RebalanceHeartbeatIntervalMs),
            new BoundedKey(values, ConsumerHeartbeatIntervalMs, GroupConsumerMinHeartbeatIntervalMs, GroupConsumerMaxHeartbeatIntervalMs),
            new BoundedKey(values, ConsumerAssignmentIntervalMs, GroupConsumerMinAssignmentIntervalMs, GroupConsumerMaxAssignmentIntervalMs)
        );
        return new ConsumerGroupConfig
        {
            MaxSize = values.Get(GroupConsumerMaxSize),
            Assignors = AssignorsOf(values, GroupConsumerAssignors, "uniform", "range"),
            AllowsUpgrade = policy is "bidirectional" or "upgrade",
            AllowsDowngrade = policy is "bidirectional" or "downgrade",
            RegexRefreshIntervalMs = values.Get(GroupConsumerRegexRefreshIntervalMs),
            Of = group =>
            {
                ConfigValues own = settings.Of(group);
                return new ConsumerGroupIntervals(session.Of(own), pace.Of(own));
            },
        };
    }

    private static ShareGroupConfig SharesOf(ConfigValues values, GroupSettings settings)
    {
        var session = new BoundedKey(values, ShareSessionTimeoutMs, GroupShareMinSessionTimeoutMs, GroupShareMaxSessionTimeoutMs);
        var pace = new GroupPaceOptions(
            values.Get(MoldauKeys.RebalanceHeartbeatIntervalMs),
            new BoundedKey(values, ShareHeartbeatIntervalMs, GroupShareMinHeartbeatIntervalMs, GroupShareMaxHeartbeatIntervalMs),
            new BoundedKey(values, ShareAssignmentIntervalMs, GroupShareMinAssignmentIntervalMs, GroupShareMaxAssignmentIntervalMs)
        );

        ConfigKey<IReadOnlyList<string>?> assignors = GroupShareAssignors;
        if (AssignorsOf(values, assignors, "simple").Count > 1)
            throw new ConfigException(assignors.Name, string.Join(',', values.Get(assignors)!), "share groups have one assignor");
        return new ShareGroupConfig
        {
            MaxSize = values.Get(GroupShareMaxSize),
            Of = group =>
            {
                ConfigValues own = settings.Of(group);
                return new ShareGroupIntervals(session.Of(own), pace.Of(own));
            },
        };
    }

    private static StreamsGroupConfig StreamsOf(ConfigValues values, GroupSettings settings)
    {
        IReadOnlyList<string> assignors = AssignorsOf(values, GroupStreamsAssignors, "sticky");

        var session = new BoundedKey(values, StreamsSessionTimeoutMs, GroupStreamsMinSessionTimeoutMs, GroupStreamsMaxSessionTimeoutMs);
        var pace = new GroupPaceOptions(
            values.Get(MoldauKeys.RebalanceHeartbeatIntervalMs),
            new BoundedKey(values, StreamsHeartbeatIntervalMs, GroupStreamsMinHeartbeatIntervalMs, GroupStreamsMaxHeartbeatIntervalMs),
            new BoundedKey(values, StreamsAssignmentIntervalMs, GroupStreamsMinAssignmentIntervalMs, GroupStreamsMaxAssignmentIntervalMs)
        );
        int minTaskOffsetIntervalMs = values.Get(GroupStreamsMinTaskOffsetIntervalMs);
        int maxStandbyReplicas = values.Get(GroupStreamsMaxStandbyReplicas);
        return new StreamsGroupConfig
        {
            MaxSize = values.Get(GroupStreamsMaxSize),
            Of = group =>
            {
                ConfigValues own = settings.Of(group);
                string? assignor = own.Get(StreamsAssignorName);
                return new StreamsGroupSettings
                {
                    SessionTimeoutMs = session.Of(own),
                    Pace = pace.Of(own),
                    InitialRebalanceDelayMs = own.Get(StreamsInitialRebalanceDelayMs),
                    StandbyReplicas = Math.Min(own.Get(StreamsNumStandbyReplicas), maxStandbyReplicas),
                    RackAwareAssignmentTags = own.Get(StreamsRackAwareAssignmentTags) ?? [],
                    TaskOffsetIntervalMs = Math.Max(own.Get(StreamsTaskOffsetIntervalMs), minTaskOffsetIntervalMs),
                    AcceptableRecoveryLag = own.Get(StreamsAcceptableRecoveryLag),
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
