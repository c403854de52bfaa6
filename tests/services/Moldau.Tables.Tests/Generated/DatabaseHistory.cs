using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Moldau.Client.Producing;
using Moldau.DataFiles;
using Moldau.Protocol.Batches;

namespace Moldau.Tables.Tests.Generated;

/// <summary>
/// Generates the history of database tables that are routed to one topic, as Debezium's events: with changes of keys, DDL, TOAST columns,
/// truncations, and columns that are named like the fields of the envelope.
/// </summary>
internal sealed class DatabaseHistory(string topic, int seed) : GeneratedRecords(topic, seed)
{
    private readonly DebeziumWriter writer = new(isAvro: seed % 2 == 0)
    {
        IsFlattened = seed % 7 is 3 or 5,
        MarksDeletes = seed % 7 == 3,
        HasSchemas = seed % 4 == 1,
    };
    private readonly DatabaseSource source = new(seed / 3 % 3, new Random(seed));
    private readonly int shards = 1 + (seed % 3);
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

    private readonly HashSet<string> named = [];
    private int added;

    public override TableMode Mode => TableMode.Debezium;

    protected override IReadOnlyDictionary<string, string> Rows =>
        expected.ToDictionary(static each => $"{each.Key}", static each => each.Value.ToJsonString());

    protected override string KeyOf(JsonObject row) => $"{row["_kafka_key"]!["id"]}";

    protected override async Task AddAsync(List<ProducerRecord> records, Func<string, Task<int>> register)
    {
        writer.Register = register;
        long? id = table.Count == 0 ? null : table.Keys.ElementAt(Random.Next(table.Count));
        switch (id is null ? 99 : Random.Next(100))
        {
            case < 2 when !writer.IsFlattened:
                foreach (long gone in table.Keys.Where(each => ShardOf(each) == ShardOf(id!.Value)).ToArray())
                    _ = (table.Remove(gone), expected.Remove(gone));
                records.Add(await EventAsync("t", id!.Value, null) with { Key = NullableBytes.Null, Partition = Random.Next(Partitions) });
                break;
            case < 8:
                ChangeSchema();
                break;
            case < 17:
                await DeleteAsync(records, id!.Value);
                break;
            case < 24:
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
            .First(id =>
                !table.ContainsKey(id) && (besides is null || ((id - besides) % Partitions == 0 && ShardOf(id) == ShardOf(besides.Value)))
            );
    }

    private int ShardOf(long id) => (int)(id / 5 % shards);

    private void ChangeSchema()
    {
        int which = Random.Next(4, columns.Count);
        switch (Random.Next(8))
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
            case 4 or 5 or 6 when Pick("after", "after", "before", "source", "op", "op", "ts_ms") is var name && !named.Contains(name):
                named.Add(name);
                columns.Add(
                    new(
                        name,
                        name == "op" ? DatabaseType.Name
                            : name == "ts_ms" ? DatabaseType.Long
                            : DatabaseType.Point
                    )
                );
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
        bool isTombstone = writer is { IsFlattened: true, MarksDeletes: false };
        ProducerRecord delete = await EventAsync("d", id, isTombstone ? [] : null);
        records.Add(delete with { Headers = headers, Value = isTombstone ? NullableBytes.Null : delete.Value });
        if (Random.Next(2) == 0)
            records.Add(delete with { Headers = headers, Value = NullableBytes.Null });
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
        // The table cannot follow an old key that has moved.
        bool isWhole = op != "u" && Grows;
        foreach ((string name, DatabaseType type) in columns)
        {
            bool isUnchanged =
                type is DatabaseType.Text or DatabaseType.Numbers or DatabaseType.Bytes
                && before?.GetValueOrDefault(name) is not null
                && !isWhole
                && Random.Next(3) > 0;
            row[name] =
                name == "id" ? id
                : isUnchanged ? before![name]
                : Random.Next(8) == 0 ? null
                : ValueOf(type);
            sent[name] = isUnchanged ? DebeziumWriter.PlaceholderOf(type) : row[name];
            json[name] = isUnchanged ? shown![name]!.DeepClone() : Expect(type, row[name]);
        }
        if (writer.MarksDeletes)
            json["__deleted"] = "false";
        (table[id], expected[id]) = (row, json);
        return EventAsync(op, id, sent);
    }

    private async Task<ProducerRecord> EventAsync(string op, long id, Dictionary<string, object?>? after)
    {
        (source.Shard, int partition) = (ShardOf(id), (int)(id % Partitions));
        return new(Topic, await writer.KeyAsync(columns[0], id), await writer.ValueAsync(columns, op, after, source))
        {
            Partition = partition,
        };
    }

    private object ValueOf(DatabaseType type) =>
        type switch
        {
            DatabaseType.Text or DatabaseType.Name => Pick($"text {Random.Next()}", $"text {Random.Next()}", "2026-01-05"),
            DatabaseType.Numbers => Enumerable.Range(0, Random.Next(3)).Select(_ => (long)Random.Next(100)).ToArray(),
            DatabaseType.Point => new Dictionary<string, object?> { ["x"] = (long)Random.Next(100) },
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
