using Moldau.Protocol;

namespace Moldau.Client.Consuming;

/// <summary>
/// Is a listener that ends its work on partitions in the background before they are revoked. Meanwhile polls return the records of the other
/// partitions, which a listener that waits in <see cref="IRebalanceListener.RevokedAsync"/> would hold up.
/// </summary>
internal interface IDrainingListener : IRebalanceListener
{
    /// <summary>
    /// Returns whether the partitions can be revoked. Polls call it with the same list until it returns true, or all partitions are given up.
    /// The listener calls <see cref="Consumer.Wake"/> when the answer changes.
    /// </summary>
    bool TryDrain(IReadOnlyList<TopicPartition> partitions);
}
