using Moldau.Coordinators.Runtime;
using Moldau.Protocol;

namespace Moldau.Coordinators.Groups.Share;

/// <summary>Shows an assignor the partitions whose state exists: members could not fetch from others.</summary>
internal sealed class InitializedTopics(IClusterView cluster, ShareGroup group) : IClusterView
{
    public IEnumerable<string> TopicNames => cluster.TopicNames;

    public ITopicView? Find(string name) => cluster.Find(name) is { } topic ? Limit(topic) : null;

    public ITopicView? Find(Uuid id) => cluster.Find(id) is { } topic ? Limit(topic) : null;

    public short FeatureLevel(string feature) => cluster.FeatureLevel(feature);

    /// <summary>Returns the number of partitions that can be assigned: those before the first one without a state.</summary>
    public static int CountOf(ShareGroup group, Uuid topicId)
    {
        IReadOnlyList<int> initialized = group.Topics.GetValueOrDefault(topicId)?.Initialized ?? [];
        int count = 0;
        while (count < initialized.Count && initialized[count] == count)
            count++;
        return count;
    }

    private ITopicView Limit(ITopicView topic) => new AssignableTopic(topic, Math.Min(topic.PartitionCount, CountOf(group, topic.Id)));

    private sealed class AssignableTopic(ITopicView topic, int count) : ITopicView
    {
        public string Name => topic.Name;

        public Uuid Id => topic.Id;

        public int PartitionCount => count;

        public BrokerId LeaderOf(int partition) => topic.LeaderOf(partition);

        public IReadOnlyList<string> RacksOf(int partition) => topic.RacksOf(partition);
    }
}
