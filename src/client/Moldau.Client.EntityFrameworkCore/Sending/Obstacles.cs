using Moldau.Client.Clusters;
using Moldau.Protocol;

namespace Moldau.Client.EntityFrameworkCore.Sending;

/// <summary>
/// Names and recognizes the errors of parked records whose cause is in the cluster, and can end without a change of the record. The
/// table has no column for the cause, so these phrases are a stored format.
/// </summary>
internal static class Obstacles
{
    private const string NoPartition = "' has no partition ";
    private const string NoLeader = "' has no leader for partition ";

    public static string MissingPartition(string topic, int? partition) => $"topic '{topic}{NoPartition}{partition}";

    public static string Offline(string topic, int partition) => $"topic '{topic}{NoLeader}{partition}";

    public static bool IsOffline(string error) => error.Contains(NoLeader, StringComparison.Ordinal);

    public static bool IsUnauthorized(string error) => error.Contains("TOPIC_AUTHORIZATION_FAILED", StringComparison.Ordinal);

    public static bool CanEnd(string error) =>
        IsOffline(error)
        || IsUnauthorized(error)
        || error.Contains(NoPartition, StringComparison.Ordinal)
        || error.Contains("UNKNOWN_TOPIC_OR_PARTITION", StringComparison.Ordinal);

    /// <summary>Returns whether the metadata of a topic no longer shows the cause of an error.</summary>
    public static bool HasEnded(string error, TopicMetadata topic, int? partition) =>
        topic.Error == ErrorCode.None
        && (partition ?? 0) < topic.Partitions.Count
        && !topic.Partitions.Any(each => each.LeaderId < 0 && error == Offline(topic.Name, each.Number));
}
