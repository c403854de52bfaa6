using Moldau.Protocol;
using Moldau.Streams.Formats;
using Moldau.Streams.Tasks;
using Moldau.Streams.Topologies;

namespace Moldau.Streams.Contract;

/// <summary>
/// Derives the watermarks of repartition topics from the committed offsets of the application and the ends of its partitions. No record
/// carries them, so the topics stay as Kafka Streams has them. Used by one thread.
/// </summary>
/// <remarks>
/// The ends must be looked up after the offsets. Then all that the committed input has caused lies before the ends, and so does every input
/// record that was written before the latest time in the offsets. A task that has reached those ends has seen that time, also if it is idle.
/// </remarks>
internal sealed class UpstreamProgress
{
    private readonly TimePlan time;
    private readonly Dictionary<string, TopicPartition[]> partitions;
    private readonly Dictionary<(WatermarkPlan, TopicPartition), PromiseQueue> promises = [];

    public UpstreamProgress(Topology topology, TaskLayout layout)
    {
        time = topology.Time;
        partitions = time
            .Shared.SelectMany(static plan => plan.Topics)
            .Distinct()
            .ToDictionary(
                static topic => topic,
                topic => Enumerable.Range(0, layout.Partitions[topic]).Select(number => new TopicPartition(topic, number)).ToArray()
            );
        Partitions = [.. partitions.Values.SelectMany(static each => each)];
    }

    /// <summary>Gets the partitions whose offsets and ends <see cref="Update"/> needs.</summary>
    public IReadOnlyList<TopicPartition> Partitions { get; }

    public void Update(IEnumerable<TaskOffset> offsets, IReadOnlyDictionary<TopicPartition, long> ends)
    {
        Dictionary<TopicPartition, Commit> commits = Partitions.ToDictionary(
            static each => each,
            static _ => new Commit(0, OffsetMetadata.None)
        );
        foreach (TaskOffset offset in offsets.Where(static offset => offset.Offset >= 0))
            commits[offset.Partition] = new Commit(offset.Offset, OffsetMetadata.Parse(offset.Metadata));
        foreach (WatermarkPlan plan in time.Shared)
            AddPromises(plan, commits, ends);
    }

    /// <summary>Returns the latest promise for a source partition of a watermark.</summary>
    public Promise PromiseFor(WatermarkPlan plan, TopicPartition partition) => QueueOf(plan, partition).Last;

    private void AddPromises(WatermarkPlan plan, Dictionary<TopicPartition, Commit> commits, IReadOnlyDictionary<TopicPartition, long> ends)
    {
        long latestMs = plan.Topics.SelectMany(topic => partitions[topic]).Max(each => commits[each].Metadata.PartitionTimeMs);
        foreach (string topic in plan.Topics)
        {
            long timeMs = latestMs;
            foreach (TopicPartition input in time.Feeds.GetValueOrDefault(topic, []).SelectMany(source => partitions[source]))
            {
                (long offset, OffsetMetadata metadata) = commits[input];

                // The records of a repartition topic are not in order, so their highest time says nothing.
                long ownMs = time.Feeds.ContainsKey(input.Topic) ? -1 : metadata.PartitionTimeMs;
                long pendingMs = metadata.Entries.GetValueOrDefault(TaskMemory.PendingKey(topic), long.MaxValue);
                timeMs = Math.Min(timeMs, Math.Min(pendingMs, Math.Max(ownMs, QueueOf(plan, input).TimeAt(offset))));
            }

            foreach (TopicPartition partition in partitions[topic])
            {
                QueueOf(plan, partition).Add(new Promise(ends[partition], timeMs));
                QueueOf(plan, partition).TimeAt(commits[partition].Offset);
            }
        }
    }

    private PromiseQueue QueueOf(WatermarkPlan plan, TopicPartition partition) =>
        promises.TryGetValue((plan, partition), out PromiseQueue? queue) ? queue : promises[(plan, partition)] = new PromiseQueue();

    private readonly record struct Commit(long Offset, OffsetMetadata Metadata);
}
