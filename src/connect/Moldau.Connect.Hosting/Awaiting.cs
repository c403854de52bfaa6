using System.Runtime.CompilerServices;
using Moldau.Client.Producing;

namespace Moldau.Connect.Hosting;

/// <summary>Waits for tasks and records.</summary>
internal static class Awaiting
{
    /// <summary>Waits for a task without throwing its exception.</summary>
    public static ConfiguredTaskAwaitable Quietly(this Task task) =>
        task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

    /// <summary>Sends records, and waits until all are in the log.</summary>
    public static async Task ProduceAllAsync(this Producer producer, IEnumerable<ProducerRecord> records, CancellationToken cancellation)
    {
        List<Delivery> deliveries = [];
        foreach (ProducerRecord record in records)
        {
            cancellation.ThrowIfCancellationRequested();
            deliveries.Add(await producer.EnqueueAsync(record, cancellation));
        }

        foreach (Delivery delivery in deliveries)
            await delivery.AsTask().WaitAsync(cancellation);
    }

    /// <summary>Closes a producer without waiting for its records, or reporting them. Those that count were awaited before.</summary>
    public static Task DropAsync(this Producer producer) => producer.CloseAsync(new CancellationToken(canceled: true));
}
