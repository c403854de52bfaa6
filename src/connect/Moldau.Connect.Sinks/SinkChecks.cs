namespace Moldau.Connect.Sinks;

/// <summary>What the sinks share when they validate a configuration.</summary>
internal static class SinkChecks
{
    public const string Retries = "The worker retries a task for as long as its destination fails.";

    /// <summary>Declares the keys of Confluent's licence, which configurations of its connectors often have.</summary>
    public static ConfigDef WithLicenceKeys(this ConfigDef keys) =>
        keys.Ignore(
            "These connectors need no licence.",
            "confluent.license",
            "confluent.topic",
            "confluent.topic.bootstrap.servers",
            "confluent.topic.replication.factor"
        );

    /// <summary>Returns the problems that a function finds, or the one that it throws.</summary>
    public static ValueTask<IReadOnlyList<ConfigProblem>> Collect(Func<IEnumerable<ConfigProblem>> check)
    {
        try
        {
            return new([.. check()]);
        }
        catch (ConfigException invalid)
        {
            return new([new(invalid.Key, invalid.Problem)]);
        }
    }

    /// <summary>Refuses a configuration whose values are plain JSON, for a destination that takes its columns from their schema.</summary>
    public static void RequireSchemas(ConnectConfig config, string destination)
    {
        const string Key = "value.converter.schemas.enable";
        bool isJson = config.Originals.GetValueOrDefault("value.converter")?.Contains("Json", StringComparison.Ordinal) ?? true;
        if (isJson && "false".Equals(config.Originals.GetValueOrDefault(Key)?.Trim(), StringComparison.OrdinalIgnoreCase))
            throw new ConfigException(
                Key,
                $"{destination} takes its columns from the schema of a record, and plain JSON has none. Use JSON with schemas, or Avro"
            );
    }

    public static IEnumerable<ConfigProblem> WithoutEffect(ConnectConfig config, string reason, params string[] keys) =>
        keys.Where(config.IsSet).Select(key => new ConfigProblem(key, $"this key has no effect {reason}", IsWarning: true));
}
