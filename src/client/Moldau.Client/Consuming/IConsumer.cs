namespace Moldau.Client.Consuming;

/// <summary>Represents the loop of a <see cref="Consumer"/> for code whose unit tests replace it.</summary>
public interface IConsumer
{
    /// <inheritdoc cref="Consumer.ReadAsync"/>
    IAsyncEnumerable<ConsumedRecord> ReadAsync(CancellationToken cancellation = default);

    /// <inheritdoc cref="Consumer.PollAsync"/>
    Task<IReadOnlyList<ConsumedRecord>> PollAsync(TimeSpan timeout, CancellationToken cancellation = default);

    /// <inheritdoc cref="Consumer.CommitAsync(CancellationToken)"/>
    Task CommitAsync(CancellationToken cancellation = default);

    /// <inheritdoc cref="Consumer.CommitAsync(ConsumedRecord, CancellationToken)"/>
    Task CommitAsync(ConsumedRecord record, CancellationToken cancellation = default);
}

/// <summary>Represents the loop of a <see cref="Consumer{TKey, TValue}"/> for code whose unit tests replace it.</summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public interface IConsumer<TKey, TValue>
{
    /// <inheritdoc cref="Consumer{TKey, TValue}.ReadAsync"/>
    IAsyncEnumerable<ConsumedRecord<TKey, TValue>> ReadAsync(CancellationToken cancellation = default);

    /// <inheritdoc cref="Consumer{TKey, TValue}.PollAsync"/>
    Task<IReadOnlyList<ConsumedRecord<TKey, TValue>>> PollAsync(TimeSpan timeout, CancellationToken cancellation = default);

    /// <inheritdoc cref="Consumer.CommitAsync(CancellationToken)"/>
    Task CommitAsync(CancellationToken cancellation = default);

    /// <inheritdoc cref="Consumer.CommitAsync(ConsumedRecord, CancellationToken)"/>
    Task CommitAsync(ConsumedRecord<TKey, TValue> record, CancellationToken cancellation = default);
}
