using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Moldau.Client.Producing;
using Moldau.Protocol.Batches;

namespace Moldau.Tables.Tests.Generated;

/// <summary>Generates the history of a table of PostgreSQL as Debezium's events: with changes of keys, DDL, TOAST columns and truncations.</summary>
internal sealed class DatabaseHistory(string topic, int seed) : GeneratedRecords(topic, seed)
{
    private readonly DebeziumWriter writer = new(isAvro: seed % 2 == 0) { IsFlattened = seed % 7 == 3, HasSchemas = seed % 4 == 1 };
    private readonly SortedDictionary<long, Dictionary<string, object?>> table = [];
    private readonly Dictionary<long, JsonObject> expected = [];
    private readonly List<DatabaseColumn> columns =
    [
        new("id", DatabaseType.Int),
        new("body", DatabaseType.Text),
        new("scores", DatabaseType.Numbers),
        new("price", DatabaseType.Money),
        new("amount", DatabaseType.Int),
    ];

    private long lsn;
    private int added;

    public override TableMode Mode => TableMode.Debezium;

    protected override IReadOnlyDictionary<string, string> Rows =>
        expected.ToDictionary(static each => $"{each.Key}", static each => each.Value.ToJsonString());

    protected override string KeyOf(JsonObject row) => $"{row["_kafka_key"]!["id"]}";

    protected override async Task AddAsync(List<ProducerRecord> records, Func<string, Task<int>> register)
    {
        writer.Register = register;
        long? id = table.Count == 0 ? null : table.Keys.ElementAt(Random.Next(table.Count));
        lsn++;
        switch (id is null ? 99 : Random.Next(100))
        {
            case < 1 when !writer.IsFlattened:
                table.Clear();
                expected.Clear();
                records.Add(await EventAsync("t", null, null));
                break;
            case < 5:
                ChangeSchema();
                break;
            case < 15:
                await DeleteAsync(records, id!.Value);
                break;
            case < 22:
                await ChangeKeyAsync(records, id!.Value);
                break;
            case < 70:
                records.Add(await WriteAsync("u", id!.Value, table[id.Value], expected[id.Value]));
                break;
            default:
                records.Add(await WriteAsync(Pick("c", "r"), FreeId(), null, null));
                break;
        }
    }

    // Keys are used again after a delete.
    private long FreeId(long? besides = null)
    {
        long first = columns[0].Type == DatabaseType.Long && Random.Next(4) == 0 ? 6_000_000_000 : 0;
        return Enumerable
            .Range(Random.Next(20), 10_000)
            .Select(n => first + n)
            .First(id => !table.ContainsKey(id) && (besides is null || (id - besides) % Partitions == 0));
    }

    private void ChangeSchema()
    {
        int which = Random.Next(4, columns.Count);
        switch (Random.Next(5))
        {
            case 0:
                columns[0] = new("id", DatabaseType.Long);
                break;
            case 1 when which > 4:
                columns.RemoveAt(which);
                break;
            case 2:
                columns[which] = columns[which] with
                {
                    Type = Pick(DatabaseType.Long, DatabaseType.Name, DatabaseType.Money, DatabaseType.Date),
                };
                break;
            case 3:
                writer.HasSchemas = true;
                break;
            default:
                columns.Add(new($"c{added++}", Pick(Enum.GetValues<DatabaseType>())));
                break;
        }
    }

    private async Task DeleteAsync(List<ProducerRecord> records, long id, params RecordHeader[] headers)
    {
        table.Remove(id);
        expected.Remove(id);
        ProducerRecord delete = await EventAsync("d", id, null);
        records.Add(delete with { Headers = headers });
        if (Random.Next(2) == 0)
            records.Add(delete with { Value = NullableBytes.Null });
    }

    private async Task ChangeKeyAsync(List<ProducerRecord> records, long id)
    {
        (long next, Dictionary<string, object?> before, JsonObject shown) = (FreeId(besides: id), table[id], expected[id]);
        await DeleteAsync(records, id, Header("__debezium.newkey", next));
        records.Add(await WriteAsync("c", next, before, shown) with { Headers = new[] { Header("__debezium.oldkey", id) } });

        static RecordHeader Header(string name, long key) => new(name, Encoding.UTF8.GetBytes($"{{\"id\":{key}}}"));
    }

    private Task<ProducerRecord> WriteAsync(string op, long id, Dictionary<string, object?>? before, JsonObject? shown)
    {
        (Dictionary<string, object?> row, Dictionary<string, object?> sent, JsonObject json) = ([], [], []);
        foreach ((string name, DatabaseType type) in columns)
        {
            bool isUnchanged =
                type is DatabaseType.Text or DatabaseType.Numbers or DatabaseType.Bytes
                && before?.GetValueOrDefault(name) is not null
                && Random.Next(3) > 0;
            row[name] =
                name == "id" ? id
                : isUnchanged ? before![name]
                : Random.Next(8) == 0 ? null
                : ValueOf(type);
            sent[name] = isUnchanged ? DebeziumWriter.PlaceholderOf(type) : row[name];
            json[name] = isUnchanged ? shown![name]!.DeepClone() : Expect(type, row[name]);
        }
        if (writer.IsFlattened)
            json["__deleted"] = "false";
        (table[id], expected[id]) = (row, json);
        return EventAsync(op, id, sent);
    }

    private async Task<ProducerRecord> EventAsync(string op, long? id, Dictionary<string, object?>? after) =>
        new(Topic, id is null ? null : await writer.KeyAsync(columns[0], id.Value), await writer.ValueAsync(columns, op, after, lsn))
        {
            Partition = (int)((id ?? 0) % Partitions),
        };

    private object ValueOf(DatabaseType type) =>
        type switch
        {
            DatabaseType.Text or DatabaseType.Name => Pick($"text {Random.Next()}", $"text {Random.Next()}", "2026-01-05"),
            DatabaseType.Numbers => Enumerable.Range(0, Random.Next(3)).Select(_ => (long)Random.Next(100)).ToArray(),
            DatabaseType.Bytes => BitConverter.GetBytes(Random.Next()),
            DatabaseType.Long or DatabaseType.Time => Random.NextInt64(2_000_000_000_000_000),
            _ => (long)Random.Next(-20_000, 30_000),
        };

    // Without a schema, JSON does not say what its numbers and strings mean.
    private JsonNode? Expect(DatabaseType type, object? value) =>
        value is null || !writer.IsTyped
            ? DebeziumWriter.ToJson(type, value)
            : type switch
            {
                DatabaseType.Money => (long)value / 100m,
                DatabaseType.Date => DateTime.UnixEpoch.AddDays((long)value).ToString("yyyy-MM-dd", CultureInfo.InvariantCulture),
                DatabaseType.Time => DateTime.UnixEpoch.AddTicks((long)value * 10).ToString("O", CultureInfo.InvariantCulture),
                DatabaseType.Bytes => Convert.ToHexStringLower((byte[])value),
                _ => DebeziumWriter.ToJson(type, value),
            };
}
