using Moldau.Broker.Controllers;
using Moldau.Broker.Publishing;
using Moldau.Broker.Scheduling;

namespace Moldau.Broker.Handlers;

/// <summary>Creates the topic of a coordinator for the first request that needs it.</summary>
internal sealed class CoordinatorTopicCreation(TopicAutoCreation autoCreation, MetadataCache metadata, Purgatory purgatory)
{
    /// <summary>How long a request waits for the creation; clients wait 30 seconds for an answer.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Returns whether a topic exists. If it does not, creates it first, and waits until this node has published it, or for a limited time.
    /// </summary>
    public async ValueTask<bool> EnsureAsync(string topic, CancellationToken cancellation)
    {
        if (metadata.Image.Topics.Find(topic) is not null)
            return true;
        var created = new Waiter();
        autoCreation.Begin(topic, created);
        await purgatory.WaitAsync(created, purgatory.DeadlineAfter(LongestWait), cancellation);
        return metadata.Image.Topics.Find(topic) is not null;
    }
}
