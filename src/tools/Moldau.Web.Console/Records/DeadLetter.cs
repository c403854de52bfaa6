using System.Globalization;
using Moldau.Client.Consuming;
using Moldau.Protocol.Batches;

namespace Moldau.Web.Records;

/// <summary>Represents what the headers of a dead letter, or of a record in a retry topic, say about its failure (KIP-1191).</summary>
internal sealed class DeadLetter
{
    private const string Prefix = "__dlq.errors.";

    private readonly Dictionary<string, string> headers;

    private DeadLetter(Dictionary<string, string> headers) => this.headers = headers;

    /// <summary>Gets the topic that the record comes from.</summary>
    public string Topic => headers["topic"];

    /// <summary>Gets the partition and offset that the record comes from; null if they are unknown.</summary>
    public (int Partition, long Offset)? Place =>
        int.TryParse(headers.GetValueOrDefault("partition"), NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
        && long.TryParse(headers.GetValueOrDefault("offset"), NumberStyles.None, CultureInfo.InvariantCulture, out long offset)
            ? (partition, offset)
            : null;

    /// <summary>Gets the group that has failed; null if it is unknown.</summary>
    public string? Group => headers.GetValueOrDefault("group");

    /// <summary>Gets how often the group has tried; null if it is unknown.</summary>
    public string? Attempts => headers.GetValueOrDefault("delivery.count");

    /// <summary>Gets the reason; null if it is unknown.</summary>
    public string? Reason => headers.GetValueOrDefault("message");

    /// <summary>Returns what the headers of a record say; null if it is no dead letter.</summary>
    public static DeadLetter? Of(in ConsumedRecord record) =>
        HeadersOf(record) is var found && found.ContainsKey("topic") ? new DeadLetter(found) : null;

    /// <summary>
    /// Returns why a record must not be written again; null if it may. A dead letter that lacks parts of its original would arrive as a
    /// tombstone, and delete its key.
    /// </summary>
    public static string? RefusalOf(in ConsumedRecord record)
    {
        DeadLetter? letter = Of(record);
        // A share group that does not copy records writes their places only.
        string? omitted = HeadersOf(record).GetValueOrDefault("omitted")
            ?? (letter is not null && !record.Key.HasValue && !record.Value.HasValue ? "key, value" : null);
        if (omitted is null)
            return null;
        string original = letter switch
        {
            null => "Its headers do not say where the original is.",
            { Place: ({ } partition, { } offset) } =>
                $"The original is record {offset} of {letter.Topic}-{partition}: write that one once more, as long as its topic has it.",
            _ => $"The original is in the topic {letter.Topic}.",
        };
        return $"This dead letter cannot be sent back, because it lacks: {omitted}. {original}";
    }

    /// <summary>Returns whether a header is about the failure.</summary>
    public static bool IsAbout(RecordHeader header) => header.KeyText.StartsWith(Prefix, StringComparison.Ordinal);

    private static Dictionary<string, string> HeadersOf(in ConsumedRecord record)
    {
        Dictionary<string, string> found = new(StringComparer.Ordinal);
        foreach (RecordHeader header in record.Headers)
        {
            if (IsAbout(header) && header.Value.HasValue)
                found[header.KeyText[Prefix.Length..]] = RecordText.Of(header.Value, RecordText.ShownBytes).Text;
        }

        return found;
    }
}
