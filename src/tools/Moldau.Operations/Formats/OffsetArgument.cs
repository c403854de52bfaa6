using System.Globalization;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Operations.Groups;
using Moldau.Protocol;

namespace Moldau.Operations.Formats;

/// <summary>Represents a position in a log as given on the command line: an offset, or a specification that the broker resolves.</summary>
internal readonly record struct OffsetArgument(long? Offset, OffsetSpec? Spec)
{
    public const string Syntax =
        "beginning, end, an offset, a time such as 2026-01-31T12:00:00Z (UTC if no zone is given) or an age such as -1h30m";

    private const long MillisecondsMin = 1_000_000_000_000;

    /// <summary>Gets the time that was given; null for other positions.</summary>
    public DateTimeOffset? Time { get; private init; }

    /// <summary>Gets the number that was taken for <see cref="Time"/>; null if there was none.</summary>
    public long? Timestamp { get; private init; }

    /// <exception cref="UsageException">The text does not match <see cref="Syntax"/>.</exception>
    public static OffsetArgument Parse(string option, string text, TimeProvider clock)
    {
        switch (text.Trim().ToLowerInvariant())
        {
            case "beginning" or "earliest":
                return new(null, OffsetSpec.Earliest);
            case "end" or "latest":
                return new(null, OffsetSpec.Latest);
        }

        if (long.TryParse(text.Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out long offset))
            return new(offset, null);
        if (TryParseTime(text, clock, out DateTimeOffset time))
            return new(null, OffsetSpec.At(time)) { Time = time };
        throw TimeText.Refusal(option, text, Syntax);
    }

    /// <summary>Parses a time or an age. A time of day needs its zone, because it is usually meant in the zone of the user.</summary>
    public static bool TryParseTime(string text, TimeProvider clock, out DateTimeOffset time)
    {
        TimeText? read = TimeText.Read(text, clock);
        time = read?.Time ?? default;
        return read is { HasZone: true } or { IsTimeOfDay: false };
    }

    /// <summary>Returns the warning for a time that has not come yet, and therefore stands for the end; null for any other position.</summary>
    public string? FindFutureWarning(string option, TimeProvider clock) =>
        Time is { } time && time > clock.GetUtcNow()
            ? $"{option}: {Numbers.Time(time.ToUnixTimeMilliseconds())} UTC has not come yet, so partitions without later records are taken at their end. A time without a zone is UTC"
            : null;

    /// <summary>
    /// Returns the time that a number stands for, if it is a Unix timestamp and no partition has such an offset. Otherwise returns this
    /// position.
    /// </summary>
    public async Task<OffsetArgument> OrTimestampAsync(IClusterAccess cluster, IEnumerable<TopicPartition> partitions)
    {
        if (Offset is not { } number || ToTime(number) is not { } time)
            return this;
        IReadOnlyList<ListedOffset> ends = await LogOffsets.EndsAsync(cluster, [.. partitions]);
        // A busy partition passes a billion records, so seconds count only if every partition has answered.
        bool mayBeOffset = ends.Any(end => end.Offset >= number || (end.Error != ErrorCode.None && number < MillisecondsMin));
        return mayBeOffset ? this : new OffsetArgument(null, OffsetSpec.At(time)) { Time = time, Timestamp = number };
    }

    /// <summary>
    /// Returns the position for a change, as <see cref="OrTimestampAsync"/> does, but takes no seconds. They look like a mistyped offset of
    /// a busy partition.
    /// </summary>
    public Task<OffsetArgument> OrMillisecondsAsync(IClusterAccess cluster, IEnumerable<TopicPartition> partitions) =>
        Offset >= MillisecondsMin ? OrTimestampAsync(cluster, partitions) : Task.FromResult(this);

    /// <summary>Returns a phrase with the time that a number was taken for; null for any other position.</summary>
    public string? ExplainTimestamp(string option) =>
        (Timestamp, Time) is ({ } number, { } time)
            ? $"{option} {number}: the time {Numbers.Time(time.ToUnixTimeMilliseconds())} UTC"
            : null;

    /// <summary>
    /// Seeks a consumer to this position in each partition. If the record at the offset was deleted, the consumer starts at the beginning
    /// of the log.
    /// </summary>
    public async Task SeekAsync(IClusterAccess session, Consumer consumer, IReadOnlyCollection<TopicPartition> partitions)
    {
        if (Offset is not { } offset)
        {
            foreach (TopicPartition partition in partitions)
                consumer.Seek(partition, Spec ?? OffsetSpec.Latest);
            return;
        }

        foreach (
            ListedOffset start in await session.Admin.Partitions.ListOffsetsAsync(
                partitions,
                OffsetSpec.Earliest,
                cancellation: session.Cancellation
            )
        )
            consumer.Seek(start.Partition, Math.Max(offset, start.Offset));
    }

    /// <summary>Rejects an offset beyond the end of the log. Such an offset is usually a timestamp given by mistake.</summary>
    /// <exception cref="UsageException">The offset is greater than the end offset.</exception>
    public static void ThrowIfBeyondEnd(string option, long offset, TopicPartition partition, long end)
    {
        if (offset <= end)
            return;
        string hint = ToTime(offset) is { } time
            ? $"; to give a time, use {time:yyyy-MM-ddTHH:mm:ssZ}"
            : "; to start at the end, use 'end'";
        throw new UsageException($"{option} {offset}: {partition} ends at offset {end}{hint}");
    }

    // Unix timestamps in seconds or milliseconds, from 2001 to 2286.
    private static DateTimeOffset? ToTime(long number) =>
        number switch
        {
            >= 1_000_000_000 and < 10_000_000_000 => DateTimeOffset.FromUnixTimeSeconds(number),
            >= MillisecondsMin and < 10_000_000_000_000 => DateTimeOffset.FromUnixTimeMilliseconds(number),
            _ => null,
        };
}
