using Moldau.Broker.Configuration;
using Moldau.Metadata;
using Moldau.Metadata.Image;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups;

/// <summary>Saves the metadata when they differ from those in the store. Every node does, so that its records never lack their topic.</summary>
internal sealed class MetadataSaver(BackupServices services, TopicSettings settings, string clusterId, IReadOnlyList<string> origins)
{
    /// <summary>Returns the state with the metadata of an image, unless it has newer ones.</summary>
    /// <exception cref="BackupException">The backup is that of another cluster.</exception>
    public async Task<BackupState> SaveAsync(BackupState state, MetadataImage image, long nowMs, CancellationToken cancellation)
    {
        SavedMetadata? saved = state.Metadata;
        if (saved is not null && saved.ClusterId != clusterId)
        {
            throw new BackupException(
                $"{services.Store.Address} has the backup of the cluster {saved.ClusterId}, and this is the cluster {clusterId}. "
                    + $"Give this one another prefix, or delete the objects below {BackupKeys.Root} if they are not needed"
            );
        }

        long offset = image.Provenance.LastContainedOffset;
        if (saved?.Offset > offset)
            return state;
        SavedMetadata next = Describe(saved, image, nowMs);
        if (saved is not null && BackupCodec.Encode(next with { Offset = saved.Offset }).AsSpan().SequenceEqual(BackupCodec.Encode(saved)))
            return state;
        // Of two keys with one offset the random part would decide.
        if (saved?.Offset == offset)
            return state;
        string key = BackupKeys.Metadata(offset, services.Random());
        await services.PutAsync(key, BackupCodec.Encode(next), cancellation);
        return state with { Metadata = next, MetadataKey = key };
    }

    private SavedMetadata Describe(SavedMetadata? saved, MetadataImage image, long nowMs)
    {
        ILookup<bool, MetadataRecord> bySecrecy = PortableMetadata.RecordsOf(image, settings.Of(image, "").Log).ToLookup(PortableMetadata.IsSecret);
        BackupOptions options = services.Options;
        return new SavedMetadata
        {
            ClusterId = clusterId,
            Offset = image.Provenance.LastContainedOffset,
            Origins = [.. origins],
            // Longer than it can be restored, so that a topic that returns at the last moment finds its objects.
            Topics = SavedMetadata.NextTopics(saved?.Topics ?? [], PortableMetadata.TopicsOf(image), nowMs, options.DeletedTopicMs + options.AgeMs),
            Records = PortableMetadata.Encode(bySecrecy[false]),
            Secrets = options.Secret is { } secret ? Seal(PortableMetadata.Encode(bySecrecy[true]), secret, saved?.Secrets ?? []) : [],
            SecretCount = bySecrecy[true].Count(),
        };
    }

    // Each encryption gives other bytes, which would count as a change.
    private byte[] Seal(byte[] plain, string secret, byte[] before) =>
        plain.Length == 0 ? []
        : SecretBox.Open(before, secret) is { } known && known.AsSpan().SequenceEqual(plain) ? before
        : SecretBox.Seal(plain, secret, services.Scheduler);
}
