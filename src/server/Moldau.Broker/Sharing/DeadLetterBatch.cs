using System.Globalization;
using System.Text;
using Moldau.Coordinators.Sharing;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;

namespace Moldau.Broker.Sharing;

/// <summary>Represents a batch for a dead letter topic, whose records have their own headers, and then Kafka's (KIP-1191).</summary>
/// <remarks>A record without its key or value has a header that says what is missing: it would otherwise look like a tombstone.</remarks>
/// <param name="Records">The batch.</param>
/// <param name="Last">The offset of the last record that it stands for.</param>
/// <param name="Count">The number of records.</param>
/// <param name="Omissions">The records that lack something, with the text of their header.</param>
/// <param name="Compression">The compression of the batch.</param>
/// <param name="SourceCompression">The compression that its first record had.</param>
internal sealed record DeadLetterBatch(
    byte[] Records,
    long Last,
    int Count,
    IReadOnlyList<(long Offset, string Text)> Omissions,
    CompressionType Compression,
    CompressionType SourceCompression
)
{
    /// <summary>The size from which on no further record is added: less than the default of <c>max.message.bytes</c>.</summary>
    private const int BatchBytes = 1_000_000;

    /// <summary>Writes a batch with as many records as fit. May compress megabytes, which no socket thread must do.</summary>
    /// <param name="source">Where the records are from.</param>
    /// <param name="dead">The records.</param>
    /// <param name="cause">Why they were not processed.</param>
    /// <param name="originals">Their keys, values and headers.</param>
    /// <param name="extent">How much of them is wanted.</param>
    /// <param name="nowMs">The time.</param>
    public static DeadLetterBatch Write(
        HostedSharePartition source,
        DeadRecords dead,
        string cause,
        DeadLetterOriginals originals,
        DeadLetterExtent extent,
        long nowMs
    )
    {
        long last = Math.Min(originals.Last, dead.FirstOffset + extent.Records - 1),
            offset = dead.FirstOffset;
        OriginalRecord? first = originals.Find(offset);
        // Without compression such a record may be too large even for a request.
        bool isLarge = (long)(first?.Key?.Length ?? 0) + (first?.Value?.Length ?? 0) + (first?.HeaderBytes ?? 0) > BatchBytes;
        CompressionType compression = isLarge && extent.Compression == CompressionType.None ? CompressionType.Gzip : extent.Compression;
        List<(long Offset, string Text)> omissions = [];
        using var batch = new RecordBatchBuilder(new RecordBatchOptions { Compression = compression });
        for (; offset <= last; offset++)
        {
            OriginalRecord? original = originals.Find(offset);
            OriginalRecord? kept = extent.Content >= DeadLetterContent.KeyAndHeaders ? original : null;
            byte[]? key = kept?.Key;
            byte[]? value = extent.Content == DeadLetterContent.All ? kept?.Value : null;
            string? omitted = original is null ? $"key, value ({originals.Absence})" : Omitted(original, extent.Content);
            RecordHeader[] headers = [.. kept?.Headers ?? [], .. Headers(source, offset, dead.DeliveryCount, cause, omitted)];
            if (!batch.HasRoomFor(BatchBytes, nowMs, key, value, headers))
                break;
            batch.Append(nowMs, key, value, headers);
            if (omitted is not null)
                omissions.Add((offset, omitted));
        }

        return new(batch.BuildArray(), offset - 1, batch.Count, omissions, compression, first?.Compression ?? CompressionType.None);
    }

    private static string? Omitted(OriginalRecord original, DeadLetterContent content)
    {
        List<string> parts = [];
        if (content == DeadLetterContent.None && original.Key is not null)
            parts.Add($"key ({original.Key.Length} bytes)");
        if (content != DeadLetterContent.All && original.Value is not null)
            parts.Add($"value ({original.Value.Length} bytes)");
        if (content == DeadLetterContent.None && original.Headers.Length > 0)
            parts.Add($"headers ({original.HeaderBytes} bytes)");
        return parts.Count > 0 ? string.Join(", ", parts) : null;
    }

    private static RecordHeader[] Headers(HostedSharePartition source, long offset, short deliveries, string cause, string? omitted)
    {
        RecordHeader[] headers =
        [
            Header("topic", source.Log.Name.Topic),
            Header("partition", source.Key.Partition.ToString(CultureInfo.InvariantCulture)),
            Header("offset", offset.ToString(CultureInfo.InvariantCulture)),
            Header("group", source.Key.GroupId),
            Header("delivery.count", deliveries.ToString(CultureInfo.InvariantCulture)),
            Header("message", cause),
        ];
        return omitted is null ? headers : [.. headers, Header("omitted", omitted)];
    }

    private static RecordHeader Header(string name, string value) => new($"__dlq.errors.{name}", Encoding.UTF8.GetBytes(value));
}

/// <summary>Specifies what a dead letter topic gets of a record besides its position.</summary>
internal enum DeadLetterContent
{
    None,
    KeyAndHeaders,
    All,
}

/// <summary>Specifies how much a batch for a dead letter topic has at most.</summary>
/// <param name="Records">The number of records.</param>
/// <param name="Content">What it has of each of them.</param>
/// <param name="Compression">Its compression.</param>
internal readonly record struct DeadLetterExtent(
    int Records,
    DeadLetterContent Content = DeadLetterContent.All,
    CompressionType Compression = CompressionType.None
)
{
    /// <summary>Maximum number of records in one batch.</summary>
    private const int RecordsMax = 500;

    /// <summary>Gets the extent of a first batch.</summary>
    public static DeadLetterExtent Full => new(RecordsMax);

    /// <summary>
    /// Returns the extent after a batch was too large for the topic; null if there is no smaller one. A single record is compressed with gzip,
    /// which every client reads, and then as its producer has done it, before anything of it is left out.
    /// </summary>
    public DeadLetterExtent? After(DeadLetterBatch refused) =>
        refused switch
        {
            { Count: > 1 } => this with { Records = refused.Count / 2 },
            { Compression: CompressionType.None } => this with { Records = 1, Compression = CompressionType.Gzip },
            { Compression: CompressionType.Gzip, SourceCompression: not (CompressionType.None or CompressionType.Gzip) } => this with
            {
                Records = 1,
                Compression = refused.SourceCompression,
            },
            _ => Content > DeadLetterContent.None ? this with { Records = 1, Content = Content - 1 } : null,
        };

    /// <summary>Returns the extent after a batch was written.</summary>
    public DeadLetterExtent Next() => new(Math.Min(RecordsMax, Records * 2));
}
