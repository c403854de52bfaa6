using System.Net;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Controllers;

/// <summary>
/// Packs requests of clients, which a broker forwards to the active controller with the client's identity (KIP-590), and unpacks the
/// responses.
/// </summary>
internal static class EnvelopeCodec
{
    private const short PrincipalVersion = 0;

    /// <summary>Returns an envelope with a request.</summary>
    public static EnvelopeRequest Pack(IRequest request, short version, Access access)
    {
        using var writer = new WireWriter();
        MessageFrame.WriteRequest(writer, request, version, correlationId: 0, access.ClientId);
        return new EnvelopeRequest
        {
            RequestData = writer.ToArray()[MessageFrame.SizeBytes..],
            RequestPrincipal = Write(access),
            ClientHostAddress = IPAddress.TryParse(access.Host, out IPAddress? address)
                ? address.GetAddressBytes()
                : IPAddress.Loopback.GetAddressBytes(),
            // Beside the principal, by which Apache Kafka and earlier releases decide.
            IsFromNode = access.IsNode,
        };
    }

    /// <summary>Returns the response in an envelope without an error.</summary>
    /// <exception cref="WireFormatException">The content is no such response.</exception>
    public static TResponse Unpack<TResponse>(EnvelopeResponse envelope, IRequest<TResponse> request, short version)
        where TResponse : class, IResponse, new()
    {
        var reader = new WireReader(envelope.ResponseData ?? []);
        MessageFrame.ReadResponseHeader(ref reader, request.Key, version);
        var response = new TResponse();
        response.Read(ref reader, version);
        return response;
    }

    /// <summary>Returns the response to an envelope's request.</summary>
    public static byte[] Pack(IResponse response, short version, int correlationId)
    {
        using var writer = new WireWriter();
        MessageFrame.WriteResponse(writer, response, version, correlationId);
        return writer.ToArray()[MessageFrame.SizeBytes..];
    }

    /// <summary>Returns what the client of an envelope may do; null if its principal cannot be read.</summary>
    public static Access? ReadAccess(EnvelopeRequest envelope, IAuthorizer authorizer)
    {
        if (envelope.RequestPrincipal is not { Length: > sizeof(short) } bytes || envelope.ClientHostAddress.Length is not (4 or 16))
            return null;
        try
        {
            var reader = new WireReader(bytes);
            if (reader.ReadInt16() != PrincipalVersion)
                return null;
            var principal = new DefaultPrincipalData();
            principal.Read(ref reader, PrincipalVersion);
            return new Access(
                new Principal(principal.Type, principal.Name),
                new IPAddress(envelope.ClientHostAddress).ToString(),
                authorizer
            )
            {
                IsByToken = principal.TokenAuthenticated,
                IsNode = envelope.IsFromNode,
            };
        }
        catch (WireFormatException)
        {
            return null;
        }
    }

    private static byte[] Write(Access access)
    {
        using var writer = new WireWriter();
        writer.WriteInt16(PrincipalVersion);
        new DefaultPrincipalData
        {
            Type = access.Principal.Type,
            Name = access.Principal.Name,
            TokenAuthenticated = access.IsByToken,
        }.Write(writer, PrincipalVersion);
        return writer.ToArray();
    }
}
