using Moldau.Connect.Java;
using Moldau.Protocol;

namespace Moldau.Connect.Sinks.Jdbc;

/// <summary>Finds the changes of a primary key in which the new row lacks a value that only the old row has.</summary>
/// <remarks>
/// Debezium's format has a delete with the new key in a header, a tombstone, and an insert. If the insert has the placeholder of an unchanged
/// value, deleting the old row would lose that value, so the row gets the new key instead. That needs all three records in one partition.
/// </remarks>
internal sealed class KeyChanges(JdbcSettings settings, ISinkTaskContext context)
{
    private const string NewKeyHeader = "__debezium.newkey";

    private readonly Dictionary<TopicPartition, long> postponed = [];

    private bool Applies => settings is { InsertMode: InsertMode.Upsert, Deletes: DeleteMode.Delete };

    /// <summary>Returns a batch without a change of a key that it ends in, which the worker then reads again with the records after it.</summary>
    public SinkRecord[] WithoutOpenEnds(SinkRecord[] records)
    {
        postponed.Clear();
        if (!Applies || !Array.Exists(records, static record => NewKeyOf(record) is not null))
            return records;
        foreach (IGrouping<TopicPartition, SinkRecord> partition in records.GroupBy(static record => record.Origin))
        {
            SinkRecord[] end = [.. partition.Reverse().TakeWhile(static record => NewKeyOf(record) is not null)];
            // If the batch has nothing else, the insert is in another partition.
            if (end.Length == 0 || end.Length == partition.Count())
                continue;
            postponed[partition.Key] = end[^1].Offset;
            context.Seek(partition.Key, end[^1].Offset);
        }
        return [.. records.Where(record => record.Offset < postponed.GetValueOrDefault(record.Origin, long.MaxValue))];
    }

    /// <summary>Returns offsets that do not pass a postponed record.</summary>
    public IReadOnlyDictionary<TopicPartition, long> Limit(IReadOnlyDictionary<TopicPartition, long> offsets) =>
        postponed.Count == 0
            ? offsets
            : offsets.ToDictionary(
                static each => each.Key,
                each => Math.Min(each.Value, postponed.GetValueOrDefault(each.Key, long.MaxValue))
            );

    /// <summary>Returns the key that the row of a delete has to get, or null if the row is to be deleted.</summary>
    public Struct? FindNewKey(SinkRecord[] records, int index)
    {
        SinkRecord deletion = records[index];
        if (!Applies || NewKeyOf(deletion) is not { } named)
            return null;
        // The next record of the partition, or the one after its tombstone.
        IEnumerable<SinkRecord> following = records.Skip(index + 1).Where(record => record.Origin == deletion.Origin).Take(2);
        if (following.FirstOrDefault(static record => record.Value is not null) is not { Key: Struct key, Value: Struct value } insertion)
            return null;
        bool isPair = insertion.Topic == deletion.Topic && insertion.KeySchema == deletion.KeySchema && IsSameKey(key, named);
        return isPair && HasPlaceholder(value) ? key : null;
    }

    private static object? NewKeyOf(SinkRecord record)
    {
        for (int i = 0; i < record.Headers.Count; i++)
        {
            if (record.Headers[i].Key == NewKeyHeader)
                return record.Headers[i].Value;
        }
        return null;
    }

    // The converter of headers has guessed the types, so the texts are compared.
    private static bool IsSameKey(Struct key, object named) =>
        key.Schema.Fields.All(field => JavaText.Of(key.Values[field.Index]) == JavaText.Of(FieldOf(named, field.Name)));

    private static object? FieldOf(object whole, string name) =>
        whole switch
        {
            Struct content when content.Schema.Field(name) is { } field => content.Values[field.Index],
            IReadOnlyDictionary<object, object?> map => map.GetValueOrDefault(name),
            _ => null,
        };

    private bool HasPlaceholder(Struct value)
    {
        Struct row = settings.ReadsEnvelopes && FieldOf(value, "after") is Struct after ? after : value;
        return row.Schema.Fields.Any(field => settings.Unavailable.Matches(row.Values[field.Index]));
    }
}
