using System.Buffers;
using System.Net.Security;
using Moldau.Security.Sasl;
using Moldau.Security.Sasl.Kerberos;

namespace Moldau.Broker.Requests.Authentication.Kerberos;

/// <summary>
/// The server's side of GSSAPI (RFC 4752) with the Kerberos library of the system. After the Kerberos exchange both sides agree on no
/// further protection of the connection.
/// </summary>
/// <param name="rules">Maps principals to users.</param>
internal sealed class KerberosServer(PrincipalRules rules) : ISaslServer, IDisposable
{
    private const byte NoProtection = 1;

    private static readonly byte[] Offer = [NoProtection, 0, 0, 0];

    private readonly NegotiateAuthentication context = new(
        new NegotiateAuthenticationServerOptions { Package = "Kerberos", RequiredProtectionLevel = ProtectionLevel.None }
    );
    private bool isEstablished,
        hasOffered;

    public SaslReply Evaluate(ReadOnlySpan<byte> token)
    {
        if (hasOffered)
            return Finish(token);
        if (isEstablished)
            return MakeOffer();
        byte[]? answer = context.GetOutgoingBlob(token, out NegotiateAuthenticationStatusCode status);
        if (status == NegotiateAuthenticationStatusCode.ContinueNeeded)
            return SaslReply.Challenge(answer ?? []);
        if (status != NegotiateAuthenticationStatusCode.Completed)
            return Refuse(status);
        isEstablished = true;
        return answer is { Length: > 0 } ? SaslReply.Challenge(answer) : MakeOffer();
    }

    public void Dispose() => context.Dispose();

    // The library tells no more than that it has failed. Clocks are the most common cause.
    private static SaslReply Refuse(NegotiateAuthenticationStatusCode status) =>
        SaslReply.Refuse(
            $"Kerberos refused the client: {status}; check the clocks, the keytab and the name of the service. With KRB5_TRACE=/dev/stderr in its environment, the node shows the details",
            "Authentication failed: Kerberos refused the client; check that the clocks of client and broker agree, and the name of the service"
        );

    private SaslReply MakeOffer()
    {
        var wrapped = new ArrayBufferWriter<byte>();
        NegotiateAuthenticationStatusCode status = context.Wrap(Offer, wrapped, requestEncryption: false, out _);
        if (status != NegotiateAuthenticationStatusCode.Completed)
            return Refuse(status);
        hasOffered = true;
        return SaslReply.Challenge(wrapped.WrittenSpan.ToArray());
    }

    private SaslReply Finish(ReadOnlySpan<byte> token)
    {
        var choice = new ArrayBufferWriter<byte>();
        NegotiateAuthenticationStatusCode status = context.Unwrap(token, choice, out _);
        if (status != NegotiateAuthenticationStatusCode.Completed)
            return Refuse(status);
        if (choice.WrittenCount < Offer.Length || choice.WrittenSpan[0] != NoProtection)
            return SaslReply.Refuse("the Kerberos client has chosen a protection that was not offered");
        // As in Kafka, the ticket alone decides. The authorization id after the choice is not always the user: librdkafka on Windows
        // appends a NUL, and kafka-python sends the name of the service.
        string principal = context.RemoteIdentity.Name ?? "";
        return rules.Map(principal) is { } user
            ? SaslReply.AcceptSilently(new SaslLogin(user))
            : SaslReply.Refuse($"no rule of sasl.kerberos.principal.to.local.rules applies to the principal {SafeText.Quote(principal)}");
    }
}
