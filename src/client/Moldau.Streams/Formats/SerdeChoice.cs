using Moldau.Client.Serialization;

namespace Moldau.Streams.Formats;

/// <summary>Finds the serializer for the keys or values of a stream or table, for any topic that they are written to.</summary>
/// <param name="origin">The source topic that they come from unchanged, if any.</param>
internal class SerdeChoice<T>(string? origin = null)
{
    /// <summary>Gets the topic whose own serializers also serve internal topics.</summary>
    public string? Origin { get; private set; } = origin;

    /// <summary>Makes both sides of a join serialize their keys alike, so that equal keys meet in one partition.</summary>
    public void AgreeWith(SerdeChoice<T> other)
    {
        Origin ??= other.Origin;
        other.Origin ??= Origin;
    }

    /// <summary>Gets how long after the end of its window the row of a key is kept, if the keys are those of an aggregate in windows.</summary>
    public (Func<T, long> EndMs, long KeptMs)? Expiry { get; init; }

    /// <summary>Gets the first value of an aggregate, if any.</summary>
    public T? Seed { get; init; }

    public virtual ISerde<T> Find(StateTypes types, SerializationContext place, bool isInternal) =>
        isInternal ? types.FindInternal(place, Origin, Seed) : StateTypes.Of(types.Serdes.Get<T>(), place);
}

/// <summary>Finds a serializer that is made from that of another type.</summary>
internal sealed class WrappedChoice<TInner, T>(SerdeChoice<TInner> inner, Func<ISerde<TInner>, ISerde<T>> wrap) : SerdeChoice<T>
{
    public override ISerde<T> Find(StateTypes types, SerializationContext place, bool isInternal) =>
        wrap(inner.Find(types, place, isInternal));
}

internal sealed class FixedChoice<T>(ISerde<T> serde) : SerdeChoice<T>
{
    public override ISerde<T> Find(StateTypes types, SerializationContext place, bool isInternal) => serde;
}
