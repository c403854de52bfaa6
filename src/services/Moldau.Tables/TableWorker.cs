using System.Diagnostics.Metrics;
using Moldau.Client;
using Moldau.Client.Producing;
using Moldau.Runtime;
using Moldau.Tables.Definitions;
using Moldau.Tables.Working;

namespace Moldau.Tables;

/// <summary>
/// Writes its share of the tables of a cluster. Workers divide the tables in a consumer group, but no row depends on that: two that write the
/// same table still commit each record once. Failures of the cluster, a store or a table are logged, published and retried.
/// </summary>
public sealed class TableWorker : IDisposable
{
    /// <summary>The name of the meter. Its instruments have the tag <c>table</c>.</summary>
    public const string MeterName = "Moldau.Tables";

    private readonly WorkerContext context;
    private readonly Meter? ownMeter;
    private readonly Dictionary<string, TableJob> jobs = [];

    // The last status of stopped jobs by the ids of their tables, in case the status topic is lost: it has the verdicts on their owners.
    private readonly Dictionary<string, TableStatus> stopped = [];
    private volatile TableJob[] shown = [];

    /// <summary>Initializes a worker, without a request.</summary>
    /// <param name="client">The client, which stays the caller's. The worker runs on its scheduler.</param>
    /// <param name="options">The options.</param>
    /// <exception cref="TableException">An option is not valid.</exception>
    public TableWorker(KafkaClient client, TableWorkerOptions options)
    {
        context = new WorkerContext(client, options);
        Meter meter = options.MeterFactory?.Create(MeterName) ?? (ownMeter = new Meter(MeterName));
        meter.CreateObservableGauge("moldau.table.lag", () => Measure(static status => status.Lag.TotalSeconds), "s");
        meter.CreateObservableGauge("moldau.table.lag.records", () => Measure(static status => status.LagRecords), "{record}");
        meter.CreateObservableGauge("moldau.table.failing", () =>
            Measure(static status => status.State is TableState.Failing or TableState.Stalled ? 1 : 0)
        );
        meter.CreateObservableGauge("moldau.table.access_lost", () =>
            Measure(static status => status.Problem?.Cause == TableFailure.Access ? 1 : 0)
        );
        meter.CreateObservableCounter("moldau.table.rows", () => Measure(static status => status.Rows), "{row}");
        meter.CreateObservableCounter(
            "moldau.table.error_rows",
            () => Measure(static status => status.ErrorRows + status.RetriedRows),
            "{row}"
        );
        meter.CreateObservableCounter("moldau.table.rescued_rows", () => Measure(static status => status.RescuedRows), "{row}");
        meter.CreateObservableCounter("moldau.table.gaps", () => Measure(static status => status.GapCount), "{gap}");
    }

    /// <summary>Gets the tables that this worker owns, as they are now. Thread-safe, and without a request.</summary>
    public IReadOnlyList<TableDescription> Tables =>
        [.. shown.Select(static job => new TableDescription(job.Table.Definition, job.Status))];

    /// <summary>Works until it is cancelled, and then returns. Rows without a commit are left to the next owner. Call it once.</summary>
    public Task RunAsync(CancellationToken cancellation) => context.Scheduler.Start("table worker", () => WorkAsync(cancellation));

    /// <summary>Closes the stores and catalogs, after <see cref="RunAsync"/> has returned.</summary>
    public void Dispose()
    {
        ownMeter?.Dispose();
        context.Dispose();
    }

    private IEnumerable<Measurement<double>> Measure(Func<TableStatus, double> value) =>
        shown.Select(job => new Measurement<double>(value(job.Status), new KeyValuePair<string, object?>("table", job.Table.Name)));

    private async Task WorkAsync(CancellationToken cancellation)
    {
        for (int failures = 1; !cancellation.IsCancellationRequested; failures++)
        {
            try
            {
                await ShareAsync(cancellation);
            }
            catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
            {
                return;
            }
            catch (KafkaException e)
            {
                context.Logger.WorkerFailed(e.Message);
                await context.Scheduler.PauseAsync(context.Pacing.PauseAfter(failures), cancellation);
            }
        }
    }

    private async Task ShareAsync(CancellationToken cancellation)
    {
        await context.Topics.CreateAsync(cancellation);
        await using var producer = new Producer(context.Client, new ProducerOptions { CloseTimeout = TimeSpan.FromSeconds(1) });
        await using var definitions = new DefinitionWatch(context, producer);
        await using var slots = new SlotShare(context);
        try
        {
            while (true)
            {
                Dictionary<string, StoredTable>? tables = await definitions.PollAsync(cancellation);
                IReadOnlySet<int> owned = await slots.PollAsync(cancellation);
                if (tables is not null)
                    await AlignAsync(tables, owned, producer, cancellation);
            }
        }
        finally
        {
            await StopAsync([.. jobs.Values]);
        }
    }

    private async Task AlignAsync(
        Dictionary<string, StoredTable> tables,
        IReadOnlySet<int> owned,
        Producer producer,
        CancellationToken cancellation
    )
    {
        TableJob[] ended =
        [
            .. jobs.Values.Where(job => tables.GetValueOrDefault(job.Table.Name) != job.Table || !owned.Contains(job.Table.Slot)),
        ];
        await StopAsync(ended);
        foreach (TableJob job in ended.Where(job => tables.GetValueOrDefault(job.Table.Name)?.Id != job.Table.Id))
            await job.ForgetAsync(cancellation);
        StoredTable[] added = [.. tables.Values.Where(table => owned.Contains(table.Slot) && !jobs.ContainsKey(table.Name))];
        if (added.Length == 0)
            return;
        Dictionary<string, StoredStatus> earlier = await context.Topics.ReadStatusesAsync(added, cancellation);
        foreach (StoredTable table in added)
        {
            stopped.Remove(table.Id, out TableStatus? remembered);
            jobs[table.Name] = new TableJob(context, table, earlier.GetValueOrDefault(table.Id)?.Status ?? remembered, producer);
        }
        foreach (string id in stopped.Keys.Except(tables.Values.Select(static table => table.Id)).ToArray())
            stopped.Remove(id);
        Show();
        foreach (StoredTable table in added)
            jobs[table.Name].Start();
    }

    private async Task StopAsync(TableJob[] ended)
    {
        if (ended.Length == 0)
            return;
        await Task.WhenAll(ended.Select(static job => job.StopAsync()));
        foreach (TableJob job in ended)
        {
            jobs.Remove(job.Table.Name);
            stopped[job.Table.Id] = job.Status;
        }
        Show();
    }

    private void Show()
    {
        shown = [.. jobs.Values];
        context.RunningTables = shown.Count(static job => !job.Table.Definition.IsPaused);
    }
}
