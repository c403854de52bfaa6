namespace Moldau.Protocol.Messages;

/// <summary>Reads and writes messages that are keys or values of records. They start with fields for their kind and version.</summary>
public static class RecordFraming
{
    /// <summary>Frame version of the metadata log, the only one so far.</summary>
    private const uint MetadataFrame = 1;

    /// <summary>Frame version of the remote log metadata topic.</summary>
    private const uint RemoteLogFrame = 1;

    /// <summary>
    /// Appends a record of the metadata log or the remote log metadata topic: frame version, id and version as varints, then the message.
    /// </summary>
    public static void WriteMetadata(WireWriter writer, IMessage record, short version)
    {
        writer.WriteUnsignedVarint(record.Schema.Kind == "metadata" ? MetadataFrame : RemoteLogFrame);
        writer.WriteUnsignedVarint((uint)RecordId(record));
        writer.WriteUnsignedVarint((uint)version);
        record.Write(writer, version);
    }

    /// <summary>Reads a record of the metadata log.</summary>
    /// <exception cref="WireFormatException">The bytes are not such a record, the id or version is unknown, or bytes follow the
    /// record.</exception>
    public static IMessage ReadMetadata(ReadOnlyMemory<byte> bytes, out short version) =>
        ReadFramed(bytes, MetadataFrame, MessageCatalog.CreateMetadataRecord, out version);

    /// <summary>Reads a record of the remote log metadata topic.</summary>
    /// <exception cref="WireFormatException">See <see cref="ReadMetadata"/>.</exception>
    public static IMessage ReadRemoteLog(ReadOnlyMemory<byte> bytes, out short version) =>
        ReadFramed(bytes, RemoteLogFrame, MessageCatalog.CreateRemoteLogRecord, out version);

    /// <summary>Appends a record key of a coordinator: int16 id, then the message. Keys have version 0 only.</summary>
    public static void WriteCoordinatorKey(WireWriter writer, IMessage key)
    {
        writer.WriteInt16(RecordId(key));
        key.Write(writer, 0);
    }

    /// <summary>Reads a record key of a coordinator. Returns null for an unknown id, which a later release may have written.</summary>
    /// <exception cref="WireFormatException">The bytes are not a valid key.</exception>
    public static IMessage? ReadCoordinatorKey(CoordinatorKind coordinator, ReadOnlyMemory<byte> bytes)
    {
        var reader = new WireReader(bytes);
        if (MessageCatalog.CreateCoordinatorKey(coordinator, reader.ReadInt16()) is not { } key)
            return null;
        key.Read(ref reader, 0);
        RequireEnd(reader, key);
        return key;
    }

    /// <summary>Appends a record value of a coordinator: int16 version, then the message.</summary>
    public static void WriteCoordinatorValue(WireWriter writer, IMessage value, short version) => WriteVersioned(writer, value, version);

    /// <summary>Reads a record value of a coordinator. The key determines its type.</summary>
    /// <exception cref="WireFormatException">The bytes are not a valid value.</exception>
    public static IMessage ReadCoordinatorValue(CoordinatorKind coordinator, IMessage key, ReadOnlyMemory<byte> bytes, out short version)
    {
        IMessage value = MessageCatalog.CreateCoordinatorValue(coordinator, RecordId(key))
            ?? throw new ArgumentException($"{key.Schema.Name} has no value", nameof(key));
        version = ReadVersioned(bytes, value);
        return value;
    }

    /// <summary>Appends an int16 version and a message. Used for coordinator values, the consumer protocol and principals.</summary>
    public static void WriteVersioned(WireWriter writer, IMessage message, short version)
    {
        writer.WriteInt16(version);
        message.Write(writer, version);
    }

    /// <summary>Reads an int16 version and a message, which must end with the last byte. Returns the version.</summary>
    /// <exception cref="WireFormatException">The bytes are not a valid message, or the version is unknown.</exception>
    public static short ReadVersioned(ReadOnlyMemory<byte> bytes, IMessage message)
    {
        var reader = new WireReader(bytes);
        short version = reader.ReadInt16();
        RequireVersion(message, version, 0);
        message.Read(ref reader, version);
        RequireEnd(reader, message);
        return version;
    }

    /// <summary>
    /// Reads a subscription or assignment of the consumer protocol and returns its version. Members of a group may run different releases:
    /// a later version is read as the highest known one, and its additional fields at the end are ignored.
    /// </summary>
    /// <exception cref="WireFormatException">The bytes are not a valid message.</exception>
    public static short ReadConsumerProtocol(ReadOnlyMemory<byte> bytes, IMessage message)
    {
        var reader = new WireReader(bytes);
        short version = reader.ReadInt16();
        short known = Math.Min(version, message.Schema.Versions.Highest);
        RequireVersion(message, known, 0);
        message.Read(ref reader, known);
        return version;
    }

    private static IMessage ReadFramed(ReadOnlyMemory<byte> bytes, uint frameVersion, Func<short, IMessage?> create, out short version)
    {
        var reader = new WireReader(bytes);
        uint frame = reader.ReadUnsignedVarint();
        if (frame != frameVersion)
            throw new WireFormatException("frame", $"version {frame}, {frameVersion} expected", 0);
        uint id = reader.ReadUnsignedVarint();
        IMessage record = (id <= (uint)short.MaxValue ? create((short)id) : null)
            ?? throw new WireFormatException("frame", $"no record has the id {id}", 1);
        uint number = reader.ReadUnsignedVarint();
        version = number <= (uint)short.MaxValue ? (short)number : (short)-1;
        RequireVersion(record, version, reader.Position);
        record.Read(ref reader, version);
        RequireEnd(reader, record);
        return record;
    }

    private static short RecordId(IMessage record) =>
        record.Schema.Key ?? throw new ArgumentException($"{record.Schema.Name} has no id", nameof(record));

    private static void RequireVersion(IMessage message, short version, int position)
    {
        if (!message.Schema.Versions.Contains(version))
            throw new WireFormatException(message.Schema.Name, $"version {version}, {message.Schema.Versions} known", position);
    }

    private static void RequireEnd(WireReader reader, IMessage message)
    {
        if (reader.Remaining > 0)
            throw new WireFormatException(message.Schema.Name, $"{reader.Remaining} bytes after the end", reader.Position);
    }
}
