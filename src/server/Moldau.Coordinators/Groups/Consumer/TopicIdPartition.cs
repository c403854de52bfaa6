using Moldau.Coordinators.Runtime;
using Moldau.Protocol;

namespace Moldau.Coordinators.Groups.Consumer;

/// <summary>Identifies a partition by the id of its topic.</summary>
internal readonly record struct TopicIdPartition(Uuid TopicId, int Partition)
{
    /// <summary>Returns partitions with the names of their topics, without those of topics that were deleted.</summary>
    public static IEnumerable<TopicPartition> Named(IEnumerable<TopicIdPartition> partitions, IClusterView cluster) =>
        from each in partitions
        let topic = cluster.Find(each.TopicId)
        where topic is not null
        select new TopicPartition(topic.Name, each.Partition);
}
