using System.Text;
using Moldau.Broker.Partitions;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Storage.Indexes;
using Record = Moldau.Protocol.Batches.Record;

namespace Moldau.Simulation.Tests.Mirrors;

/// <summary>Contains what must be equal on both sides, besides the offset.</summary>
/// <param name="TimestampMs">The timestamp.</param>
/// <param name="Key">The key; null for a marker.</param>
/// <param name="Value">The value; null for a tombstone or a marker.</param>
/// <param name="Headers">The headers, as text.</param>
/// <param name="Commits">Whether a marker commits; null for other records.</param>
internal readonly record struct Content(long TimestampMs, string? Key, string? Value, string Headers, bool? Commits);

/// <summary>Represents a record or a marker in a log.</summary>
/// <param name="Offset">The offset.</param>
/// <param name="Content">The content.</param>
/// <param name="Epoch">The leader epoch.</param>
/// <param name="Producer">The producer id if the record belongs to a transaction, otherwise -1.</param>
/// <param name="IsAborted">Whether a <c>read_committed</c> consumer skips it.</param>
internal sealed record LoggedRecord(long Offset, Content Content, int Epoch, long Producer, bool IsAborted)
{
    public bool IsMarker => Content.Commits is not null;

    /// <summary>Reads a part of a replica as a consumer would; null if the log is closed.</summary>
    public static List<LoggedRecord>? Read(HostedPartition log, long from, long end, AbortedLookup lookup)
    {
        List<LoggedRecord> records = [];
        while (from < end)
        {
            using PartitionRead read = log.Reader.ReadBlocking(new ReadRange(from, end, 1 << 20, Aborted: lookup));
            if (read.Error != ErrorCode.None)
                return null;
            if (read.Records.Length == 0)
                break;
            from = Parse(read.Records.ToMemory(), from, [.. read.Aborted ?? []], records);
        }

        return records;
    }

    public override string ToString() =>
        Content.Commits is { } commits
            ? $"the {(commits ? "commit" : "abort")} marker at offset {Offset}"
            : $"{Content.Key}={Content.Value ?? "null"} [{Content.Headers}] of time {Content.TimestampMs} at offset {Offset}";

    private static long Parse(ReadOnlyMemory<byte> bytes, long from, List<AbortedTransaction> aborted, List<LoggedRecord> records)
    {
        for (var batches = new RecordBatchEnumerator(bytes.Span); batches.MoveNext(); from = batches.Current.LastOffset + 1)
        {
            RecordBatch.EnsureValid(batches.CurrentBytes);
            RecordBatchHeader batch = batches.Current;
            (long producer, long last) = (batch.IsTransactional ? batch.ProducerId.Value : -1, batch.LastOffset.Value);
            bool HasBegun(AbortedTransaction each) => each.ProducerId.Value == producer && each.FirstOffset <= last;
            using RecordReader reader = RecordReader.Open(bytes.Slice(batches.Position, batch.SizeInBytes));
            foreach (Record record in reader)
            {
                Content content = batch.IsControl
                    ? new(record.TimestampMs, null, null, "", record.ControlType == ControlRecordType.Commit)
                    : new(record.TimestampMs, Text(record.Key), Text(record.Value), Text(record.Headers), null);
                if (record.Offset.Value >= from)
                    records.Add(
                        new LoggedRecord(record.Offset.Value, content, batch.LeaderEpoch.Value, producer, aborted.Exists(HasBegun))
                    );
                if (content.Commits == false)
                    aborted.RemoveAll(HasBegun);
            }
        }

        return from;
    }

    private static string? Text(NullableBytes bytes) => bytes.HasValue ? Encoding.UTF8.GetString(bytes.Span) : null;

    private static string Text(RecordHeaders headers) =>
        headers.Count == 0 ? "" : string.Join(',', headers.ToArray().Select(static each => $"{each.KeyText}={each.ValueText ?? "null"}"));
}
