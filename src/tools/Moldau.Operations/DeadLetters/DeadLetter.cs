using System.Globalization;
using System.Text;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Protocol.Batches;

namespace Moldau.Operations.DeadLetters;

/// <summary>
/// Represents a record with what its headers say about its failure: those of share groups (KIP-1191), which workers and Moldau.Streams
/// write too, or those of Connect (KIP-298). Whoever may write to its topic has chosen them, so nothing here is to be trusted.
/// </summary>
internal sealed class DeadLetter
{
    private const string GroupPrefix = "__dlq.errors.",
        ConnectPrefix = "__connect.errors.";

    /// <summary>The size at which the text of a header is cut. Connect writes whole stack traces.</summary>
    private const int TextBytesMax = 4000;

    private readonly string prefix;
    private readonly Dictionary<string, string> facts = new(StringComparer.Ordinal);

    /// <summary>Reads the headers of any record.</summary>
    public DeadLetter(in ConsumedRecord record)
    {
        Record = record;
        RecordHeader[] headers = record.Headers.ToArray();
        // A record that has failed twice can have both kinds. Those of its last failure come last.
        string? last = headers
            .Select(static each => each.KeyText)
            .LastOrDefault(static name => name is GroupPrefix + "topic" or ConnectPrefix + "topic");
        prefix = last == ConnectPrefix + "topic" ? ConnectPrefix : GroupPrefix;
        foreach (RecordHeader header in headers.Where(each => IsOfFailure(each) && each.Value.HasValue))
            facts[header.KeyText[prefix.Length..]] = Encoding.UTF8.GetString(
                header.Value.Span[..Math.Min(header.Value.Length, TextBytesMax)]
            );
        OwnHeaders = Array.FindAll(headers, each => !IsOfFailure(each));
    }

    /// <summary>Gets the record in the dead letter topic.</summary>
    public ConsumedRecord Record { get; }

    /// <summary>Gets the headers that the record had before its failure.</summary>
    public RecordHeader[] OwnHeaders { get; }

    /// <summary>Gets the topic that the record comes from; null if it names none.</summary>
    public string? Origin => facts.GetValueOrDefault("topic");

    /// <summary>Gets the partition that the record comes from; null if it is unknown.</summary>
    public int? Partition => Number("partition") is <= int.MaxValue and var number ? (int)number : null;

    /// <summary>Gets the offset that the record had there; null if it is unknown.</summary>
    public long? Offset => Number("offset");

    /// <summary>Gets the group that has failed; null if it is unknown.</summary>
    public string? Group =>
        facts.TryGetValue("connector.name", out string? connector) ? $"connect-{connector}" : facts.GetValueOrDefault("group");

    /// <summary>Gets how often the group has tried; null if it is unknown.</summary>
    public long? Attempts => Number("delivery.count");

    /// <summary>Gets why it has failed; null if it is unknown.</summary>
    public string? Cause =>
        facts.TryGetValue("exception.class.name", out string? type)
            ? $"{type}: {facts.GetValueOrDefault("exception.message")}"
            : facts.GetValueOrDefault("message");

    /// <summary>
    /// Gets why the record must not be written again, as sentences; null if it may. A dead letter that lacks parts of its original would
    /// arrive as a tombstone, and delete its key.
    /// </summary>
    public string? Incompleteness
    {
        get
        {
            // A share group of Apache Kafka that does not copy records writes their positions only, and does not say so.
            bool isPosition =
                prefix == GroupPrefix && Origin is not null && !Record.Key.HasValue && !Record.Value.HasValue && OwnHeaders is [];
            if ((facts.GetValueOrDefault("omitted") ?? (isPosition ? "key, value" : null)) is not { } omitted)
                return null;
            string original = (Origin, Partition, Offset) switch
            {
                (null, _, _) => "Its headers do not say where the original is.",
                (_, { } partition, { } offset) =>
                    $"The original is record {offset} of {Origin}-{partition}: write that one once more, as long as its topic has it.",
                _ => $"The original is in the topic {Origin}.",
            };
            return $"This dead letter cannot be sent back, because it lacks: {omitted}. {original}";
        }
    }

    /// <summary>Gets why the record cannot be sent back, as sentences; null if it can.</summary>
    public string? Refusal =>
        (Incompleteness, Origin, Partition) switch
        {
            ({ } lack, _, _) => lack,
            (_, null, _) => "Its headers name no origin. Connect writes one with errors.deadletterqueue.context.headers.enable=true.",
            _ when Origin == Record.Partition.Topic => "It names the dead letter topic itself as its origin.",
            // A partitioner other than that of its producer would move its key.
            (_, _, null) when Record.Key.HasValue => "It has a key, but its headers name no partition.",
            _ => null,
        };

    /// <summary>Returns the record as it was before its failure, for its own partition.</summary>
    public ProducerRecord ToOriginal() => new(Origin!, Record.Key, Record.Value) { Partition = Partition, Headers = OwnHeaders };

    private bool IsOfFailure(RecordHeader header) => header.KeyText.StartsWith(prefix, StringComparison.Ordinal);

    private long? Number(string name) =>
        long.TryParse(facts.GetValueOrDefault(name), NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number : null;
}
