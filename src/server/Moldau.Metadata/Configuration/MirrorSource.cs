using System.Globalization;
using Moldau.Protocol;

namespace Moldau.Metadata.Configuration;

/// <summary>Represents the value of <see cref="TopicKeys.MirrorSource"/>: what a mirror topic is a copy of.</summary>
/// <param name="Mirror">The name of the mirror.</param>
/// <param name="TopicId">The id of the topic at the source; zero if the source has no topic ids.</param>
/// <param name="Partitions">The number of partitions when the copy began. Later ones are copied from offset 0.</param>
/// <param name="Clusters">The id of the source, followed by those of the clusters that the source copies the topic from.</param>
public sealed record MirrorSource(string Mirror, Uuid TopicId, int Partitions, IReadOnlyList<string> Clusters)
{
    /// <summary>Reads a value; returns null if it is absent or malformed.</summary>
    public static MirrorSource? Parse(string? text) =>
        text?.Split('/', 4) is [var mirror, var topic, var count, var clusters]
        && Uuid.TryParse(topic, out Uuid id)
        && int.TryParse(count, CultureInfo.InvariantCulture, out int partitions)
            ? new MirrorSource(mirror, id, partitions, clusters.Split(','))
            : null;

    /// <inheritdoc/>
    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Mirror}/{TopicId}/{Partitions}/{string.Join(',', Clusters)}");
}
