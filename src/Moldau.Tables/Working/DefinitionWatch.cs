using Moldau.Client;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Tables.Definitions;

namespace Moldau.Tables.Working;

/// <summary>
/// Follows the tables of a cluster. It reads the whole ledger again after each new definition, so that a worker that was cut off for days
/// decides nothing from what it remembers.
/// </summary>
internal sealed class DefinitionWatch : IAsyncDisposable
{
    private static readonly TopicPartition Partition = new(TableAdmin.DefinitionTopic, 0);

    private readonly WorkerContext context;
    private readonly Producer producer;
    private readonly Consumer consumer;
    private Dictionary<string, StoredTable>? tables;
    private DateTimeOffset due;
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
            due = default;
        if (context.Now >= due && consumer.Position(Partition) >= consumer.EndOffset(Partition))
            await UpdateAsync(cancellation);
        return tables;
    }

    public ValueTask DisposeAsync() => consumer.DisposeAsync();

    // The tables run on if this fails.
    private async Task UpdateAsync(CancellationToken cancellation)
    {
        try
        {
            TableLedger ledger = await TableLedger.ReadAsync(context.Client, context.Logger, cancellation);
            tables = ledger.Tables;
            await ledger.SaveAsync(producer, cancellation);
            bool isSettled = !ledger.Entries.Values.Any(static entry => entry.IsProvisional);
            (failures, due) = (0, isSettled ? DateTimeOffset.MaxValue : context.Now + context.Pacing.Check);
        }
        catch (KafkaException e)
        {
            context.Logger.WorkerFailed(e.Message);
            due = context.Now + context.Pacing.PauseAfter(++failures);
        }
    }
}
