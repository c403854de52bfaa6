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
/// record that was written before the latest time in the offsets. An idle partition is promised that time from its end on.
/// </remarks>
internal sealed class UpstreamProgress
{
    private const long ReportedQuietMs = 30_000;

    private readonly TimePlan time;
    private readonly long? idleMs;
    private readonly Dictionary<(WatermarkPlan, TopicPartition), InputActivity> activities = [];
    private readonly Dictionary<string, TopicPartition[]> partitions;
    private readonly Dictionary<(WatermarkPlan, TopicPartition), PromiseQueue> promises = [];

    /// <summary>Initializes the progress of an application.</summary>
    /// <param name="topology">The topology.</param>
    /// <param name="layout">Its partitions.</param>
    /// <param name="idleMs">The idle time of input partitions; null for the defaults.</param>
    public UpstreamProgress(Topology topology, TaskLayout layout, long? idleMs)
    {
        (time, this.idleMs) = (topology.Time, idleMs);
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

    /// <summary>Gets whether the producer of an input partition is behind the others.</summary>
    public bool HasLaggingInput { get; private set; }

    /// <summary>Gets the input partitions that hold back a watermark, although they have had no record for a while.</summary>
    public HashSet<TopicPartition> AwaitedInputs { get; } = [];

    public void Update(IEnumerable<TaskOffset> offsets, IReadOnlyDictionary<TopicPartition, long> ends, long nowMs)
    {
        AwaitedInputs.Clear();
        Dictionary<TopicPartition, Commit> commits = Partitions.ToDictionary(
            static each => each,
            static _ => new Commit(0, OffsetMetadata.None)
        );
        foreach (TaskOffset offset in offsets.Where(static offset => offset.Offset >= 0))
            commits[offset.Partition] = new Commit(offset.Offset, OffsetMetadata.Parse(offset.Metadata));
        foreach (WatermarkPlan plan in time.Shared)
            AddPromises(plan, commits, ends, nowMs);
        HasLaggingInput = activities.Values.Any(static activity => activity.IsLagging);
    }

    /// <summary>Returns the latest promise for a source partition of a watermark.</summary>
    public Promise PromiseFor(WatermarkPlan plan, TopicPartition partition) => QueueOf(plan, partition).Last;

    private void AddPromises(
        WatermarkPlan plan,
        Dictionary<TopicPartition, Commit> commits,
        IReadOnlyDictionary<TopicPartition, long> ends,
        long nowMs
    )
    {
        long latestMs = plan.Topics.SelectMany(topic => partitions[topic]).Max(each => commits[each].Metadata.PartitionTimeMs);
        foreach (string topic in plan.Topics)
        {
            long timeMs = latestMs;
            foreach (TopicPartition input in time.Feeds.GetValueOrDefault(topic, []).SelectMany(source => partitions[source]))
            {
                long reachedMs = TimeReached(plan, input, commits[input], topic);
                timeMs = Math.Min(timeMs, reachedMs);
                if (reachedMs < latestMs - plan.GraceMs && commits[input].Offset >= ends[input] && IsQuiet(plan, input))
                    AwaitedInputs.Add(input);
            }

            foreach (TopicPartition partition in partitions[topic])
            {
                var state = new InputState(
                    commits[partition].Offset,
                    commits[partition].Metadata.PartitionTimeMs,
                    ends[partition],
                    latestMs
                );
                if (ActivityOf(plan, partition, commits)?.Review(state, nowMs) != false)
                    QueueOf(plan, partition).Add(new Promise(state.End, timeMs));
                QueueOf(plan, partition).TimeAt(state.Offset);
            }
        }
    }

    /// <summary>Returns the time up to which the task of a partition has written to a repartition topic.</summary>
    private long TimeReached(WatermarkPlan plan, TopicPartition input, Commit commit, string repartition)
    {
        // The records of a repartition topic are not in order, so their highest time says nothing.
        long ownMs = time.Feeds.ContainsKey(input.Topic) ? -1 : commit.Metadata.PartitionTimeMs;
        long pendingMs = commit.Metadata.Entries.GetValueOrDefault(TaskMemory.PendingKey(repartition), long.MaxValue);
        return Math.Min(pendingMs, Math.Max(ownMs, QueueOf(plan, input).TimeAt(commit.Offset)));
    }

    private bool IsQuiet(WatermarkPlan plan, TopicPartition input) =>
        activities.GetValueOrDefault((plan, input))?.QuietMs >= ReportedQuietMs;

    /// <summary>Returns what decides whether a partition is idle; null if it is promised a time without an idle time.</summary>
    private InputActivity? ActivityOf(WatermarkPlan plan, TopicPartition partition, Dictionary<TopicPartition, Commit> commits)
    {
        if (plan.GraceMs is not { } graceMs || idleMs == 0 || time.Feeds.ContainsKey(partition.Topic))
            return null;
        if (activities.TryGetValue((plan, partition), out InputActivity? known))
            return known;
        bool hadLag = commits.Values.Any(static commit => commit.Metadata.Entries.ContainsKey(TaskMemory.LagKey));
        return activities[(plan, partition)] = new InputActivity(idleMs, graceMs, hadLag);
    }

    private PromiseQueue QueueOf(WatermarkPlan plan, TopicPartition partition) =>
        promises.TryGetValue((plan, partition), out PromiseQueue? queue) ? queue : promises[(plan, partition)] = new PromiseQueue();

    private readonly record struct Commit(long Offset, OffsetMetadata Metadata);
}
