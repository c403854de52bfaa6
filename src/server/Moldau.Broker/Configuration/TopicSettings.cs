using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.Storage;

namespace Moldau.Broker.Configuration;

/// <summary>
/// Resolves the configuration of topics. The sources in order of precedence: the topic, this broker (dynamic), all brokers (dynamic), the
/// node's file, Kafka's defaults.
/// </summary>
internal sealed class TopicSettings(DynamicConfig config)
{
    private static readonly Dictionary<string, string> Nothing = [];

    // The settings of topics without own configuration, which most topics are. Cached, because a node may open thousands of them at once.
    private volatile Resolved? defaults;

    // Those of the last other topic. Its partitions are opened one after the other, and share them.
    private volatile Resolved? last;

    /// <summary>Gets whether the node has an object store.</summary>
    public bool HasTier { get; init; }

    /// <summary>Gets whether the node only reads the store of another cluster, so that new segments stay on the disk.</summary>
    public bool HasReadOnlyTier { get; init; }

    /// <summary>Returns the log configuration and <c>min.insync.replicas</c> of a topic.</summary>
    public (LogConfig Log, int MinInSyncReplicas) Of(MetadataImage image, string topic)
    {
        ConfigLayers layers = config.LayersOf(image.Configs);
        IReadOnlyDictionary<string, string> own = image.Configs.Of(ConfigResource.Topic(topic));
        (LogConfig log, int minInSync) = (
            own.Count > 0 ? last = Resolve(last, layers, own) : defaults = Resolve(defaults, layers, Nothing)
        ).Settings;
        // The lost changes may have raised the retention, or enabled tiered storage.
        if (RewindOf(image) is not null)
            log =
                HasTier && !log.IsTiered && !log.Compact && !topic.StartsWith("__", StringComparison.Ordinal)
                    ? KeepingStart(KeepingAll(log))
                    : KeepingAll(log);
        return (log, minInSync);
    }

    /// <summary>Returns the metadata that the cluster has given up; null if there is none, or the operator has checked the configs since.</summary>
    public static string? RewindOf(MetadataImage image) =>
        image.Configs.Of(ConfigResource.ClusterDefault).GetValueOrDefault(MoldauKeys.MetadataRewound.Name);

    /// <summary>Returns whether a topic prefers a leader that may lack records to having none.</summary>
    public bool AllowsUncleanElection(MetadataImage image, string topic) =>
        config.LayersOf(image.Configs).Topic(image.Configs.Of(ConfigResource.Topic(topic))).Get(TopicKeys.UncleanLeaderElectionEnable);

    /// <summary>Returns whether a topic has tiered storage.</summary>
    public static bool IsTiered(MetadataImage image, string topic) =>
        image.Configs.Of(ConfigResource.Topic(topic)).TryGetValue(TopicKeys.RemoteStorageEnable.Name, out string? text)
        && TopicKeys.RemoteStorageEnable.Takes(text)
        && TopicKeys.RemoteStorageEnable.Parse(text);

    /// <summary>Returns who writes to a topic.</summary>
    public static WriteMode ModeOf(MetadataImage image, string topic) =>
        ModeOf(image.Configs.Of(ConfigResource.Topic(topic)).GetValueOrDefault(TopicKeys.WriteMode.Name));

    /// <summary>Returns the defaults from the node's file, for logs that are opened before the metadata is available.</summary>
    public static LogConfig OfNode(IReadOnlyDictionary<string, string> file) => ToLog(new ConfigLayers(file).Topic(Nothing));

    private Resolved Resolve(Resolved? known, ConfigLayers layers, IReadOnlyDictionary<string, string> own) =>
        known?.Layers == layers && ReferenceEquals(known.Own, own) ? known : new Resolved(layers, own, Read(layers.Topic(own), own));

    private (LogConfig Log, int MinInSyncReplicas) Read(ConfigValues values, IReadOnlyDictionary<string, string> own)
    {
        LogConfig log = WithTier(ToLog(values), values) with { Schemas = SchemaKeys.Of(own) };
        // A mirror follows the log start of its source, which may count retention otherwise: by arrival time, or in other bytes.
        if (log.WriteMode != WriteMode.Clients && !values.Get(TopicKeys.MirrorRetention))
            log = log with { RetentionMs = -1, RetentionBytes = -1 };
        if (HasReadOnlyTier)
            log = log with { IsCopyDisabled = true };
        if (values.Unreadable.Any(static value => DeletionKeys.Contains(value.Name)))
            log = KeepingAll(log);
        // A topic that was meant to be tiered must keep its start.
        if (values.Unreadable.Any(static value => value.Name == TopicKeys.RemoteStorageEnable.Name))
            log = KeepingStart(log);
        return (log, values.Get(TopicKeys.MinInsyncReplicas));
    }

    private static WriteMode ModeOf(string? text) =>
        text is "mirror" ? WriteMode.Mirror
        : text is "sealed" ? WriteMode.Sealed
        : WriteMode.Clients;

    private static LogConfig KeepingAll(LogConfig log) =>
        log with
        {
            Delete = false,
            MinCompactionLagMs = long.MaxValue,
            MaxCompactionLagMs = long.MaxValue,
        };

    private static LogConfig KeepingStart(LogConfig log) => log with { IsTiered = true, IsCopyDisabled = true };

    private static LogConfig ToLog(ConfigValues values)
    {
        IReadOnlyList<string> policy = values.Get(TopicKeys.CleanupPolicy) ?? [];
        return new LogConfig
        {
            SegmentBytes = values.Get(TopicKeys.InternalSegmentBytes) ?? values.Get(TopicKeys.SegmentBytes),
            SegmentMs = values.Get(TopicKeys.SegmentMs),
            WriteMode = ModeOf(values.Get(TopicKeys.WriteMode)),
            Preallocate = values.Get(TopicKeys.Preallocate),
            SegmentJitterMs = values.Get(TopicKeys.SegmentJitterMs),
            SegmentIndexBytes = values.Get(TopicKeys.SegmentIndexBytes),
            IndexIntervalBytes = values.Get(TopicKeys.IndexIntervalBytes),
            FlushMessages = values.Get(TopicKeys.FlushMessages),
            FlushMs = values.Get(TopicKeys.FlushMs),
            RetentionBytes = values.Get(TopicKeys.RetentionBytes),
            RetentionMs = values.Get(TopicKeys.RetentionMs),
            MaxMessageBytes = values.Get(TopicKeys.MaxMessageBytes),
            MaxDecompressedMessageBytes = values.Get(TopicKeys.MaxDecompressedMessageBytes),
            FileDeleteDelayMs = values.Get(TopicKeys.FileDeleteDelayMs),
            Delete = policy.Contains("delete"),
            Compact = policy.Contains("compact"),
            MinCleanableDirtyRatio = values.Get(TopicKeys.MinCleanableDirtyRatio),
            MinCompactionLagMs = values.Get(TopicKeys.MinCompactionLagMs),
            MaxCompactionLagMs = values.Get(TopicKeys.MaxCompactionLagMs),
            DeleteRetentionMs = values.Get(TopicKeys.DeleteRetentionMs),
            CompressionType = values.Get(TopicKeys.CompressionType)!,
            GzipLevel = values.Get(TopicKeys.CompressionGzipLevel),
            Lz4Level = values.Get(TopicKeys.CompressionLz4Level),
            ZstdLevel = values.Get(TopicKeys.CompressionZstdLevel),
            LogAppendTime = values.Get(TopicKeys.MessageTimestampType) == "LogAppendTime",
            TimestampBeforeMaxMs = values.Get(TopicKeys.MessageTimestampBeforeMaxMs),
            TimestampAfterMaxMs = values.Get(TopicKeys.MessageTimestampAfterMaxMs),
        };
    }

    private static LogConfig WithTier(LogConfig log, ConfigValues values)
    {
        const long AsWhole = -2,
            AsLocal = -1;
        long Or(ConfigKey<long> key, long marker, long other) => values.Get(key) is var own && own == marker ? other : own;
        long localMs = Or(TopicKeys.LocalRetentionMs, AsWhole, log.RetentionMs),
            localBytes = Or(TopicKeys.LocalRetentionBytes, AsWhole, log.RetentionBytes);
        return log with
        {
            IsTiered = values.Get(TopicKeys.RemoteStorageEnable),
            // A cleaner would change segments after their copy.
            IsCopyDisabled = values.Get(TopicKeys.RemoteLogCopyDisable) || log.Compact,
            DeletesTierOnDisable = values.Get(TopicKeys.RemoteLogDeleteOnDisable),
            LocalRetentionMs = localMs,
            LocalRetentionBytes = localBytes,
            CopyLagMs = Or(TopicKeys.RemoteCopyLagMs, AsLocal, localMs),
            CopyLagBytes = Or(TopicKeys.RemoteCopyLagBytes, AsLocal, localBytes),
        };
    }

    private sealed record Resolved(
        ConfigLayers Layers,
        IReadOnlyDictionary<string, string> Own,
        (LogConfig Log, int MinInSyncReplicas) Settings
    );
}
