using Moldau.Client.Producing;
using Moldau.Client.Serialization;

namespace Moldau.Streams.Formats;

/// <summary>The serializer of the keys or values of one topic. It is found when the topology is built, and thread-safe from then on.</summary>
internal sealed class BoundSerde<T>(SerdeChoice<T> choice, SerializationContext place, bool isInternal)
{
    private int windowBytes;

    public SerializationContext Place => place;

    public ISerde<T> Serde { get; private set; } = null!;

    /// <exception cref="TopologyException">The set has no serializer.</exception>
    public void Resolve(SerdeSet serdes)
    {
        try
        {
            Serde = choice.Find(serdes, place, isInternal);
            windowBytes = Serde is IWindowedSerde windowed ? windowed.WindowBytes : 0;
        }
        catch (InvalidOperationException e)
        {
            throw new TopologyException($"the {(place.Part == RecordPart.Key ? "keys" : "values")} of '{place.Topic}': {e.Message}");
        }
    }

    /// <summary>Returns the partition that Kafka Streams chooses. All windows of a key are in the partition of the key.</summary>
    public int PartitionOf(ReadOnlySpan<byte> key, int partitions) => Murmur2.Partition(key[..^windowBytes], partitions);
}
