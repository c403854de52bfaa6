using System.IO.Hashing;
using System.Net.Sockets;
using System.Text;
using Moldau.Protocol;
using Npgsql;

namespace Moldau.Connect.Sinks.Jdbc;

/// <summary>Writes each batch in one transaction, in the order of its records. They are durable when <see cref="PutAsync"/> returns.</summary>
/// <remarks>
/// The session holds an advisory lock for each of its partitions. A new owner ends the session that still has the lock, so a task that was
/// paused through a rebalance cannot write old values over new ones. The task never reconnects: a lost session ends it.
/// </remarks>
internal sealed class JdbcSinkTask : SinkTask
{
    private const int CachedStatementsMax = 1000;
    private const string SequenceExhausted = "2200H";

    // A database that acknowledges before its flush could lose rows whose offsets are committed.
    private const string Durability =
        "SELECT set_config('synchronous_commit', 'on', false) WHERE current_setting('synchronous_commit') = 'off'";

    private const string Fencing = """
        SELECT pg_terminate_backend(pid) FROM pg_locks
        WHERE locktype = 'advisory' AND granted AND objsubid = 1 AND (classid::int8 << 32 | objid::int8) = $1 AND pid <> pg_backend_pid()
          AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
        """;

    private readonly Dictionary<RowShape, RowStatement> statements = new(ReferenceEqualityComparer.Instance);
    private ISinkTaskContext context = null!;
    private RowMapping mapping = null!;
    private TableCatalog catalog = null!;
    private NpgsqlDataSource? source;
    private NpgsqlConnection? connection;
    private string mode = "";
    private int batchSize;

    public override async ValueTask StartAsync(ConnectConfig config, ISinkTaskContext context, CancellationToken cancellation)
    {
        (this.context, mapping) = (context, new(config));
        (mode, batchSize) = (config.GetString("insert.mode"), Math.Max(1, config.GetInt("batch.size")));
        source = new NpgsqlSlimDataSourceBuilder(new JdbcUrl(config, context).Settings.ConnectionString)
            .EnableTransportSecurity()
            .EnableArrays()
            .Build();
        await GuardAsync(async () =>
        {
            connection = await source.OpenConnectionAsync(cancellation);
            catalog = new(connection, config, context.Logger);
            await using NpgsqlCommand command = new(Durability, connection);
            await command.ExecuteNonQueryAsync(cancellation);
        });
    }

    public override ValueTask OpenAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellation) =>
        GuardAsync(async () =>
        {
            foreach (TopicPartition partition in partitions)
            {
                if (await LockAsync("SELECT pg_try_advisory_lock($1)", partition, cancellation) is true)
                    continue;
                await LockAsync(Fencing, partition, cancellation);
                await LockAsync("SELECT 1 FROM pg_advisory_lock($1)", partition, cancellation);
                context.Logger.SessionFenced(partition);
            }
        });

    public override ValueTask CloseAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellation) =>
        GuardAsync(async () =>
        {
            foreach (TopicPartition partition in partitions)
                await LockAsync("SELECT pg_advisory_unlock($1)", partition, cancellation);
        });

    public override ValueTask PutAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellation) =>
        GuardAsync(async () =>
        {
            foreach (SinkRecord[] batch in records.Chunk(batchSize))
                await WriteAsync(await RowsOfAsync(batch, cancellation), cancellation);
            // Rows that are written again after a crash can violate a constraint, so there should be few.
            if (records.Count > 0)
                context.RequestCommit();
        });

    public override async ValueTask DisposeAsync()
    {
        await (connection?.DisposeAsync() ?? default);
        await (source?.DisposeAsync() ?? default);
        await base.DisposeAsync();
    }

    private async Task<Row[]> RowsOfAsync(SinkRecord[] records, CancellationToken cancellation)
    {
        List<Row> rows = new(records.Length);
        foreach (SinkRecord record in records)
        {
            try
            {
                RowShape shape = mapping.ShapeOf(record);
                if ((statements.GetValueOrDefault(shape) ?? await PrepareAsync(shape, cancellation)) is { } statement)
                    rows.Add(statement.RowOf(record));
            }
            catch (DataException fault)
            {
                await context.ReportAsync(record, fault, cancellation);
            }
        }
        return [.. rows];
    }

    // Returns null for a deletion from a table that a later record will create.
    private async Task<RowStatement?> PrepareAsync(RowShape shape, CancellationToken cancellation)
    {
        if (shape.IsDeletion && catalog.CreatesTables && !await catalog.ExistsAsync(shape, cancellation))
            return null;
        if (statements.Count >= CachedStatementsMax)
            statements.Clear();
        return statements[shape] = new(catalog.NameOf(shape), shape, await catalog.ColumnsAsync(shape, cancellation), mode);
    }

    // PostgreSQL does not say which row has failed, so the batch is halved until one is left.
    private async Task WriteAsync(ReadOnlyMemory<Row> rows, CancellationToken cancellation)
    {
        if (rows.IsEmpty)
            return;
        try
        {
            // The commands of a batch share one transaction.
            await using NpgsqlBatch batch = BatchOf(rows.Span);
            await batch.ExecuteNonQueryAsync(cancellation);
        }
        catch (PostgresException failure) when (IsFaultOfRow(failure) && rows.Length > 1)
        {
            await WriteAsync(rows[..(rows.Length / 2)], cancellation);
            await WriteAsync(rows[(rows.Length / 2)..], cancellation);
        }
        catch (PostgresException failure) when (IsFaultOfRow(failure))
        {
            await context.ReportAsync(
                rows.Span[0].Record,
                new($"PostgreSQL refuses the row ({failure.SqlState}): {failure.MessageText}"),
                cancellation
            );
        }
    }

    private NpgsqlBatch BatchOf(ReadOnlySpan<Row> rows)
    {
        NpgsqlBatch batch = new(connection);
        for (int start = 0, end = 1; start < rows.Length; start = end++)
        {
            while (end < rows.Length && rows[end].Statement == rows[start].Statement)
                end++;
            batch.BatchCommands.Add(rows[start].Statement.CommandFor(rows[start..end]));
        }
        return batch;
    }

    // The classes: a key met twice, invalid data, a violated constraint, a value too large, and the RAISE of a trigger. A row that no partition
    // of its table takes has the code of a check, without naming one: the table is at fault there.
    private static bool IsFaultOfRow(PostgresException failure) =>
        failure is not { SqlState: PostgresErrorCodes.CheckViolation, ConstraintName: null }
        && failure.SqlState != SequenceExhausted
        && (failure.SqlState[..2] is "21" or "22" or "23" || failure.SqlState == PostgresErrorCodes.RaiseException || IsTooLarge(failure));

    // A database that has stopped writing because of its transaction ids has the same code. Unlike messages, routines are not translated.
    private static bool IsTooLarge(PostgresException failure) =>
        failure
            is {
                SqlState: PostgresErrorCodes.ProgramLimitExceeded,
                Routine: "RelationGetBufferForTuple"
                    or "index_form_tuple"
                    or "index_form_tuple_context"
                    or "_bt_check_third_page"
                    or "GinFormTuple"
                    or "make_tsvector"
            };

    private async Task<object?> LockAsync(string statement, TopicPartition partition, CancellationToken cancellation)
    {
        long key = (long)(XxHash64.HashToUInt64(Encoding.UTF8.GetBytes($"{context.ConnectorName}/{partition}")) >> 1);
        await using NpgsqlCommand command = new(statement, connection) { Parameters = { new NpgsqlParameter<long> { TypedValue = key } } };
        return await command.ExecuteScalarAsync(cancellation);
    }

    private async ValueTask GuardAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (Exception failure)
            when (failure is NpgsqlException or SocketException or TimeoutException
                || (failure is InvalidOperationException && connection?.State != System.Data.ConnectionState.Open)
            )
        {
            throw new RetriableException($"PostgreSQL fails: {failure.Message}", failure);
        }
    }
}
