namespace Moldau.Connect.Postgres;

/// <summary>Does what a task has to do from time to time. Its queries also notice a server that has stopped answering.</summary>
internal sealed class Chores(Database database, Settings settings, ITaskContext context)
{
    private static readonly TimeSpan GaugeInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan PublicationInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan AnswerMax = TimeSpan.FromSeconds(30);

    private readonly Publication publication = new(database, settings);
    private long? heartbeatAt;
    private long? gaugeAt;
    private long? publicationAt;
    private string? unpublished;

    public async Task RunAsync(RecordBatch batch, Position position, CancellationToken cancellation)
    {
        if (!settings.IsStreaming)
            return;
        if (settings.HeartbeatInterval > TimeSpan.Zero && IsDue(ref heartbeatAt, settings.HeartbeatInterval))
        {
            if (settings.HeartbeatQuery is { } query)
                await database.ExecuteAsync(query, cancellation);
            batch.AddHeartbeat(position);
        }
        using CancellationTokenSource limit = new(AnswerMax, context.Time);
        using CancellationTokenSource either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, limit.Token);
        try
        {
            await MeasureAsync(either.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new RetriableException(
                Invariant($"PostgreSQL has not answered a query of its catalog within {AnswerMax.TotalSeconds} s.")
            );
        }
    }

    private async Task MeasureAsync(CancellationToken cancellation)
    {
        if (IsDue(ref gaugeAt, GaugeInterval))
            context.SetGauge("retained_wal_bytes", await new Slot(database, settings, context).RetainedBytesAsync(cancellation));
        if (IsDue(ref publicationAt, PublicationInterval))
        {
            IReadOnlyList<Table> tables = await publication.FindUnpublishedAsync(
                await Table.ReadAllAsync(database, cancellation),
                cancellation
            );
            context.SetGauge("unpublished_tables", tables.Count);
            string names = Table.Names(tables);
            if (tables.Count > 0 && names != unpublished)
                context.Logger.Unpublished(names, settings.PublicationName);
            unpublished = names;
        }
    }

    private bool IsDue(ref long? last, TimeSpan interval)
    {
        // Ticks come a little early or late, which must not double an interval.
        if (last is { } then && context.Time.GetElapsedTime(then) < interval - (settings.Tick / 2))
            return false;
        last = context.Time.GetTimestamp();
        return true;
    }
}
