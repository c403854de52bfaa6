using System.Buffers.Binary;
using System.Collections.Immutable;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Tiering.Backups;

/// <summary>
/// Encodes and decodes the objects that describe a backup. Each begins with a letter for its kind and the version of the format, and ends
/// with a CRC-32C of all bytes before. The methods that decode throw <see cref="BackupException"/> for anything else.
/// </summary>
public static class BackupCodec
{
    /// <summary>The largest object that is read.</summary>
    public const int ObjectBytesMax = 512 * 1024 * 1024;

    private const sbyte FormatVersion = 1;
    private const int HeadBytes = 2;

    private delegate T Read<T>(ref WireReader reader);

    /// <summary>Encodes a round.</summary>
    public static byte[] Encode(BackupRound round) => Seal('R', writer =>
        {
            writer.WriteVarint(round.Header.NodeId);
            writer.WriteUuid(round.Header.Run);
            writer.WriteVarlong(round.Header.TimeMs);
            WriteAll(writer, round.Logs, Write);
            // At the end, where earlier releases do not look.
            if (round.Header.Traits is not { } traits)
                return;
            writer.WriteVarint(traits.IntervalMs);
            writer.WriteVarint((int)traits.Protections);
            writer.WriteBool(traits.IsStopping);
            WriteEditions(writer, round.Logs);
            writer.WriteVarlong(round.Header.MetadataOffset);
            writer.WriteVarlong(round.Header.PointsUpToMs);
            WriteErasures(writer, round.Logs);
        });

    /// <summary>Decodes a round.</summary>
    public static BackupRound DecodeRound(string key, byte[] content) => Open('R', key, content, ReadRound);

    /// <summary>Encodes the segments of a partition.</summary>
    public static byte[] Encode(ImmutableArray<SavedSegment> catalog) => Seal('C', writer => WriteAll(writer, catalog, Write));

    /// <summary>Encodes the segments of a partition as a change, which earlier releases cannot read.</summary>
    public static byte[] Encode(CatalogChange change) => Seal('D', writer =>
        {
            WriteText(writer, change.BaseKey!);
            writer.WriteVarint(change.Skipped);
            writer.WriteVarint(change.Kept);
            WriteAll(writer, change.Added, Write);
        });

    /// <summary>Decodes the segments of a partition, in either form.</summary>
    public static CatalogChange DecodeCatalog(string key, byte[] content, RemotePartition partition)
    {
        ImmutableArray<SavedSegment> ReadSegments(ref WireReader all) => ReadAll(ref all, (ref r) => ReadSegment(ref r, partition));
        return content is [(byte)'D', ..]
            ? Open('D', key, content, (ref r) => new CatalogChange(ReadText(ref r), r.ReadVarint(), r.ReadVarint(), ReadSegments(ref r)))
            : new CatalogChange(null, 0, 0, Open('C', key, content, ReadSegments));
    }

    /// <summary>Encodes metadata.</summary>
    public static byte[] Encode(SavedMetadata metadata) => Seal('M', writer => Write(writer, metadata));

    /// <summary>Decodes metadata.</summary>
    public static SavedMetadata DecodeMetadata(string key, byte[] content) => Open('M', key, content, ReadMetadata);

    /// <summary>Encodes a restore point.</summary>
    public static byte[] Encode(RestorePoint point) => Seal('P', writer =>
        {
            writer.WriteVarlong(point.BeganMs);
            writer.WriteBytes(Encode(point.Metadata), compact: true);
            WriteLogs(writer, point.Logs);
            // At the end, where earlier releases do not look.
            writer.WriteBool(point.HasGapRecords);
        });

    /// <summary>Decodes a restore point.</summary>
    public static RestorePoint DecodePoint(string key, byte[] content) =>
        Open('P', key, content, (ref r) =>
            new RestorePoint(r.ReadVarlong(), DecodeMetadata(key, r.ReadBytes(compact: true)), ReadLogs(ref r))
            {
                HasGapRecords = r.Remaining > 0 && r.ReadBool(),
            }
        );

    /// <summary>Encodes descriptions, for another broker.</summary>
    public static byte[] Encode(ImmutableArray<SavedLog> logs) => Seal('L', writer => WriteLogs(writer, logs));

    /// <summary>Decodes descriptions.</summary>
    public static ImmutableArray<SavedLog> DecodeLogs(string key, byte[] content) => Open('L', key, content, ReadLogs);

    /// <summary>Encodes the partitions of a take-over.</summary>
    public static byte[] Encode(ImmutableArray<InheritedLog> logs) => Seal('T', writer => WriteAll(writer, logs, Write));

    /// <summary>Decodes the partitions of a take-over.</summary>
    public static ImmutableArray<InheritedLog> DecodeTakeOver(string key, byte[] content) =>
        Open('T', key, content, static (ref all) =>
            ReadAll(ref all, static (ref r) => new InheritedLog(r.ReadUuid(), r.ReadVarint(), r.ReadVarint(), r.ReadBool()))
        );

    /// <summary>Returns whether an object has its checksum, whatever its kind and format.</summary>
    public static bool IsIntact(byte[] content) =>
        content.Length >= HeadBytes + sizeof(uint)
        && BinaryPrimitives.ReadUInt32BigEndian(content.AsSpan(^sizeof(uint))) == Crc32C.Compute(content.AsSpan(..^sizeof(uint)));

    /// <summary>Encodes the keys of objects that are no longer needed.</summary>
    public static byte[] EncodeGarbage(ImmutableArray<string> keys) => Seal('G', writer => WriteAll(writer, keys, WriteText));

    /// <summary>Decodes the keys of objects that are no longer needed.</summary>
    public static ImmutableArray<string> DecodeGarbage(string key, byte[] content) =>
        Open('G', key, content, static (ref r) => ReadAll(ref r, ReadText));

    private static byte[] Seal(char kind, Action<WireWriter> write)
    {
        using var writer = new WireWriter();
        writer.WriteInt8((sbyte)kind);
        writer.WriteInt8(FormatVersion);
        write(writer);
        writer.WriteUInt32(0);
        byte[] content = writer.ToArray();
        BinaryPrimitives.WriteUInt32BigEndian(content.AsSpan(^sizeof(uint)), Crc32C.Compute(content.AsSpan(..^sizeof(uint))));
        return content;
    }

    private static T Open<T>(char kind, string key, byte[] content, Read<T> read)
    {
        if (!IsIntact(content) || content[0] != kind)
            throw new BackupException($"the object {key} of the backup is damaged");
        if (content[1] != FormatVersion)
            throw new BackupException($"the object {key} of the backup has format {content[1]}, which needs a newer version of Moldau");
        try
        {
            var reader = new WireReader(content.AsMemory(HeadBytes..^sizeof(uint)));
            return read(ref reader);
        }
        catch (WireFormatException malformed)
        {
            throw new BackupException($"the object {key} of the backup is malformed: {malformed.Message}", malformed);
        }
    }

    private static void WriteAll<T>(WireWriter writer, ImmutableArray<T> items, Action<WireWriter, T> write)
    {
        writer.WriteCount(items.Length, compact: true);
        foreach (T item in items)
            write(writer, item);
    }

    private static ImmutableArray<T> ReadAll<T>(ref WireReader reader, Read<T> read)
    {
        ImmutableArray<T>.Builder items = ImmutableArray.CreateBuilder<T>();
        for (int count = reader.ReadCount(compact: true); count > 0; count--)
            items.Add(read(ref reader));
        return items.DrainToImmutable();
    }

    private static void WriteText(WireWriter writer, string text) => writer.WriteString(text, compact: true);

    private static string ReadText(ref WireReader reader) => reader.ReadString(compact: true);

    private static BackupRound ReadRound(ref WireReader r)
    {
        var header = new RoundHeader(r.ReadVarint(), r.ReadUuid(), r.ReadVarlong());
        ImmutableArray<SavedLog> logs = ReadAll(ref r, ReadLog);
        if (r.Remaining > 0)
            header = header with { Traits = new WriterTraits(r.ReadVarint(), (Protections)r.ReadVarint(), r.ReadBool()) };
        logs = r.Remaining > 0 ? WithEditions(ref r, logs) : logs;
        header = r.Remaining > 0 ? header with { MetadataOffset = r.ReadVarlong() } : header;
        header = r.Remaining > 0 ? header with { PointsUpToMs = r.ReadVarlong() } : header;
        return new BackupRound(header, r.Remaining > 0 ? WithErasures(ref r, logs) : logs);
    }

    private static void WriteErasures(WireWriter writer, ImmutableArray<SavedLog> logs)
    {
        foreach (SavedLog log in logs)
        {
            writer.WriteVarlong(log.Erasure.Offset);
            writer.WriteVarlong(log.Erasure.TimeMs);
        }
    }

    private static ImmutableArray<SavedLog> WithErasures(ref WireReader r, ImmutableArray<SavedLog> logs)
    {
        ImmutableArray<SavedLog>.Builder all = ImmutableArray.CreateBuilder<SavedLog>(logs.Length);
        foreach (SavedLog log in logs)
            all.Add(log with { Erasure = new Erasure(r.ReadVarlong(), r.ReadVarlong()) });
        return all.MoveToImmutable();
    }

    private static void Write(WireWriter writer, InheritedLog log)
    {
        writer.WriteUuid(log.TopicId);
        writer.WriteVarint(log.Partition);
        writer.WriteVarint(log.LeaderEpoch);
        writer.WriteBool(log.IsDamaged);
    }

    private static void WriteEditions(WireWriter writer, ImmutableArray<SavedLog> logs)
    {
        foreach (SavedLog log in logs)
            writer.WriteInt32(log.Edition);
    }

    private static void WriteLogs(WireWriter writer, ImmutableArray<SavedLog> logs)
    {
        WriteAll(writer, logs, Write);
        WriteEditions(writer, logs);
    }

    private static ImmutableArray<SavedLog> ReadLogs(ref WireReader r) => WithEditions(ref r, ReadAll(ref r, ReadLog));

    private static ImmutableArray<SavedLog> WithEditions(ref WireReader r, ImmutableArray<SavedLog> logs)
    {
        ImmutableArray<SavedLog>.Builder all = ImmutableArray.CreateBuilder<SavedLog>(logs.Length);
        foreach (SavedLog log in logs)
            all.Add(log with { Edition = r.ReadInt32() });
        return all.MoveToImmutable();
    }

    private static void Write(WireWriter writer, SavedMetadata metadata)
    {
        WriteText(writer, metadata.ClusterId);
        writer.WriteVarlong(metadata.Offset);
        WriteAll(writer, metadata.Origins, WriteText);
        WriteAll(writer, metadata.Topics, Write);
        writer.WriteBytes(metadata.Records, compact: true);
        writer.WriteBytes(metadata.Secrets, compact: true);
        writer.WriteVarint(metadata.SecretCount);
        // At the end, where earlier releases do not look.
        WriteAll(writer, metadata.InheritedSecrets, static (w, box) => w.WriteBytes(box, compact: true));
        writer.WriteVarlong(metadata.PurgedBeforeMs);
    }

    private static SavedMetadata ReadMetadata(ref WireReader r) =>
        new()
        {
            ClusterId = ReadText(ref r),
            Offset = r.ReadVarlong(),
            Origins = ReadAll(ref r, ReadText),
            Topics = ReadAll(ref r, ReadTopic),
            Records = r.ReadBytes(compact: true),
            Secrets = r.ReadBytes(compact: true),
            SecretCount = r.ReadVarint(),
            InheritedSecrets = r.Remaining > 0 ? ReadAll<byte[]>(ref r, static (ref box) => box.ReadBytes(compact: true)) : [],
            PurgedBeforeMs = r.Remaining > 0 ? r.ReadVarlong() : 0,
        };

    private static void Write(WireWriter writer, SavedLog log)
    {
        writer.WriteUuid(log.Partition.TopicId);
        WriteText(writer, log.Partition.Topic);
        writer.WriteVarint(log.Partition.Partition);
        writer.WriteVarint(log.Version.LeaderEpoch);
        writer.WriteVarint(log.Version.Sequence);
        writer.WriteVarlong(log.StartOffset);
        writer.WriteVarlong(log.EndOffset);
        WriteAll(writer, log.Epochs, Write);
        writer.WriteNullableString(log.Catalog, compact: true);
        WriteAll(writer, log.Tail, Write);
        writer.WriteBytes(log.OpenTransactions, compact: true);
        writer.WriteVarlong(log.SavedAtMs);
        writer.WriteInt8((sbyte)log.Status);
    }

    private static SavedLog ReadLog(ref WireReader r) =>
        new()
        {
            Partition = new RemotePartition(r.ReadUuid(), ReadText(ref r), r.ReadVarint()),
            Version = new LogVersion(r.ReadVarint(), r.ReadVarint()),
            StartOffset = r.ReadVarlong(),
            EndOffset = r.ReadVarlong(),
            Epochs = ReadAll(ref r, ReadEpoch),
            Catalog = r.ReadNullableString(compact: true),
            Tail = ReadAll(ref r, ReadPiece),
            OpenTransactions = r.ReadBytes(compact: true),
            SavedAtMs = r.ReadVarlong(),
            Status = (SavedLogStatus)r.ReadInt8(),
        };

    private static void Write(WireWriter writer, SegmentEpoch epoch)
    {
        writer.WriteVarint(epoch.Epoch);
        writer.WriteVarlong(epoch.StartOffset);
    }

    private static SegmentEpoch ReadEpoch(ref WireReader r) => new(r.ReadVarint(), r.ReadVarlong());

    private static void Write(WireWriter writer, TailPiece piece)
    {
        writer.WriteVarlong(piece.Bundle.TimeMs);
        writer.WriteInt64(piece.Bundle.Random);
        writer.WriteVarint(piece.Position);
        writer.WriteVarint(piece.SizeBytes);
        writer.WriteUInt32(piece.Crc);
        writer.WriteVarlong(piece.StartOffset);
        writer.WriteVarlong(piece.EndOffset);
        writer.WriteBytes(piece.OpenTransactions, compact: true);
    }

    private static TailPiece ReadPiece(ref WireReader r) =>
        new(
            new BundleName(r.ReadVarlong(), r.ReadInt64()),
            r.ReadVarint(),
            r.ReadVarint(),
            r.ReadUInt32(),
            r.ReadVarlong(),
            r.ReadVarlong(),
            r.ReadBytes(compact: true)
        );

    private static void Write(WireWriter writer, SavedSegment saved)
    {
        RemoteSegment segment = saved.Segment;
        writer.WriteUuid(segment.Id);
        writer.WriteVarlong(segment.StartOffset);
        writer.WriteVarlong(segment.EndOffset);
        writer.WriteVarlong(segment.MaxTimestampMs);
        writer.WriteVarint(segment.SizeBytes);
        WriteAll(writer, segment.Epochs, Write);
        writer.WriteNullableBytes(segment.CustomMetadata, compact: true);
        writer.WriteBool(segment.IsTransactionIndexEmpty);
        writer.WriteBool(saved.IsTiered);
        writer.WriteBytes(saved.OpenTransactions, compact: true);
    }

    private static SavedSegment ReadSegment(ref WireReader r, RemotePartition partition) =>
        new(
            new RemoteSegment
            {
                Partition = partition,
                Id = r.ReadUuid(),
                StartOffset = r.ReadVarlong(),
                EndOffset = r.ReadVarlong(),
                MaxTimestampMs = r.ReadVarlong(),
                SizeBytes = r.ReadVarint(),
                Epochs = ReadAll(ref r, ReadEpoch),
                CustomMetadata = r.ReadNullableBytes(compact: true),
                IsTransactionIndexEmpty = r.ReadBool(),
                State = RemoteSegmentState.CopyFinished,
            },
            r.ReadBool(),
            r.ReadBytes(compact: true)
        );

    private static void Write(WireWriter writer, SavedTopic topic)
    {
        WriteText(writer, topic.Name);
        writer.WriteUuid(topic.Id);
        writer.WriteVarint(topic.Partitions);
        writer.WriteVarint(topic.Replicas);
        WriteAll(writer, topic.Configs, static (w, config) =>
        {
            WriteText(w, config.Key);
            WriteText(w, config.Value);
        });
        writer.WriteVarlong(topic.GrownAtMs);
        writer.WriteVarlong(topic.DeletedAtMs ?? -1);
    }

    private static SavedTopic ReadTopic(ref WireReader r) =>
        new(
            ReadText(ref r),
            r.ReadUuid(),
            r.ReadVarint(),
            r.ReadVarint(),
            ReadAll(ref r, static (ref config) => KeyValuePair.Create(ReadText(ref config), ReadText(ref config)))
        )
        {
            GrownAtMs = r.ReadVarlong(),
            DeletedAtMs = r.ReadVarlong() is >= 0 and var deleted ? deleted : null,
        };
}
