using System.Security.Cryptography.X509Certificates;

namespace Moldau.Security.Tls;

/// <summary>Finds the certificate whose expiry ends the use of a keystore and a truststore.</summary>
public static class CertificateExpiry
{
    /// <summary>Number of certificates beyond which a truststore is taken for a bundle of public CAs, of which some always expire soon.</summary>
    private const int ChosenAuthoritiesMax = 16;

    /// <summary>Returns the certificate that expires first: the own one, an issuer up to the root, or a CA of clients.</summary>
    /// <param name="key">The own certificate, with the issuers that are sent to peers.</param>
    /// <param name="trusted">The truststore, which may have further issuers; null if there is none.</param>
    /// <param name="checksClients">Whether clients authenticate with certificates of the trusted CAs.</param>
    /// <param name="now">The time.</param>
    public static X509Certificate2 FindFirst(KeyEntry key, X509Certificate2Collection? trusted, bool checksClients, DateTimeOffset now)
    {
        trusted ??= [];
        return ChainOf(key, trusted).Concat(checksClients ? AuthoritiesInUse(trusted, now) : []).MinBy(UntilOf)!;
    }

    /// <summary>Returns when a certificate expires.</summary>
    public static DateTimeOffset UntilOf(X509Certificate2 certificate) => certificate.NotAfter.ToUniversalTime();

    /// <summary>Returns whether a certificate names another one as its issuer. Does not verify the signature.</summary>
    public static bool IsIssuedBy(X509Certificate2 certificate, X509Certificate2 issuer)
    {
        ReadOnlyMemory<byte>? named = certificate.Extensions.OfType<X509AuthorityKeyIdentifierExtension>().FirstOrDefault()?.KeyIdentifier,
            own = issuer.Extensions.OfType<X509SubjectKeyIdentifierExtension>().FirstOrDefault()?.SubjectKeyIdentifierBytes;
        return certificate.IssuerName.RawData.AsSpan().SequenceEqual(issuer.SubjectName.RawData)
            && (named is null || own is null || named.Value.Span.SequenceEqual(own.Value.Span));
    }

    // Peers stop at a root that they trust, and otherwise follow what is sent. Of a CA that was renewed, the later certificate counts.
    private static List<X509Certificate2> ChainOf(KeyEntry key, X509Certificate2Collection trusted)
    {
        X509Certificate2[] candidates = [.. LatestFirst(trusted.Where(IsRoot)), .. LatestFirst(key.Issuers), .. LatestFirst(trusted)];
        List<X509Certificate2> chain = [key.Certificate];
        while (!IsRoot(chain[^1]) && Array.Find(candidates, each => !chain.Contains(each) && IsIssuedBy(chain[^1], each)) is { } issuer)
            chain.Add(issuer);
        return chain;
    }

    // One that has expired before it was loaded is a leftover, unless there is no other.
    private static IEnumerable<X509Certificate2> AuthoritiesInUse(X509Certificate2Collection trusted, DateTimeOffset now) =>
        LatestFirst(trusted)
            .DistinctBy(static each => each.Subject)
            .Where((each, index) => index == 0 || (trusted.Count <= ChosenAuthoritiesMax && UntilOf(each) > now));

    private static bool IsRoot(X509Certificate2 certificate) => IsIssuedBy(certificate, certificate);

    private static IEnumerable<X509Certificate2> LatestFirst(IEnumerable<X509Certificate2> certificates) =>
        certificates.OrderByDescending(UntilOf);
}
