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

    public virtual ISerde<T> Find(SerdeSet serdes, string topic, bool isInternal) =>
        (isInternal && Origin is not null ? serdes.WithCopies(Origin, [topic]) : serdes).Get<T>();
}

/// <summary>Finds a serializer that is made from that of another type.</summary>
internal sealed class WrappedChoice<TInner, T>(SerdeChoice<TInner> inner, Func<ISerde<TInner>, ISerde<T>> wrap) : SerdeChoice<T>
{
    public override ISerde<T> Find(SerdeSet serdes, string topic, bool isInternal) => wrap(inner.Find(serdes, topic, isInternal));
}

internal sealed class FixedChoice<T>(ISerde<T> serde) : SerdeChoice<T>
{
    public override ISerde<T> Find(SerdeSet serdes, string topic, bool isInternal) => serde;
}
