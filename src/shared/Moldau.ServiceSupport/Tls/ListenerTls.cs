using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using Moldau.Security.Tls;

namespace Moldau.ServiceSupport.Tls;

/// <summary>
/// The certificates of a listener, and what it demands of clients. New certificates apply to connections that are opened afterwards; those
/// that cannot be used are refused, and the last ones stay.
/// Thread-safe.
/// </summary>
internal sealed class ListenerTls
{
    /// <summary>Time before the expiry of a certificate from which on it is a warning.</summary>
    private static readonly TimeSpan CertificateExpiryNotice = TimeSpan.FromDays(30);

    /// <summary>Interval at which that warning is repeated.</summary>
    private static readonly TimeSpan ExpiryReminder = TimeSpan.FromDays(1);

    private readonly Lock gate = new();
    private readonly TimeProvider time;
    private readonly ILogger logger;
    private volatile Loaded current;
    private string? lastProblem;
    private DateTimeOffset reportedAt;

    /// <summary>Reads the certificates. Blocking.</summary>
    /// <exception cref="TlsStoreException">They cannot be used.</exception>
    public ListenerTls(TlsListenerOptions options, TimeProvider time, ILogger logger)
    {
        this.time = time;
        this.logger = logger;
        current = Loaded.From(options, StoreContents.Read(options.StoreValue, File.ReadAllBytes), time.GetUtcNow());
        Report();
    }

    /// <summary>Gets the configuration in use.</summary>
    public TlsListenerOptions Options => current.Options;

    /// <summary>Gets why the certificate is not valid now; null if it is.</summary>
    public string? TimeProblem => CertificateTrust.TimeProblem(current.Certificate.TargetCertificate, time.GetUtcNow());

    /// <summary>Gets when the certificate, one of its issuers, or a CA of the clients expires.</summary>
    public DateTimeOffset ValidUntil => CertificateExpiry.UntilOf(current.FirstToExpire);

    /// <summary>Gets the stores in use.</summary>
    public StoreContents Contents => current.Contents;

    /// <summary>Gets the name of the authority that issued the certificate.</summary>
    public string Issuer => CertificateTrust.NameOf(current.Certificate.TargetCertificate.IssuerName);

    /// <summary>Gets the host names for which the certificate is valid.</summary>
    public string HostNames => CertificateTrust.HostNamesOf(current.Certificate.TargetCertificate);

    private bool ExpiresSoon => ValidUntil - time.GetUtcNow() < CertificateExpiryNotice;

    /// <summary>Returns why a configuration cannot replace the current one; null if it can. Blocking.</summary>
    public string? ObjectionTo(TlsListenerOptions options) => ObjectionTo(options, File.ReadAllBytes);

    /// <summary>Returns why the truststore works neither with the keystore's file nor with the keys in use; null if it works. Blocking.</summary>
    public string? ObjectionToTruststore()
    {
        Loaded last = current;
        string? truststore = last.Options.StoreValue("ssl.truststore.location");
        return ObjectionTo(last.Options) is null
            ? null
            : ObjectionTo(last.Options, path => (path == truststore ? null : last.Contents.FileAt(path)) ?? File.ReadAllBytes(path));
    }

    /// <summary>Applies a configuration, or reads the files of the current one again. A problem is logged once. Blocking.</summary>
    public void Renew(TlsListenerOptions options)
    {
        lock (gate)
        {
            Loaded last = current;
            string? problem = last.Contents.Reload(options.StoreValue, File.ReadAllBytes, contents =>
                current = Replacement(options, contents)
            );
            if (problem is not null && problem != lastProblem)
                logger.CertificatesRefused(options.Listener, problem);
            lastProblem = problem;
            if (current.Certificate != last.Certificate || (ExpiresSoon && time.GetUtcNow() - reportedAt >= ExpiryReminder))
                Report();
        }
    }

    /// <summary>Returns the options for the handshake with one client.</summary>
    /// <param name="report">Called with what is wrong with the client's certificate, before the handshake fails.</param>
    public SslServerAuthenticationOptions ForClient(Action<CertificateProblem> report)
    {
        Loaded loaded = current;
        DateTimeOffset now = time.GetUtcNow();
        var options = new SslServerAuthenticationOptions
        {
            ServerCertificateContext = loaded.Certificate,
            EnabledSslProtocols = loaded.Options.Protocols,
            CipherSuitesPolicy = loaded.Options.CipherSuites,
            CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
        };
        if (!loaded.Options.RequestsCertificates)
            return options;
        options.ClientCertificateRequired = true;
        // A resumed session would keep the principal of a certificate that is not trusted any more.
        options.AllowTlsResume = false;
        options.CertificateChainPolicy = loaded.Trust.PolicyAt(now);
        options.RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
        {
            if (certificate is null && !loaded.Options.RequiresCertificates)
                return true;
            CertificateProblem? problem = certificate is null
                ? new CertificateProblem(
                    TlsAlert.CertificateRequired,
                    "the client has sent no certificate, which ssl.client.auth=required demands; set ssl.keystore.location on the client"
                )
                : loaded.Trust.FindProblem(certificate as X509Certificate2, chain, errors, host: null, now);
            if (problem is not null)
                report(problem);
            return problem is null;
        };
        return options;
    }

    private string? ObjectionTo(TlsListenerOptions options, Func<string, byte[]> readFile)
    {
        try
        {
            Replacement(options, StoreContents.Read(options.StoreValue, readFile));
            return null;
        }
        catch (TlsStoreException e)
        {
            return e.Message;
        }
    }

    private Loaded Replacement(TlsListenerOptions options, StoreContents contents)
    {
        Loaded last = current;
        bool isSame = contents.IsSameAs(last.Contents);
        Loaded next = isSame ? last with { Options = options } : Loaded.From(options, contents, time.GetUtcNow());
        if (isSame && options.RequestsCertificates == last.Options.RequestsCertificates)
            return next;
        return Objection(last, next) is { } objection ? throw new TlsStoreException(objection) : next;
    }

    private string? Objection(Loaded last, Loaded next) =>
        Objection(last.Key.Certificate, next.Key.Certificate, next.Options)
        ?? (
            next.Options.ServesNodes
                ? Objection(last.ClientKey.Certificate, next.ClientKey.Certificate, next.Options with { AllowsHostChanges = true })
                : null
        )
        ?? (ProblemOfNodes(last) is null && ProblemOfNodes(next) is { } problem ? $"other nodes could not connect: {problem}" : null);

    private string? Objection(X509Certificate2 before, X509Certificate2 after, TlsListenerOptions options) =>
        KeyChange.Objection(before, after, time.GetUtcNow())
        ?? KeyChange.Objection(before, after, options.AllowsNameChanges, options.AllowsHostChanges);

    // The other nodes have certificates of the same kind and trust the same authorities. As in Kafka, a client with the stores of the
    // listener must be able to connect to it.
    private string? ProblemOfNodes(Loaded loaded)
    {
        if (!loaded.Options.ServesNodes)
            return null;
        DateTimeOffset now = time.GetUtcNow();
        return (loaded.Options.RequestsCertificates ? loaded.Trust.FindObjection(loaded.ClientKey, isClient: true, now) : null)
            ?? loaded.Trust.FindObjection(loaded.Key, isClient: false, now);
    }

    private void Report()
    {
        X509Certificate2 certificate = current.Certificate.TargetCertificate;
        DateTime until = ValidUntil.UtcDateTime;
        string name = DistinguishedName.ToText(certificate.SubjectName);
        reportedAt = time.GetUtcNow();
        if (TimeProblem is { } problem)
        {
            logger.CertificateOutdated(Options.Listener, name, problem);
            return;
        }

        if (!ExpiresSoon)
            logger.CertificateLoaded(Options.Listener, name, until);
        else if (current.FirstToExpire.Equals(certificate) || current.FirstToExpire.Equals(current.ClientKey.Certificate))
            logger.CertificateExpires(Options.Listener, DistinguishedName.ToText(current.FirstToExpire.SubjectName), until);
        else
            logger.AuthorityExpires(Options.Listener, DistinguishedName.ToText(current.FirstToExpire.SubjectName), until);
        if (ProblemOfNodes(current) is { } refusal)
            logger.CertificateNotForNodes(Options.Listener, refusal);
    }

    private sealed record Loaded(
        TlsListenerOptions Options,
        StoreContents Contents,
        KeyEntry Key,
        KeyEntry ClientKey,
        SslStreamCertificateContext Certificate,
        CertificateTrust Trust,
        X509Certificate2Collection? Trusted,
        DateTimeOffset ReadAt
    )
    {
        public X509Certificate2 FirstToExpire =>
            ((KeyEntry[])[Key, Options is { ServesNodes: true, RequestsCertificates: true } ? ClientKey : Key])
                .Distinct()
                .Select(key => CertificateExpiry.FindFirst(key, Trusted, Options.RequestsCertificates, ReadAt))
                .MinBy(CertificateExpiry.UntilOf)!;

        public static Loaded From(TlsListenerOptions options, StoreContents contents, DateTimeOffset now)
        {
            CertificateStores stores = contents.Parse();
            if (stores is not { ServerKey: { } key, Key: { } clientKey })
                throw new TlsStoreException(
                    "the listener has no certificate; set ssl.keystore.location, or ssl.keystore.certificate.chain and ssl.keystore.key"
                );
            // The store chooses without a clock, and prefers host names to a later expiry only for a server.
            if (!CanServe(key.Certificate, now) && CanServe(clientKey.Certificate, now))
                key = clientKey;
            var trust = new CertificateTrust(stores.Trusted);
            // Windows takes these names from its own store only.
            SslCertificateTrust? names =
                OperatingSystem.IsLinux() && trust.FindNamesToSend() is { } sent
                    ? SslCertificateTrust.CreateForX509Collection(sent, sendTrustInHandshake: true)
                    : null;
            return new Loaded(
                options,
                contents,
                key,
                clientKey,
                SslStreamCertificateContext.Create(key.Certificate, key.Issuers, offline: true, names),
                trust,
                stores.Trusted,
                now
            );
        }

        private static bool CanServe(X509Certificate2 certificate, DateTimeOffset now)
        {
            const string ServerAuthentication = "1.3.6.1.5.5.7.3.1";
            return CertificateTrust.TimeProblem(certificate, now) is null
                && certificate
                    .Extensions.OfType<X509EnhancedKeyUsageExtension>()
                    .All(static usages => usages.EnhancedKeyUsages.Cast<Oid>().Any(static each => each.Value == ServerAuthentication));
        }
    }
}
