using Moldau.Metadata;
using Moldau.Metadata.Image;

namespace Moldau.Broker.Publishing;

/// <summary>
/// Remembers when this node has last seen each config of a topic or broker change, so that <c>moldau apply</c> can tell a value from the
/// same value that was set again (docs/design/services.md#consent). A snapshot counts as a change of all configs. Thread-safe.
/// </summary>
internal sealed class ConfigChangeOffsets : IMetadataObserver
{
    private readonly Lock gate = new();

    // A deleted topic is forgotten, so the configs that the cluster's resources have had limit the size.
    private readonly Dictionary<ConfigResource, Dictionary<string, long>> changes = [];
    private long snapshotOffset = -1;

    /// <summary>Returns a metadata offset that is at least that of the last change of some keys. Each further change raises it.</summary>
    public long LastOf(ConfigResource resource, IEnumerable<string> keys)
    {
        lock (gate)
            return changes.TryGetValue(resource, out Dictionary<string, long>? offsets)
                ? keys.Select(key => offsets.GetValueOrDefault(key, snapshotOffset)).Append(snapshotOffset).Max()
                : snapshotOffset;
    }

    /// <inheritdoc/>
    public void MetadataChanged(MetadataDelta delta, MetadataImage image)
    {
        long offset = image.Provenance.LastContainedOffset;
        lock (gate)
        {
            if (delta.WrittenKeys is not { } written)
            {
                changes.Clear();
                snapshotOffset = offset;
                return;
            }

            foreach (TopicImage deleted in changes.Count > 0 ? delta.Topics().Deleted : [])
                changes.Remove(ConfigResource.Topic(deleted.Name));
            foreach ((ConfigResource resource, string key) in written)
            {
                if (resource.Type == ConfigResourceType.Broker || IsLiveTopic(resource, image))
                    (changes.GetValueOrDefault(resource) ?? (changes[resource] = []))[key] = offset;
            }
        }
    }

    private static bool IsLiveTopic(ConfigResource resource, MetadataImage image) =>
        resource.Type == ConfigResourceType.Topic && image.Topics.Find(resource.Name) is not null;
}
