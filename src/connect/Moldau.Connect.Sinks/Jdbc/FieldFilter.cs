namespace Moldau.Connect.Sinks.Jdbc;

/// <summary>Chooses the fields of a value that are written.</summary>
/// <param name="Included">The fields to write. Without any, all are written.</param>
/// <param name="Excluded">The fields to leave out.</param>
/// <param name="HasTopics">Whether an entry may be <c>TOPIC:FIELD</c>, as in Debezium's lists.</param>
internal sealed record FieldFilter(IReadOnlyList<string> Included, IReadOnlyList<string> Excluded, bool HasTopics)
{
    /// <summary>Returns the fields that the list names for a topic. If it names none, all are written.</summary>
    public string[] IncludedIn(string topic) => NamesFor(topic, Included);

    public string[] ExcludedIn(string topic) => NamesFor(topic, Excluded);

    private string[] NamesFor(string topic, IReadOnlyList<string> entries) =>
        [
            .. from entry in entries
            let parts = entry.Split(':', HasTopics ? 2 : 1, StringSplitOptions.TrimEntries)
            where parts.Length == 1 || parts[0] == topic
            select parts[^1],
        ];
}
