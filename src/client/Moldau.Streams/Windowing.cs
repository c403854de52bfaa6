using Moldau.Client.Serialization;
using Moldau.Streams.Formats;
using Moldau.Streams.Operators;

namespace Moldau.Streams;

/// <summary>
/// Creates windows of event time. Their grace is how long they wait for records that come out of order; a record after that is late. All
/// durations count in whole milliseconds.
/// </summary>
// Not "Windows": ASP.NET Core has a namespace of that name, which would hide the class in every web application.
public static class Windowing
{
    /// <summary>Returns windows that follow each other without overlap, from 1970 on. Each record is in one.</summary>
    public static TimeWindows Tumbling(TimeSpan size, TimeSpan grace) => Hopping(size, size, grace);

    /// <summary>Returns windows that start at each multiple of an advance, and overlap if they are longer.</summary>
    public static TimeWindows Hopping(TimeSpan size, TimeSpan advance, TimeSpan grace)
    {
        (long sizeMs, long advanceMs) = (EpochTime.ToMs(size, nameof(size), 1), EpochTime.ToMs(advance, nameof(advance), 1));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(advance, size);
        return new(new(WindowKind.Hopping, sizeMs, advanceMs, EpochTime.ToMs(grace, nameof(grace))));
    }

    /// <summary>Returns a window for each set of records of a key that are at most a size apart: one ends at each record, one starts after it.</summary>
    public static TimeWindows Sliding(TimeSpan size, TimeSpan grace) =>
        new(new(WindowKind.Sliding, EpochTime.ToMs(size, nameof(size), 1), 0, EpochTime.ToMs(grace, nameof(grace))));

    /// <summary>Returns sessions: the records of a key that follow each other by at most a gap.</summary>
    public static SessionWindows Session(TimeSpan gap, TimeSpan grace) =>
        new(new(WindowKind.Session, 0, EpochTime.ToMs(gap, nameof(gap), 1), EpochTime.ToMs(grace, nameof(grace))));

    /// <summary>Returns the window for a join of the records that are at most a distance apart.</summary>
    public static JoinWindow Within(TimeSpan distance, TimeSpan grace)
    {
        long distanceMs = EpochTime.ToMs(distance, nameof(distance));
        return new(distanceMs, distanceMs, EpochTime.ToMs(grace, nameof(grace)));
    }

    /// <summary>Returns the window for a join with the records of the other stream from some time before a record to some time after it.</summary>
    public static JoinWindow Between(TimeSpan before, TimeSpan after, TimeSpan grace) =>
        new(EpochTime.ToMs(before, nameof(before)), EpochTime.ToMs(after, nameof(after)), EpochTime.ToMs(grace, nameof(grace)));
}

/// <summary>Represents tumbling, hopping or sliding windows, from <see cref="Windowing"/>. Immutable.</summary>
public sealed class TimeWindows
{
    internal TimeWindows(WindowDefinition definition) => Definition = definition;

    internal WindowDefinition Definition { get; }

    /// <summary>Returns windows that can be queried for some event time after they have closed.</summary>
    public TimeWindows KeepFor(TimeSpan time) => new(Definition with { KeepMs = EpochTime.ToMs(time, nameof(time)) });

    /// <summary>Returns the serializer with which a consumer reads the keys of results (Java: <c>TimeWindowedSerializer</c>).</summary>
    public ISerde<Windowed<TKey>> KeySerde<TKey>(ISerde<TKey> keys) => Definition.KeySerde(keys);
}

/// <summary>Represents sessions, from <see cref="Windowing.Session"/>. Immutable.</summary>
public sealed class SessionWindows
{
    internal SessionWindows(WindowDefinition definition) => Definition = definition;

    internal WindowDefinition Definition { get; }

    /// <summary>Returns sessions that can be queried for some event time after they have closed.</summary>
    public SessionWindows KeepFor(TimeSpan time) => new(Definition with { KeepMs = EpochTime.ToMs(time, nameof(time)) });

    /// <summary>Returns the serializer with which a consumer reads the keys of results (Java: <c>SessionWindowedSerializer</c>).</summary>
    public ISerde<Windowed<TKey>> KeySerde<TKey>(ISerde<TKey> keys) => Definition.KeySerde(keys);
}

/// <summary>Represents how far apart the records of a join of two streams may be, from <see cref="Windowing.Within"/>. Both ends are inclusive.</summary>
public sealed class JoinWindow
{
    internal JoinWindow(long beforeMs, long afterMs, long graceMs) => (BeforeMs, AfterMs, GraceMs) = (beforeMs, afterMs, graceMs);

    internal long BeforeMs { get; }

    internal long AfterMs { get; }

    internal long GraceMs { get; }

    internal long RetentionMs => Math.Max(BeforeMs + AfterMs + GraceMs, 1);
}
