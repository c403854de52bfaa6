using Moldau.Client.Security;
using Moldau.Client.Waiting;

namespace Moldau.Client.Schemas;

/// <summary>Represents the configuration of a <see cref="SchemaRegistryClient"/>, and of its serializers.</summary>
public sealed record SchemaRegistryOptions
{
    /// <summary>Gets the addresses of the registry (<c>schema.registry.url</c>). If one does not answer, the next one is asked.</summary>
    public required IReadOnlyList<Uri> Addresses { get; init; }

    /// <summary>Gets the name for a login with a password (<c>basic.auth.user.info</c>).</summary>
    public string? User { get; init; }

    /// <summary>Gets the password.</summary>
    public string? Password { get; init; }

    /// <summary>Gets a function that returns the <see cref="Password"/>, for one that is rotated. Called for each request.</summary>
    public Func<CancellationToken, Task<string>>? PasswordProvider { get; init; }

    /// <summary>Gets a function that returns the token for a login with one (<c>bearer.auth.token</c>). Called for each request.</summary>
    public Func<CancellationToken, ValueTask<string>>? Token { get; init; }

    /// <summary>Gets the time limit of a request to one address (<c>http.read.timeout.ms</c>).</summary>
    /// <exception cref="ArgumentOutOfRangeException">The time span is negative or zero.</exception>
    public TimeSpan RequestTimeout
    {
        get;
        init => field = TimeLimit.Positive(value);
    } = TimeSpan.FromSeconds(30);

    /// <summary>Gets how often all addresses are asked again if none of them answers (<c>max.retries</c>).</summary>
    public int Retries { get; init; } = 3;

    /// <summary>Gets the pause before the first retry. It doubles with each one (<c>retries.wait.ms</c>).</summary>
    /// <exception cref="ArgumentOutOfRangeException">The time span is negative.</exception>
    public TimeSpan RetryPause
    {
        get;
        init => field = TimeLimit.Of(value);
    } = TimeSpan.FromMilliseconds(500);

    /// <summary>Gets whether serializers register schemas (<c>auto.register.schemas</c>). Otherwise the subject must have them.</summary>
    public bool AutoRegister { get; init; } = true;

    /// <summary>
    /// Gets whether serializers write with the latest version of the subject (<c>use.latest.version</c>), which must be compatible. They register
    /// nothing then.
    /// </summary>
    public bool UseLatestVersion { get; init; }

    /// <summary>Gets whether schemas are registered in their normal form (<c>normalize.schemas</c>).</summary>
    public bool Normalize { get; init; }

    /// <summary>Gets the subjects under which schemas are registered.</summary>
    public SubjectNaming Naming { get; init; }

    /// <summary>
    /// Gets the names of the rules of data contracts without which records may be written and read (<c>moldau.waived.rules</c>). The serializers
    /// execute no rules, and refuse a schema with any other enabled one with a <see cref="DataContractException"/>. Default: none.
    /// </summary>
    public IReadOnlyCollection<string> WaivedRules { get; init; } = [];

    /// <summary>
    /// Gets the certificates for addresses with <c>https</c> (<c>schema.registry.ssl.…</c>). Default: the CAs of the system are trusted.
    /// </summary>
    public TlsOptions? Tls { get; init; }

    /// <summary>Gets a handler for requests, for example one with a proxy. It brings its own certificates instead of <see cref="Tls"/>.</summary>
    public HttpMessageHandler? Handler { get; init; }

    /// <summary>Gets what errors name instead of the request, if <see cref="Handler"/> answers without a server.</summary>
    internal string? Origin { get; init; }

    /// <summary>Gets the clock for pauses; null for the system's clock.</summary>
    public TimeProvider? Time { get; init; }

    /// <summary>Returns the addresses. Passwords and tokens are secrets.</summary>
    public override string ToString() => string.Join(',', Addresses.Select(static address => $"{address.Scheme}://{address.Authority}"));

    /// <summary>Returns options for a comma-separated list of addresses, such as <c>http://localhost:8081</c>.</summary>
    /// <exception cref="FormatException">An address is invalid.</exception>
    public static SchemaRegistryOptions For(string addresses) =>
        new()
        {
            Addresses =
            [
                .. addresses
                    .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
                    .Select(static address =>
                        Uri.TryCreate(address, UriKind.Absolute, out Uri? uri) && uri.Scheme is "http" or "https"
                            ? uri
                            : throw new FormatException($"'{address}' is no address of a schema registry, such as http://localhost:8081")
                    ),
            ],
        };

    /// <summary>Returns the options that properties with Confluent's names describe, such as <c>schema.registry.url</c>.</summary>
    /// <exception cref="FormatException">The address is missing, or a property has an invalid value.</exception>
    public static SchemaRegistryOptions From(KafkaProperties properties)
    {
        SchemaRegistryOptions options = For(
            properties["schema.registry.url"]
                ?? throw new FormatException(
                    "the schema registry has no address: set schema.registry.url, with a host in the section Kafka of its configuration"
                )
        );
        // The login is that of basic.auth.user.info, or else that in the address.
        properties.GetChoice("basic.auth.credentials.source", ("USER_INFO", true), ("URL", true));
        string[]? login = properties["basic.auth.user.info"]?.Split(':', 2);
        return options with
        {
            User = login?[0],
            Password = login is [_] ? throw new FormatException("basic.auth.user.info: expected user:password") : login?[1],
            Token = properties["bearer.auth.token"] is { } token ? _ => ValueTask.FromResult(token) : null,
            Tls = TlsOf(properties),
            AutoRegister = properties.GetFlag("auto.register.schemas") ?? options.AutoRegister,
            UseLatestVersion = properties.GetFlag("use.latest.version") ?? options.UseLatestVersion,
            Normalize = properties.GetFlag("normalize.schemas") ?? options.Normalize,
            Naming = NamingOf(properties["value.subject.name.strategy"]) ?? options.Naming,
            WaivedRules = properties["moldau.waived.rules"]
                ?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? [],
            Retries = properties.GetInt("max.retries") ?? options.Retries,
            RetryPause = properties.GetTime("retries.wait.ms") ?? options.RetryPause,
            RequestTimeout = properties.GetTime("http.read.timeout.ms", minimum: 1) ?? options.RequestTimeout,
        };
    }

    private static TlsOptions? TlsOf(KafkaProperties properties)
    {
        try
        {
            return properties.ToRegistryTls();
        }
        catch (FormatException invalid)
        {
            throw new FormatException(KafkaProperties.RegistryPrefix + invalid.Message, invalid);
        }
    }

    // Java's serializers take the names of their classes.
    private static SubjectNaming? NamingOf(string? strategy) =>
        strategy?[(strategy.LastIndexOf('.') + 1)..].ToUpperInvariant() switch
        {
            null => null,
            "TOPIC" or "TOPICNAMESTRATEGY" => SubjectNaming.Topic,
            "RECORD" or "RECORDNAMESTRATEGY" => SubjectNaming.Record,
            "TOPICRECORD" or "TOPICRECORDNAMESTRATEGY" => SubjectNaming.TopicRecord,
            _ => throw new KafkaPropertyException("value.subject.name.strategy", strategy, "expected Topic, Record or TopicRecord"),
        };
}
