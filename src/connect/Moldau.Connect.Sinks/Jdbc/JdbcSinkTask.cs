using System.Net.Sockets;
using Moldau.Protocol;
using Npgsql;

namespace Moldau.Connect.Sinks.Jdbc;

/// <summary>
/// Writes records in their order, in transactions that also store their offsets. They are durable when <see cref="PutAsync"/> returns.
/// </summary>
/// <remarks>
/// The task never reconnects: after a lost session, only the stored offsets say whether its last transaction was committed.
/// </remarks>
internal sealed class JdbcSinkTask(PostgresSinkConnector connector) : SinkTask
{
    private const int CachedLayoutsMax = 1000;

    private readonly Dictionary<RowShape, RowLayout> layouts = new(ReferenceEqualityComparer.Instance);
    private ISinkTaskContext context = null!;
    private JdbcSettings settings = null!;
    private RowMapping mapping = null!;
    private TableCatalog catalog = null!;
    private TableChanges changes = null!;
    private Truncations truncations = null!;
    private KeyChanges keyChanges = null!;
    private RowWriter writer = null!;
    private OffsetTable? offsets;
    private NpgsqlDataSource? source;
    private NpgsqlConnection? connection;

    public override async ValueTask StartAsync(ConnectConfig config, ISinkTaskContext context, CancellationToken cancellation)
    {
        this.context = context;
        settings = connector.SettingsOf(config);
        settings.Check();
        source = new JdbcUrl(settings, context).CreateSource();
        connection = source.CreateConnection();
        await GuardAsync(() => connection.OpenAsync(cancellation));
        mapping = new(settings, connection.Database, context.Logger);
        catalog = new(connection, context.Logger);
        changes = new(settings);
        keyChanges = new(settings, context);
        truncations = new(settings, context);
        offsets = settings.Guarantee == DeliveryGuarantee.ExactlyOnce ? new(connection, settings, context) : null;
        writer = new(connection, catalog, changes, offsets, context);
    }

    public override ValueTask OpenAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellation)
    {
        if (offsets is not null)
            return GuardAsync(() => offsets.OpenAsync(partitions, cancellation));
        // The stored offsets fall behind from here on, and must not count again later.
        foreach (TopicPartition partition in partitions)
            context.SetNote(partition, null);
        return default;
    }

    public override ValueTask CloseAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellation)
    {
        foreach (TopicPartition partition in partitions)
            offsets?.Close(partition);
        return default;
    }

    public override ValueTask PutAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellation) =>
        GuardAsync(async () =>
        {
            SinkRecord[] unwritten = keyChanges.WithoutOpenEnds([.. records.Where(record => offsets?.IsWritten(record) != true)]);
            int next = 0;
            while (next < unwritten.Length)
                next = await WriteBatchAsync(unwritten, next, cancellation);
            if (records.Count > 0)
                context.RequestCommit();
        });

    public override async ValueTask<IReadOnlyDictionary<TopicPartition, long>> PreCommitAsync(
        IReadOnlyDictionary<TopicPartition, long> offsets,
        CancellationToken cancellation
    )
    {
        IReadOnlyDictionary<TopicPartition, long> durable = keyChanges.Limit(offsets);
        if (this.offsets is { } stored)
            await GuardAsync(async () => durable = await stored.AdvanceAsync(durable, cancellation));
        return durable;
    }

    public override async ValueTask DisposeAsync()
    {
        await (connection?.DisposeAsync() ?? default);
        await (source?.DisposeAsync() ?? default);
        await base.DisposeAsync();
    }

    // Writes records up to the size of a batch, or up to the first that needs a change of its table. Returns where to go on.
    private async Task<int> WriteBatchAsync(SinkRecord[] records, int start, CancellationToken cancellation)
    {
        List<Row> rows = new(Math.Min(records.Length - start, settings.BatchSize));
        Unwritten? end = null;
        int next = start;
        try
        {
            while (end is null && next < records.Length && rows.Count < settings.BatchSize)
            {
                end = await AddRowAsync(rows, records, next, cancellation);
                next++;
            }
        }
        catch (MismatchException) when (rows.Count > 0)
        {
            // The rows before the record are written first. It then begins the next batch.
            end = new(next, null);
        }
        end = await writer.WriteAsync(rows.ToArray(), cancellation) ?? end;
        if (end is { Misfit: { } misfit, Index: var index })
            await FollowAsync(records[index], misfit, cancellation);
        return end?.Index ?? next;
    }

    private async ValueTask<Unwritten?> AddRowAsync(List<Row> rows, SinkRecord[] records, int index, CancellationToken cancellation)
    {
        SinkRecord record = records[index];
        try
        {
            if (mapping.ChangeOf(record) is not { } change)
                return null;
            if (change.Shape.Action == RowAction.Delete && keyChanges.FindNewKey(records, index) is { } key)
                change = mapping.MoveOf(record, key, change.Source);
            RowShape shape = change.Shape;
            truncations.Note(record, change);
            // A truncation fails while deferred triggers of its transaction are pending.
            if (shape.Action == RowAction.Truncate && rows.Count > 0)
                return new(index, null);
            Table table = await catalog.GetAsync(shape.Table, cancellation);
            if (shape.Action == RowAction.Truncate)
                await truncations.CheckAsync(record, table, cancellation);
            // There is nothing to remove from a table that a later record will create.
            if (!table.Exists && shape.Action != RowAction.Write && settings.CreatesTables)
                return null;
            return AddRow(rows, record, index, change, table) is { } misfit ? new(index, misfit) : null;
        }
        catch (DataException fault)
        {
            await context.ReportAsync(record, fault, cancellation);
            return null;
        }
    }

    private Misfit? AddRow(List<Row> rows, SinkRecord record, int index, RowChange change, Table table)
    {
        if (!layouts.TryGetValue(change.Shape, out RowLayout? layout) || !ReferenceEquals(layout.Table, table))
        {
            if (changes.ForFields(table, change.Shape) is { } lack)
                return lack;
            if (layouts.Count >= CachedLayoutsMax)
                layouts.Clear();
            layout = new(change.Shape, table, settings);
            layouts[change.Shape] = layout;
        }
        return layout.AddRow(rows, record, index, change.Content);
    }

    // An operator may have changed the table since it was read.
    private async Task FollowAsync(SinkRecord record, Misfit misfit, CancellationToken cancellation)
    {
        if (await catalog.RefreshAsync(misfit.Table, cancellation))
            return;
        await catalog.ChangeAsync(misfit.Table, misfit.Statement ?? throw new MismatchException(record, misfit.Cause), cancellation);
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
