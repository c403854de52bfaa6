using Npgsql;

namespace Moldau.Connect.Postgres;

/// <summary>Represents how the rows of a table are selected and laid out.</summary>
internal sealed record ChunkPlan(Selection Selection, TableLayout Layout);

/// <summary>Represents what the next chunk of a snapshot is to be.</summary>
/// <param name="Stores">The OIDs of the only partitions to read, or null.</param>
/// <param name="Plan">The plan of an earlier chunk, or null.</param>
/// <param name="StreamedXids">Transactions that the stream has sent, or begun to send. The chunk has to show them.</param>
internal sealed record ChunkOrder(
    ReadRequest Request,
    Survey Survey,
    Table Table,
    long[]? Stores,
    ChunkPlan? Plan,
    int RowsMax,
    uint[] StreamedXids
);

/// <summary>Represents the result of an attempt to read a chunk.</summary>
internal closed record ChunkOutcome;

/// <summary>The rows were read. Each has the cells of the plan's layout, and then the values that it is ordered by.</summary>
/// <param name="Progress">The progress after them, or null if they are the last.</param>
/// <param name="IsCut">Whether they are fewer than were ordered, because of their size.</param>
internal sealed record ChunkRows(List<string?[]> Rows, Visibility Visibility, ReadProgress? Progress, bool IsCut) : ChunkOutcome;

/// <summary>The order has no plan for the columns that the table has.</summary>
internal sealed record ChunkNeedsPlan(Selection Selection) : ChunkOutcome;

/// <summary>The table cannot be read at this moment, and probably can soon.</summary>
/// <param name="IsSurveyOld">Whether the table is no longer as the survey shows it.</param>
internal sealed record ChunkWaits(string Cause, bool IsSurveyOld = false) : ChunkOutcome;

/// <summary>The table cannot be read until a user acts.</summary>
/// <param name="BlamesRequest">Whether the request is at fault, so that it can never succeed.</param>
internal sealed record ChunkFailed(string Cause, bool BlamesRequest) : ChunkOutcome;

/// <summary>Reads chunks of tables in the order of their keys, each in a read-only transaction on a connection that it owns.</summary>
/// <remarks>One call runs at a time, beside the task's polls. It therefore changes nothing that they use.</remarks>
internal sealed class ChunkReader(Settings settings, IConnectorContext context, LayoutRules rules) : IAsyncDisposable
{
    // Bounds the memory of a chunk, and the time for which it holds up the stream.
    private const long CharactersMax = 2 << 20;

    private readonly Dictionary<string, (ReadRequest Request, OpenWriters Writers)> gates = [];

    // The tables of which this task has read a chunk.
    private readonly HashSet<string> begun = [];
    private Database? database;
    private Catalog? catalog;

    public async Task<ChunkOutcome> ReadAsync(ChunkOrder order, CancellationToken cancellation)
    {
        database ??= await Database.OpenAsync(settings.Connection, context, cancellation);
        catalog ??= new(database, rules);
        bool isFirst = order.Request.Progress is null || !begun.Contains(order.Table.FullName);
        if (isFirst && await FindWriterWaitAsync(database, order, cancellation) is { } wait)
            return new ChunkWaits(wait);
        if (!await Visibility.AwaitAsync(database, order.StreamedXids, context.Time, cancellation))
            return new ChunkWaits($"The snapshot waits, because {Visibility.Delay}.");
        ChunkOutcome outcome;
        try
        {
            await database.ExecuteAsync($"{Database.BeginReading}; {Database.LimitLockWait}", cancellation);
            outcome = await ReadInTransactionAsync(database, catalog, order, cancellation);
        }
        catch (PostgresException failure) when (Database.ConcernsStatement(failure))
        {
            outcome = OutcomeOf(failure, order.Request);
        }
        await database.ExecuteAsync("ROLLBACK", cancellation);
        if (outcome is ChunkRows)
        {
            gates.Remove(order.Table.FullName);
            begun.Add(order.Table.FullName);
        }
        return outcome;
    }

    /// <summary>Closes the connection. A later chunk opens another.</summary>
    public async ValueTask DisposeAsync()
    {
        if (database is not null)
            await database.DisposeAsync();
        database = null;
        catalog = null;
        gates.Clear();
        begun.Clear();
    }

    private static ChunkOutcome OutcomeOf(PostgresException failure, ReadRequest request)
    {
        if (failure.SqlState == PostgresErrorCodes.LockNotAvailable)
            return new ChunkWaits("The snapshot waits for a lock on the table.");
        if (failure.IsTransient)
            return new ChunkWaits($"The snapshot tries again. {Database.TextOf(failure)}.");
        bool blamesCondition = request.Condition is not null && failure.SqlState != PostgresErrorCodes.InsufficientPrivilege;
        return new ChunkFailed($"{Database.TextOf(failure)}.", blamesCondition);
    }

    private static string RowOf(IEnumerable<string> values) => $"({string.Join(", ", values.Select(Database.Literal))})";

    // Without a key, the physical place tells the rows apart.
    private static string[] OrderOf(ChunkOrder order, Selection selection)
    {
        string[] place = order.Table.IsPartitioned ? ["tableoid", "ctid"] : ["ctid"];
        IEnumerable<string> unique = selection.HasTotalKey ? selection.Key.Select(Database.Identifier) : place;
        return [.. order.Request.SurrogateKey is { } first ? unique.Prepend(Database.Identifier(first)).Distinct() : unique];
    }

    // A snapshot from before a rewrite sees no rows of the new file.
    private static async Task<bool> IsAsSurveyedAsync(Database database, Table table, CancellationToken cancellation)
    {
        string query = Invariant(
            $"""
            SELECT to_regclass({Database.Literal(table.Quoted)}) = {table.Oid} AND NOT EXISTS (
              SELECT FROM pg_class WHERE relfilenode <> pg_relation_filenode(oid)
                AND (oid = {table.Oid} OR oid IN (SELECT relid FROM pg_partition_tree({table.Oid}))))
            """
        );
        return await database.ScalarAsync(query, cancellation) == "t";
    }

    private static async Task<string> ConditionOfAsync(
        Database database,
        ChunkOrder order,
        Selection selection,
        CancellationToken cancellation
    )
    {
        List<string> conditions = [selection.Filter, $"({order.Request.Condition ?? "true"})"];
        if (order.Stores is { } stores)
            conditions.Add(await Table.BoundsAsync(database, order.Table.Stores.Where(store => stores.Contains(store.Oid)), cancellation));
        return string.Join(" AND ", conditions);
    }

    private async Task<string?> FindWriterWaitAsync(Database open, ChunkOrder order, CancellationToken cancellation)
    {
        string name = order.Table.FullName;
        if (!gates.TryGetValue(name, out (ReadRequest Request, OpenWriters Writers) gate) || !ReferenceEquals(gate.Request, order.Request))
            gates[name] = (order.Request, await OpenWriters.FindAsync(open, order.Table.Stores, cancellation));
        return await gates[name].Writers.FindWaitAsync(open, cancellation);
    }

    private async Task<ChunkOutcome> ReadInTransactionAsync(Database open, Catalog types, ChunkOrder order, CancellationToken cancellation)
    {
        Table table = order.Table;
        string from = table.IsPartitioned ? table.Quoted : $"ONLY {table.Quoted}";
        Visibility visibility = await Visibility.ReadAsync(open, cancellation);
        bool exists = await IsAsSurveyedAsync(open, table, cancellation);
        if (exists)
            await open.ExecuteAsync($"SELECT FROM {from} LIMIT 0", cancellation);
        if (!exists || !await IsAsSurveyedAsync(open, table, cancellation))
            return new ChunkWaits("The table has just been renamed, dropped or rewritten.", IsSurveyOld: true);
        string? query = order.Request.IsAsked ? null : settings.Snapshot.Overrides.GetValueOrDefault(table.FullName);
        Selection selection = await Selection.ReadAsync(open, types, settings, order.Survey, table, query, cancellation);
        if (order.Plan is not { } plan || !plan.Selection.HasColumnsOf(selection))
            return new ChunkNeedsPlan(selection);
        if (order.Request.SurrogateKey is { } surrogate && !selection.Present.Any(column => column.Name == surrogate && column.IsRequired))
            return new ChunkFailed($"The surrogate key {surrogate} is no column with NOT NULL.", BlamesRequest: true);
        return await ReadRowsAsync(open, order, selection, selection.Override ?? from, visibility, cancellation);
    }

    private static async Task<ChunkRows> ReadRowsAsync(
        Database database,
        ChunkOrder order,
        Selection selection,
        string from,
        Visibility visibility,
        CancellationToken cancellation
    )
    {
        string[] columns = OrderOf(order, selection);
        string list = string.Join(", ", columns);
        string files = $"SELECT string_agg(pg_relation_filenode(oid)::text, ' ') FROM unnest({Database.Oids(order.Table.Stores)}) oid";
        string orderName = selection.HasTotalKey ? list : $"{list} {await database.ScalarAsync(files, cancellation)}";
        ReadProgress? earlier = order.Request.Progress?.Order == orderName ? order.Request.Progress : null;
        string lastQuery = $"SELECT {list} FROM {from} ORDER BY {string.Join(" DESC, ", columns)} DESC LIMIT 1";
        string[]? last = earlier?.Last ?? (await database.QueryAsync(lastQuery, cancellation)).FirstOrDefault()?.OfType<string>().ToArray();
        if (last is null)
            return new([], visibility, null, IsCut: false);

        string range = $"({list}) <= {RowOf(last)}" + (earlier is null ? "" : $" AND ({list}) > {RowOf(earlier.After)}");
        string values = string.Join(", ", selection.Expressions(order.Plan!.Layout).Concat(columns));
        string condition = await ConditionOfAsync(database, order, selection, cancellation);
        string query = Invariant($"SELECT {values} FROM {from} WHERE {range} AND {condition} ORDER BY {list} LIMIT {order.RowsMax}");
        (List<string?[]> rows, bool isCut) = await database.QueryAsync(query, CharactersMax, cancellation);
        bool isLast = !isCut && rows.Count < order.RowsMax;
        return new(rows, visibility, isLast ? null : new(orderName, rows[^1][^columns.Length..]!, last), isCut);
    }
}
