using Moldau.Storage;

namespace Moldau.Mirroring.Service;

/// <summary>
/// Keeps clients from auto-creating an ordinary topic between the deletion of a copy and the creation of the next one. A name is reserved
/// before its topic is deleted, so no request comes between. The coordinator then records it in the metadata. Thread-safe.
/// </summary>
internal sealed class ReservedNames(TimeProvider time)
{
    private static readonly TimeSpan Duration = TimeSpan.FromMinutes(1);

    // When each topic was found deleted; null while it exists.
    private volatile Dictionary<string, long?> names = [];

    /// <summary>Gets the copies that were deleted a moment ago.</summary>
    public IEnumerable<string> Deleted => from each in names where each.Value is not null && Contains(each.Key) select each.Key;

    public bool Contains(string topic) =>
        names.TryGetValue(topic, out long? deletedAt) && (deletedAt is not { } at || time.GetElapsedTime(at) < Duration);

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
