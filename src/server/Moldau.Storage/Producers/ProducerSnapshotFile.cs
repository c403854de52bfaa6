using System.Buffers.Binary;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Runtime.Files;
using Moldau.Storage.Checkpoints;

namespace Moldau.Storage.Producers;

/// <summary>
/// Reads and writes <c>.snapshot</c> files, which contain the producers at the offset in their name: an int16 version and the message
/// <see cref="ProducerSnapshot"/>, which starts with a CRC-32C of the bytes after it. Only the last batch of each producer is included.
/// </summary>
internal static class ProducerSnapshotFile
{
    private const short Version = 1;
    private const int CrcAt = 2,
        EntriesAt = 6;

    /// <summary>Returns the content of a snapshot file.</summary>
    public static byte[] Encode(ProducerState[] producers)
    {
        var snapshot = new ProducerSnapshot();
        foreach (ProducerState producer in producers)
            Encode(producer, snapshot.ProducerEntries.Add());
        using var writer = new WireWriter();
        writer.WriteInt16(Version);
        snapshot.Write(writer, Version);
        byte[] bytes = writer.ToArray();
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(CrcAt), Crc32C.Compute(bytes.AsSpan(EntriesAt)));
        return bytes;
    }

    /// <summary>Writes a snapshot. The next flush of the log makes it durable.</summary>
    public static void Write(IFileSystem files, string path, byte[] content)
    {
        using IFile file = files.Open(path, FileOpen.CreateEmpty);
        file.Write(0, content);
    }

    /// <summary>Reads a snapshot. Returns null if the file is damaged, as a crash during the write leaves it.</summary>
    public static List<ProducerState>? Read(IFileSystem files, string path)
    {
        using IFile file = files.Open(path, FileOpen.Read);
        return file.Length > Limits.SnapshotBytesMax ? null : Decode(AtomicFile.ReadAll(file, path, Limits.SnapshotBytesMax));
    }

    /// <summary>Returns the producers in the content of a snapshot file; null if it is damaged.</summary>
    public static List<ProducerState>? Decode(byte[] bytes) =>
        Parse(bytes, out _) is { } snapshot ? [.. snapshot.ProducerEntries.Select(Decode)] : null;

    /// <summary>Returns the content of a snapshot file; null if it is damaged. Bytes after its end are a problem, but no damage.</summary>
    public static ProducerSnapshot? Parse(byte[] bytes, out string? problem)
    {
        problem =
            bytes.Length < EntriesAt ? $"{bytes.Length} bytes are too few for a producer snapshot"
            : BinaryPrimitives.ReadInt16BigEndian(bytes) is not Version and var version ? $"version {version} is not known"
            : BinaryPrimitives.ReadUInt32BigEndian(bytes.AsSpan(CrcAt)) != Crc32C.Compute(bytes.AsSpan(EntriesAt)) ? "the checksum is wrong"
            : null;
        if (problem is not null)
            return null;
        try
        {
            var snapshot = new ProducerSnapshot();
            var reader = new WireReader(bytes.AsMemory(CrcAt));
            snapshot.Read(ref reader, Version);
            problem = reader.Remaining == 0 ? null : $"{reader.Remaining} bytes after its end";
            return snapshot;
        }
        catch (WireFormatException broken)
        {
            problem = broken.Message;
            return null;
        }
    }

    private static void Encode(ProducerState producer, ProducerSnapshot.ProducerEntry entry)
    {
        ProducedBatch last = producer.Last ?? new ProducedBatch(-1, -1, 0, -1);
        entry.ProducerId = producer.Id;
        entry.Epoch = producer.Epoch;
        entry.LastSequence = last.LastSequence;
        entry.LastOffset = last.LastOffset;
        entry.OffsetDelta = last.OffsetDelta;
        entry.Timestamp = producer.LastTimestampMs;
        entry.CoordinatorEpoch = producer.CoordinatorEpoch;
        entry.CurrentTxnFirstOffset = producer.TransactionStart;
    }

    private static ProducerState Decode(ProducerSnapshot.ProducerEntry entry)
    {
        var producer = new ProducerState((ProducerId)entry.ProducerId)
        {
            LastTimestampMs = entry.Timestamp,
            LastOffset = entry.LastOffset,
            CoordinatorEpoch = entry.CoordinatorEpoch,
            TransactionStart = Math.Max(-1, entry.CurrentTxnFirstOffset),
        };
        producer.SetEpoch(entry.Epoch);
        if (entry.LastOffset >= 0)
            producer.Add(new ProducedBatch(entry.LastSequence, entry.LastOffset, entry.OffsetDelta, entry.Timestamp));
        return producer;
    }
}
