using Moldau.Client.Admin;
using Moldau.Client.Groups;
using Moldau.Protocol;

namespace Moldau.Operations.Formats;

/// <summary>Orders partitions, and tells the topics of users, which lists show first, from those of the cluster itself.</summary>
internal static class TopicOrder
{
    /// <summary>Gets the order of partitions: by the name of their topic, and then by number.</summary>
    public static IComparer<TopicPartition> Partitions { get; } = Comparer<TopicPartition>.Create(GroupMember.Compare);

    /// <summary>Returns whether a topic is internal, such as <c>__consumer_offsets</c> or <c>_schemas</c>.</summary>
    public static bool IsInternal(string topic) => topic.StartsWith("__", StringComparison.Ordinal) || ServiceTopics.Contains(topic);
}
