using Moldau.Broker.Requests.Authentication;
using Moldau.Broker.Requests.Connections;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Requests;

/// <summary>
/// Decodes the requests of one connection. Used by its read loop. Keeps the header and recent strings, so that decoding a request like the
/// last one allocates nothing.
/// </summary>
internal sealed class RequestDecoder(HandlerTable handlers, ListenerKind listener, ClientConnection connection)
{
    private readonly RequestHeader header = new();
    private StringCache? strings;

    /// <summary>Decodes a frame into a context that is ready for its handler.</summary>
    /// <exception cref="RefusedRequestException">The API or its version is not served to this connection: it is closed without an answer,
    /// as in Kafka.</exception>
    /// <exception cref="WireFormatException">The header or the body is malformed.</exception>
    public RequestContext Decode(ReadOnlyMemory<byte> frame)
    {
        var reader = new WireReader(frame, strings ??= new StringCache());
        short key = reader.ReadInt16(),
            version = reader.ReadInt16();
        ApiHandler? handler = handlers.Find(key, listener);
        if (handler is null)
            throw new RefusedRequestException(key, version);
        if (!IsAdmitted(handler, frame.Length))
            throw new RefusedRequestException(key, version) { NeedsLogin = connection.Authentication.Principal is null };
        if (version < handler.MinVersion || version > handler.MaxVersion)
        {
            if (handler.Key == ApiKey.ApiVersions)
                return UnknownApiVersion(handler, reader.ReadInt32());
            throw new RefusedRequestException(key, version);
        }

        RequestContext context = handler.Rent(connection, frame.Length);
        try
        {
            DecodeInto(context, frame, version);
            return context;
        }
        catch
        {
            context.Release();
            throw;
        }
    }

    /// <summary>Returns a frame that is a SASL token without a header as a SaslAuthenticate request.</summary>
    public RequestContext WrapToken(ReadOnlyMemory<byte> frame)
    {
        RequestContext context = handlers.Find((short)ApiKey.SaslAuthenticate, listener)!.Rent(connection);
        context.RequestMessage.Reset();
        ((SaslAuthenticateRequest)context.RequestMessage).AuthBytes = frame.ToArray();
        (context.Version, context.CorrelationId, context.ClientId) = (0, 0, null);
        (context.FrameBytes, context.IsRawToken) = (frame.Length, true);
        return context;
    }

    // During a login other requests are answered by an error (RequestPipeline).
    private bool IsAdmitted(ApiHandler handler, int frameBytes) =>
        connection.Authentication.Serves(handler.Key)
        || AuthenticationApis.Contains(handler.Key)
        || (connection.Authentication.ExpectsToken && frameBytes <= Limits.RequestDuringLoginBytes);

    // Bytes after the end of the request are ignored, as in Kafka.
    private void DecodeInto(RequestContext context, ReadOnlyMemory<byte> frame, short version)
    {
        bool flexible = context.RequestMessage.Schema.IsFlexible(version);
        var reader = new WireReader(frame, strings);
        header.Read(ref reader, flexible ? (short)2 : (short)1);
        context.Version = version;
        context.CorrelationId = header.CorrelationId;
        context.ClientId = header.ClientId;
        context.FrameBytes = frame.Length;
        context.RequestMessage.Read(ref reader, version);
    }

    // A newer client's version: only the header's layout up to the correlation id is known, so the rest is not read.
    private RequestContext UnknownApiVersion(ApiHandler handler, int correlationId)
    {
        RequestContext context = handler.Rent(connection);
        context.Version = 0;
        context.CorrelationId = correlationId;
        context.ClientId = null;
        context.IsUnknownApiVersion = true;
        context.RequestMessage.Reset();
        return context;
    }
}

/// <summary>Thrown for an API, or a version of it, that is not served to the connection.</summary>
internal sealed class RefusedRequestException(short key, short version) : IOException($"API key {key} version {version} is not served here")
{
    /// <summary>Gets whether the client has not logged in, and this listener requires it.</summary>
    public bool NeedsLogin { get; init; }
}
