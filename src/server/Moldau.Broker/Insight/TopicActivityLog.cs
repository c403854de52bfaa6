using System.Globalization;
using System.Text;
using Moldau.Protocol;
using Moldau.Storage.Checkpoints;

namespace Moldau.Broker.Insight;

/// <summary>Represents when clients have used a topic on this broker, in milliseconds since 1970.</summary>
/// <param name="SinceMs">Since when the broker has had a replica, no replica has moved, and it has missed no use; 0 if it has no replica.</param>
/// <param name="WrittenMs">The last write; 0 for none.</param>
/// <param name="ReadMs">The last read; 0 for none.</param>
/// <param name="Placement">The checksum of the brokers of all partitions since <paramref name="SinceMs"/>.</param>
internal readonly record struct TopicTimes(long SinceMs, long WrittenMs, long ReadMs, long Placement);

/// <summary>Keeps the <see cref="TopicTimes"/> by topic id, and their text for <see cref="OwnFiles.Activity"/>. Not thread-safe.</summary>
internal sealed class TopicActivityLog
{
    /// <summary>The broker epoch of a run that has not stopped cleanly, or not yet.</summary>
    public const long NotStopped = -1;

    /// <summary>How far a time may be ahead of the saved one. Busy topics cause a write this often.</summary>
    private const long UnsavedMsMax = 10 * 60_000;

    private const string Version = "1";

    private readonly Dictionary<Uuid, TopicTimes> times = [];
    private Dictionary<Uuid, TopicTimes> saved = [];

    /// <summary>Gets whether no topic has times.</summary>
    public bool IsEmpty => times.Count == 0;

    /// <summary>Gets whether a topic has been used long after its saved times.</summary>
    public bool IsSaveDue => times.Any(each => IsFarAhead(each.Value, saved.GetValueOrDefault(each.Key)));

    /// <summary>Reads the text of the file. Returns null if it is damaged: a wrong time could make a used topic look unused.</summary>
    /// <param name="text">The text.</param>
    /// <param name="stoppedEpoch">
    /// The broker epoch of the last run, or <see cref="NotStopped"/>. A file that this run has not written at its end may lack a use.
    /// </param>
    public static TopicActivityLog? Parse(string text, long stoppedEpoch)
    {
        string[]? all = TextChecksum.Unseal(OwnFiles.Activity, text)?.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        if (all is not [Version, var epoch, .. var lines])
            return null;
        bool isComplete = stoppedEpoch != NotStopped && NumberOf(epoch) == stoppedEpoch;
        var log = new TopicActivityLog();
        foreach (string[] fields in lines.Select(static line => line.Split(' ')))
        {
            long[] numbers = Array.ConvertAll(fields[1..], NumberOf);
            log.times[Uuid.Parse(fields[0])] = new TopicTimes(isComplete ? numbers[0] : 0, numbers[1], numbers[2], numbers[3]);
        }

        log.saved = new Dictionary<Uuid, TopicTimes>(log.times);
        return log;
    }

    /// <summary>Returns the times of a topic.</summary>
    public TopicTimes Of(Uuid topic) => times.GetValueOrDefault(topic);

    /// <summary>Notes where the replicas of a topic are. A move begins the watch again, because the former broker may be removed.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="nowMs">The time.</param>
    /// <param name="placement">The checksum of the brokers of its partitions; null if this broker has no replica, and so sees no clients.</param>
    public void Watch(Uuid topic, long nowMs, long? placement)
    {
        TopicTimes known = Of(topic);
        if (placement is null && known.SinceMs > 0)
            times[topic] = known with { SinceMs = 0 };
        else if (placement is { } current && (known.SinceMs == 0 || known.Placement != current))
            times[topic] = known with { SinceMs = nowMs, Placement = current };
    }

    /// <summary>Notes that clients have just written or read a topic.</summary>
    public void Used(Uuid topic, long nowMs, bool isWritten, bool isRead)
    {
        TopicTimes known = Of(topic);
        times[topic] = known with { WrittenMs = isWritten ? nowMs : known.WrittenMs, ReadMs = isRead ? nowMs : known.ReadMs };
    }

    /// <summary>Forgets the topics that are gone.</summary>
    public void Sweep(Predicate<Uuid> exists)
    {
        foreach (Uuid gone in times.Keys.Where(id => !exists(id)).ToArray())
            times.Remove(gone);
    }

    /// <summary>Returns the text of the file, and the action to call when it is written.</summary>
    /// <param name="stoppedEpoch">The broker epoch if the run ends with these times; otherwise <see cref="NotStopped"/>.</param>
    public (string Text, Action Saved) Snapshot(long stoppedEpoch)
    {
        var copy = new Dictionary<Uuid, TopicTimes>(times);
        var text = new StringBuilder();
        text.Append(CultureInfo.InvariantCulture, $"{Version}\n{stoppedEpoch}\n");
        foreach ((Uuid id, (long sinceMs, long writtenMs, long readMs, long placement)) in copy)
            text.Append(CultureInfo.InvariantCulture, $"{id} {sinceMs} {writtenMs} {readMs} {placement}\n");
        return (TextChecksum.Seal(OwnFiles.Activity, text.ToString()), () => saved = copy);
    }

    private static bool IsFarAhead(TopicTimes current, TopicTimes saved) =>
        current.WrittenMs - saved.WrittenMs > UnsavedMsMax || current.ReadMs - saved.ReadMs > UnsavedMsMax;

    private static long NumberOf(string text) => long.Parse(text, CultureInfo.InvariantCulture);
}
