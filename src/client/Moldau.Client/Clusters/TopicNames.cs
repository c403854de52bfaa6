using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Client.Clusters;

/// <summary>
/// Finds the names of the topics that a coordinator assigns by id. Unknown ones are looked up in the background, which wakes the consumer.
/// Used by the consumer's caller only.
/// </summary>
internal sealed class TopicNames(Cluster cluster, Signal work)
{
    private readonly AnyBroker brokers = new(cluster);
    private readonly BackgroundTask lookup = new(cluster.Scheduler, work);
    private readonly Lock gate = new();
    private readonly Dictionary<Uuid, string> names = [];
    private volatile bool hasNews;

    /// <summary>Gets whether a look-up has ended since the last call of <see cref="Find"/>.</summary>
    public bool HasNews => hasNews;

    /// <summary>Returns the known names of topics, and starts to look up the others. Forgets all other topics.</summary>
    public IReadOnlyDictionary<Uuid, string> Find(IEnumerable<Uuid> ids)
    {
        hasNews = false;
        HashSet<Uuid> wanted = [.. ids];
        Dictionary<Uuid, string> found;
        lock (gate)
        {
            foreach (Uuid old in names.Keys.Where(id => !wanted.Contains(id)).ToArray())
                names.Remove(old);
            foreach (TopicMetadata topic in cluster.Snapshot.Topics)
            {
                if (wanted.Contains(topic.Id))
                    names[topic.Id] = topic.Name;
            }

            found = new Dictionary<Uuid, string>(names);
        }

        wanted.ExceptWith(found.Keys);
        if (wanted.Count > 0 && !lookup.IsRunning)
            lookup.Start("topic names", () => LookUpAsync(wanted));
        return found;
    }

    private async Task LookUpAsync(HashSet<Uuid> ids)
    {
        int found = 0;
        try
        {
            MetadataResponse response = await brokers.AskAsync(connection => connection.SendAsync(RequestFor(ids)), CancellationToken.None);
            lock (gate)
            {
                foreach (MetadataResponse.MetadataResponseTopic topic in response.Topics)
                {
                    if (topic.Name is null || !ids.Contains(topic.TopicId))
                        continue;
                    names[topic.TopicId] = topic.Name;
                    found++;
                }
            }
        }
        catch (KafkaException)
        {
            // The consumer asks again when it is woken.
        }

        // The broker does not know the topic yet, or not any more: then the coordinator will assign other partitions.
        if (found < ids.Count)
            await cluster.Scheduler.Delay(Limits.MissingTopicRetry);
        hasNews = true;
    }

    private static MetadataRequest RequestFor(HashSet<Uuid> ids)
    {
        var request = new MetadataRequest
        {
            Topics = new MessageArray<MetadataRequest.MetadataRequestTopic>(),
            AllowAutoTopicCreation = false,
        };
        foreach (Uuid id in ids)
        {
            MetadataRequest.MetadataRequestTopic topic = request.Topics.Add();
            topic.Name = null;
            topic.TopicId = id;
        }

        return request;
    }
}
