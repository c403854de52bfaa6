using System.Text.RegularExpressions;
using Moldau.Metadata;
using Moldau.Protocol;

namespace Moldau.KafkaTools;

/// <summary>Identifies what <c>kafka-configs</c> acts on.</summary>
/// <param name="Type">The value of <c>--entity-type</c>.</param>
/// <param name="Name">The name, which is empty for the default entity, or null for all entities of the type.</param>
internal sealed record ConfigEntity(string Type, string? Name)
{
    public string Noun => Type[..^1];

    public bool HasQuotas => Type is "users" or "clients" or "ips";
}

/// <summary>Implements <c>kafka-configs</c>.</summary>
internal static class ConfigsTool
{
    private static readonly (string Option, string Type)[] Named =

        [
            ("topic", "topics"),
            ("client", "clients"),
            ("user", "users"),
            ("broker", "brokers"),
            ("broker-logger", "broker-loggers"),
            ("ip", "ips"),
            ("client-metrics", "client-metrics"),
            ("group", "groups"),
        ],
        Defaults = [("client-defaults", "clients"), ("user-defaults", "users"), ("broker-defaults", "brokers"), ("ip-defaults", "ips")];

    private static string TypeNames => string.Join(", ", Named.Select(static each => each.Type));

    public static KafkaTool Create() =>
        new(
            "Describe and change configs, quotas and SCRAM credentials.",
            RunAsync,
            [
                ToolCluster.Server,
                ToolCluster.Controller,
                ToolCluster.Config,
                new("describe", "Print the dynamic configs."),
                new("all", "Print static and default values too."),
                new("alter", "Change configs."),
                new("add-config KEY=VALUE,...", "The configs to set. Put brackets around a value with commas."),
                new("add-config-file FILE", "A properties file of configs to set."),
                new("delete-config KEY,...", "The configs to remove."),
                new("entity-type TYPE", $"One of {TypeNames}."),
                new("entity-name NAME", "The name or id of the entity."),
                new("entity-default", "The default for all entities of the type."),
                .. Named.Select(static each => new ToolOption(
                    $"{each.Option} NAME",
                    $"Short for --entity-type {each.Type} --entity-name NAME."
                )),
                .. Defaults.Select(static each => new ToolOption(each.Option, $"Short for --entity-type {each.Type} --entity-default.")),
                new("force", "Accepted for scripts of Kafka 3; this tool never asks for confirmation."),
            ]
        );

    private static async Task<int> RunAsync(ToolLine line)
    {
        bool alters = line.OneOf("describe", "alter") == "alter";
        line.Excludes("describe", "add-config", "add-config-file", "delete-config");
        line.Excludes("add-config", "add-config-file");
        line.Needs("alter", "add-config", "add-config-file", "delete-config");
        ConfigEntity[] entities = ReadEntities(line);
        foreach (ConfigEntity entity in entities)
            Check(entity, alters);
        List<(string Key, string? Value)> changes = ReadChanges(line);
        await using var cluster = new ToolCluster(line);
        await cluster.ConnectAsync(alters ? "incrementalAlterConfigs" : "describeConfigs");
        ConfigEntity first = entities[0];
        if (!alters)
        {
            await (
                first.HasQuotas
                    ? new QuotaConfigs(cluster, entities).DescribeAsync()
                    : new ResourceConfigs(cluster, first).DescribeAsync(line.Has("all"))
            );
            return ExitCode.Success;
        }

        await (
            first.HasQuotas
                ? new QuotaConfigs(cluster, entities).AlterAsync(changes)
                : new ResourceConfigs(cluster, first).AlterAsync(changes)
        );
        Console.WriteLine(
            first.Name is ""
                ? $"Completed updating default config for {first.Type} in the cluster."
                : $"Completed updating config for {first.Noun} {first.Name}."
        );
        return ExitCode.Success;
    }

    private static ConfigEntity[] ReadEntities(ToolLine line)
    {
        List<ConfigEntity> entities = [];
        foreach ((string option, string type) in Named.Concat(Defaults).Where(each => line.Has(each.Option)))
        {
            line.Excludes(option, "entity-type", "entity-name", "entity-default");
            entities.Add(new(type, line.Text(option) ?? ""));
        }

        string[] names =
        [
            .. line.Given.Where(static each => each.Name is "entity-name" or "entity-default").Select(static each => each.Value ?? ""),
        ];
        entities.AddRange(line.All("entity-type").Select((type, index) => new ConfigEntity(type, names.ElementAtOrDefault(index))));
        if (entities.Count == 0)
            throw new ToolUsageException("At least one entity type must be specified");
        if (names.Length > entities.Count)
            throw new ToolUsageException("More entity names specified than entity types");
        return entities is [_] or [{ Type: "users" }, { Type: "clients" }] or [{ Type: "clients" }, { Type: "users" }]
            ? [.. entities]
            : throw new ToolUsageException("Only 'users' and 'clients' entity types may be specified together");
    }

    private static void Check(ConfigEntity entity, bool alters)
    {
        if (!Array.Exists(Named, each => each.Type == entity.Type))
            throw new ToolUsageException($"Invalid entity type {entity.Type}, the entity type must be one of {TypeNames}");
        if (entity.Name is null && (alters || entity.Type == "broker-loggers"))
            throw new ToolUsageException($"An entity name must be specified for {entity.Type}");
        if (entity.Name is "" && !Array.Exists(Defaults, each => each.Type == entity.Type))
            throw new ToolUsageException($"There is no default entity for {entity.Type}: use --entity-name");
        if (entity is { Type: "brokers" or "broker-loggers", Name: [_, ..] id })
            ToolLine.ParseNumber<int>(id, "the name of a broker");
        if (entity is { Type: "topics", Name: { } topic } && TopicNames.Reject(topic) is { } reason)
            throw JavaException.Of(ErrorCode.InvalidTopicException, reason);
    }

    /// <summary>Returns the deletions, whose value is null, and then the new values.</summary>
    private static List<(string Key, string? Value)> ReadChanges(ToolLine line)
    {
        const string OutsideBrackets = @"(?![^\[]*\])";
        Dictionary<string, string> added = ToolProperties.Read(line, "add-config-file");
        foreach (string pair in line.Text("add-config") is { } list ? JavaText.TrimSplit(Regex.Split(list, $",{OutsideBrackets}")) : [])
        {
            if (Regex.Split(pair, $"={OutsideBrackets}") is not [var key, var value])
                throw new ToolUsageException(
                    "Invalid entity config: all configs to be added must be in the format \"key=val\" or \"key=[val1,val2]\""
                );
            added[key.Trim()] = string.Concat(value.Split('[', ']')).Trim();
        }

        IEnumerable<string> deleted = line.All("delete-config")
            .SelectMany(static keys => keys.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries));
        return [.. deleted.Select(static key => (key, (string?)null)), .. added.Select(static each => (each.Key, (string?)each.Value))];
    }
}
