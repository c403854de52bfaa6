using System.Globalization;
using Microsoft.Extensions.Configuration;
using Moldau.Client;
using Moldau.Protocol;

namespace Moldau.Streams.Hosting;

/// <summary>Applies the configuration of an application to the options of an instance.</summary>
internal static class StreamsConfiguration
{
    private const string Section = "Streams";
    private const string TopicConfigs = nameof(StreamsOptions.TopicConfigs);

    private static readonly Dictionary<string, Func<StreamsOptions, string, StreamsOptions>> Keys = new(StringComparer.OrdinalIgnoreCase)
    {
        ["StateDirectory"] = static (options, text) => options with { Storage = StateStorage.InDirectory(text) },
        ["Threads"] = static (options, text) => options with { Threads = Parse<int>(text) },
        ["Standbys"] = static (options, text) => options with { Standbys = Parse<int>(text) },
        ["MemoryBytes"] = static (options, text) => options with { MemoryBytes = Parse<long>(text) },
        ["Endpoint"] = static (options, text) => options with { Endpoint = text },
        ["Guarantee"] = static (options, text) => options with { Guarantee = Enum.Parse<ProcessingGuarantee>(text, ignoreCase: true) },
        ["CommitInterval"] = static (options, text) => options with { CommitInterval = ParseTime(text) },
        ["CombineUpdates"] = static (options, text) => options with { CombineUpdates = bool.Parse(text) },
        ["ReplicationFactor"] = static (options, text) => options with { ReplicationFactor = Parse<short>(text) },
        ["UnusedStateAge"] = static (options, text) => options with { UnusedStateAge = ParseTime(text) },
        ["StopTimeout"] = static (options, text) => options with { StopTimeout = ParseTime(text) },
        ["Skip"] = static (options, text) =>
            options with
            {
                Skip = [.. text.Split(',', StringSplitOptions.TrimEntries).Select(ParsePosition)],
            },
        [TopicConfigs] = static (_, _) => throw new FormatException("expected a section with a key for each config"),
    };

    /// <summary>
    /// Applies the properties of the client. Workers and producers of the application share them, so those that stream processing has to choose
    /// itself are left out and not refused.
    /// </summary>
    public static StreamsOptions Apply(KafkaProperties properties, StreamsOptions options) =>
        options with
        {
            Consumer = given =>
                properties.ApplyTo(given) with
                {
                    GroupId = given.GroupId,
                    GroupProtocol = given.GroupProtocol,
                    Assignors = given.Assignors,
                    IsolationLevel = given.IsolationLevel,
                    AutoCommit = given.AutoCommit,
                },
            Producer = given =>
                properties.ApplyTo(given) with
                {
                    TransactionalId = given.TransactionalId,
                    Acks = given.Acks,
                    Idempotence = given.Idempotence,
                    Partitioner = given.Partitioner,
                },
        };

    /// <summary>Applies the keys for all topologies, and then those for one.</summary>
    /// <exception cref="FormatException">A key is unknown, or its value is invalid.</exception>
    public static StreamsOptions Apply(IConfiguration configuration, string applicationId, StreamsOptions options)
    {
        IConfigurationSection all = configuration.GetSection(Section);
        foreach (IConfigurationSection key in all.GetChildren().Concat(all.GetSection(applicationId).GetChildren()))
        {
            if (key.Key.Equals(TopicConfigs, StringComparison.OrdinalIgnoreCase))
                options = options with
                {
                    TopicConfigs = key.GetChildren()
                        .Select(static each => KeyValuePair.Create(each.Key, each.Value ?? ""))
                        .UnionBy(options.TopicConfigs, static each => each.Key)
                        .ToDictionary(),
                };
            if (key.Value is not { Length: > 0 } text)
                continue;
            if (!Keys.TryGetValue(key.Key, out Func<StreamsOptions, string, StreamsOptions>? apply))
                throw new FormatException($"the configuration has the unknown key {key.Path}; known are {string.Join(", ", Keys.Keys)}");
            try
            {
                options = apply(options, text);
            }
            catch (Exception e) when (e is FormatException or OverflowException or ArgumentException)
            {
                throw new FormatException($"the configuration has an invalid value for {key.Path}, '{text}': {e.Message}", e);
            }
        }

        return options;
    }

    private static RecordPosition ParsePosition(string text) =>
        text.Split('@') is [var partition, var offset] && partition.LastIndexOf('-') is > 0 and int dash
            ? new RecordPosition(new TopicPartition(partition[..dash], Parse<int>(partition[(dash + 1)..])), Parse<long>(offset))
            : throw new FormatException("expected records such as orders-0@42, separated by commas");

    private static T Parse<T>(string text)
        where T : IParsable<T> => T.Parse(text, CultureInfo.InvariantCulture);

    // TimeSpan reads a bare number as days, where Kafka's users mean milliseconds.
    private static TimeSpan ParseTime(string text) =>
        text.Contains(':', StringComparison.Ordinal)
            ? Parse<TimeSpan>(text)
            : throw new FormatException("expected a time such as 00:00:00.500");
}
