using System.Buffers;

namespace Moldau.Client.Serialization;

/// <summary>
/// Writes values without the service that <see cref="ISerializer{T}.PrepareAsync"/> would ask, for an outbox and for a producer that waits for
/// a schema. A draft contains its schema, so that another version of the application can complete it.
/// </summary>
/// <typeparam name="T">The type of the keys or values.</typeparam>
internal interface IDraftWriter<in T>
{
    /// <summary>Writes a draft; returns false if the value needs none.</summary>
    bool TryWriteDraft(T value, IBufferWriter<byte> target, SerializationContext context);
}

/// <summary>Marks a serializer whose drafts a completer finishes.</summary>
internal interface IDraftSource
{
    IDraftCompleter Completer { get; }
}

/// <summary>Turns drafts into what their serializers would have written. Thread-safe.</summary>
internal interface IDraftCompleter
{
    /// <exception cref="SerializationException">The draft is refused. Other exceptions are failures of the service.</exception>
    ValueTask<byte[]> CompleteAsync(byte[] draft, SerializationContext context, CancellationToken cancellation);
}
