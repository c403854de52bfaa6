using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Moldau.Security.Sasl;

namespace Moldau.Security.Tls;

/// <summary>
/// Decides whether the certificate of a peer is trusted, and says what is wrong with it. As in Java, every certificate of a truststore is
/// an anchor, not only roots, and neither the validity nor the purpose of an anchor is checked. Revocation lists are not downloaded.
/// </summary>
/// <param name="trusted">The trusted certificates; null: the authorities of the system.</param>
/// <param name="prefix">What stands before <c>ssl.truststore.location</c> where the truststore is configured.</param>
public sealed class CertificateTrust(X509Certificate2Collection? trusted, string prefix = "")
{
    /// <summary>The extended key usages of TLS.</summary>
    internal const string ServerAuthentication = "1.3.6.1.5.5.7.3.1",
        ClientAuthentication = "1.3.6.1.5.5.7.3.2";

    // Java refuses handshake messages of more than 32 KiB (jdk.tls.maxHandshakeMessageSize).
    private const int MaxNamesBytes = 24 * 1024;

    // The peer chooses the names of the issuers, and so how many chains are built for it.
    private const int AnchorsTriedMax = 16;

    private const X509ChainStatusFlags Unanchored = X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot;

    /// <summary>Returns the policy with which the chain is built.</summary>
    public X509ChainPolicy PolicyAt(DateTimeOffset now)
    {
        var policy = new X509ChainPolicy
        {
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
            VerificationTime = now.UtcDateTime,
        };
        if (trusted is null)
            return policy;
        policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        policy.CustomTrustStore.AddRange(trusted);
        return policy;
    }

    /// <summary>Returns what is wrong with the certificate of a peer, with the remedy; null if it is trusted.</summary>
    /// <param name="certificate">The certificate; null if the peer has none.</param>
    /// <param name="chain">The chain that was built with <see cref="PolicyAt"/>.</param>
    /// <param name="errors">The errors that the system has found.</param>
    /// <param name="host">The name under which the peer was reached; null: the name is not checked.</param>
    /// <param name="now">The time.</param>
    public CertificateProblem? FindProblem(
        X509Certificate2? certificate,
        X509Chain? chain,
        SslPolicyErrors errors,
        string? host,
        DateTimeOffset now
    )
    {
        if (certificate is null || chain is null)
            return new CertificateProblem(TlsAlert.CertificateRequired, "the peer has sent no certificate");
        // The system accepts some issuers of the truststore that Java does not.
        if (errors == SslPolicyErrors.None && trusted is null)
            return null;
        string name = NameOf(certificate.SubjectName);
        if (UntrustedByAll(certificate, chain, now) is { } problem)
            return problem with { Reason = $"the certificate {name} {problem.Reason}" };
        return host is null || (errors & SslPolicyErrors.RemoteCertificateNameMismatch) == 0
            ? null
            : new CertificateProblem(
                TlsAlert.BadCertificate,
                $"the certificate {name} is valid for {HostNamesOf(certificate)}, but not for {host}; connect with a name of the certificate, or issue one with the subject alternative name {host}"
            );
    }

    /// <summary>
    /// Returns why a peer with these trusted certificates would refuse a certificate; null if it would accept it. Nodes ask that about
    /// their own certificate, because the others have the same authorities.
    /// </summary>
    /// <param name="own">The certificate with its issuers.</param>
    /// <param name="isClient">Whether it is shown by a client, not by a server.</param>
    /// <param name="now">The time.</param>
    public string? FindObjection(KeyEntry own, bool isClient, DateTimeOffset now)
    {
        using var chain = new X509Chain { ChainPolicy = PolicyAt(now) };
        chain.ChainPolicy.ApplicationPolicy.Add(new Oid(isClient ? ClientAuthentication : ServerAuthentication));
        chain.ChainPolicy.ExtraStore.AddRange(own.Issuers);
        SslPolicyErrors errors = chain.Build(own.Certificate) ? SslPolicyErrors.None : SslPolicyErrors.RemoteCertificateChainErrors;
        return FindProblem(own.Certificate, chain, errors, host: null, now)?.Reason;
    }

    /// <summary>
    /// Returns the certificates whose names a server sends with its request for a certificate. Java clients choose among their certificates
    /// by the names of the issuers, and send none if no issuer is named. Null if no names are to be sent: there is no truststore, it has a
    /// certificate of a client without that of its issuer, or the names are too long for Java.
    /// </summary>
    public X509Certificate2Collection? FindNamesToSend()
    {
        if (trusted is null)
            return null;
        Dictionary<string, X509Certificate2> byName = [];
        foreach (X509Certificate2 certificate in trusted)
            byName.TryAdd(Convert.ToHexString(certificate.SubjectName.RawData), certificate);
        bool isComplete = trusted.All(certificate =>
            IssuerProblem(certificate) is null || byName.ContainsKey(Convert.ToHexString(certificate.IssuerName.RawData))
        );
        return isComplete && byName.Values.Sum(static certificate => certificate.SubjectName.RawData.Length) <= MaxNamesBytes
            ? [.. byName.Values]
            : null;
    }

    private string Place =>
        trusted is null
            ? $"set {prefix}ssl.truststore.location to a file with the certificate of that CA"
            : "add the certificate of that CA to the truststore";

    // Without a key identifier, OpenSSL takes the first anchor that has the issuer's name, and tries no other if the signature does not
    // match. A renewed CA has the name of its predecessor, so each anchor that the peer names gets a chain of its own.
    private CertificateProblem? UntrustedByAll(X509Certificate2 certificate, X509Chain chain, DateTimeOffset now)
    {
        CertificateProblem? problem = Untrusted(certificate, chain, now);
        if (problem is null || trusted is not { Count: > 1 })
            return problem;
        HashSet<string> issuers = new(
            chain.ChainPolicy.ExtraStore.Append(certificate).Select(static each => each.Issuer),
            StringComparer.OrdinalIgnoreCase
        );
        foreach (X509Certificate2 anchor in trusted.Where(each => issuers.Contains(each.Subject)).Take(AnchorsTriedMax))
        {
            using var single = new X509Chain { ChainPolicy = chain.ChainPolicy.Clone() };
            single.ChainPolicy.CustomTrustStore.Clear();
            single.ChainPolicy.CustomTrustStore.Add(anchor);
            single.Build(certificate);
            if (new CertificateTrust([anchor], prefix).Untrusted(certificate, single, now) is not { } other)
                return null;
            if (other.Alert != TlsAlert.UnknownAuthority)
                problem = other;
        }

        return problem;
    }

    private CertificateProblem? Untrusted(X509Certificate2 certificate, X509Chain chain, DateTimeOffset now)
    {
        for (int i = 0; i < chain.ChainElements.Count; i++)
        {
            X509ChainElement element = chain.ChainElements[i];
            if (trusted?.Any(anchor => anchor.RawDataMemory.Span.SequenceEqual(element.Certificate.RawDataMemory.Span)) == true)
                return i == 0 ? null : IssuerProblem(element.Certificate);
            if (TimeProblem(element.Certificate, now) is { } time)
                return new CertificateProblem(
                    TlsAlert.CertificateExpired,
                    i == 0 ? time : $"has the issuer {NameOf(element.Certificate.SubjectName)}, which {time}"
                );
            if (Array.Exists(element.ChainElementStatus, static status => (status.Status & X509ChainStatusFlags.NotSignatureValid) != 0))
            {
                return new CertificateProblem(
                    TlsAlert.UnknownAuthority,
                    $"was issued by an unknown CA that has the name of a trusted one, {NameOf(element.Certificate.IssuerName)}; {Place}"
                );
            }

            X509ChainStatus other = Array.Find(element.ChainElementStatus, static status =>
                (status.Status & ~(Unanchored | X509ChainStatusFlags.NotTimeValid)) != 0
            );
            if (other.Status == X509ChainStatusFlags.NotValidForUsage && i == 0)
                return new CertificateProblem(TlsAlert.BadCertificate, UsageProblem(chain));
            if (other.Status != X509ChainStatusFlags.NoError)
                return new CertificateProblem(TlsAlert.BadCertificate, $"is not valid: {other.StatusInformation} ({other.Status})");
        }

        bool isAnchored = trusted is null && !Array.Exists(chain.ChainStatus, static status => (status.Status & Unanchored) != 0);
        if (isAnchored)
            return null;
        return new CertificateProblem(TlsAlert.UnknownAuthority, $"was issued by an unknown CA, {NameOf(certificate.IssuerName)}; {Place}");
    }

    private static string UsageProblem(X509Chain chain)
    {
        (string peer, string usage) = chain
            .ChainPolicy.ApplicationPolicy.Cast<Oid>()
            .Any(static purpose => purpose.Value == ClientAuthentication)
            ? ("clients", "clientAuth")
            : ("servers", "serverAuth");
        return $"is not for {peer}: its extended key usage lacks {usage}";
    }

    // Without this check, the owner of any trusted certificate could issue one for any other name. As in Java's default trust manager,
    // certificates older than version 3 cannot tell, and may issue; later ones need the basic constraints of an authority, while OpenSSL is
    // also content with the key usage keyCertSign.
    private static CertificateProblem? IssuerProblem(X509Certificate2 anchor)
    {
        bool mayIssue =
            anchor.Version < 3
            || (
                anchor.Extensions.OfType<X509BasicConstraintsExtension>().Any(static constraints => constraints.CertificateAuthority)
                && anchor
                    .Extensions.OfType<X509KeyUsageExtension>()
                    .All(static usage => (usage.KeyUsages & X509KeyUsageFlags.KeyCertSign) != 0)
            );
        return mayIssue
            ? null
            : new CertificateProblem(
                TlsAlert.BadCertificate,
                $"was issued by {NameOf(anchor.SubjectName)}, which is trusted, but is not the certificate of a CA"
            );
    }

    /// <summary>Returns why a certificate is not valid at a time, with the time; null if it is valid.</summary>
    public static string? TimeProblem(X509Certificate2 certificate, DateTimeOffset now) =>
        Outdated(certificate, now) is { } problem ? $"{problem}; the clock of this machine shows {now.UtcDateTime:u}" : null;

    /// <summary>Returns why a certificate is not valid at a time, with its limit only; null if it is valid.</summary>
    internal static string? Outdated(X509Certificate2 certificate, DateTimeOffset now)
    {
        DateTime from = certificate.NotBefore.ToUniversalTime(),
            until = certificate.NotAfter.ToUniversalTime();
        return now.UtcDateTime > until ? $"has expired on {until:u}"
            : now.UtcDateTime < from ? $"is not valid before {from:u}"
            : null;
    }

    /// <summary>Returns the host names and addresses for which a certificate is valid, for messages.</summary>
    public static string HostNamesOf(X509Certificate2 certificate) =>
        Shown(
            CertificateNames.Of(certificate) is { Count: > 0 } names
                ? string.Join(", ", names)
                : certificate.GetNameInfo(X509NameType.DnsName, forIssuer: false)
        );

    /// <summary>Returns a distinguished name for messages.</summary>
    public static string NameOf(X500DistinguishedName name) => Shown(DistinguishedName.ToText(name));

    // The peer has chosen these names, and they are logged.
    private static string Shown(string names) => SafeText.OneLine(names, Limits.LoggedCertificateNameLength);
}
