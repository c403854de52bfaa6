using Moldau.Metadata.Features;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security.Authorization;
using Moldau.Security.Sasl.Scram;

namespace Moldau.Metadata.Image;

/// <summary>
/// Converts an image to the records of a snapshot, in Kafka's order: features (metadata.version first, since a reader needs it for the
/// rest), brokers, controllers, topics each followed by its partitions, configurations, quotas, producer ids, ACLs, SCRAM credentials,
/// delegation tokens. Each section is sorted, so that equal images give equal bytes.
/// </summary>
public static class ImageWriter
{
    /// <summary>Returns the records, without header and footer of the snapshot file.</summary>
    public static IEnumerable<MetadataRecord> Write(MetadataImage image)
    {
        if (image.Features.MetadataVersion is not { } version)
            return [];
        return Features(image.Features, version)
            .Concat(Cluster(image.Cluster, version))
            .Concat(Topics(image.Topics, version))
            .Concat(Configs(image.Configs))
            .Concat(Quotas(image.ClientQuotas))
            .Concat(ProducerIdAllocator(image.NextProducerId))
            .Concat(Acls(image.Acls))
            .Concat(Scram(image.Scram))
            .Concat(Tokens(image.DelegationTokens));
    }

    private static MetadataRecord Record(IMessage message) => new(message, 0);

    private static IEnumerable<MetadataRecord> Features(FeaturesImage features, MetadataVersion version)
    {
        yield return Record(new FeatureLevelRecord { Name = MetadataVersion.FeatureName, FeatureLevel = version.Level });
        foreach ((string name, short level) in features.Finalized)
            yield return Record(new FeatureLevelRecord { Name = name, FeatureLevel = level });
    }

    private static IEnumerable<MetadataRecord> Cluster(ClusterImage cluster, MetadataVersion version)
    {
        foreach (BrokerRegistration broker in cluster.Brokers.Values)
            yield return broker.ToRecord(version);
        if (!version.SupportsControllerRegistration)
            yield break;
        foreach (ControllerRegistration controller in cluster.Controllers.Values)
            yield return controller.ToRecord();
    }

    private static IEnumerable<MetadataRecord> Topics(TopicsImage topics, MetadataVersion version)
    {
        foreach (TopicImage topic in topics.All)
        {
            yield return Record(new TopicRecord { Name = topic.Name, TopicId = topic.Id });
            foreach ((int number, PartitionRegistration partition) in topic.Partitions)
                yield return partition.ToRecord(topic.Id, number, version);
        }
    }

    private static IEnumerable<MetadataRecord> Configs(ConfigurationsImage configs)
    {
        foreach ((ConfigResource resource, var values) in configs.Resources)
        {
            foreach ((string name, string value) in values)
                yield return resource.RecordOf(name, value);
        }
    }

    private static IEnumerable<MetadataRecord> Quotas(ClientQuotasImage quotas)
    {
        foreach ((ClientQuotaEntity entity, var values) in quotas.Entities)
        {
            foreach ((string key, double value) in values)
            {
                var record = new ClientQuotaRecord { Key = key, Value = value };
                foreach ((string type, string? name) in entity.Parts)
                    record.Entity.Add(new ClientQuotaRecord.EntityData { EntityType = type, EntityName = name });
                yield return Record(record);
            }
        }
    }

    private static IEnumerable<MetadataRecord> ProducerIdAllocator(long next)
    {
        if (next >= 0)
            yield return Record(
                new ProducerIdsRecord
                {
                    BrokerId = -1,
                    BrokerEpoch = -1,
                    NextProducerId = next,
                }
            );
    }

    private static IEnumerable<MetadataRecord> Acls(AclsImage acls)
    {
        foreach ((Uuid id, Acl acl) in acls.Entries)
        {
            yield return Record(
                new AccessControlEntryRecord
                {
                    Id = id,
                    ResourceType = (sbyte)acl.ResourceType,
                    ResourceName = acl.ResourceName,
                    PatternType = (sbyte)acl.PatternType,
                    Principal = acl.Principal,
                    Host = acl.Host,
                    Operation = (sbyte)acl.Operation,
                    PermissionType = (sbyte)acl.Permission,
                }
            );
        }
    }

    private static IEnumerable<MetadataRecord> Scram(ScramImage scram)
    {
        foreach ((ScramCredentialKey key, ScramCredential credential) in scram.Credentials)
            yield return Record(ScramRecords.Of(key.User, key.Mechanism, credential));
    }

    private static IEnumerable<MetadataRecord> Tokens(DelegationTokensImage tokens)
    {
        foreach (DelegationToken token in tokens.Tokens.Values)
            yield return Record(token.ToRecord());
    }
}
