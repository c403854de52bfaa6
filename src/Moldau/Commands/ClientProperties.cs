using Moldau.Client;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Sharing;
using Moldau.Commands.Connectors;
using Moldau.Configuration;
using Moldau.Operations;
using Moldau.Output;
using Moldau.Registries;

namespace Moldau.Commands;

/// <summary>
/// Represents the client properties of a command, with Kafka's names. One set may hold keys for clients, producers and consumers. Options of
/// the command override them.
/// </summary>
internal sealed class ClientProperties
{
    /// <summary>Keys for applications. In a file that an application shares with the commands they are ignored.</summary>
    private static readonly string[] Ignored =
    [
        "transactional.id",
        "compression.gzip.level",
        "compression.lz4.level",
        "compression.zstd.level",
        "allow.auto.create.topics",
        "enable.auto.commit",
        "auto.commit.interval.ms",
        "max.poll.records",
        "partition.assignment.strategy",
    ];

    private readonly KafkaProperties values;

    /// <exception cref="ConfigException">A property for security has an invalid value.</exception>
    public ClientProperties(IEnumerable<KeyValuePair<string, string>> pairs)
    {
        values = KafkaProperties.Exact(pairs);
        try
        {
            values.ToSecurity();
        }
        catch (FormatException e)
        {
            throw ConfigException.Malformed(e.Message);
        }
    }

    /// <summary>Reads a properties file. Returns no properties if the path is null.</summary>
    /// <exception cref="UsageException">The file does not exist.</exception>
    /// <exception cref="ConfigException">The file is malformed or requires an unsupported security protocol.</exception>
    public static ClientProperties Load(string? path) => new(ReadFile(path));

    /// <summary>
    /// Returns the properties in a file as for Kafka's own tools, without those that have no effect, which are reported. Returns none if the
    /// path is null.
    /// </summary>
    /// <param name="path">The path.</param>
    /// <param name="option">The option that names the file, for error messages.</param>
    /// <exception cref="UsageException">The file does not exist.</exception>
    /// <exception cref="ConfigException">The file is malformed.</exception>
    public static Dictionary<string, string> ReadFile(string? path, string option = "--command-config")
    {
        if (path is null)
            return [];
        try
        {
            IReadOnlyList<KeyValuePair<string, string>> pairs = PropertiesText.Parse(File.ReadAllText(path));
            string[] unused =
            [
                .. KafkaProperties
                    .Exact(pairs)
                    .UnknownNames.Except([.. RegistryProperties.Names, .. ConnectAddress.Names])
                    .Union(pairs.Select(static pair => pair.Key).Intersect(Ignored)),
            ];
            if (unused.Length > 0)
                Terminal.Warning($"{path}: ignored keys: {string.Join(", ", unused.Order(StringComparer.Ordinal))}");
            return pairs.ExceptBy(unused, static pair => pair.Key).ToDictionary(StringComparer.Ordinal);
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new UsageException($"{option} {path}: no such file");
        }
        catch (FormatException e)
        {
            throw ConfigException.Malformed($"{path}: {e.Message}");
        }
    }

    /// <summary>Returns a property's value; null if the property is missing or empty.</summary>
    public string? GetText(string key) => values[key];

    public ClientOptions ApplyTo(ClientOptions options) => Apply(values.ApplyTo, options);

    public ProducerOptions ApplyTo(ProducerOptions options) => Apply(values.ApplyTo, options);

    public ConsumerOptions ApplyTo(ConsumerOptions options) => Apply(values.ApplyTo, options);

    public ShareConsumerOptions ApplyTo(ShareConsumerOptions options) => Apply(values.ApplyTo, options);

    private static T Apply<T>(Func<T, T> apply, T options)
    {
        try
        {
            return apply(options);
        }
        catch (KafkaPropertyException e)
        {
            throw new ConfigException(e.Name, e.Value, e.Reason);
        }
    }
}
