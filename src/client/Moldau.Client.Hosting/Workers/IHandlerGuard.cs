using Moldau.Client.Consuming;
using Moldau.Protocol.Batches;

namespace Moldau.Client.Hosting.Workers;

/// <summary>Decides which records reach a handler, as an inbox does. It runs inside all middleware, in the handler's scope. Thread-safe.</summary>
internal interface IHandlerGuard
{
    /// <summary>Gets the guard of the offsets that the worker commits.</summary>
    IOffsetGuard Offsets { get; }

    /// <summary>Calls the handler with some of the records, or not at all. All of them are done unless it throws.</summary>
    Task CallAsync<TKey, TValue>(
        RecordCall<TKey, TValue> handler,
        IServiceProvider services,
        IReadOnlyList<ConsumedRecord<TKey, TValue>> records,
        CancellationToken cancellation
    );

    /// <summary>Prepares for the copy of a record in a retry topic, and returns the header by which the guard recognizes it.</summary>
    /// <exception cref="Exception">An <see cref="Failures.IOutage"/>: the copy must not be written yet.</exception>
    Task<RecordHeader> PrepareRetryAsync(ConsumedRecord record, string retryTopic, CancellationToken cancellation);
}
