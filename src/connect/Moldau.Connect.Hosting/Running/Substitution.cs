using Moldau.Client;
using Moldau.Client.Producing;
using Moldau.Connect.Sources;

namespace Moldau.Connect.Hosting.Running;

/// <summary>
/// Sends the records of a poll, and the <see cref="SourceRecord.Substitute"/> of each that a broker refuses. A refusal aborts a
/// transaction, so all its records are sent again. Not thread-safe.
/// </summary>
/// <param name="writer">The writer, which has no earlier records that are open.</param>
/// <param name="send">Converts a record, and gives it to the writer.</param>
/// <param name="flush">Flushes the writer.</param>
internal sealed class Substitution(SourceWriter writer, Func<SourceRecord, ValueTask> send, Func<Task> flush)
{
    private readonly bool isTransactional = writer is ExactlyOnceWriter;
    private readonly List<(int Index, Delivery Delivery)> sent = [];

    /// <summary>Returns when Kafka has each record or its substitute. A transaction is still open then.</summary>
    public async Task SendAsync(SourceRecord[] records)
    {
        while (await TrySendAsync(records) is { Count: > 0 } substitutes)
        {
            await writer.AbortAsync();
            records = isTransactional
                ? [.. records.Select((record, index) => substitutes.GetValueOrDefault(index, record))]
                : [.. substitutes.Values];
        }
    }

    // Returns the substitutes by the index of their records.
    private async Task<Dictionary<int, SourceRecord>> TrySendAsync(SourceRecord[] records)
    {
        await EnqueueAsync(records);
        try
        {
            await flush();
        }
        catch (KafkaException) when (HasRefusal(records))
        {
            // The deliveries have all failures.
        }

        bool isAborted = isTransactional && HasRefusal(records);
        Dictionary<int, SourceRecord> substitutes = [];
        foreach ((int index, Delivery delivery) in sent)
        {
            try
            {
                await delivery;
            }
            catch (KafkaException) when (delivery.Refusal is { } reason && records[index].Substitute is { } substitute)
            {
                substitutes[index] = substitute(reason);
            }
            catch (KafkaException) when (isAborted)
            {
                // It is sent again.
            }
        }

        return substitutes;
    }

    private async Task EnqueueAsync(SourceRecord[] records)
    {
        int index = 0;
        sent.Clear();
        writer.Sent = delivery => sent.Add((index, delivery));
        try
        {
            for (; index < records.Length; index++)
                await send(records[index]);
        }
        catch (KafkaException) when (isTransactional && HasRefusal(records))
        {
            // The transaction takes no further records.
        }
        finally
        {
            writer.Sent = null;
        }
    }

    private bool HasRefusal(SourceRecord[] records) =>
        sent.Exists(each => each.Delivery.Refusal is not null && records[each.Index].Substitute is not null);
}
