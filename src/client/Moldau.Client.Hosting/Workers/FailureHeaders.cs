using System.Globalization;
using System.Text;
using Moldau.Client.Consuming;
using Moldau.Client.Telemetry;
using Moldau.Protocol.Batches;

namespace Moldau.Client.Hosting.Workers;

/// <summary>
/// Defines the headers that say where a failed record comes from and why it has failed. They are those of the dead letters of share groups
/// (KIP-1191), so that tools need to know one format only.
/// </summary>
internal static class FailureHeaders
{
    /// <summary>The length of the reason. Longer ones, such as a page of HTML, could make the record too large for the topic.</summary>
    private const int ReasonCharacters = 1000;

    private const string Prefix = "__dlq.errors.";

    // A record from a retry topic has these headers already. They name its first origin.
    private static readonly string[] Origin = ["topic", "partition", "offset", "timestamp"];

    /// <summary>Returns the headers of a failed record without its trace context, and those that its copy gets.</summary>
    public static (List<RecordHeader> Own, List<RecordHeader> Added) Of(
        in ConsumedRecord record,
        WorkerSettings settings,
        Exception failure,
        int attempts
    )
    {
        List<RecordHeader> own = [];
        Dictionary<string, string> earlier = [];
        string topic = record.Partition.Topic;
        bool isRetried = settings.RetryTopics.Any(stage => stage.Topic == topic);
        foreach (RecordHeader header in record.Headers)
        {
            string name = header.KeyText;
            if (isRetried && name.StartsWith(Prefix, StringComparison.Ordinal))
                earlier[name[Prefix.Length..]] = Encoding.UTF8.GetString(header.Value.Span);
            else if (!TraceContext.IsPart(header))
                own.Add(header);
        }

        int before = int.TryParse(earlier.GetValueOrDefault("delivery.count"), CultureInfo.InvariantCulture, out int count) ? count : 0;
        string[] origin = [topic, TextOf(record.Partition.Partition), TextOf(record.Offset), TextOf(record.TimestampMs)];
        List<RecordHeader> added =
        [
            .. Origin.Select((name, i) => Header(name, earlier.GetValueOrDefault(name) ?? origin[i])),
            Header("group", settings.Group),
            Header("delivery.count", TextOf(before + attempts)),
            Header("message", ReasonOf(failure)),
        ];
        return (own, added);
    }

    /// <summary>Returns the headers of the dead letter for damaged records.</summary>
    public static RecordHeader[] Of(CorruptRecordsException damage, string group) =>
        [
            Header("topic", damage.Partition.Topic),
            Header("partition", TextOf(damage.Partition.Partition)),
            Header("offset", TextOf(damage.Offset)),
            Header("group", group),
            Header("message", ReasonOf(damage)),
            Omitted("key, value (damaged in the log)"),
        ];

    /// <summary>Returns the header that says which parts of the original a dead letter lacks.</summary>
    public static RecordHeader Omitted(string parts) => Header("omitted", parts);

    /// <summary>
    /// Returns the header with the time of a failure on a clock of the application. That time is no timestamp for the record, because
    /// brokers would refuse or delete records that are far from their own time.
    /// </summary>
    public static RecordHeader FailedAt(DateTimeOffset time) => Header("failed.at", TextOf(time.ToUnixTimeMilliseconds()));

    /// <summary>
    /// Returns the header with the group that handles a record of a retry topic. The header <c>group</c> has the name with which the worker
    /// was added, which its consumer's options can replace.
    /// </summary>
    public static RecordHeader Owner(string group) => Header("retry.group", group);

    /// <summary>Returns the topic in which a record has first failed; null if it has no such header.</summary>
    public static string? OriginOf(in ConsumedRecord record) => record.Headers.GetText(Prefix + "topic");

    /// <summary>Returns the group that a record of a retry topic is meant for; null if it names none.</summary>
    /// <param name="record">The record.</param>
    /// <param name="declared">The group with which this worker was added, which is all that its earlier releases have written.</param>
    /// <param name="actual">The group that this worker is a member of.</param>
    public static string? OwnerOf(in ConsumedRecord record, string declared, string actual) =>
        record.Headers.GetText(Prefix + "retry.group")
        ?? (record.Headers.GetText(Prefix + "group") is var named && named == declared ? actual : named);

    /// <summary>Returns when a record of a retry topic has failed, in milliseconds since 1970.</summary>
    public static long FailedAtMs(in ConsumedRecord record)
    {
        long failedAtMs = record.TimestampMs;
        foreach (RecordHeader header in record.Headers)
        {
            if (header.Key.Span.SequenceEqual("__dlq.errors.failed.at"u8) && long.TryParse(header.Value.Span, out long stated))
                failedAtMs = stated;
        }

        return failedAtMs;
    }

    /// <summary>Returns the text of the header <c>message</c>.</summary>
    public static string ReasonOf(Exception failure)
    {
        string reason = $"{failure.GetType()}: {failure.Message}";
        return reason.Length > ReasonCharacters ? reason[..ReasonCharacters] : reason;
    }

    private static string TextOf(long number) => number.ToString(CultureInfo.InvariantCulture);

    private static RecordHeader Header(string name, string value) => new(Prefix + name, Encoding.UTF8.GetBytes(value));
}
