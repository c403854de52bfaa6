using Moldau.Client.Admin;

namespace Moldau.Operations.Formats;

/// <summary>Tells the topics of users, which lists show first, from those that the cluster keeps for itself.</summary>
internal static class TopicOrder
{
    /// <summary>Returns whether a topic is internal, such as <c>__consumer_offsets</c> or <c>_schemas</c>.</summary>
    public static bool IsInternal(string topic) => topic.StartsWith("__", StringComparison.Ordinal) || ServiceTopics.Contains(topic);
}
