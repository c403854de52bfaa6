using System.Runtime.CompilerServices;
using Moldau.Client.Serialization;
using Moldau.Protocol.Batches;
using Moldau.Streams.Contract;
using Moldau.Streams.Tasks;

namespace Moldau.Streams.Formats;

/// <summary>
/// Serializes the keys or values of a store in the middle of an operator, where nothing can wait. A failure is never a dead letter, because
/// the cache and the store would differ afterwards. Used by one thread.
/// </summary>
internal sealed class StateCodec<T>(BoundSerde<T> bound, string operatorName, ReadLossLog? losses = null)
{
    private readonly ByteWriter buffer = new();
    private readonly ISerde<T> serde = bound.Serde;
    private readonly bool prepares = bound.Prepares;
    private readonly SerializationContext place = bound.Place with { Losses = losses };

    // A deserializer may keep a slice of its input, which the store reuses.
    private readonly bool mayKeepBytes = RuntimeHelpers.IsReferenceOrContainsReferences<T>() && typeof(T) != typeof(string);

    /// <summary>Returns the buffer of this codec, with the value at its start. Valid until the next write.</summary>
    public ByteWriter Write(T value)
    {
        try
        {
            if (prepares)
                Require(serde.PrepareAsync(value, place, CancellationToken.None));
            serde.Serialize(value, buffer.Reset(), place);
            return buffer;
        }
        catch (Exception e) when (e is not (SerdeNotReadyException or TopologyException { StopsTask: true }))
        {
            throw new ProcessingException(operatorName, null, null, e);
        }
    }

    public T Read(ReadOnlyMemory<byte> bytes) => Read(bytes, place);

    /// <summary>Reads the key or value of an input record.</summary>
    public T Read(ReadOnlyMemory<byte> bytes, SerializationHeaders headers) => Read(bytes, place with { Headers = headers });

    public NullableBytes WriteOrNull(Maybe<T> value) => value.HasValue ? Write(value.Value).Memory : NullableBytes.Null;

    public Maybe<T> ReadOrNull(NullableBytes bytes) => bytes.HasValue ? new(Read(bytes.Memory)) : default;

    /// <summary>Returns a value that an accumulator can change without changing the original.</summary>
    public T Copy(T value) => mayKeepBytes && value is not null ? Read(Write(value).Memory) : value;

    private T Read(ReadOnlyMemory<byte> bytes, in SerializationContext context)
    {
        try
        {
            if (mayKeepBytes)
                bytes = bytes.ToArray();
            if (prepares)
                Require(((IDeserializer<T>)serde).PrepareAsync(bytes, context, CancellationToken.None));
            return serde.Deserialize(bytes, context);
        }
        catch (Exception e) when (e is not (SerdeNotReadyException or TopologyException { StopsTask: true }))
        {
            throw new ProcessingException(operatorName, null, null, e);
        }
    }

    private void Require(ValueTask prepared)
    {
        if (!prepared.IsCompletedSuccessfully)
            throw new SerdeNotReadyException(place.Topic, prepared.AsTask());
        prepared.GetAwaiter().GetResult();
    }
}
