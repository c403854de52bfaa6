using Moldau.Security.Sasl;
using Moldau.Security.Sasl.Jaas;

namespace Moldau.Client.Security;

/// <summary>
/// Represents how a client logs in with SASL: with <see cref="UserName"/> and <see cref="Password"/>, or with a login module as for Kafka's
/// clients.
/// </summary>
public sealed record SaslOptions
{
    private static readonly string[] Mechanisms =
    [
        SaslMechanisms.Plain,
        SaslMechanisms.ScramSha256,
        SaslMechanisms.ScramSha512,
        SaslMechanisms.OAuthBearer,
        SaslMechanisms.Gssapi,
    ];

    /// <summary>
    /// Gets the mechanism: <c>PLAIN</c>, <c>SCRAM-SHA-256</c>, <c>SCRAM-SHA-512</c>, <c>OAUTHBEARER</c> or <c>GSSAPI</c>
    /// (<c>sasl.mechanism</c>). Spellings such as <c>ScramSha256</c> are converted. Default <c>GSSAPI</c>, as in Kafka.
    /// </summary>
    public string Mechanism
    {
        get;
        init => field = Array.Find(Mechanisms, value.Spells) ?? value;
    } = SaslMechanisms.Gssapi;

    /// <summary>
    /// Gets the name of the user, the id of a delegation token, or the client id for a token endpoint
    /// (<c>sasl.oauthbearer.client.credentials.client.id</c>).
    /// </summary>
    public string? UserName { get; init; }

    /// <summary>
    /// Gets the password, the secret of a delegation token in Base64, or the client secret
    /// (<c>sasl.oauthbearer.client.credentials.client.secret</c>).
    /// </summary>
    public string? Password { get; init; }

    /// <summary>
    /// Gets the callback that returns the <see cref="Password"/>, for one that is rotated while the application runs. The client calls it for
    /// each login, also several times at once, so it should cache what it fetches. Open connections keep their session.
    /// </summary>
    /// <remarks>If the callback throws, the login fails as described at <see cref="TokenProvider"/>.</remarks>
    public Func<CancellationToken, Task<string>>? PasswordProvider { get; init; }

    /// <summary>Gets whether <see cref="UserName"/> is the id of a delegation token. Only for SCRAM.</summary>
    public bool IsToken { get; init; }

    /// <summary>
    /// Gets the callback that returns access tokens, for logins that a token endpoint does not cover, such as those of cloud platforms. For
    /// OAUTHBEARER. Default: none, <see cref="TokenEndpoint"/> is used.
    /// </summary>
    /// <remarks>
    /// <para>All connections share a token. The client calls again when 80 % of its life is over, and never twice at the same time. Its token is
    /// cancelled after 30 s.</para>
    /// <para>If the callback throws, the current token is used until it expires. Then logins fail with the reason. They are retried after
    /// exceptions of the network (<see cref="HttpRequestException"/>, <see cref="IOException"/>) and time-outs, and for five minutes after any
    /// other exception if the client has logged in before.</para>
    /// </remarks>
    public Func<CancellationToken, Task<OAuthToken>>? TokenProvider { get; init; }

    /// <summary>
    /// Gets the URL of the token endpoint, or of a file with an access token (<c>sasl.oauthbearer.token.endpoint.url</c>). For OAUTHBEARER.
    /// </summary>
    public string? TokenEndpoint { get; init; }

    /// <summary>Gets the scope to request from the token endpoint (<c>sasl.oauthbearer.scope</c>).</summary>
    public string? Scope { get; init; }

    /// <summary>
    /// Gets the name under which brokers are known to Kerberos (<c>sasl.kerberos.service.name</c>). Default <c>kafka</c>.
    /// </summary>
    public string KerberosService { get; init; } = "kafka";

    /// <summary>
    /// Gets the login module with its options, instead of <see cref="UserName"/> and <see cref="Password"/>, as in an entry of a JAAS file
    /// (<c>sasl.jaas.config</c>).
    /// </summary>
    public string? JaasConfig { get; init; }

    /// <summary>Gets how access tokens are fetched and replaced.</summary>
    internal TokenLoginOptions TokenLogin { get; init; } = new();

    /// <summary>Returns the mechanism. The login is a secret.</summary>
    public override string ToString() => Mechanism;

    /// <summary>
    /// Returns options in which Kafka's properties replace values. A login replaces the former one, in whatever form it was given.
    /// </summary>
    /// <param name="get">Returns the value of a property; null if the property is missing.</param>
    /// <exception cref="FormatException">A property has an invalid value.</exception>
    internal SaslOptions With(Func<string, string?> get)
    {
        string? Text(string key) => get(key) is { Length: > 0 } text ? text : null;
        SaslOptions options = this with
        {
            Mechanism = get("sasl.mechanism")?.Trim() is { Length: > 0 } mechanism ? mechanism : Mechanism,
            Scope = Text("sasl.oauthbearer.scope") ?? Scope,
            TokenLogin = TokenLoginOptions.FromProperties(get, TokenLogin),
        };
        JaasEntry? login = null;
        if (Text("sasl.jaas.config") is { } module)
        {
            options = options with { JaasConfig = module, UserName = null, Password = null, PasswordProvider = null, IsToken = false };
            login = options.ReadLogin();
        }

        if (Text("sasl.oauthbearer.token.endpoint.url") is { } endpoint)
            options = options with { TokenEndpoint = endpoint, TokenProvider = null };
        if (options.Mechanism == SaslMechanisms.OAuthBearer)
            options = options with
            {
                UserName = Text("sasl.oauthbearer.client.credentials.client.id") ?? options.UserName,
                Password = Text("sasl.oauthbearer.client.credentials.client.secret") ?? options.Password,
            };
        return (Text("sasl.kerberos.service.name") ?? login?.Option("serviceName")) is { } service
            ? options with
            {
                KerberosService = service,
            }
            : options;
    }

    /// <summary>Returns the login module in <see cref="JaasConfig"/>; null if there is none.</summary>
    /// <exception cref="FormatException"><see cref="JaasConfig"/> is malformed.</exception>
    internal JaasEntry? ReadLogin()
    {
        if (JaasConfig is null)
            return null;
        try
        {
            return JaasText.ParseEntry(JaasConfig);
        }
        catch (FormatException e)
        {
            throw new KafkaPropertyException("sasl.jaas.config", e.Message);
        }
    }
}
