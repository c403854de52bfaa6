using Moldau.Client.Consuming;

namespace Moldau.Client.Hosting;

/// <summary>
/// Handles the records of a worker one by one. Created for each record in a scope of its own, so that it can use scoped services, unless the
/// application has registered it as a singleton. A record can be handled again after a crash or a rebalance: handlers are idempotent.
/// </summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public interface IRecordHandler<TKey, TValue>
{
    /// <summary>Handles a record. If the call throws, the worker retries the record as it is configured.</summary>
    /// <param name="record">The record.</param>
    /// <param name="cancellation">
    /// Is cancelled when the host cannot wait any longer, or another worker takes over the partition or may have. The record is then
    /// handled again, even if the call returns without an exception.
    /// </param>
    Task HandleAsync(ConsumedRecord<TKey, TValue> record, CancellationToken cancellation);
}

/// <summary>Handles the records of a worker in batches. The rules of <see cref="IRecordHandler{TKey, TValue}"/> hold for each batch.</summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public interface IBatchHandler<TKey, TValue>
{
    /// <summary>
    /// Handles records, those with the same key in their order. If the call throws, the worker handles them one by one, as batches of one
    /// record.
    /// </summary>
    /// <param name="records">The records, at least one.</param>
    /// <param name="cancellation">
    /// Is cancelled when the host cannot wait any longer, or another worker takes over a partition or may have. All records are then
    /// handled again, even if the call returns without an exception.
    /// </param>
    Task HandleAsync(IReadOnlyList<ConsumedRecord<TKey, TValue>> records, CancellationToken cancellation);
}
