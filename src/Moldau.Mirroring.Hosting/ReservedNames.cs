using Moldau.Storage;

namespace Moldau.Mirroring.Hosting;

/// <summary>
/// Keeps clients from auto-creating an ordinary topic between the deletion of a copy and the creation of the next one. A name is reserved
/// before its topic is deleted, so no request comes between. Thread-safe.
/// </summary>
internal sealed class ReservedNames(TimeProvider time)
{
    private static readonly TimeSpan Duration = TimeSpan.FromMinutes(1),
        DurationMax = TimeSpan.FromDays(7);

    // When each topic was found deleted; null while it exists.
    private volatile Dictionary<string, long?> names = [];

    private volatile Predicate<string> isAwaited = static _ => true;

    /// <summary>Gets whether the name of a deleted copy is reserved.</summary>
    public bool HasDeleted => names.Any(each => each.Value is not null && Contains(each.Key));

    public bool Contains(string topic) =>
        names.TryGetValue(topic, out long? deletedAt)
        && (deletedAt is not { } at || time.GetElapsedTime(at) < (isAwaited(topic) ? DurationMax : Duration));

    /// <summary>Takes all mirrors. A name stays reserved for longer while one of them would copy it again.</summary>
    public void KeepFor(IEnumerable<Mirror> mirrors)
    {
        Predicate<string>[] all = [.. from each in mirrors where !each.IsEnded select MirrorDefinition.Selecting(each.Definition.Topics)];
        isAwaited = topic => Array.Exists(all, selects => selects(topic));
    }

    /// <summary>Takes the mirror topics that exist. One caller at a time.</summary>
    public void Update(IReadOnlyList<MirrorTopic> topics)
    {
        Dictionary<string, long?> next = names
            .Where(each => Contains(each.Key))
            .ToDictionary(static each => each.Key, each => (long?)(each.Value ?? time.GetTimestamp()));
        foreach (MirrorTopic topic in topics)
        {
            if (topic.Mode == WriteMode.Mirror)
                next[topic.Name] = null;
            else
                next.Remove(topic.Name);
        }

        names = next;
    }
}
