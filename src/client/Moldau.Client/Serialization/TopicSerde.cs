using System.Buffers;

namespace Moldau.Client.Serialization;

/// <summary>Passes each key or value to the serializer of its topic. Thread-safe.</summary>
/// <param name="byPlace">The serializers for single topics.</param>
/// <param name="others">The serializer for all other topics; null if there is none.</param>
internal sealed class TopicSerde<T>(Dictionary<SerializationContext, ISerde<T>> byPlace, ISerde<T>? others) : ISerde<T>, IDraftWriter<T>
{
    // Serialize and Deserialize report a missing serializer, as they do other failures of a record.
    public ValueTask PrepareAsync(T value, SerializationContext context, CancellationToken cancellation) =>
        Find(context)?.PrepareAsync(value, context, cancellation) ?? default;

    public ValueTask PrepareAsync(ReadOnlyMemory<byte> data, SerializationContext context, CancellationToken cancellation) =>
        Find(context)?.PrepareAsync(data, context, cancellation) ?? default;

    public void Serialize(T value, IBufferWriter<byte> target, SerializationContext context) =>
        Get(context).Serialize(value, target, context);

    public bool TryWriteDraft(T value, IBufferWriter<byte> target, SerializationContext context) =>
        Find(context) is IDraftWriter<T> drafts && drafts.TryWriteDraft(value, target, context);

    public T Deserialize(ReadOnlyMemory<byte> data, SerializationContext context) => Get(context).Deserialize(data, context);

    /// <summary>Returns the serializer of a place; null if there is none.</summary>
    public ISerde<T>? Find(SerializationContext context) => byPlace.TryGetValue(context, out ISerde<T>? serde) ? serde : others;

    private ISerde<T> Get(SerializationContext context) =>
        Find(context)
        ?? throw new InvalidOperationException(
            $"there is no serializer for {typeof(T)} in topic '{context.Topic}': add one with SerdeSet.With, for this topic or for all"
        );
}
