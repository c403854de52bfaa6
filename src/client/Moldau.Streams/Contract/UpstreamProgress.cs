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
/// record that was written before the latest time in the offsets. From its end on, an idle partition is promised the latest time of one idle
/// timeout ago, less its allowed lag. So its producer has that timeout to follow the others, also when all of them return from an outage.
/// </remarks>
internal sealed class UpstreamProgress
{
    private readonly TimePlan time;
    private readonly IReadOnlyDictionary<string, StateCheck> checks;
    private readonly long? idleMs;
    private readonly Dictionary<(WatermarkPlan, TopicPartition), InputActivity> activities = [];
    private readonly Dictionary<string, TopicPartition[]> partitions;
    private readonly Dictionary<(WatermarkPlan, TopicPartition), PromiseQueue> promises = [];
    private readonly Dictionary<(WatermarkPlan, string), TopicPartition?> slowest = [];

    // The latest times, by the wall time from which idle partitions follow them.
    private readonly Dictionary<WatermarkPlan, PromiseQueue> latest;

    /// <summary>Initializes the progress of an application.</summary>
    /// <param name="topology">The topology.</param>
    /// <param name="layout">Its partitions.</param>
    /// <param name="idleMs">The idle time of input partitions; null for the defaults.</param>
    public UpstreamProgress(Topology topology, TaskLayout layout, long? idleMs)
    {
        (time, checks, this.idleMs) = (topology.Time, topology.Checks, idleMs);
        partitions = time
            .Shared.SelectMany(static plan => plan.Topics)
            .Distinct()
            .ToDictionary(
                static topic => topic,
                topic => Enumerable.Range(0, layout.Partitions[topic]).Select(number => new TopicPartition(topic, number)).ToArray()
            );
        latest = time.Shared.ToDictionary(static plan => plan, static _ => new PromiseQueue());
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
        {
            // The task of an offset that an earlier version has left may still go back, to fill a store.
            OffsetMetadata metadata = OffsetMetadata.Parse(offset.Metadata);
            if (checks.GetValueOrDefault(offset.Partition.Topic)?.IsBehind(metadata) != true)
                commits[offset.Partition] = new Commit(offset.Offset, metadata);
        }
        foreach (WatermarkPlan plan in time.Shared)
            AddPromises(plan, commits, ends, nowMs);
        HasLaggingInput = activities.Values.Any(static activity => activity.IsLagging);
    }

    /// <summary>Returns the latest promise for a source partition of a watermark.</summary>
    public Promise PromiseFor(WatermarkPlan plan, TopicPartition partition) => QueueOf(plan, partition).Last;

    /// <summary>Returns the partition whose task or producer holds back the promises for a repartition topic; null if none is behind.</summary>
    public TopicPartition? SlowestBefore(WatermarkPlan plan, string topic) => slowest.GetValueOrDefault((plan, topic));

    private void AddPromises(
        WatermarkPlan plan,
        Dictionary<TopicPartition, Commit> commits,
        IReadOnlyDictionary<TopicPartition, long> ends,
        long nowMs
    )
    {
        long latestMs = plan.Topics.SelectMany(topic => partitions[topic]).Max(each => commits[each].Metadata.PartitionTimeMs);
        latest[plan].Add(new Promise(nowMs + (idleMs ?? InputActivity.ShortIdleMs), latestMs));
        long followedMs = latest[plan].TimeAt(nowMs);
        foreach (string topic in plan.Topics)
        {
            long lagMs = time.LagOf(topic);
            long timeMs = time.Feeds.ContainsKey(topic) ? TimeWritten(plan, topic, commits, ends, latestMs) : latestMs - lagMs;
            foreach (TopicPartition partition in partitions[topic])
            {
                (long offset, OffsetMetadata metadata) = commits[partition];
                if (ActivityOf(plan, partition, commits) is not { } activity)
                    QueueOf(plan, partition).Add(new Promise(ends[partition], timeMs));
                else if (activity.Review(new InputState(offset, metadata.PartitionTimeMs, ends[partition], timeMs), nowMs))
                    QueueOf(plan, partition).Add(new Promise(ends[partition], followedMs - lagMs));
                QueueOf(plan, partition).TimeAt(offset);
            }
        }
    }

    /// <summary>Returns the time up to which all tasks have written to a repartition topic, and notes which one is the slowest.</summary>
    private long TimeWritten(
        WatermarkPlan plan,
        string topic,
        Dictionary<TopicPartition, Commit> commits,
        IReadOnlyDictionary<TopicPartition, long> ends,
        long latestMs
    )
    {
        (long timeMs, TopicPartition? holder) = (latestMs, null);
        foreach (TopicPartition input in time.Feeds[topic].SelectMany(source => partitions[source]))
        {
            long reachedMs = TimeReached(plan, input, commits[input], topic);
            bool isRead = commits[input].Offset >= ends[input];
            if (reachedMs < timeMs)
                (timeMs, holder) = (reachedMs, (isRead ? SlowestBefore(plan, input.Topic) : null) ?? input);
            if (isRead && activities.GetValueOrDefault((plan, input)) is { IsAwaited: true } && reachedMs < latestMs - plan.GraceMs)
                AwaitedInputs.Add(input);
        }

        slowest[(plan, topic)] = holder;
        return timeMs;
    }

    /// <summary>Returns the time up to which the task of a partition has written to a repartition topic.</summary>
    private long TimeReached(WatermarkPlan plan, TopicPartition input, Commit commit, string repartition)
    {
        // The records of a repartition topic are not in order, so their highest time says nothing.
        long ownMs = time.Feeds.ContainsKey(input.Topic) ? -1 : commit.Metadata.PartitionTimeMs;
        long pendingMs = commit.Metadata.Entries.GetValueOrDefault(TaskMemory.PendingKey(repartition), long.MaxValue);
        return Math.Min(pendingMs, Math.Max(ownMs, QueueOf(plan, input).TimeAt(commit.Offset)));
    }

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
