using System.Globalization;

namespace Moldau.Insight;

/// <summary>
/// Represents an event with its repeats: occurrences of one kind and subject that agree in <see cref="EventKind.DistinctBy"/>, and are less
/// than <see cref="EventStore.RepeatGapMs"/> apart. Message and fields are those of the last one.
/// </summary>
public sealed record ClusterEvent
{
    /// <summary>Gets or sets the id of the node.</summary>
    public int Node { get; set; }

    /// <summary>Gets or sets the <see cref="EventKind.Name"/>. A later release may have kinds that this one does not know.</summary>
    public string Kind { get; set; } = "";

    /// <summary>Gets or sets whether somebody may have to act.</summary>
    public bool IsWarning { get; set; }

    /// <summary>Gets or sets one of <see cref="SubjectTypes"/>.</summary>
    public string SubjectType { get; set; } = "";

    /// <summary>Gets or sets the name of the group, topic, transaction or client.</summary>
    public string Subject { get; set; } = "";

    /// <summary>Gets or sets the sentence for people, without a final full stop.</summary>
    public string Message { get; set; } = "";

    /// <summary>Gets or sets the values by <see cref="EventField"/>.</summary>
    public IReadOnlyDictionary<string, string> Fields { get; set; } = new Dictionary<string, string>();

    /// <summary>Gets or sets the number of occurrences, the first included.</summary>
    public long Count { get; set; }

    /// <summary>Gets or sets the time of the first occurrence, in milliseconds since 1970 by the clock of the node.</summary>
    public long FirstMs { get; set; }

    /// <summary>Gets or sets the time of the last occurrence.</summary>
    public long LastMs { get; set; }

    /// <summary>Returns whether the event is of a kind.</summary>
    public bool Is(EventKind kind) => Kind == kind.Name;

    /// <summary>Returns a field; null if the event does not have it.</summary>
    public string? Text(string field) => Fields.GetValueOrDefault(field);

    /// <summary>Returns a field that is a whole number; null if the event does not have it.</summary>
    public long? Number(string field) => long.TryParse(Text(field), CultureInfo.InvariantCulture, out long number) ? number : null;
}
