using System.Globalization;
using System.Text;
using Moldau.Client.Producing;
using Moldau.Protocol.Batches;

namespace Moldau.Connect.Scheduling;

/// <summary>
/// Represents what the headers of a record in the topic of schedules say. It depends on nothing but the record, so that a task that reads
/// the record again comes to the same result.
/// </summary>
internal readonly struct ScheduleHeaders
{
    /// <summary>March 1973 in milliseconds, and the year 5138 in seconds.</summary>
    private const long EarliestMs = 100_000_000_000;

    /// <summary>The end of the year 9999. Microseconds of today lie beyond it.</summary>
    private const long LatestMs = 253_402_300_799_999;

    private const int QuotedBytesMax = 100;

    private static readonly byte[] Prefix = Encoding.UTF8.GetBytes(Schedule.HeaderPrefix);
    private static readonly byte[][] Names =
    [
        .. ((string[])[Schedule.AtHeader, Schedule.TopicHeader, Schedule.PartitionHeader, Schedule.IdHeader, Schedule.KeyHeader]).Select(
            Encoding.UTF8.GetBytes
        ),
    ];
    private static readonly string[] TimeFormats = ["yyyy-MM-dd'T'HH:mm:ss.FFFFFFFzzz", "yyyy-MM-dd'T'HH:mmzzz"];

    public ScheduleHeaders(in ScheduleRecord record)
    {
        NullableBytes at = default,
            target = default,
            partition = default;
        Key = record.Key;
        foreach (RecordHeader header in record.Headers)
        {
            if (!IsOfSchedule(header))
                continue;
            switch (NameOf(header))
            {
                case Name.At:
                    at = header.Value;
                    break;
                case Name.Topic:
                    target = header.Value;
                    break;
                case Name.Partition:
                    partition = header.Value;
                    break;
                case Name.Id:
                    IdBytes = header.Value;
                    break;
                case Name.Key:
                    Key = header.Value;
                    break;
                default:
                    Flaw = $"there is no header {Quoted(header.Key.Span)}";
                    break;
            }
        }

        IsCancellation = Flaw is null && IdBytes.Length > 0 && !at.HasValue && !target.HasValue && record.Value.Length == 0;
        Target = Encoding.UTF8.GetString(target.Span);
        AtMs = ParseTime(at.Span) ?? 0;
        Partition = int.TryParse(partition.Span, NumberStyles.None, CultureInfo.InvariantCulture, out int number) ? number : null;
        Flaw ??= IsCancellation ? null : FindFlaw(at, partition);
    }

    // In the order of Names.
    private enum Name
    {
        At,
        Topic,
        Partition,
        Id,
        Key,
        Unknown,
    }

    /// <summary>Gets why the record is malformed, as a phrase; null if it is a schedule or a cancellation.</summary>
    public string? Flaw { get; }

    public bool IsCancellation { get; }

    public NullableBytes IdBytes { get; }

    public ScheduleId? Id => IdBytes.Length > 0 ? ScheduleId.Of(IdBytes.Span) : null;

    public long AtMs { get; }

    public string Target { get; }

    public int? Partition { get; }

    /// <summary>Gets the key of the delivered record.</summary>
    public NullableBytes Key { get; }

    public static bool IsOfSchedule(in RecordHeader header) => header.Key.Span.StartsWith(Prefix);

    /// <summary>Returns the beginning of a text that a client has chosen, for a message.</summary>
    public static string Quoted(ReadOnlySpan<byte> text) =>
        $"'{string.Concat(Encoding.UTF8.GetString(text[..Math.Min(text.Length, QuotedBytesMax)]).Select(static each => char.IsControl(each) ? '?' : each))}'";

    private static Name NameOf(in RecordHeader header)
    {
        int index = 0;
        while (index < Names.Length && !header.Key.Span.SequenceEqual(Names[index]))
            index++;
        return (Name)index;
    }

    // A time without a zone would depend on the machine of the worker.
    private static long? ParseTime(ReadOnlySpan<byte> bytes)
    {
        if (long.TryParse(bytes, NumberStyles.None, CultureInfo.InvariantCulture, out long ms))
            return ms is >= EarliestMs and <= LatestMs ? ms : null;
        if (bytes.Length > QuotedBytesMax)
            return null;
        string text = Encoding.UTF8.GetString(bytes).Replace("Z", "+00:00", StringComparison.Ordinal);
        // Java writes nanoseconds, of which .NET reads seven digits.
        const int TicksEnd = 27,
            ZoneLength = 6;
        if (text.Length > TicksEnd + ZoneLength && !text.AsSpan(TicksEnd..^ZoneLength).ContainsAnyExceptInRange('0', '9'))
            text = text.Remove(TicksEnd, text.Length - TicksEnd - ZoneLength);
        return DateTimeOffset.TryParseExact(text, TimeFormats, CultureInfo.InvariantCulture, DateTimeStyles.None, out DateTimeOffset time)
            ? time.ToUnixTimeMilliseconds()
            : null;
    }

    private string? FindFlaw(NullableBytes at, NullableBytes partition)
    {
        if (!at.HasValue)
            return $"it has no header {Schedule.AtHeader}";
        if (AtMs <= 0)
            return $"{Schedule.AtHeader} is {Quoted(at.Span)}, which is neither milliseconds since 1970 nor a time with a zone, such as 2026-01-31T09:00:00Z";
        if (Target.Length == 0)
            return $"it has no header {Schedule.TopicHeader}";
        if (partition.HasValue && Partition is null)
            return $"{Schedule.PartitionHeader} is {Quoted(partition.Span)}, which is no partition";
        return IdBytes is { HasValue: true, Length: 0 } ? $"{Schedule.IdHeader} is empty" : null;
    }
}
