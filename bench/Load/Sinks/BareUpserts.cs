using System.Diagnostics;
using Moldau.Load.Tables;
using Npgsql;
using NpgsqlTypes;

namespace Moldau.Load.Sinks;

/// <summary>Upserts orders from memory with Npgsql alone, with prepared statements and binary parameters.</summary>
internal sealed class BareUpserts(NpgsqlConnection connection)
{
    // The sink's transactions have the records of one poll.
    private const int TransactionRows = 1000;

    private const string Conflict =
        "ON CONFLICT (key) DO UPDATE SET id = EXCLUDED.id, customer = EXCLUDED.customer, status = EXCLUDED.status, "
        + "total = EXCLUDED.total, at = EXCLUDED.at, note = EXCLUDED.note, items = EXCLUDED.items";

    /// <summary>Replaces the table <c>orders</c> by an empty one, and leaves no work of the last run to the next.</summary>
    public async Task ResetAsync()
    {
        await ScalarAsync("DROP TABLE IF EXISTS orders");
        await ScalarAsync(
            "CREATE TABLE orders (key text PRIMARY KEY, id bigint, customer text, status text, total float8, at timestamptz, note text, items jsonb)"
        );
        await ScalarAsync("CHECKPOINT");
    }

    /// <summary>Returns the number and a hash of the rows.</summary>
    public async Task<string> DigestAsync() => $"{await ScalarAsync("SELECT count(*) || ' ' || sum(hashtext(o::text)) FROM orders o")}";

    /// <summary>Sends each transaction as a batch with a statement for each row.</summary>
    public Task<Ingest> ByRowAsync(OrderTopic topic) => MeasureAsync(topic, async rows =>
        {
            await using NpgsqlBatch batch = new(connection);
            foreach ((SeededOrder order, string items) in rows)
            {
                NpgsqlBatchCommand command = new($"INSERT INTO orders VALUES ($1, $2, $3, $4, $5, $6, $7, $8) {Conflict}");
                command.Parameters.AddRange(
                    (NpgsqlParameter[])
                        [
                            Of(order.Key),
                            Of((long)order.Id),
                            Of(order.Customer),
                            Of(order.Status),
                            Of(order.Total),
                            Of(order.At),
                            Of(order.Note, NpgsqlDbType.Text),
                            Of(items, NpgsqlDbType.Jsonb),
                        ]
                );
                batch.BatchCommands.Add(command);
            }

            await batch.PrepareAsync();
            await batch.ExecuteNonQueryAsync();
        });

    /// <summary>Sends each transaction as one statement with an array for each column. It may have each key only once.</summary>
    public Task<Ingest> ByColumnAsync(OrderTopic topic) => MeasureAsync(topic, async all =>
        {
            Row[] rows = [.. Enumerable.Reverse(all).DistinctBy(static row => row.Order.Key).Reverse()];
            await using NpgsqlCommand command = new(
                $"INSERT INTO orders SELECT * FROM unnest($1, $2, $3, $4, $5, $6, $7, $8) {Conflict}",
                connection
            )
            {
                Parameters =
                {
                    Of(Array.ConvertAll(rows, static row => row.Order.Key)),
                    Of(Array.ConvertAll(rows, static row => (long)row.Order.Id)),
                    Of(Array.ConvertAll(rows, static row => row.Order.Customer)),
                    Of(Array.ConvertAll(rows, static row => row.Order.Status)),
                    Of(Array.ConvertAll(rows, static row => row.Order.Total)),
                    Of(Array.ConvertAll(rows, static row => row.Order.At)),
                    Of(Array.ConvertAll(rows, static row => row.Order.Note)),
                    Of(Array.ConvertAll(rows, static row => row.Items), NpgsqlDbType.Array | NpgsqlDbType.Jsonb),
                },
            };
            await command.PrepareAsync();
            await command.ExecuteNonQueryAsync();
        });

    private static async Task<Ingest> MeasureAsync(OrderTopic topic, Func<Row[], Task> write)
    {
        Row[][] transactions = [.. topic.Orders().Select(static order => new Row(order, order.ItemsJson())).Chunk(TransactionRows)];
        GC.Collect();
        long began = Stopwatch.GetTimestamp();
        TimeSpan used = Environment.CpuUsage.TotalTime;
        foreach (Row[] rows in transactions)
            await write(rows);
        return new(topic.Records, Stopwatch.GetElapsedTime(began).TotalSeconds, (Environment.CpuUsage.TotalTime - used).TotalSeconds, 0);
    }

    private static NpgsqlParameter<T> Of<T>(T value) => new() { TypedValue = value };

    private static NpgsqlParameter<T> Of<T>(T value, NpgsqlDbType type) => new() { TypedValue = value, NpgsqlDbType = type };

    private async Task<object?> ScalarAsync(string statement)
    {
        await using NpgsqlCommand command = new(statement, connection);
        return await command.ExecuteScalarAsync();
    }

    private readonly record struct Row(SeededOrder Order, string Items);
}
