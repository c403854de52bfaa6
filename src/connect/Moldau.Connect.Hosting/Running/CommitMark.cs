using System.Globalization;
using Moldau.Protocol;

namespace Moldau.Connect.Hosting.Running;

/// <summary>
/// Represents the metadata of a sink's commit: <c>moldau.sink=CLUSTER,TOPIC_ID,PARTITIONS,NOTE</c>. Tools that reset offsets write none, so
/// the mark also tells a task's commit from a reset.
/// </summary>
/// <param name="ClusterId">The cluster in which the commit was made. A mirror copies the mark, and gives its topic another id.</param>
/// <param name="TopicId">The topic that was read.</param>
/// <param name="FirstPartitions">The number of partitions at the sink's first commit in the topic.</param>
/// <param name="Note">What the task has stored.</param>
internal sealed record CommitMark(string ClusterId, Uuid TopicId, int FirstPartitions, string? Note)
{
    private const string Prefix = "moldau.sink=";

    /// <summary>Returns the mark in the metadata of a commit, or null.</summary>
    public static CommitMark? Parse(string? metadata)
    {
        if (metadata is null || !metadata.StartsWith(Prefix, StringComparison.Ordinal))
            return null;
        if (metadata[Prefix.Length..].Split(',', 4) is not [var cluster, var topic, var count, var note])
            return null;
        if (!Uuid.TryParse(topic, out Uuid id) || !int.TryParse(count, NumberStyles.None, CultureInfo.InvariantCulture, out int partitions))
            return null;
        return new(Uri.UnescapeDataString(cluster), id, partitions, note.Length == 0 ? null : note);
    }

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Prefix}{Uri.EscapeDataString(ClusterId)},{TopicId},{FirstPartitions},{Note}");
}
