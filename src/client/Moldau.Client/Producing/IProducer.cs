namespace Moldau.Client.Producing;

/// <summary>Represents a <see cref="Producer"/> for code whose unit tests replace it.</summary>
public interface IProducer
{
    /// <inheritdoc cref="Producer.EnqueueAsync"/>
    ValueTask<Delivery> EnqueueAsync(in ProducerRecord record, CancellationToken cancellation = default);

    /// <inheritdoc cref="Producer.ProduceAsync"/>
    Task<DeliveryReport> ProduceAsync(ProducerRecord record, CancellationToken cancellation = default);

    /// <inheritdoc cref="Producer.FlushAsync"/>
    Task FlushAsync(CancellationToken cancellation = default);
}

/// <summary>Represents a <see cref="Producer{TKey, TValue}"/> for code whose unit tests replace it.</summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public interface IProducer<TKey, TValue>
{
    /// <inheritdoc cref="Producer{TKey, TValue}.EnqueueAsync(in ProducerRecord{TKey, TValue}, CancellationToken)"/>
    ValueTask<Delivery> EnqueueAsync(in ProducerRecord<TKey, TValue> record, CancellationToken cancellation = default);

    /// <inheritdoc cref="Producer{TKey, TValue}.ProduceAsync(ProducerRecord{TKey, TValue}, CancellationToken)"/>
    Task<DeliveryReport> ProduceAsync(ProducerRecord<TKey, TValue> record, CancellationToken cancellation = default);

    /// <inheritdoc cref="Producer{TKey, TValue}.EnqueueAsync(TKey, TValue, CancellationToken)"/>
    ValueTask<Delivery> EnqueueAsync(TKey? key, TValue? value, CancellationToken cancellation = default) =>
        EnqueueAsync(new ProducerRecord<TKey, TValue>(key, value), cancellation);

    /// <inheritdoc cref="Producer{TKey, TValue}.ProduceAsync(TKey, TValue, CancellationToken)"/>
    Task<DeliveryReport> ProduceAsync(TKey? key, TValue? value, CancellationToken cancellation = default) =>
        ProduceAsync(new ProducerRecord<TKey, TValue>(key, value), cancellation);
}
