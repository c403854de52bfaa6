using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging;
using Moldau.Connect.Configuration;
using Moldau.Security.Tls;
using Moldau.ServiceSupport.Tls;
using Moldau.Web;

namespace Moldau.Connect.Hosting.Configuration;

/// <summary>Represents where and how the REST API is served.</summary>
internal sealed partial class RestAddress
{
    /// <summary>The prefix of the keys for HTTPS. Without any such key, those without a prefix count, as in Kafka.</summary>
    public const string TlsPrefix = "listeners.https.";

    private readonly Properties tls;
    private readonly string host;
    private readonly int port;
    private readonly bool isEncrypted;
    private readonly string? advertisedHost;
    private readonly int? advertisedPort;
    private readonly string advertisedScheme;
    private readonly IReadOnlyList<string> furtherNames;

    /// <summary>Reads the address.</summary>
    /// <exception cref="ConfigException">A key is invalid.</exception>
    public RestAddress(ConnectConfig values, bool usesSasl)
    {
        tls = values.WithPrefix(TlsPrefix) is { Count: > 0 } own ? own : values.Originals;
        (host, port, isEncrypted) = values.GetList("listeners") switch
        {
            [] => (values.GetStringOrNull("rest.host.name") ?? "127.0.0.1", values.GetInt("rest.port"), false),
            [var text] => Parse(text),
            _ => throw new ConfigException("listeners", "a worker has one listener"),
        };
        host = host.Length == 0 ? "0.0.0.0" : host.Trim('[', ']');
        advertisedHost = values.GetStringOrNull("rest.advertised.host.name") is { Length: > 0 } name ? name.Trim('[', ']') : null;
        advertisedPort = values.IsSet("rest.advertised.port") ? values.GetInt("rest.advertised.port") : null;
        advertisedScheme = values.GetStringOrNull("rest.advertised.listener") ?? (isEncrypted ? "https" : "http");
        furtherNames = values.GetList("moldau.rest.host.names");
        HasLogins = values.GetBoolean("moldau.rest.login");
        if (HasLogins && !usesSasl)
            throw new ConfigException("moldau.rest.login", "needs a cluster with SASL: set security.protocol=SASL_SSL or SASL_PLAINTEXT");
    }

    /// <summary>Gets whether requests need a user of the cluster.</summary>
    public bool HasLogins { get; }

    /// <summary>Gets what is accepted, but dangerous.</summary>
    public IEnumerable<string> Warnings
    {
        get
        {
            if (HasLogins || ClientAuth == "required" || IsLoopback)
                yield break;
            yield return $"listeners: everyone who reaches {host} can read passwords and run connectors. Set moldau.rest.login=true. Until "
                + $"then only requests for localhost, {string.Join(", ", Names)} are served; moldau.rest.host.names adds names";
        }
    }

    private bool IsLoopback => host == "localhost" || (IPAddress.TryParse(host, out IPAddress? ip) && IPAddress.IsLoopback(ip));

    private string AdvertisedHost => advertisedHost ?? ReachableHost;

    private string ReachableHost => host is "0.0.0.0" or "::" ? Dns.GetHostName() : host;

    private string[] Names => [.. new[] { AdvertisedHost, Dns.GetHostName() }.Union(furtherNames)];

    private string? ClientAuth => isEncrypted ? Tls("ssl.client.auth")?.ToLowerInvariant() : null;

    /// <summary>Returns the value of an <c>ssl.*</c> key for HTTPS; null if it is not set.</summary>
    public string? Tls(string key) => tls.GetValueOrDefault(key)?.Trim() is { Length: > 0 } text ? text : null;

    /// <summary>Reads the certificate, and binds the address.</summary>
    /// <exception cref="ConfigException">The certificate cannot be used, or the address is in use.</exception>
    public WebAddress Listen(TimeProvider time, ILogger logger)
    {
        try
        {
            ListenerTls? certificates = isEncrypted ? new ListenerTls(TlsOptions(), time, logger) : null;
            return new WebAddress(WebAddress.Listen(host, port))
            {
                Tls = certificates,
                Logins = HasLogins ? new WebLogins() : null,
                Names = [host, .. Names],
                HostRule =
                    "the worker serves only its own host names. Add this one to moldau.rest.host.names "
                    + "(the variable CONNECT_MOLDAU_REST_HOST_NAMES), or set moldau.rest.login=true.",
            };
        }
        catch (Exception e) when (e is IOException or TlsStoreException)
        {
            throw new ConfigException("listeners", e.Message);
        }
    }

    /// <summary>Returns the id of the worker, and the URL at which other workers reach it.</summary>
    public (string Id, string Url) Advertise(WebAddress bound)
    {
        string name = AdvertisedHost.Contains(':', StringComparison.Ordinal) ? $"[{AdvertisedHost}]" : AdvertisedHost;
        string id = string.Create(CultureInfo.InvariantCulture, $"{name}:{advertisedPort ?? bound.Listener.Local.Port}");
        return (id, $"{advertisedScheme}://{id}");
    }

    private static (string Host, int Port, bool IsEncrypted) Parse(string text) =>
        Listener().Match(text) is { Success: true, Groups: var parts }
        && ushort.TryParse(parts["port"].Value, CultureInfo.InvariantCulture, out ushort number)
            ? (parts["host"].Value, number, parts["tls"].Success)
            : throw new ConfigException("listeners", $"'{text}' is not an address such as http://127.0.0.1:8083");

    [GeneratedRegex(
        @"^http(?<tls>s)?://(?<host>\[[^\]]+\]|[^:/]*):(?<port>\d+)/?$",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant
    )]
    private static partial Regex Listener();

    private TlsListenerOptions TlsOptions() =>
        new()
        {
            Listener = "REST",
            RequestsCertificates = ClientAuth is "requested" or "required",
            RequiresCertificates = ClientAuth is "required",
            Protocols = TlsVersions.Parse(TlsVersions.UpTo(List("ssl.enabled.protocols") ?? TlsVersions.Default, Tls("ssl.protocol"))),
            CipherSuites = TlsVersions.ParseCipherSuites(List("ssl.cipher.suites") ?? []),
            PrincipalMapping = PrincipalMapping.Parse("DEFAULT"),
            StoreValue = Tls,
        };

    private string[]? List(string key) => Tls(key)?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
}
