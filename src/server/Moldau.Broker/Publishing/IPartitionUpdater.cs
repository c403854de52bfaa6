using Moldau.Metadata.Image;

namespace Moldau.Broker.Publishing;

/// <summary>Makes the partitions on this node what the metadata says. Called by the publisher, one call at a time.</summary>
internal interface IPartitionUpdater
{
    /// <summary>Gets whether partitions could not be opened for lack of space, descriptors or memory.</summary>
    bool HasPostponed { get; }

    /// <summary>Returns whether there is anything to do. If not, <see cref="Apply"/> need not be called.</summary>
    bool HasWork(MetadataDelta delta, MetadataImage next);

    /// <summary>Creates, opens and deletes logs, and applies leaders and configurations. Blocks on the disk.</summary>
    void Apply(MetadataDelta delta, MetadataImage next);

    /// <summary>Tries again to open the postponed partitions. Returns those that are open now. Blocks on the disk.</summary>
    IReadOnlyList<PartitionChange> OpenPostponed(MetadataImage image);

    /// <summary>Called once requests see the new image: wakes requests that wait for partitions that are gone.</summary>
    void Published();
}
