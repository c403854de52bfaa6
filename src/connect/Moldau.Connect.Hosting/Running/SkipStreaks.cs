using Moldau.Protocol;

namespace Moldau.Connect.Hosting.Running;

/// <summary>
/// Finds topics of which a sink task skips every record, and shows them in its gauges and status. It outlives the retries of the task. Not
/// thread-safe.
/// </summary>
internal sealed class SkipStreaks(JobContext context)
{
    // A few bad records before a quiet time say nothing about a topic whose earlier records were written.
    private const int RecordsMin = 5;
    private const string Gauge = "skipping_all_seconds";

    private readonly Dictionary<string, Streak> streaks = [];
    private readonly HashSet<string> written = [];

    public void NoteSkipped(string topic, string cause)
    {
        Streak streak = streaks.GetValueOrDefault(topic) ?? new(topic, context.Time.GetTimestamp(), 0, cause);
        streaks[topic] = streak with { Records = streak.Records + 1, Cause = cause };
    }

    public void NoteWritten(string topic)
    {
        streaks.Remove(topic);
        written.Add(topic);
    }

    /// <summary>Forgets the topics that the task no longer reads.</summary>
    public void Retain(IEnumerable<TopicPartition> partitions)
    {
        HashSet<string> topics = [.. partitions.Select(static partition => partition.Topic)];
        written.IntersectWith(topics);
        foreach (string topic in streaks.Keys.Except(topics).ToArray())
            streaks.Remove(topic);
    }

    /// <summary>Sets the gauge, and returns the text for the status; null if records of all topics are written.</summary>
    public string? Report()
    {
        Streak? oldest = streaks.Count == 0 ? null : streaks.Values.Where(IsTelling).MinBy(static streak => streak.Since);
        if (oldest is null)
        {
            context.Gauges.TryRemove(Gauge, out _);
            return null;
        }
        TimeSpan age = context.Time.GetElapsedTime(oldest.Since);
        context.SetGauge(Gauge, (long)age.TotalSeconds);
        // Each change of the text is a record in the status topic, so it keeps the cause that it has first shown.
        oldest.Text ??= $"all recent records of the topic {oldest.Topic} were skipped. One cause: {oldest.Cause}";
        return oldest.Text;
    }

    private bool IsTelling(Streak streak) => streak.Records >= RecordsMin || !written.Contains(streak.Topic);

    private sealed record Streak(string Topic, long Since, long Records, string Cause)
    {
        public string? Text { get; set; }
    }
}
