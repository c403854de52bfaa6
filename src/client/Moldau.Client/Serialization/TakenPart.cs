using System.Buffers;

namespace Moldau.Client.Serialization;

/// <summary>
/// Represents the key or value of a record that has to wait for a serializer. It is taken from the caller at once, so that the caller can
/// reuse its objects: as bytes if its own serializer is prepared, otherwise as a draft.
/// </summary>
/// <typeparam name="T">The type of the key or value.</typeparam>
internal sealed class TakenPart<T>
{
    private readonly ISerializer<T> serializer;
    private readonly SerializationContext context;
    private readonly Task prepared;
    private readonly byte[]? bytes;
    private readonly IDraftCompleter? completer;

    // For a serializer that has no drafts.
    private readonly Func<byte[]>? writeLater;

    /// <summary>Takes a key or value.</summary>
    /// <param name="serializer">The serializer.</param>
    /// <param name="value">The key or value; null if the record has none.</param>
    /// <param name="context">Its place.</param>
    /// <param name="prepared">The result of <see cref="ISerializer{T}.PrepareAsync"/>.</param>
    /// <exception cref="SerializationException">It cannot be written.</exception>
    public TakenPart(ISerializer<T> serializer, T? value, SerializationContext context, Task prepared)
    {
        (this.serializer, this.context, this.prepared) = (serializer, context, prepared);
        if (value is null)
            return;
        if (prepared.IsCompletedSuccessfully)
            bytes = Serialize(value);
        else if (TryWriteDraft(value) is var (draft, source))
            (bytes, completer) = (draft, source.Completer);
        else
        {
            T kept = CopyIfBytes(value);
            writeLater = () => Serialize(kept);
        }
    }

    /// <summary>Gets the memory of the bytes that were taken.</summary>
    public long Bytes => bytes?.Length ?? 0;

    /// <summary>Writes a value with a prepared serializer.</summary>
    /// <exception cref="SerializationException">It cannot be written.</exception>
    public static void Write(ISerializer<T> serializer, T value, ArrayBufferWriter<byte> buffer, SerializationContext context)
    {
        try
        {
            serializer.Serialize(value, buffer, context);
        }
        catch (Exception e)
        {
            throw SerializationException.ForWriting(context, typeof(T), e);
        }
    }

    /// <summary>Returns the bytes for the record; null if it has no such part.</summary>
    public async Task<byte[]?> CompleteAsync(CancellationToken cancellation)
    {
        await prepared;
        return completer is null ? writeLater?.Invoke() ?? bytes : await completer.CompleteAsync(bytes!, context, cancellation);
    }

    private static T CopyIfBytes(T value) =>
        value switch
        {
            byte[] array => (T)array.Clone(),
            ReadOnlyMemory<byte> memory => (T)(object)new ReadOnlyMemory<byte>(memory.ToArray()),
            Memory<byte> memory => (T)(object)new Memory<byte>(memory.ToArray()),
            ArraySegment<byte> segment => (T)(object)new ArraySegment<byte>([.. segment]),
            _ => value,
        };

    private byte[] Serialize(T value)
    {
        var buffer = new ArrayBufferWriter<byte>();
        Write(serializer, value, buffer, context);
        return buffer.WrittenSpan.ToArray();
    }

    private (byte[] Draft, IDraftSource Source)? TryWriteDraft(T value)
    {
        object? own = serializer is TopicSerde<T> byTopic ? byTopic.Find(context) : serializer;
        if (own is not (IDraftWriter<T> drafts and IDraftSource source))
            return null;
        var buffer = new ArrayBufferWriter<byte>();
        try
        {
            return drafts.TryWriteDraft(value, buffer, context) ? (buffer.WrittenSpan.ToArray(), source) : null;
        }
        catch (Exception e)
        {
            throw SerializationException.ForWriting(context, typeof(T), e);
        }
    }
}
