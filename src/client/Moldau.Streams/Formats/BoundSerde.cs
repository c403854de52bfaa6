using System.Runtime.CompilerServices;
using Moldau.Client.Producing;
using Moldau.Client.Serialization;

namespace Moldau.Streams.Formats;

/// <summary>The serializer of the keys or values of one topic. It is found when the topology is built, and thread-safe from then on.</summary>
internal sealed class BoundSerde<T>(SerdeChoice<T> choice, SerializationContext place, bool isInternal)
{
    private readonly SerializationContext place = place;
    private int windowBytes;

    public ref readonly SerializationContext Place => ref place;

    public ISerde<T> Serde { get; private set; } = null!;

    /// <summary>Gets whether to call <c>PrepareAsync</c>. Most serializers have none, and the empty calls cost a tenth of a join.</summary>
    public bool Prepares { get; private set; }

    /// <summary>Gets whether the serializer is that of JSON, which needs no registry.</summary>
    public bool IsJson => Unchecked is JsonSerde<T>;

    /// <summary>Gets whether each value has the same bytes from every writer.</summary>
    public bool HasOneForm =>
        Array.IndexOf<object>([Serdes.String, Serdes.Bytes, Serdes.Memory, Serdes.Int16, Serdes.Int32, Serdes.Int64], Serde) >= 0;

    private ISerde<T> Unchecked => (Serde as StoredJson<T>)?.Inner ?? Serde;

    /// <exception cref="TopologyException">The set has no serializer.</exception>
    public void Resolve(StateTypes types)
    {
        try
        {
            Serde = choice.Find(types, place, isInternal);
            // A native program has no metadata of a default interface method.
            Prepares = !RuntimeFeature.IsDynamicCodeSupported || HasOwnPreparation(Unchecked);
            windowBytes = Serde is IWindowedSerde windowed ? windowed.WindowBytes : 0;
        }
        catch (InvalidOperationException e)
        {
            throw new TopologyException($"the {(place.Part == RecordPart.Key ? "keys" : "values")} of '{place.Topic}': {e.Message}");
        }
    }

    /// <summary>Returns the partition that Kafka Streams chooses. All windows of a key are in the partition of the key.</summary>
    public int PartitionOf(ReadOnlySpan<byte> key, int partitions) => Murmur2.Partition(key[..^windowBytes], partitions);

    private static bool HasOwnPreparation(ISerde<T> serde)
    {
        Func<T, SerializationContext, CancellationToken, ValueTask> writing = ((ISerializer<T>)serde).PrepareAsync;
        Func<ReadOnlyMemory<byte>, SerializationContext, CancellationToken, ValueTask> reading = ((IDeserializer<T>)serde).PrepareAsync;
        return writing.Method.DeclaringType != typeof(ISerializer<T>) || reading.Method.DeclaringType != typeof(IDeserializer<T>);
    }
}
