namespace Moldau.Connect.Sinks.Elasticsearch;

/// <summary>Holds the settings with which the sink connects to Elasticsearch.</summary>
internal sealed class ConnectionSettings(ConnectConfig config)
{
    public const string TruststoreKey = "elastic.https.ssl.truststore.location";

    /// <summary>Gets the addresses of the nodes, without a slash at the end.</summary>
    public IReadOnlyList<string> Nodes { get; } = [.. config.GetList("connection.url").Select(static url => url.TrimEnd('/'))];

    public string? User { get; } = config.GetStringOrNull("connection.username");

    public string? Password { get; } = config.GetStringOrNull("connection.password");

    public bool RequiresTls { get; } = config.GetString("elastic.security.protocol") == "SSL";

    public string? Truststore { get; } = config.GetStringOrNull(TruststoreKey);

    public bool Compresses { get; } = config.GetBoolean("connection.compression");

    public TimeSpan ConnectTimeout { get; } = TimeSpan.FromMilliseconds(config.GetInt("connection.timeout.ms"));

    public TimeSpan RequestTimeout { get; } = TimeSpan.FromMilliseconds(config.GetInt("read.timeout.ms"));

    /// <exception cref="ConfigException">The keys contradict each other.</exception>
    public void Check()
    {
        if (RequiresTls && Nodes.Any(static url => new Uri(url).Scheme != "https"))
            throw new ConfigException("connection.url", "elastic.security.protocol=SSL needs addresses with https");
    }
}
