using System.Collections;
using Moldau.Connect.Configuration;

namespace Moldau.Connect.Hosting.Configuration;

/// <summary>Reads the properties of a worker from a file, and from the variables of Confluent's and Debezium's images.</summary>
internal static class WorkerProperties
{
    private const string Prefix = "CONNECT_";

    private static readonly (string Variable, string Key)[] Debezium =
    [
        ("BOOTSTRAP_SERVERS", "bootstrap.servers"),
        ("GROUP_ID", "group.id"),
        ("CONFIG_STORAGE_TOPIC", "config.storage.topic"),
        ("OFFSET_STORAGE_TOPIC", "offset.storage.topic"),
        ("STATUS_STORAGE_TOPIC", "status.storage.topic"),
        ("KEY_CONVERTER", "key.converter"),
        ("VALUE_CONVERTER", "value.converter"),
        ("HOST_NAME", "rest.advertised.host.name"),
        ("ADVERTISED_HOST_NAME", "rest.advertised.host.name"),
        ("ADVERTISED_PORT", "rest.advertised.port"),
        ("REST_HOST_NAME", "rest.host.name"),
        ("REST_PORT", "rest.port"),
        ("OFFSET_FLUSH_INTERVAL_MS", "offset.flush.interval.ms"),
        ("OFFSET_FLUSH_TIMEOUT_MS", "offset.flush.timeout.ms"),
        ("SHUTDOWN_TIMEOUT", "task.shutdown.graceful.timeout.ms"),
    ];

    /// <summary>Returns the properties of a file, if there is one, with the variables of this process above them.</summary>
    /// <exception cref="ConfigException">The file cannot be read.</exception>
    public static Dictionary<string, string> Read(string? path)
    {
        try
        {
            return Merge(path is null ? null : File.ReadAllText(path), Variables());
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException or ArgumentException)
        {
            throw new ConfigException(path!, $"the worker's properties cannot be read: {e.Message}");
        }
    }

    /// <summary>Returns the properties in a text, with variables above them.</summary>
    public static Dictionary<string, string> Merge(string? text, Properties variables)
    {
        // Debezium's variables have no prefix, and so may be meant for another program if there is a file.
        Dictionary<string, string> merged = text is null ? OfDebezium(variables) : new(Moldau.Configuration.PropertiesText.Parse(text));
        foreach ((string name, string value) in variables)
        {
            if (name.StartsWith(Prefix, StringComparison.Ordinal) && !IsForOthers(name[Prefix.Length..], value))
                merged[KeyOf(name[Prefix.Length..])] = value;
        }

        // The port of a container is reached from outside it, by the name of its service, which the container is not told.
        if (variables.GetValueOrDefault("MOLDAU_DROP_IN") == "true")
        {
            merged.TryAdd("rest.host.name", "0.0.0.0");
            merged.TryAdd("moldau.rest.host.names", Web.ForeignRequests.AnyLabel);
        }

        return merged;
    }

    /// <summary>Returns the variables of this process.</summary>
    public static Properties Variables() =>
        Environment
            .GetEnvironmentVariables()
            .Cast<DictionaryEntry>()
            .ToDictionary(static each => (string)each.Key, static each => (string?)each.Value ?? "");

    private static Dictionary<string, string> OfDebezium(Properties variables)
    {
        Dictionary<string, string> found = [];
        foreach ((string variable, string key) in Debezium)
        {
            if (variables.GetValueOrDefault(variable) is { Length: > 0 } value && !IsForOthers(variable, value))
                found[key] = value;
        }

        // The default of that image.
        if (found.ContainsKey("config.storage.topic"))
            found.TryAdd("group.id", "1");
        return found;
    }

    // Those of the JVM's log, and those that Kubernetes adds for a service named "connect".
    private static bool IsForOthers(string name, string value) =>
        Array.Exists(["LOG4J", "SERVICE_", "PORT_"], start => name.StartsWith(start, StringComparison.Ordinal))
        || value.StartsWith("tcp://", StringComparison.Ordinal);

    private static string KeyOf(string name) =>
        name.ToLowerInvariant()
            .Replace('_', '.')
            .Replace("...", "-", StringComparison.Ordinal)
            .Replace("..", "_", StringComparison.Ordinal);
}
