using System.Globalization;
using System.Text;
using Microsoft.Extensions.Logging;
using Moldau.Connect.Data;
using Moldau.Connect.Sources;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Connect.Scheduling;

/// <summary>Collects the records of a poll, and reports the schedules that are not delivered. Not thread-safe.</summary>
/// <param name="connector">The name of the connector.</param>
/// <param name="rules">The rules at the start.</param>
/// <param name="logger">The log.</param>
internal sealed class ScheduleOutput(string connector, ScheduleRules rules, ILogger logger)
{
    private const int RecordsMax = 5000,
        BytesMax = 8 * 1024 * 1024;

    /// <summary>The lines about single schedules between two changes of <see cref="Rules"/>. The dead letters and figures have all.</summary>
    private const int LinesMax = 100;

    /// <summary>An upper bound of the headers that say why a record is a dead letter.</summary>
    private const int FailureBytes = 2000;

    /// <summary>The characters of a broker's reason that fit into these.</summary>
    private const int ReasonMax = 300;

    private static readonly Schema Bytes = Schema.Bytes.Optional();

    private readonly List<SourceRecord> records = [];
    private long bytes;
    private int lines;

    /// <summary>Gets or sets the present rules.</summary>
    public ScheduleRules Rules
    {
        get;
        set
        {
            field = value;
            lines = 0;
        }
    } = rules;

    public IReadOnlyList<SourceRecord> Records => records;

    public bool IsFull => records.Count >= RecordsMax || bytes >= BytesMax;

    /// <summary>Gets the number of schedules that this instance has sent to the dead letter topic.</summary>
    public long DeadLetters { get; private set; }

    public static Dictionary<string, object?> SourcePartitionOf(TopicPartition partition) =>
        new() { ["topic"] = partition.Topic, ["partition"] = partition.Partition };

    /// <summary>Begins the next poll.</summary>
    public void Clear()
    {
        records.Clear();
        bytes = 0;
    }

    /// <summary>Adds the record of a schedule that is due, or its dead letter.</summary>
    public void Deliver(SchedulePartition source, in ScheduleRecord record, in ScheduleHeaders schedule)
    {
        if (Rules.FindObstacle(schedule, record) is { } obstacle)
        {
            Refuse(source, record, obstacle);
            return;
        }

        IEnumerable<RecordHeader> own = record.Headers.ToArray().Where(static header => !ScheduleHeaders.IsOfSchedule(header));
        ScheduleRecord original = record;
        records.Add(
            Create(source, schedule.Target, schedule.Key, record.Value, own) with
            {
                Partition = schedule.Partition,
                Substitute = reason =>
                    DeadLetterOf(source, original, $"its topic refuses it: {reason[..Math.Min(reason.Length, ReasonMax)]}"),
            }
        );
        bytes += record.Bytes;
    }

    /// <summary>Adds the dead letter of a schedule, from which <c>moldau dlq redrive</c> can restore it.</summary>
    public void Refuse(SchedulePartition source, in ScheduleRecord record, string reason)
    {
        records.Add(DeadLetterOf(source, record, reason));
        bytes += record.Bytes;
    }

    /// <summary>Adds a dead letter for a schedule that its topic no longer has.</summary>
    public void Report(SchedulePartition source, long offset, string reason) =>
        records.Add(EmptyLetterOf(source, offset, reason, "key, value, headers (deleted by retention or compaction)"));

    /// <summary>Warns of a schedule that stays pending.</summary>
    public void Warn(SchedulePartition source, long offset, string reason)
    {
        if (++lines <= LinesMax)
            logger.ScheduleEndangered(source.Name, offset, reason);
    }

    /// <summary>Notes a cancellation without an effect.</summary>
    public void NothingToCancel(SchedulePartition source, long offset)
    {
        if (++lines <= LinesMax)
            logger.NothingToCancel(source.Name, offset);
    }

    /// <summary>Adds the offset that covers all records of a partition so far.</summary>
    public void Commit(SchedulePartition source, IReadOnlyDictionary<string, object?> offset) =>
        records.Add(SourceRecord.OffsetOnly(source.SourcePartition, offset));

    private static SourceRecord Create(
        SchedulePartition source,
        string topic,
        NullableBytes key,
        NullableBytes value,
        IEnumerable<RecordHeader> headers
    ) =>
        new(source.SourcePartition, sourceOffset: null, topic)
        {
            KeySchema = Bytes,
            Key = key.ToArray(),
            ValueSchema = Bytes,
            Value = value.ToArray(),
            Headers = [.. headers.Select(static header => new Header(header.KeyText, Bytes, header.Value.ToArray()))],
        };

    private static RecordHeader Header(string name, string value) => new($"__dlq.errors.{name}", Encoding.UTF8.GetBytes(value));

    private SourceRecord DeadLetterOf(SchedulePartition source, in ScheduleRecord record, string reason)
    {
        string topic = Rules.Settings.DeadLetterTopic;
        int size = record.Bytes;
        if ((long)size + FailureBytes > Rules.BytesMaxOf(topic))
            return EmptyLetterOf(source, record.Offset, reason, $"key, value, headers ({size} bytes)");
        IEnumerable<RecordHeader> own = record.Headers.ToArray().Where(static header => !header.Key.Span.StartsWith("__dlq."u8));
        return Create(source, topic, record.Key, record.Value, own.Concat(Failure(source, record.Offset, reason)));
    }

    private SourceRecord EmptyLetterOf(SchedulePartition source, long offset, string reason, string omitted) =>
        Create(source, Rules.Settings.DeadLetterTopic, default, default, [.. Failure(source, offset, reason), Header("omitted", omitted)]);

    // Counts and logs the dead letter, and returns its headers.
    private RecordHeader[] Failure(SchedulePartition source, long offset, string reason)
    {
        DeadLetters++;
        if (++lines <= LinesMax)
            logger.ScheduleRefused(source.Name, offset, Rules.Settings.DeadLetterTopic, reason);
        return
        [
            Header("topic", source.Name.Topic),
            Header("partition", source.Name.Partition.ToString(CultureInfo.InvariantCulture)),
            Header("offset", offset.ToString(CultureInfo.InvariantCulture)),
            Header("group", $"connect-{connector}"),
            Header("message", reason),
        ];
    }
}
