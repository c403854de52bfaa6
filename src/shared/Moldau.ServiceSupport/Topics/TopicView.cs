using Moldau.Protocol;

namespace Moldau.ServiceSupport.Topics;

/// <summary>Represents the content of a topic at one moment. Immutable: no record is replayed into its state.</summary>
/// <param name="State">The state. Later views have the same object as long as the content is the same.</param>
/// <param name="TopicId">The id of the topic; zero on brokers before Kafka 2.8.</param>
/// <param name="Positions">For each partition, the offset below which all committed records were replayed.</param>
internal sealed record TopicView<TState>(TState State, Uuid TopicId, IReadOnlyDictionary<int, long> Positions)
{
    /// <summary>Gets the position of the first partition.</summary>
    public long Position => Positions[0];

    /// <summary>Returns whether all committed records below some offsets were replayed.</summary>
    public bool HasReached(IReadOnlyDictionary<int, long> offsets) =>
        offsets.All(each => Positions.GetValueOrDefault(each.Key) >= each.Value);
}
