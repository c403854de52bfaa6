using System.Diagnostics;
using System.Text;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Broker.Metrics.Tracing;

/// <summary>Reads W3C trace contexts, which instrumented producers put into the header <c>traceparent</c> of their records.</summary>
internal static class TraceContext
{
    /// <summary>Maximum size of a compressed batch that is decompressed to find the trace of its producer.</summary>
    private const int TracedCompressedBytes = 16 * 1024;

    /// <summary>
    /// Returns what a trace needs to know about a Produce request; null if it has no records. Called before the records are validated.
    /// </summary>
    public static RequestTrace? Of(ProduceRequest request)
    {
        foreach (ProduceRequest.TopicProduceData topic in request.TopicData)
        {
            foreach (ProduceRequest.PartitionProduceData partition in topic.PartitionData)
            {
                ReadOnlyMemory<byte> records = partition.Records.Memory;
                if (RecordBatch.Probe(records.Span, out int size) != BatchScan.Batch)
                    continue;
                var header = new RecordBatchHeader(records.Span);
                return new RequestTrace(
                    header.IsLegacy ? default : ParentOf(records[..size], header),
                    topic.Name,
                    topic.TopicId,
                    partition.Index,
                    header.Count ?? 0
                );
            }
        }

        return null;
    }

    // Of the first record, which stands for its batch. Large batches are not decompressed for it.
    private static ActivityContext ParentOf(ReadOnlyMemory<byte> batch, in RecordBatchHeader header)
    {
        if (header.Compression != CompressionType.None && batch.Length > TracedCompressedBytes)
            return default;
        try
        {
            using RecordReader records = RecordReader.Open(batch, buffer: null, DecompressionMemory.UnleasedBytes);
            foreach (Record record in records)
            {
                foreach (RecordHeader field in record.Headers)
                {
                    if (!field.Key.Span.SequenceEqual("traceparent"u8))
                        continue;
                    if (ActivityContext.TryParse(Encoding.ASCII.GetString(field.Value.Span), null, isRemote: true, out var parent))
                        return parent;
                }

                break;
            }
        }
        catch (RecordFormatException)
        {
            // The batch is large when decompressed, or the log refuses it with the reason.
        }

        return default;
    }
}
