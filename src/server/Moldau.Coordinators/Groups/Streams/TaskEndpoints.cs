using Moldau.Coordinators.Runtime;
using Moldau.Protocol.Messages;
using EndpointToPartitions = Moldau.Protocol.Messages.StreamsGroupHeartbeatResponse.EndpointToPartitions;
using TopicPartition = Moldau.Protocol.Messages.StreamsGroupHeartbeatResponse.TopicPartition;

namespace Moldau.Coordinators.Groups.Streams;

/// <summary>Lists where the tasks of a group run, so that its members can send interactive queries to each other.</summary>
internal static class TaskEndpoints
{
    /// <summary>
    /// Returns the partitions of each endpoint. Apache Kafka has an entry for each member instead, of which clients before 4.4 take only the last
    /// one if several threads have the same endpoint.
    /// </summary>
    /// <remarks>Each member gets the whole list after each change, so this runs once per heartbeat while a group rebalances.</remarks>
    public static IEnumerable<EndpointToPartitions> Of(StreamsGroup group, IClusterView cluster)
    {
        var processes = group
            .Members()
            .Where(static member => member.Metadata.UserEndpoint is not null)
            .GroupBy(static member => (member.Metadata.UserEndpoint!.Host, member.Metadata.UserEndpoint.Port));
        Source[]? sources = null;
        TasksBySubtopology active = new(),
            standby = new();
        foreach (var members in processes)
        {
            foreach (StreamsMember member in members)
            {
                foreach (TaskInRole task in member.Tasks.Assigned.Keys)
                    (task.Role == TaskRole.Active ? active : standby).Add(task.Task);
            }

            sources ??= [.. SourcesOf(group.Topology!, cluster)];
            yield return new EndpointToPartitions
            {
                UserEndpoint = new StreamsGroupHeartbeatResponse.Endpoint { Host = members.Key.Host, Port = members.Key.Port },
                ActivePartitions = active.TakePartitions(sources),
                StandbyPartitions = standby.TakePartitions(sources),
            };
        }
    }

    private static IEnumerable<Source> SourcesOf(StreamsGroupTopologyValue topology, IClusterView cluster) =>
        from subtopology in topology.Subtopologies
        from topic in subtopology
            .SourceTopics.Concat(subtopology.RepartitionSourceTopics.Select(static each => each.Name))
            .Distinct(StringComparer.Ordinal)
        select new Source(subtopology.SubtopologyId, topic, cluster.Find(topic)?.PartitionCount ?? 0);

    /// <summary>Represents a topic that a subtopology reads.</summary>
    private sealed record Source(string Subtopology, string Topic, int PartitionCount);

    /// <summary>Collects the tasks of one endpoint after the other, in the same lists.</summary>
    private sealed class TasksBySubtopology
    {
        private readonly Dictionary<string, List<int>> tasks = new(StringComparer.Ordinal);

        public void Add(TaskId task)
        {
            if (!tasks.TryGetValue(task.Subtopology, out List<int>? numbers))
                tasks.Add(task.Subtopology, numbers = []);
            numbers.Add(task.Partition);
        }

        /// <summary>Returns the partitions that the tasks read, and removes the tasks.</summary>
        public MessageArray<TopicPartition> TakePartitions(Source[] sources)
        {
            MessageArray<TopicPartition> topics = [];
            foreach (List<int> numbers in tasks.Values)
                numbers.Sort();
            foreach (Source source in sources)
            {
                // A subtopology has as many tasks as its largest topic has partitions.
                if (tasks.GetValueOrDefault(source.Subtopology)?.FindAll(task => task < source.PartitionCount) is { Count: > 0 } partitions)
                    topics.Add(new TopicPartition { Topic = source.Topic, Partitions = [.. partitions] });
            }

            foreach (List<int> numbers in tasks.Values)
                numbers.Clear();
            return topics;
        }
    }
}
