using Moldau.Client;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Tables.Definitions;

namespace Moldau.Tables.Working;

/// <summary>
/// Follows the tables of a cluster. It reads the whole ledger again after each new definition, because a worker may have been cut off
/// for days, and at an interval, to repair entries that were lost or that a slow worker has overwritten.
/// </summary>
internal sealed class DefinitionWatch : IAsyncDisposable
{
    private static readonly TopicPartition Partition = new(TableAdmin.DefinitionTopic, 0);

    private readonly WorkerContext context;
    private readonly Producer producer;
    private readonly Consumer consumer;
    private Dictionary<string, StoredTable>? tables;
    private DateTimeOffset due;
    private bool hasNews = true;
    private int failures;

    public DefinitionWatch(WorkerContext context, Producer producer)
    {
        (this.context, this.producer) = (context, producer);
        consumer = new Consumer(context.Client, new ConsumerOptions { OffsetReset = OffsetReset.Earliest });
        consumer.Assign([Partition]);
    }

    /// <summary>Returns the tables by their names; null until they were read once.</summary>
    public async Task<Dictionary<string, StoredTable>?> PollAsync(CancellationToken cancellation)
    {
        if ((await consumer.PollAsync(context.Pacing.Poll / 2, cancellation)).Count > 0)
            (due, hasNews) = (default, true);
        if (context.Now >= due && consumer.Position(Partition) >= consumer.EndOffset(Partition))
            await UpdateAsync(cancellation);
        return tables;
    }

    public ValueTask DisposeAsync() => consumer.DisposeAsync();

    // The tables run on if this fails.
    private async Task UpdateAsync(CancellationToken cancellation)
    {
        // The worker does not poll its group meanwhile, and must not lose its tables over a routine read.
        using var limit = new CancellationTokenSource(
            hasNews ? Timeout.InfiniteTimeSpan : context.Options.SessionTimeout,
            context.Scheduler.Time
        );
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(cancellation, limit.Token);
        try
        {
            TableLedger ledger = await ReadAndSaveAsync(stopping.Token);
            bool isSettled = !ledger.Entries.Values.Any(static entry => entry.IsProvisional);
            (hasNews, failures, due) = (false, 0, context.Now + (isSettled ? context.Pacing.Ledger : context.Pacing.Check));
            await context.Retention.RunAsync(stopping.Token);
        }
        catch (KafkaException e)
        {
            context.Logger.WorkerFailed(e.Message);
            due = context.Now + context.Pacing.PauseAfter(++failures);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested && limit.IsCancellationRequested)
        {
            context.Logger.WorkerFailed($"the topics {TableAdmin.DefinitionTopic} and {TableAdmin.StatusTopic} were not checked in time");
            due = context.Now + context.Pacing.Ledger;
        }
    }

    private async Task<TableLedger> ReadAndSaveAsync(CancellationToken cancellation)
    {
        TableLedger ledger = await TableLedger.ReadAsync(context.Client, context.Logger, context.SavedLedger, cancellation);
        tables = ledger.Tables;
        if (ledger.IsRestored)
        {
            context.Logger.LedgerLost(TableAdmin.StatusTopic);
            await context.Topics.CreateAsync(cancellation);
        }
        await ledger.SaveAsync(producer, cancellation);
        return context.SavedLedger = ledger;
    }
}
