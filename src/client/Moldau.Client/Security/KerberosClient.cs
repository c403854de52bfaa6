using System.Buffers;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Moldau.Security.Sasl;

namespace Moldau.Client.Security;

/// <summary>
/// The client's side of GSSAPI (RFC 4752) with the Kerberos library of the system, its ticket cache and its client keytab. Blocking: it may
/// ask the key distribution center.
/// </summary>
/// <param name="service">The name of the service, as <c>kafka/host</c>.</param>
internal sealed class KerberosClient(string service) : ISaslClient, IDisposable
{
    private const byte NoProtection = 1;

    private readonly NegotiateAuthentication context = new(
        new NegotiateAuthenticationClientOptions
        {
            Package = "Kerberos",
            TargetName = service,
            Credential = CredentialCache.DefaultNetworkCredentials,
            // The last two messages are signed.
            RequiredProtectionLevel = ProtectionLevel.Sign,
            RequireMutualAuthentication = true,
        }
    );
    private bool isEstablished,
        hasChosen;

    /// <summary>
    /// Creates a client for a broker, given by name or IP address. Blocking: principals have the name of the host, which is looked up for
    /// an address, as Java clients do.
    /// </summary>
    public static KerberosClient To(string service, string host) =>
        new($"{service}/{(IPAddress.TryParse(host, out IPAddress? address) ? NameOf(address) ?? host : host)}");

    /// <inheritdoc/>
    public byte[]? Respond(ReadOnlySpan<byte> challenge)
    {
        if (hasChosen)
            return null;
        if (isEstablished)
            return Choose(challenge);
        byte[]? token = context.GetOutgoingBlob(challenge, out NegotiateAuthenticationStatusCode status);
        if (status is not (NegotiateAuthenticationStatusCode.Completed or NegotiateAuthenticationStatusCode.ContinueNeeded))
            throw new SaslException($"Kerberos has no ticket for {service}: {status}; check with kinit and klist, and compare the clocks");
        isEstablished = status == NegotiateAuthenticationStatusCode.Completed;
        return token ?? [];
    }

    public void Dispose() => context.Dispose();

    private static string? NameOf(IPAddress address)
    {
        try
        {
            return Dns.GetHostEntry(address).HostName;
        }
        catch (SocketException)
        {
            return null;
        }
    }

    private byte[] Choose(ReadOnlySpan<byte> challenge)
    {
        var offer = new ArrayBufferWriter<byte>();
        if (context.Unwrap(challenge, offer, out _) != NegotiateAuthenticationStatusCode.Completed || offer.WrittenCount < 4)
            throw new SaslException("the server has sent a malformed Kerberos offer");
        if ((offer.WrittenSpan[0] & NoProtection) == 0)
            throw new SaslException("the server requires a Kerberos protection of the connection, which is not supported; use SASL_SSL");
        var answer = new ArrayBufferWriter<byte>();
        if (context.Wrap([NoProtection, 0, 0, 0], answer, requestEncryption: false, out _) != NegotiateAuthenticationStatusCode.Completed)
            throw new SaslException("the Kerberos answer cannot be signed");
        hasChosen = true;
        return answer.WrittenSpan.ToArray();
    }
}
