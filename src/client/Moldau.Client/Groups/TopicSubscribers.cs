namespace Moldau.Client.Groups;

/// <summary>Represents the subscriptions of a group: for each topic the indexes of its subscribers, in ascending order.</summary>
internal sealed class TopicSubscribers
{
    private readonly Dictionary<string, List<int>> byTopic = new(StringComparer.Ordinal);

    public TopicSubscribers(List<GroupMember> members)
    {
        for (int member = 0; member < members.Count; member++)
        {
            foreach (string topic in members[member].Topics)
            {
                if (!byTopic.TryGetValue(topic, out List<int>? subscribers))
                    byTopic[topic] = subscribers = [];
                // A subscription may name a topic twice.
                if (subscribers.Count == 0 || subscribers[^1] != member)
                    subscribers.Add(member);
            }
        }
    }

    public List<int> Of(string topic) => byTopic.GetValueOrDefault(topic, []);

    public bool Contains(string topic, int member) => Of(topic).BinarySearch(member) >= 0;
}
