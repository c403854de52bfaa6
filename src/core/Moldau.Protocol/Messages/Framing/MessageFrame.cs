using System.Buffers.Binary;

namespace Moldau.Protocol.Messages;

/// <summary>
/// Requests and responses as they are sent: int32 size, header, message. The read methods start after the size, which the connection has
/// consumed.
/// </summary>
public static class MessageFrame
{
    /// <summary>Bytes of the size field.</summary>
    public const int SizeBytes = sizeof(int);

    /// <summary>Appends a request with size and header.</summary>
    /// <exception cref="MessageVersionException">See <see cref="IMessage.Write"/>. The writer then holds an incomplete frame and must be
    /// reset.</exception>
    public static void WriteRequest(WireWriter writer, IRequest request, short version, int correlationId, string? clientId)
    {
        WireWriter.FrameMark frame = writer.BeginFrame();
        writer.WriteInt16((short)request.Key);
        writer.WriteInt16(version);
        writer.WriteInt32(correlationId);
        // The client id has an int16 length even in the flexible header, so that a broker can read it whatever the version of the request.
        writer.WriteNullableString(clientId, false);
        if (request.Schema.IsFlexible(version))
            writer.WriteTags(null);
        request.Write(writer, version);
        writer.EndFrame(frame);
    }

    /// <summary>Appends a response with size and header.</summary>
    /// <exception cref="MessageVersionException">See <see cref="WriteRequest"/>.</exception>
    public static void WriteResponse(WireWriter writer, IResponse response, short version, int correlationId)
    {
        WireWriter.FrameMark frame = writer.BeginFrame();
        writer.WriteInt32(correlationId);
        if (ResponseHeaderVersion(response.Key, version) > 0)
            writer.WriteTags(null);
        response.Write(writer, version);
        writer.EndFrame(frame);
    }

    /// <summary>Reads the first fields of a request header without a reader. Returns false if there are too few bytes.</summary>
    public static bool TryPeek(ReadOnlySpan<byte> frame, out ApiKey key, out short version, out int correlationId)
    {
        (key, version, correlationId) = (default, 0, 0);
        if (frame.Length < 8)
            return false;
        key = (ApiKey)BinaryPrimitives.ReadInt16BigEndian(frame);
        version = BinaryPrimitives.ReadInt16BigEndian(frame[2..]);
        correlationId = BinaryPrimitives.ReadInt32BigEndian(frame[4..]);
        return true;
    }

    /// <summary>
    /// Reads the header of a request into <paramref name="header"/>. For an unknown API key or version, the header version is chosen as for
    /// a known one.
    /// </summary>
    /// <exception cref="WireFormatException">The bytes are not a valid header.</exception>
    public static void ReadRequestHeader(ref WireReader reader, RequestHeader header)
    {
        short headerVersion = TryPeek(reader.Unread, out ApiKey key, out short version, out _)
            ? RequestHeaderVersion(key, version)
            : RequestHeader.LowestVersion;
        header.Read(ref reader, headerVersion);
    }

    /// <summary>Reads the header of a response and returns its correlation id.</summary>
    /// <exception cref="WireFormatException">The bytes are not a valid header.</exception>
    public static int ReadResponseHeader(ref WireReader reader, ApiKey key, short version)
    {
        WireCheck.Run(ResponseHeader.SchemaOf, ResponseHeaderVersion(key, version), reader.Unread, reader.Position);
        int correlationId = reader.ReadInt32();
        if (ResponseHeaderVersion(key, version) > 0)
            reader.ReadUnknownTags();
        return correlationId;
    }

    /// <summary>Returns the version of the request header: 2 if the request is flexible, otherwise 1.</summary>
    public static short RequestHeaderVersion(ApiKey key, short version) =>
        MessageCatalog.SchemaOfRequest(key) is { } schema && schema.IsFlexible(version) ? (short)2 : (short)1;

    /// <summary>
    /// Returns the version of the response header: 1 if the response is flexible, otherwise 0. Always 0 for ApiVersions, since its client
    /// may not know the version of the response.
    /// </summary>
    public static short ResponseHeaderVersion(ApiKey key, short version) =>
        key != ApiKey.ApiVersions && RequestHeaderVersion(key, version) == 2 ? (short)1 : (short)0;
}
