using Moldau.Broker.Backups.Restoring;
using Moldau.Protocol;
using Moldau.Tiering.Backups;

namespace Moldau.Simulation.Tests.Backups;

/// <summary>
/// Knows when each record was written, and judges the plans of restores: they name all that is missing, and nothing that the store has
/// received in time.
/// </summary>
/// <param name="receipts">What the store has received.</param>
/// <param name="resolutionMs">How far a healthy backup may be from a time: its age, and the distance of thinned points.</param>
/// <param name="hasSpikes">Whether spikes of latency can delay the backup. Otherwise only a fault may.</param>
internal sealed class PlanModel(StoreReceipts receipts, long resolutionMs, bool hasSpikes)
{
    // Until leaders have been elected, and have had a round.
    private const long AftermathMs = 15_000;

    // From a broker's look at the store to the object that it writes then.
    private const long ReadMs = 100;

    private static readonly long IntervalMs = (long)SavedCluster.Age.TotalMilliseconds / 3;

    private readonly List<Fault> faults = [];

    public List<ModelTopic> Topics { get; } = [];

    public ModelTopic? Live(string name) => Topics.Find(each => each.Name == name && each.DeletedMs == long.MaxValue);

    /// <summary>Returns the topic that had an id at a time, or had had it last.</summary>
    public ModelTopic At(Uuid id, long timeMs) => Topics.Last(each => each.Id == id && each.OrderedMs <= timeMs);

    /// <summary>Notes the beginning of something that may cost the backup a point. The caller sets its end.</summary>
    public Fault Disturb(long nowMs)
    {
        faults.Add(new Fault(nowMs));
        return faults[^1];
    }

    /// <summary>Checks the plan for a time.</summary>
    /// <param name="plan">The plan.</param>
    /// <param name="askedMs">When it was asked for.</param>
    /// <param name="timeMs">The time.</param>
    /// <param name="restored">What is restored.</param>
    /// <param name="name">The only topic that was asked for; null for the cluster.</param>
    /// <param name="lost">The newest state of a cluster that is lost. What it lacks is the unsaved tail, and no shortfall.</param>
    public void CheckTime(RestorePlan plan, long askedMs, long timeMs, BackupState restored, string? name, BackupState? lost)
    {
        // That a point was found unchanged reaches the store with the next round, which a later fault can prevent.
        RequireFault(plan, plan.PointMs, timeMs + 2 * IntervalMs);
        foreach (
            ModelTopic topic in Topics.Where(each => (name ?? each.Name) == each.Name && each.DeletedMs > timeMs && each.CreatedMs < timeMs)
        )
        {
            for (int partition = 0; partition < topic.Logs.Length; partition++)
            {
                long end = restored.Find(topic.Id, partition)?.Log.EndOffset ?? 0,
                    savedEnd = lost is null ? long.MaxValue : lost.Find(topic.Id, partition)?.Log.EndOffset ?? 0;
                if (topic.Logs[partition].Take((int)end).Any(each => each.SentMs > timeMs))
                    throw new BrokenPromiseException($"{topic.Name}-{partition} has a record from after {timeMs}");
                // The backup never learns of a topic that comes and goes during an outage, unless its brokers keep running.
                bool isUnknown = topic.DeletedMs < long.MaxValue && restored.Metadata!.Topics.All(each => each.Id != topic.Id);
                CheckNamed(plan, topic, partition, end, each =>
                    !isUnknown && topic.HasSinceMs(each) < timeMs - resolutionMs && each.Offset < savedEnd
                );
            }
        }

        foreach (Shortfall named in plan.Shortfalls)
        {
            if (!WasLate(named, plan.PointMs, timeMs, restored))
                throw new BrokenPromiseException($"the store has received in time what the plan names: {named.Text}");
            // While a topic is being restored, either log is that of the time.
            List<ModelTopic> meant = Topics.FindAll(each =>
                each.Id == named.TopicId && each.OrderedMs <= timeMs && each.ReturnedMs > timeMs
            );
            bool Fits(ModelTopic topic) =>
                named.From == (restored.Find(topic.Id, named.Partition)?.Log.EndOffset ?? 0)
                && (
                    named.To is { } to
                        ? named.From < to && to <= topic.Logs[named.Partition].Count
                        : !HadEnd(topic, named.Partition, timeMs, askedMs)
                );
            if (meant.Count > 0 && !meant.Exists(Fits))
                throw new BrokenPromiseException(
                    $"the plan for {PointName.Format(timeMs)} names offsets that are not missing: {named.Text}"
                );
        }
    }

    /// <summary>Checks the plan for a deleted topic against the numbers of records that have returned.</summary>
    public void CheckDeleted(RestorePlan plan, long askedMs, ModelTopic topic, int[] ends)
    {
        RequireFault(plan, topic.DeletedMs, topic.DeletedMs + AftermathMs);
        for (int partition = 0; partition < ends.Length; partition++)
            CheckNamed(plan, topic, partition, ends[partition], static _ => true);
        bool IsWrong(Shortfall each) =>
            each.Partition < 0 || each.From != ends[each.Partition] || HadEnd(topic, each.Partition, askedMs, askedMs);
        if (plan.Shortfalls.FirstOrDefault(IsWrong) is { } wrong)
            throw new BrokenPromiseException($"the plan names what is not missing: {wrong.Text}");
    }

    private static void CheckNamed(RestorePlan plan, ModelTopic topic, int partition, long end, Func<ModelRecord, bool> isOwed)
    {
        foreach (ModelRecord missing in topic.Logs[partition].Skip((int)end))
        {
            bool isNamed = plan.Shortfalls.Any(each =>
                (each.TopicId, each.Partition, each.From) == (topic.Id, partition, end) && missing.Offset < (each.To ?? long.MaxValue)
            );
            // A partition that was never saved has a note instead, and counts in that time from when the backup first saw it.
            bool isNoted = plan.Notes.Any(note =>
                note.Contains("had not caught up", StringComparison.Ordinal)
                && note.Contains($"{topic.Name}-{partition}", StringComparison.Ordinal)
            );
            if (!isNamed && (isOwed(missing) || (topic.HasSinceMs(missing) < plan.CompleteAtMs && !isNoted)))
                throw new BrokenPromiseException(
                    $"{topic.Name}-{partition} ({topic.Id}) lacks {missing}, which the plan of {plan.Chosen} does not name: "
                        + string.Join(' ', [.. plan.Shortfalls.Select(static each => each.Text), .. plan.Notes])
                );
        }
    }

    private bool WasLate(Shortfall named, long pointMs, long timeMs, BackupState point) =>
        named.Kind switch
        {
            ShortfallKind.NoPoint => receipts.HasMissedPoint(pointMs, timeMs, IntervalMs),
            ShortfallKind.Unsaved => !(
                receipts.Find(named.TopicId, named.Partition, pointMs - ReadMs)?.SavedAtMs >= point.Cover()!.NewestAtMs
            ),
            _ => false,
        };

    // Returns whether the store had all of a log up to a time. Once a restore is ordered, the topic may have got more.
    private bool HadEnd(ModelTopic topic, int partition, long timeMs, long askedMs) =>
        receipts.OrderedMs(topic) is var orderedMs
        && orderedMs > timeMs
        && receipts.Find(topic.Id, partition, Math.Min(askedMs, orderedMs - ReadMs)) is { } log
        && (log.SavedAtMs >= timeMs || (log.Status == SavedLogStatus.Final && log.SavedAtMs >= topic.DeletedMs));

    private void RequireFault(RestorePlan plan, long fromMs, long toMs)
    {
        // A copy is behind while it is filled.
        Shortfall? first = plan.Shortfalls.FirstOrDefault(static each => !each.Topic.StartsWith("copy", StringComparison.Ordinal));
        if (first is not null && !hasSpikes && !faults.Exists(each => each.FromMs <= toMs && each.ToMs >= fromMs - AftermathMs))
            throw new BrokenPromiseException($"a healthy backup has a shortfall: {first.Text}");
    }

    internal sealed record Fault(long FromMs)
    {
        public long ToMs { get; set; } = long.MaxValue;
    }
}

/// <summary>Represents a topic from its creation or its restore to its deletion.</summary>
internal sealed class ModelTopic(string name, Uuid id, int partitions, long createdMs)
{
    public string Name => name;

    public Uuid Id => id;

    /// <summary>Gets when it was created, or its restore was complete.</summary>
    public long CreatedMs => createdMs;

    /// <summary>Gets when its restore was asked for; 0 if it was created.</summary>
    public long OrderedMs { get; private init; }

    public long DeletedMs { get; set; } = long.MaxValue;

    /// <summary>Gets when it was restored after its deletion, as another <see cref="ModelTopic"/>.</summary>
    public long ReturnedMs { get; private set; } = long.MaxValue;

    public List<ModelRecord>[] Logs { get; private init; } =
    [.. Enumerable.Range(0, partitions).Select(static _ => new List<ModelRecord>())];

    /// <summary>Returns since when it has a record. Between its deletion and its restore it had none.</summary>
    public long HasSinceMs(ModelRecord record) => Math.Max(record.AckedMs, CreatedMs);

    /// <summary>Returns the topic that a restore has made of it, with a number of records in each partition.</summary>
    public ModelTopic Return(long orderedMs, long nowMs, int[] ends) =>
        new(name, id, partitions, ReturnedMs = nowMs)
        {
            OrderedMs = orderedMs,
            Logs = [.. Logs.Zip(ends, static (log, end) => log[..end])],
        };
}

internal sealed record ModelRecord(long Offset, string Value, long SentMs, long AckedMs);
