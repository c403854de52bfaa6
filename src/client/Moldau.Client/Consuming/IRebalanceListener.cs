using Moldau.Protocol;

namespace Moldau.Client.Consuming;

/// <summary>
/// Is called when a group assigns partitions to a consumer or revokes them. The calls take place within a poll and when the consumer is
/// closed, which throw the listener's exceptions; the assignment changes nevertheless. A call that ends by the cancellation of the poll is
/// repeated by the next poll.
/// </summary>
public interface IRebalanceListener
{
    /// <summary>Called after partitions were assigned. With a cooperative assignor, and in the consumer protocol, these are only the new ones.</summary>
    ValueTask AssignedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation);

    /// <summary>Called before partitions are revoked. This is the last opportunity to commit their offsets.</summary>
    ValueTask RevokedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation);

    /// <summary>Called after partitions were lost, for example because the session has expired. Commits for them are refused.</summary>
    ValueTask LostAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation) => RevokedAsync(partitions, cancellation);
}
