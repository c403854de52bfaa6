using System.Globalization;
using System.Xml;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Protocol;

namespace Moldau.Operations.Formats;

/// <summary>Represents a position in a log as given on the command line: an offset, or a specification that the broker resolves.</summary>
internal readonly record struct OffsetArgument(long? Offset, OffsetSpec? Spec)
{
    public const string Syntax =
        "beginning, end, an offset, a time such as 2026-01-31T12:00:00Z (UTC if no zone is given) or an age such as -1h30m";

    /// <exception cref="UsageException">The text does not match <see cref="Syntax"/>.</exception>
    public static OffsetArgument Parse(string option, string text, TimeProvider clock)
    {
        switch (text.ToLowerInvariant())
        {
            case "beginning" or "earliest":
                return new(null, OffsetSpec.Earliest);
            case "end" or "latest":
                return new(null, OffsetSpec.Latest);
        }

        if (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long offset))
            return new(offset, null);
        if (TryParseTime(text, clock, out DateTimeOffset time))
            return new(null, OffsetSpec.At(time));
        throw new UsageException($"{option} {text}: expected {Syntax}");
    }

    /// <summary>Parses a time or an age.</summary>
    public static bool TryParseTime(string text, TimeProvider clock, out DateTimeOffset time)
    {
        bool isAge = TryParseAge(text, out TimeSpan age);
        time = isAge ? clock.GetUtcNow() - age : default;
        return isAge
            || (
                text.Contains('-') && DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out time)
            );
    }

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
            >= 1_000_000_000_000 and < 10_000_000_000_000 => DateTimeOffset.FromUnixTimeMilliseconds(number),
            _ => null,
        };

    // A minus sign, then numbers with units: -90s, -1h30m, -7d. Kafka's own tools take PT1H30M.
    private static bool TryParseAge(string text, out TimeSpan age)
    {
        if (text is ['P' or 'p', ..] or ['+', 'P' or 'p', ..])
            return TryParseIsoDuration(text, out age);
        age = TimeSpan.Zero;
        if (text.Length < 3 || text[0] != '-')
            return false;
        long? number = null;
        foreach (char letter in text.AsSpan(1))
        {
            if (char.IsAsciiDigit(letter))
            {
                number = (number ?? 0) * 10 + letter - '0';
                if (number > 100_000_000)
                    return false;
                continue;
            }

            TimeSpan? unit = letter switch
            {
                's' => TimeSpan.FromSeconds(1),
                'm' => TimeSpan.FromMinutes(1),
                'h' => TimeSpan.FromHours(1),
                'd' => TimeSpan.FromDays(1),
                'w' => TimeSpan.FromDays(7),
                _ => null,
            };
            if (number is null || unit is null || unit.Value.Ticks * (double)number > TimeSpan.FromDays(300_000).Ticks)
                return false;
            age += unit.Value * number.Value;
            number = null;
        }

        return number is null && age <= TimeSpan.FromDays(300_000);
    }

    private static bool TryParseIsoDuration(string text, out TimeSpan age)
    {
        try
        {
            // What Kafka's tools take, and also months and years.
            if (!JavaDuration.TryParseAge(text, out age))
                age = XmlConvert.ToTimeSpan(text);
            return age <= TimeSpan.FromDays(300_000);
        }
        catch (Exception e) when (e is FormatException or OverflowException)
        {
            age = default;
            return false;
        }
    }
}
