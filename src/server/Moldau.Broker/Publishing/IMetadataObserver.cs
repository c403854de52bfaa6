using Moldau.Metadata.Image;

namespace Moldau.Broker.Publishing;

/// <summary>
/// Represents a part of the broker that reacts to metadata changes, such as a coordinator or the dynamic configuration. Called by the
/// publisher, one call at a time.
/// </summary>
internal interface IMetadataObserver
{
    /// <summary>
    /// Handles a change of the metadata. Called after partitions have been opened and closed, and before requests see the image. Must not
    /// block: longer work is only started.
    /// </summary>
    void MetadataChanged(MetadataDelta delta, MetadataImage image);

    /// <summary>
    /// Handles partitions that have been opened later than their metadata was published, because space, descriptors or memory were missing.
    /// </summary>
    void PartitionsOpened(IReadOnlyList<PartitionChange> partitions) { }
}
