using System.Globalization;
using System.Text;
using Moldau.Protocol.Batches;

namespace Moldau.Client.Producing;

/// <summary>
/// Represents when a record is to be written to its topic. Until then it waits in a topic of schedules, from which the connector
/// <c>ScheduleSourceConnector</c> delivers it.
/// </summary>
/// <example>
/// <code>
/// await producer.ScheduleAsync(new ProducerRecord("reminders", key, value), new Schedule("schedules", tomorrow) { Id = "order-42" });
/// await producer.ProduceAsync(Schedule.Cancellation("schedules", "order-42"));
/// </code>
/// </example>
/// <param name="Topic">The topic of schedules.</param>
/// <param name="At">When the record is due.</param>
public sealed record Schedule(string Topic, DateTimeOffset At)
{
    /// <summary>The beginning of the names of a schedule's headers, none of which the delivered record has.</summary>
    public const string HeaderPrefix = "__schedule.";

    /// <summary>The header with the time: milliseconds since 1970 as text, or ISO 8601 with a zone.</summary>
    public const string AtHeader = HeaderPrefix + "at";

    /// <summary>The header with the topic to which the record is written.</summary>
    public const string TopicHeader = HeaderPrefix + "topic";

    /// <summary>The optional header with the partition of that topic.</summary>
    public const string PartitionHeader = HeaderPrefix + "partition";

    /// <summary>The optional header with the <see cref="Id"/>.</summary>
    public const string IdHeader = HeaderPrefix + "id";

    /// <summary>The optional header with the key of the delivered record, if that is not the key of the schedule.</summary>
    public const string KeyHeader = HeaderPrefix + "key";

    /// <summary>Gets the name by which a later schedule replaces this one, or a cancellation removes it; null for none.</summary>
    public string? Id { get; init; }

    /// <summary>Returns the record that cancels the pending schedule with an id. Send it like any other record.</summary>
    /// <param name="topic">The topic of schedules.</param>
    /// <param name="id">The id.</param>
    public static ProducerRecord Cancellation(string topic, string id)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        ArgumentException.ThrowIfNullOrEmpty(id);
        byte[] key = Encoding.UTF8.GetBytes(id);
        return new ProducerRecord(topic, key, NullableBytes.Null) { Headers = new[] { new RecordHeader(IdHeader, key) } };
    }

    /// <summary>Returns the record for the topic of schedules, for example to send it in a transaction.</summary>
    /// <param name="record">The record as it is to be delivered.</param>
    /// <exception cref="ArgumentException">The record has a timestamp or the headers of a schedule, or the id is empty.</exception>
    public ProducerRecord Wrap(in ProducerRecord record)
    {
        Check(record);
        List<RecordHeader> headers =
        [
            .. record.Headers.Span,
            // Rounded up, so that the record is never early.
            Number(AtHeader, At.AddTicks(TimeSpan.TicksPerMillisecond - 1).ToUnixTimeMilliseconds()),
            RecordHeader.FromText(TopicHeader, record.Topic),
        ];
        if (record.Partition is { } partition)
            headers.Add(Number(PartitionHeader, partition));
        if (Id is null)
            return new ProducerRecord(Topic, record.Key, record.Value) { Headers = headers.ToArray() };
        // With the id as their key, a schedule and its successors are in one partition, and compaction keeps the last of them.
        byte[] id = Encoding.UTF8.GetBytes(Id);
        headers.Add(new RecordHeader(IdHeader, id));
        headers.Add(new RecordHeader(KeyHeader, record.Key));
        return new ProducerRecord(Topic, id, record.Value) { Headers = headers.ToArray() };
    }

    private static RecordHeader Number(string name, long value) =>
        RecordHeader.FromText(name, value.ToString(CultureInfo.InvariantCulture));

    private void Check(in ProducerRecord record)
    {
        ArgumentException.ThrowIfNullOrEmpty(Topic);
        ArgumentException.ThrowIfNullOrEmpty(record.Topic, nameof(record));
        if (Id is "")
            throw new ArgumentException("the id of a schedule must not be empty: use null for none", nameof(record));
        if (record.Timestamp is not null)
            throw new ArgumentException("a scheduled record gets the time of its delivery: leave its Timestamp unset", nameof(record));
        foreach (RecordHeader header in record.Headers.Span)
        {
            if (header.KeyText.StartsWith(HeaderPrefix, StringComparison.Ordinal))
                throw new ArgumentException($"the record has the header '{header.KeyText}', which belongs to its schedule", nameof(record));
        }
    }
}
