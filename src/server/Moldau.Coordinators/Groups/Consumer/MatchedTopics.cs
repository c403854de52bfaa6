using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Groups.Consumer;

/// <summary>Represents the topics that a regular expression has matched. Immutable, and shared by all members that subscribe to it.</summary>
internal sealed class MatchedTopics(ConsumerGroupRegularExpressionValue value)
{
    public IReadOnlySet<string> Names { get; } = value.Topics.ToHashSet(StringComparer.Ordinal);

    /// <summary>Gets when they were matched.</summary>
    public long TimestampMs { get; } = value.Timestamp;
}
