using Moldau.Protocol;
using Moldau.Streams.Contract;
using Moldau.Streams.Disk;

namespace Moldau.Streams.Assignment;

/// <summary>Describes a sub-topology for the assignment.</summary>
internal sealed record PlannedSubTopology(bool IsStateful, (string Topic, int Partitions)[] Sources);

/// <summary>
/// Describes the tasks of a topology on its topics. Each member sends its plan, so that the leader can assign the tasks of a topology that it
/// does not run itself.
/// </summary>
internal sealed class GroupPlan(long fingerprint, PlannedSubTopology[] subTopologies)
{
    public long Fingerprint => fingerprint;

    /// <summary>Gets the number of input partitions. Topics only grow, so the largest plan of a topology is the newest.</summary>
    public int Size { get; } = subTopologies.Sum(static sub => sub.Sources.Sum(static source => source.Partitions));

    public IEnumerable<(string Topic, int Partitions)> Sources => subTopologies.SelectMany(static sub => sub.Sources);

    public IEnumerable<TaskId> Tasks =>
        subTopologies.SelectMany(
            static (sub, id) =>
                Enumerable.Range(0, sub.Sources.Max(static source => source.Partitions)).Select(partition => new TaskId(id, partition))
        );

    public static GroupPlan Of(Topology topology, TaskLayout layout) =>
        new(
            topology.Fingerprint,
            [
                .. topology.SubTopologies.Select(sub => new PlannedSubTopology(
                    sub.Stores.Count > 0,
                    [.. sub.SourceTopics.Select(topic => (topic, layout.Partitions[topic]))]
                )),
            ]
        );

    public static GroupPlan Read(BinaryReader reader) =>
        new(
            reader.ReadInt64(),
            reader.ReadList(() =>
                new PlannedSubTopology(reader.ReadBoolean(), reader.ReadList(() => (reader.ReadString(), reader.ReadInt32())))
            )
        );

    public bool IsStateful(TaskId task) => subTopologies[task.SubTopology].IsStateful;

    public IEnumerable<TopicPartition> PartitionsOf(TaskId task) =>
        from source in subTopologies[task.SubTopology].Sources
        where task.Partition < source.Partitions
        select new TopicPartition(source.Topic, task.Partition);

    public void Write(BinaryWriter writer)
    {
        writer.Write(fingerprint);
        writer.WriteList(subTopologies, sub =>
        {
            writer.Write(sub.IsStateful);
            writer.WriteList(sub.Sources, source =>
            {
                writer.Write(source.Topic);
                writer.Write(source.Partitions);
            });
        });
    }
}
