using Moldau.Client.Clusters;
using Moldau.Operations.Clusters;

namespace Moldau.Commands.Topics;

/// <summary>Reads the cluster for a command that moves the replicas of one topic.</summary>
internal static class TopicView
{
    /// <summary>Returns what the user may see of the cluster, which includes the topic.</summary>
    /// <exception cref="Client.KafkaException">The topic does not exist, or the user may not describe it or the cluster.</exception>
    public static async Task<ClusterView> ReadAsync(Session session, string topic)
    {
        TopicMetadata found = await DescribedTopic.FindAsync(session, topic);
        ClusterView view = await ClusterView.ReadVisibleAsync(session);
        // Another broker may have answered, which does not know a new topic yet.
        return view.Topics.Any(each => each.Name == topic) ? view : view with { Topics = [.. view.Topics, found] };
    }
}
