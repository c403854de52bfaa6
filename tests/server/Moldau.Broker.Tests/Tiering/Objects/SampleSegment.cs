using System.Buffers.Binary;
using Microsoft.Win32.SafeHandles;
using Moldau.Broker.Tiering.Objects;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;
using Moldau.Simulation;
using Moldau.Tiering;
using Moldau.Tiering.Objects;

namespace Moldau.Broker.Tests.Tiering.Objects;

internal sealed record SampleBatch(long BaseOffset, long LastOffset, int Position, int Size);

/// <summary>Describes the segment that <see cref="SampleSegment.Create"/> makes.</summary>
internal sealed record SampleShape(int Batches, int ValueBytes)
{
    public long StartOffset { get; init; } = 1000;
    public int Partition { get; init; }
    public int IndexIntervalBytes { get; init; } = 256;
    public CompressionType Compression { get; init; }

    /// <summary>Gets whether there are gaps, batches of all sizes, and timestamps out of order.</summary>
    public bool IsIrregular { get; init; }
}

/// <summary>Represents a segment in memory, with indexes as Kafka writes them.</summary>
internal sealed class SampleSegment(RemoteSegment segment, byte[] log) : IRegionFile
{
    public RemoteSegment Segment => segment;
    public byte[] Log => log;
    public byte[] OffsetIndex { get; set; } = [];
    public byte[] TimeIndex { get; set; } = [];
    public List<SampleBatch> Batches { get; } = BatchesOf(log);
    public SegmentContent Content => new(this, OffsetIndex, TimeIndex, [1, 2, 3], [4, 5], null);
    public string Path => SegmentKey.Of(segment).Path;
    public SafeFileHandle? Handle => null;

    public static SampleSegment Create(SeededRandom random, SampleShape shape)
    {
        using MemoryStream log = new();
        List<byte> offsets = [],
            times = [];
        (long next, long largestMs, long largestAt, long indexedMs, long indexedAt) = (shape.StartOffset, -1, 0, -1, 0);
        for (int i = 0; i < shape.Batches; i++)
        {
            byte[] batch = Batch(random, shape, next + (shape.IsIrregular && random.Chance(100) ? random.Below(20) : 0));
            var header = new RecordBatchHeader(batch);
            next = header.LastOffset.Value + 1;
            if (header.MaxTimestamp > largestMs)
                (largestMs, largestAt) = (header.MaxTimestamp, next - 1);
            bool isIndexed = log.Length - indexedAt > shape.IndexIntervalBytes;
            if (isIndexed)
                offsets.AddRange([.. Int32(next - 1 - shape.StartOffset), .. Int32(indexedAt = log.Length)]);
            if ((isIndexed || i == shape.Batches - 1) && largestMs > indexedMs)
                times.AddRange([.. Int32(0), .. Int32(indexedMs = largestMs), .. Int32(largestAt - shape.StartOffset)]);
            log.Write(batch);
        }

        var segment = new RemoteSegment
        {
            Partition = new RemotePartition(new Uuid(7, 7), "events", shape.Partition),
            Id = new Uuid((long)random.Next(), (long)random.Next()),
            StartOffset = shape.StartOffset,
            EndOffset = next - 1 + (shape.IsIrregular ? random.Below(3) : 0),
            MaxTimestampMs = largestMs,
            SizeBytes = (int)log.Length,
            Epochs = [new SegmentEpoch(3, shape.StartOffset)],
        };
        return new SampleSegment(segment, log.ToArray()) { OffsetIndex = [.. offsets], TimeIndex = [.. times] };
    }

    /// <summary>Returns the timestamp and offset of each record.</summary>
    public List<(long TimestampMs, long Offset)> Records()
    {
        List<(long, long)> records = [];
        foreach (SampleBatch batch in Batches)
        {
            foreach (Protocol.Batches.Record record in RecordReader.Open(log.AsMemory(batch.Position, batch.Size)))
                records.Add((record.TimestampMs, record.Offset));
        }

        return records;
    }

    public int Read(long position, Span<byte> target)
    {
        int count = (int)Math.Min(target.Length, log.Length - position);
        log.AsSpan((int)position, count).CopyTo(target);
        return count;
    }

    public void Release() => Assert.Fail("the log belongs to the caller");

    private static List<SampleBatch> BatchesOf(byte[] log)
    {
        List<SampleBatch> batches = [];
        for (int at = 0; RecordBatch.Probe(log.AsSpan(at), out int size) == BatchScan.Batch; at += size)
        {
            var header = new RecordBatchHeader(log.AsSpan(at));
            batches.Add(new SampleBatch(header.BaseOffset, header.LastOffset, at, size));
        }

        return batches;
    }

    private static byte[] Batch(SeededRandom random, SampleShape shape, long offset)
    {
        using var builder = new RecordBatchBuilder(
            new RecordBatchOptions
            {
                BaseOffset = new Offset(offset),
                LeaderEpoch = new LeaderEpoch(3),
                Compression = shape.Compression,
            }
        );
        for (int i = 0, count = shape.IsIrregular ? 1 + random.Below(4) : 2; i < count; i++)
        {
            byte[] value = new byte[shape.IsIrregular ? random.Below(shape.ValueBytes * (random.Chance(20) ? 50 : 1)) : shape.ValueBytes];
            random.Fill(value.AsSpan(0, Math.Min(value.Length / 2, 256)));
            builder.Append((10 * (offset + i)) + (shape.IsIrregular ? random.Below(30) * 10 : 0), default, value);
        }

        return builder.BuildArray();
    }

    private static byte[] Int32(long value)
    {
        byte[] bytes = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(bytes, (int)value);
        return bytes;
    }
}
