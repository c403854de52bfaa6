using System.Text;
using Moldau.Client.Producing;

namespace Moldau.Connect.Scheduling;

/// <summary>Represents what a task knows of a topic. What it may not or cannot read has the value that restricts nothing.</summary>
internal sealed record TopicFacts
{
    public static TopicFacts Unknown { get; } = new();

    public string Id { get; init; } = "";

    public int Partitions { get; init; } = int.MaxValue;

    public long MessageBytesMax { get; init; } = long.MaxValue;

    public bool IsCompacted { get; init; }

    public long RetentionMs { get; init; } = long.MaxValue;

    public long RetentionBytes { get; init; } = long.MaxValue;
}

/// <summary>
/// Finds what keeps a well-formed schedule from being delivered. Configurations can change until it is due, and so none of this removes a
/// schedule before. Immutable.
/// </summary>
/// <param name="settings">The configuration of the connector.</param>
/// <param name="topics">The topic of schedules, the targets and the dead letter topic.</param>
internal sealed class ScheduleRules(ScheduleSettings settings, IReadOnlyDictionary<string, TopicFacts> topics)
{
    public ScheduleSettings Settings => settings;

    /// <summary>Gets the facts of the topic of schedules.</summary>
    public TopicFacts Source { get; } = topics[settings.Topic];

    /// <summary>Returns the size of the largest record that can be written to a topic.</summary>
    public long BytesMaxOf(string topic) => Math.Min(settings.RequestBytes, topics[topic].MessageBytesMax);

    /// <summary>Returns why a schedule cannot be written to its target, as a phrase; null if nothing speaks against it in advance.</summary>
    public string? FindObstacle(in ScheduleHeaders schedule, in ScheduleRecord record)
    {
        if (!settings.Targets.Contains(schedule.Target))
            return $"its topic {ScheduleHeaders.Quoted(Encoding.UTF8.GetBytes(schedule.Target))} is not in {ScheduleSettings.TargetsKey}";
        TopicFacts target = topics[schedule.Target];
        if (schedule.Partition >= target.Partitions)
            return $"topic '{schedule.Target}' has no partition {schedule.Partition}";
        if (target.IsCompacted && !schedule.Key.HasValue)
            return $"it has no key, and topic '{schedule.Target}' is compacted";
        return record.Bytes > BytesMaxOf(schedule.Target)
            ? $"its {record.Bytes} bytes exceed max.message.bytes of topic '{schedule.Target}', or {ScheduleSettings.RequestKey}"
            : null;
    }

    /// <summary>Returns why its key exposes a schedule to compaction, or hides it from its successors, as a phrase; null if it does not.</summary>
    public string? FindKeyProblem(in ScheduleHeaders schedule, in ScheduleRecord record)
    {
        if (Source.IsCompacted && record.Key != schedule.IdBytes)
            return $"its key is not its {Schedule.IdHeader}, so that compaction of '{settings.Topic}' can remove it for another schedule";
        return Source.Partitions > 1 && schedule.IdBytes.HasValue && !record.Key.HasValue
            ? $"it has an id but no key, so that a record that replaces or cancels it can be in another partition of '{settings.Topic}'"
            : null;
    }

    /// <summary>Returns why retention can remove a schedule that waits for a time, as a phrase; null if it cannot.</summary>
    public string? FindExpiry(long waitMs) =>
        waitMs > Source.RetentionMs
            ? $"it is due {waitMs} ms after its timestamp, and '{settings.Topic}' has retention.ms={Source.RetentionMs}"
            : null;
}
