using System.Globalization;
using Moldau.Broker.Quorum;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Storage;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups;

/// <summary>
/// Selects the metadata of a cluster that do not depend on its nodes, and converts them to the form of a backup and back.
/// </summary>
internal static class PortableMetadata
{
    /// <summary>Describes topics of an image, without the settings that name brokers.</summary>
    public static IEnumerable<SavedTopic> TopicsOf(MetadataImage image, IEnumerable<TopicImage> topics) =>
        from topic in topics
        where !topic.Partitions.IsEmpty
        let first = topic.Partitions.Values.First()
        select new SavedTopic(
            topic.Name,
            topic.Id,
            topic.Partitions.Count,
            first.Replicas.Length - first.RemovingReplicas.Length,
            [
                .. image
                    .Configs.Of(ConfigResource.Topic(topic.Name))
                    .Where(static config => !config.Key.EndsWith(".replication.throttled.replicas", StringComparison.Ordinal)),
            ]
        );

    /// <summary>Returns the records for everything but topics and single nodes.</summary>
    /// <param name="image">The metadata.</param>
    /// <param name="defaults">The configuration that this node gives a topic without settings.</param>
    public static IEnumerable<MetadataRecord> RecordsOf(MetadataImage image, LogConfig defaults) =>
        ImageWriter
            .Write(image with { Topics = TopicsImage.Empty, Cluster = ClusterImage.Empty })
            .Where(static record => record.Message is not ConfigRecord config || IsPortable(config))
            .Concat(
                from setting in DeletionDefaults(defaults).Except(DeletionDefaults(LogConfig.Default))
                where !image.Configs.Of(ConfigResource.ClusterDefault).ContainsKey(setting.Key)
                select ConfigResource.ClusterDefault.RecordOf(setting.Key, setting.Value)
            );

    /// <summary>Returns whether a record must not be stored in the clear. As in DescribeConfigs, an unknown key may be sensitive.</summary>
    public static bool IsSecret(MetadataRecord record) =>
        record.Message switch
        {
            UserScramCredentialRecord or DelegationTokenRecord => true,
            ConfigRecord { ResourceType: (sbyte)ConfigResourceType.Broker } config => !ConfigCatalog.Broker.TryGet(
                config.Name,
                out ConfigKey? key
            ) || key.IsSensitive,
            _ => false,
        };

    /// <summary>Encodes records, each with its length and in the frame of the metadata log.</summary>
    public static byte[] Encode(IEnumerable<MetadataRecord> records)
    {
        using WireWriter all = new(),
            one = new();
        foreach (MetadataRecord record in records)
            all.WriteBytes(MetadataBatches.Frame(one, record), compact: true);
        return all.ToArray();
    }

    /// <summary>Decodes records.</summary>
    /// <exception cref="BackupException">A record is unknown.</exception>
    public static List<MetadataRecord> Decode(byte[] bytes)
    {
        List<MetadataRecord> records = [];
        try
        {
            for (var reader = new WireReader(bytes); reader.Remaining > 0; )
                records.Add(new MetadataRecord(RecordFraming.ReadMetadata(reader.ReadBytes(compact: true), out short version), version));
            return records;
        }
        catch (WireFormatException unknown)
        {
            throw new BackupException($"the metadata of the backup need a newer version of Moldau: {unknown.Message}", unknown);
        }
    }

    /// <summary>Returns the first producer id that encoded records have not handed out; -1 if they have handed out none.</summary>
    public static long NextProducerIdIn(byte[] records) =>
        Decode(records).Max(static each => (each.Message as ProducerIdsRecord)?.NextProducerId) ?? -1;

    /// <summary>Returns encoded records without the defaults of the cluster.</summary>
    public static byte[] WithoutDefaults(byte[] records) =>
        Encode(Decode(records).Where(static each => each.Message is not ConfigRecord { ResourceType: (sbyte)ConfigResourceType.Broker }));

    private static bool IsPortable(ConfigRecord config) =>
        (ConfigResourceType)config.ResourceType switch
        {
            ConfigResourceType.Topic => false,
            ConfigResourceType.Broker => config.ResourceName.Length == 0 && config.Name != MoldauKeys.Demoted.Name,
            _ => true,
        };

    // These may come from the node's file, which a restored cluster need not have. With Kafka's defaults it would delete records that
    // this cluster keeps.
    private static KeyValuePair<string, string>[] DeletionDefaults(LogConfig log)
    {
        static KeyValuePair<string, string> Number(ConfigKey key, long value) =>
            new(key.BrokerKeys[0], value.ToString(CultureInfo.InvariantCulture));
        string?[] policies = [log.Compact ? "compact" : null, log.Delete ? "delete" : null];
        return
        [
            new(TopicKeys.CleanupPolicy.BrokerKeys[0], string.Join(',', policies.OfType<string>())),
            Number(TopicKeys.RetentionMs, log.RetentionMs),
            Number(TopicKeys.RetentionBytes, log.RetentionBytes),
            Number(TopicKeys.DeleteRetentionMs, log.DeleteRetentionMs),
            Number(TopicKeys.MinCompactionLagMs, log.MinCompactionLagMs),
        ];
    }
}
