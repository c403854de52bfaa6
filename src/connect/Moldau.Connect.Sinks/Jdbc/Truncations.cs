namespace Moldau.Connect.Sinks.Jdbc;

/// <summary>Decides whether a truncation can be applied: it must remove all older rows of its source table, and no other rows.</summary>
internal sealed class Truncations(JdbcSettings settings, ISinkTaskContext context)
{
    // The field that ByLogicalTableRouter adds to the keys of the tables that it merges.
    private const string ShardColumn = "__dbz__physicalTableIdentifier";
    private const int TablesMax = 10_000;

    // For each table, where this task's records for it have come from; null once that is more than one place.
    private readonly Dictionary<string, (string Topic, object? Schema, object? Table)?> origins = [];

    /// <summary>Notes where a record for a table comes from.</summary>
    public void Note(SinkRecord record, RowChange change)
    {
        if (!settings.Truncates || change.Source is not { } source)
            return;
        (string, object?, object?) origin = (record.Origin.Topic, ValueOf(source, "schema"), ValueOf(source, "table"));
        if (origins.TryGetValue(change.Shape.Table, out (string, object?, object?)? known))
        {
            if (known is null || !origin.Equals(known.Value))
                origins[change.Shape.Table] = null;
        }
        else if (origins.Count < TablesMax)
        {
            origins[change.Shape.Table] = origin;
        }
    }

    /// <exception cref="MismatchException">The truncation cannot be applied.</exception>
    public async Task CheckAsync(SinkRecord truncation, Table table, CancellationToken cancellation)
    {
        const string Remedy = "Remove from the copy the rows that the source no longer has";
        bool hasSeveralOrigins = origins.ContainsKey(table.Name) && origins[table.Name] is null;
        if (hasSeveralOrigins || settings.MergesTopics || table.Find(ShardColumn) is not null)
            throw new MismatchException(truncation, $"it truncates one of several tables that share {table.Name}. {Remedy}");
        SinkTopic topic = await context.DescribeTopicAsync(truncation.Origin.Topic, cancellation);
        if (topic.Partitions == 1)
            return;
        throw new MismatchException(
            truncation,
            $"it truncates its table, but the topic has {topic.Partitions} partitions, so rows of the others may be older or newer. {Remedy}"
        );
    }

    private static object? ValueOf(Struct source, string name) =>
        source.Schema.Field(name) is { } field ? source.Values[field.Index] : null;
}
