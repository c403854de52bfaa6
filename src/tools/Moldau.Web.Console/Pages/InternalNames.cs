using Moldau.Client.Admin;
using Moldau.Operations.Clusters;
using Moldau.Operations.Groups;
using Moldau.Operations.Tables;

namespace Moldau.Web.Pages;

/// <summary>
/// Tells the topics and groups that the cluster and its tools keep for themselves, and that lists hide unless they are asked for.
/// </summary>
internal static class InternalNames
{
    /// <summary>Returns whether a topic is one of Kafka or of a built-in service.</summary>
    /// <param name="name">The name.</param>
    /// <param name="isMarked">Whether the brokers mark it as internal.</param>
    public static bool HasTopic(string name, bool isMarked) =>
        isMarked
        || name == TopicTier.MetadataTopic
        || ServiceTopics.Contains(name)
        || name.StartsWith("_moldau_", StringComparison.Ordinal);

    /// <summary>Returns whether a group is that of a table, of the table workers, or of <c>moldau topic copy</c>.</summary>
    public static bool HasGroup(string id) => TableWorkerGroup.IsOwn(id) || CopyGroup.IsOwn(id);
}
