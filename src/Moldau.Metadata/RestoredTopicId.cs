using System.Globalization;
using Moldau.Protocol;

namespace Moldau.Metadata;

/// <summary>
/// Represents the id and the leader epoch with which a deleted topic returns. A client asks for that with the setting <see cref="Key"/> in
/// CreateTopics; its broker replaces the value by this one, from the backup; the controller uses it and does not store it.
/// </summary>
public readonly record struct RestoredTopicId(Uuid TopicId, int LeaderEpoch)
{
    /// <summary>The name of the setting.</summary>
    public const string Key = "moldau.restore";

    /// <summary>Parses the value that a broker has set. Returns null for any other.</summary>
    public static RestoredTopicId? Parse(string? text) =>
        text?.Split(':') is [var id, var number]
        && Uuid.TryParse(id, out Uuid topicId)
        && topicId.MostSignificant != 0
        && int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out int epoch)
        && epoch < int.MaxValue / 2
            ? new RestoredTopicId(topicId, epoch)
            : null;

    /// <inheritdoc/>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{TopicId}:{LeaderEpoch}");
}
