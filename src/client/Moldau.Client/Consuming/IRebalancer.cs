using Moldau.Client.Groups;

namespace Moldau.Client.Consuming;

/// <summary>
/// Brings the partitions of a consumer in line with the assignment of its group, in one of the two group protocols. Used by the consumer's
/// caller only.
/// </summary>
internal interface IRebalancer
{
    /// <summary>Gets whether <see cref="AdvanceAsync"/> has work to do. Called for every record.</summary>
    bool NeedsCaller { get; }

    /// <summary>Notes another subscription; an empty one ends the membership.</summary>
    void Subscribe(Subscription subscription);

    /// <summary>Notes that the partitions were lost.</summary>
    void Reset();

    /// <summary>Carries out the next steps, after all pending changes of the assignment were applied.</summary>
    /// <returns>False while a rebalance is in progress, so that automatic commits have to wait.</returns>
    /// <exception cref="KafkaException">The group refuses the consumer.</exception>
    Task<bool> AdvanceAsync(CancellationToken cancellation);
}
