using Moldau.Broker.Backups.Restoring;
using Moldau.Protocol;
using Moldau.Tiering.Backups;

namespace Moldau.Simulation.Tests.Backups;

/// <summary>Knows when each record was written and when something was wrong, and judges the plans of restores by that.</summary>
/// <param name="resolutionMs">How far a healthy backup may be from a time: its age, and the distance of thinned points.</param>
internal sealed class PlanModel(long resolutionMs)
{
    // Until leaders have been elected, and have had a round.
    private const long AftermathMs = 15_000;

    private readonly List<Fault> faults = [];

    public List<ModelTopic> Topics { get; } = [];

    public ModelTopic? Live(string name) => Topics.Find(each => each.Name == name && each.DeletedMs == long.MaxValue);

    /// <summary>Notes the beginning of something that may cost the backup a point. The caller sets its end.</summary>
    public Fault Disturb(long nowMs)
    {
        faults.Add(new Fault(nowMs));
        return faults[^1];
    }

    /// <summary>Checks the plan for a time.</summary>
    /// <param name="plan">The plan.</param>
    /// <param name="timeMs">The time.</param>
    /// <param name="restored">What is restored.</param>
    /// <param name="name">The only topic that was asked for; null for the cluster.</param>
    /// <param name="lost">The newest state of a cluster that is lost. What it lacks is the unsaved tail, and no shortfall.</param>
    public void CheckTime(RestorePlan plan, long timeMs, BackupState restored, string? name, BackupState? lost)
    {
        RequireFault(plan, plan.PointMs, timeMs);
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

        foreach (Shortfall named in plan.Shortfalls.Where(static each => each.Partition >= 0 && each.Topic[0] != '_'))
        {
            bool Fits(ModelTopic topic) =>
                topic.Id == named.TopicId
                && named.From == (restored.Find(topic.Id, named.Partition)?.Log.EndOffset ?? 0)
                && (named.To is not { } to || (named.From < to && to <= topic.Logs[named.Partition].Count));
            if (!Topics.Exists(Fits) && Topics.Exists(each => each.Id == named.TopicId))
                throw new BrokenPromiseException($"the plan names offsets that are not missing: {named.Text}");
        }
    }

    /// <summary>Checks the plan for a deleted topic against the numbers of records that have returned.</summary>
    public void CheckDeleted(RestorePlan plan, ModelTopic topic, int[] ends)
    {
        RequireFault(plan, topic.DeletedMs, topic.DeletedMs + AftermathMs);
        for (int partition = 0; partition < ends.Length; partition++)
            CheckNamed(plan, topic, partition, ends[partition], static _ => true);
        if (plan.Shortfalls.FirstOrDefault(each => each.Partition < 0 || each.From != ends[each.Partition]) is { } wrong)
            throw new BrokenPromiseException($"the plan names what is not missing: {wrong.Text}");
    }

    private static void CheckNamed(RestorePlan plan, ModelTopic topic, int partition, long end, Func<ModelRecord, bool> isOwed)
    {
        foreach (ModelRecord missing in topic.Logs[partition].Skip((int)end))
        {
            bool isNamed = plan.Shortfalls.Any(each =>
                (each.TopicId, each.Partition, each.From) == (topic.Id, partition, end) && missing.Offset < (each.To ?? long.MaxValue)
            );
            if (!isNamed && (isOwed(missing) || topic.HasSinceMs(missing) < plan.CompleteAtMs))
                throw new BrokenPromiseException($"{topic.Name}-{partition} lacks {missing}, which the plan does not name: {plan}");
        }
    }

    private void RequireFault(RestorePlan plan, long fromMs, long toMs)
    {
        // A copy is behind while it is filled.
        Shortfall? first = plan.Shortfalls.FirstOrDefault(static each => !each.Topic.StartsWith("copy", StringComparison.Ordinal));
        if (first is not null && !faults.Exists(each => each.FromMs <= toMs && each.ToMs >= fromMs - AftermathMs))
            throw new BrokenPromiseException($"a healthy backup has a shortfall: {first.Text}");
    }

    internal sealed record Fault(long FromMs)
    {
        public long ToMs { get; set; } = long.MaxValue;
    }
}

/// <summary>Represents one of the topics that have had a name.</summary>
internal sealed class ModelTopic(string name, Uuid id, int partitions, long createdMs)
{
    public string Name => name;

    public Uuid Id => id;

    /// <summary>Gets or sets when it was created, or last restored.</summary>
    public long CreatedMs { get; set; } = createdMs;

    public long DeletedMs { get; set; } = long.MaxValue;

    public List<ModelRecord>[] Logs { get; } = [.. Enumerable.Range(0, partitions).Select(static _ => new List<ModelRecord>())];

    /// <summary>Returns since when it has a record. Between its deletion and its restore it had none.</summary>
    public long HasSinceMs(ModelRecord record) => Math.Max(record.AckedMs, CreatedMs);
}

internal sealed record ModelRecord(long Offset, string Value, long SentMs, long AckedMs);
