using System.Globalization;
using System.Text;
using Moldau.Protocol;
using Moldau.Storage.Checkpoints;

namespace Moldau.Broker.Insight;

/// <summary>Represents when clients have used a topic on this broker, in milliseconds since 1970.</summary>
/// <param name="SinceMs">Since when the broker has had a replica of the topic; 0 if it has none.</param>
/// <param name="WrittenMs">The last write; 0 for none.</param>
/// <param name="ReadMs">The last read; 0 for none.</param>
internal readonly record struct TopicTimes(long SinceMs, long WrittenMs, long ReadMs);

/// <summary>Keeps the <see cref="TopicTimes"/> by topic id, and their text for <see cref="OwnFiles.Activity"/>. Not thread-safe.</summary>
internal sealed class TopicActivityLog
{
    /// <summary>How far a time may be ahead of the saved one, and so how much a crash can set it back. Busy topics cause a write this often.</summary>
    private const long UnsavedMsMax = 10 * 60_000;

    private const string Version = "0";

    private readonly Dictionary<Uuid, TopicTimes> times = [];
    private Dictionary<Uuid, TopicTimes> saved = [];

    /// <summary>Gets whether a topic is new to the file, has come or gone, or has been used long after its saved times.</summary>
    public bool IsSaveDue =>
        times.Any(each =>
            !saved.TryGetValue(each.Key, out TopicTimes known)
            || each.Value.SinceMs != known.SinceMs
            || each.Value.WrittenMs - known.WrittenMs > UnsavedMsMax
            || each.Value.ReadMs - known.ReadMs > UnsavedMsMax
        );

    /// <summary>Gets whether the file lacks anything.</summary>
    public bool HasChanged => times.Except(saved).Any();

    /// <summary>Reads the text of the file. Returns null if it is damaged: a wrong time could make a used topic look unused.</summary>
    public static TopicActivityLog? Parse(string text)
    {
        if (TextChecksum.Unseal(OwnFiles.Activity, text)?.Split('\n', StringSplitOptions.RemoveEmptyEntries) is not [Version, .. var lines])
            return null;
        var log = new TopicActivityLog();
        foreach (string[] fields in lines.Select(static line => line.Split(' ')))
        {
            long[] ms = Array.ConvertAll(fields[1..], static field => long.Parse(field, CultureInfo.InvariantCulture));
            log.times[Uuid.Parse(fields[0])] = new TopicTimes(ms[0], ms[1], ms[2]);
        }

        log.saved = new Dictionary<Uuid, TopicTimes>(log.times);
        return log;
    }

    /// <summary>Returns the times of a topic.</summary>
    public TopicTimes Of(Uuid topic) => times.GetValueOrDefault(topic);

    /// <summary>Notes whether the broker has a replica of a topic. Without one it does not see the clients.</summary>
    public void Watch(Uuid topic, long nowMs, bool hasReplica)
    {
        TopicTimes known = Of(topic);
        if (hasReplica != (known.SinceMs > 0))
            times[topic] = known with { SinceMs = hasReplica ? nowMs : 0 };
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
    public (string Text, Action Saved) Snapshot()
    {
        var copy = new Dictionary<Uuid, TopicTimes>(times);
        var text = new StringBuilder($"{Version}\n");
        foreach ((Uuid id, (long sinceMs, long writtenMs, long readMs)) in copy)
            text.Append(CultureInfo.InvariantCulture, $"{id} {sinceMs} {writtenMs} {readMs}\n");
        return (TextChecksum.Seal(OwnFiles.Activity, text.ToString()), () => saved = copy);
    }
}
