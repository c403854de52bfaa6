namespace Moldau.Operations.Connectors;

/// <summary>Writes into a connector's configuration what it has taken from its old worker, so that the new worker's settings do not count.</summary>
/// <remarks>The REST API does not tell a worker's properties, so the user has to.</remarks>
/// <param name="worker">The properties of the old worker, or null if they are not known.</param>
/// <param name="isMoldau">Whether that is Moldau's, which has default converters. Java's has them only for headers.</param>
internal sealed class WorkerDefaults(IReadOnlyDictionary<string, string>? worker, bool isMoldau)
{
    public const string HeaderConverter = "header.converter";

    private const string Json = "org.apache.kafka.connect.json.JsonConverter";
    private const string SimpleHeaders = "org.apache.kafka.connect.storage.SimpleHeaderConverter";

    // The settings of a worker's clients that decide which records a sink gets, and into which partition a source's records go.
    private static readonly (string Type, string Client, string Key)[] ClientKeys =
    [
        ("sink", "consumer", "isolation.level"),
        ("source", "producer", "partitioner.class"),
        ("source", "producer", "partitioner.ignore.keys"),
    ];

    public static IReadOnlyList<string> Converters { get; } = ["key.converter", "value.converter", HeaderConverter];

    /// <summary>Changes a configuration, and returns what it had to assume.</summary>
    /// <param name="type"><c>source</c> or <c>sink</c>.</param>
    /// <param name="chosen">The keys that the user sets for the new cluster, and that need no default.</param>
    /// <exception cref="UsageException">The connector relies on a converter that is not known.</exception>
    public IReadOnlyList<string> Pin(Dictionary<string, string> config, string type, IEnumerable<string> chosen)
    {
        string[] inherited = [.. Converters.Where(key => string.IsNullOrWhiteSpace(config.GetValueOrDefault(key))).Except(chosen)];
        string[] unknown = [.. inherited.Where(key => ClassOf(key) is null)];
        if (unknown.Length > 0)
        {
            throw new UsageException(
                $"the connector takes {string.Join(" and ", unknown)} from its worker, which the REST API does not tell. Name that worker's "
                    + $"properties file with --from-worker FILE, or give its settings as --from-worker-set {unknown[0]}=CLASS, each key of "
                    + $"the converter too, such as --from-worker-set {unknown[0]}.schemas.enable=false"
            );
        }
        foreach (string key in inherited)
            PinConverter(config, key);
        foreach ((_, string client, string key) in ClientKeys.Where(entry => entry.Type == type))
        {
            if (worker?.GetValueOrDefault($"{client}.{key}") is { } value)
                config.TryAdd($"{client}.override.{key}", value);
        }
        return worker is null && inherited.Contains(HeaderConverter)
            ? ["the old worker is taken to have Kafka's default for header.converter and for its clients. If not, use --from-worker"]
            : [];
    }

    private string? ClassOf(string key)
    {
        if (worker?.GetValueOrDefault(key)?.Trim() is { Length: > 0 } name)
            return name;
        if (key == HeaderConverter)
            return SimpleHeaders;
        return worker is not null && isMoldau ? Json : null;
    }

    // The connector's own keys for a converter had no effect while it did not name the class.
    private void PinConverter(Dictionary<string, string> config, string key)
    {
        foreach (string ineffective in config.Keys.Where(IsOfConverter).ToArray())
            config.Remove(ineffective);
        config[key] = ClassOf(key)!;
        foreach ((string name, string value) in worker?.Where(entry => IsOfConverter(entry.Key)) ?? [])
            config[name] = value;

        bool IsOfConverter(string name) => name.StartsWith(key + ".", StringComparison.Ordinal) && name != key + ".plugin.version";
    }
}
