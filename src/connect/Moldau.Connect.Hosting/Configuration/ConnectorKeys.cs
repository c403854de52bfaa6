using Moldau.Connect.Configuration;
using Moldau.Connect.Java;
using Moldau.Connect.Transforms;
using static Moldau.Connect.Configuration.ConfigDef;

namespace Moldau.Connect.Hosting.Configuration;

/// <summary>Declares the keys that the worker reads from the configuration of a connector.</summary>
internal static class ConnectorKeys
{
    private const string Creation = TopicGroups.Prefix;

    /// <summary>Returns all keys of a connector, with those of the converters, transformations and groups that a configuration names.</summary>
    public static ConfigDef For(ConnectPlugins plugins, Plugin connector, Properties config)
    {
        ConfigDef keys = Common().Include(TransformationChain.Keys(plugins, config));
        WorkerKeys.AddConverters(keys, plugins, config, [null, null, null]);
        if (connector.Kind == PluginKind.Source)
            AddSource(keys, config);
        else
            AddSink(keys);
        return keys.Include(connector.Config);
    }

    /// <summary>Returns the keys of the connector's clients. The REST API lists only those that are set.</summary>
    public static ConfigDef AddOverrides(ConfigDef keys) =>
        ClientSettings.Kinds.Aggregate(keys, static (all, kind) => all.Include(WorkerKeys.Client, $"{kind}.override."));

    private static ConfigDef Common() =>
        new ConfigDef()
            .Require("name", ConfigType.String, "The name of the connector.", CheckName)
            .Require("connector.class", ConfigType.String, "The class of the connector, with or without its package.")
            .Define("tasks.max", ConfigType.Int, "1", "The maximum number of tasks.", Between(1, Limits.Tasks))
            .Define("tasks.max.enforce", ConfigType.Boolean, "true", "Whether a connector that wants more tasks fails.")
            .Choose("errors.tolerance", "none", ["none", "all"], "Whether a bad record fails the task, or is skipped.")
            .Define("errors.log.enable", ConfigType.Boolean, "false", "Whether each skipped record is logged with its cause.")
            .Define("errors.log.include.messages", ConfigType.Boolean, "false", "Whether that line says which record it is.")
            .Define("errors.retry.delay.max.ms", ConfigType.Int, "10000", "The longest pause between retries.", Between(1))
            .Ignore("A failure that may pass is retried without a limit, and skips no record.", "errors.retry.timeout")
            .Ignore("Config providers are asked at each start of a task.", "config.action.reload")
            .Ignore("A worker has one version of each plug-in.", "connector.plugin.version");

    private static void AddSource(ConfigDef keys, Properties config)
    {
        keys.Choose(
                "exactly.once.support",
                "requested",
                ["requested", "required"],
                "Whether the connector is refused without exactly-once."
            )
            .Choose("transaction.boundary", "poll", ["poll", "interval", "connector"], "What ends a transaction, with exactly-once.")
            .Define(
                "transaction.boundary.interval.ms",
                ConfigType.Int,
                null,
                "The interval. Default: offset.flush.interval.ms.",
                Between(0)
            )
            .Define("offsets.storage.topic", ConfigType.String, null, "A topic for the offsets of this connector alone.")
            .Define(Creation + "groups", ConfigType.List, "", "The aliases of groups of topics with their own settings.", CheckGroups)
            .Ignore("It is a key of the worker.", Creation + "enable")
            .Ignore(
                "Only sinks have a dead letter topic.",
                "errors.deadletterqueue.topic.name",
                "errors.deadletterqueue.topic.replication.factor",
                "errors.deadletterqueue.context.headers.enable"
            );
        string[] groups = config
            .GetValueOrDefault(Creation + "groups", "")
            .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        foreach (string prefix in groups.Prepend("default").Select(static group => $"{Creation}{group}."))
        {
            keys.Define(prefix + "include", ConfigType.List, "", "Patterns of the topics in the group.", JavaRegex.Check)
                .Define(prefix + "exclude", ConfigType.List, "", "Patterns of topics that are not.", JavaRegex.Check)
                .Define(prefix + "partitions", ConfigType.Int, null, "The partitions of a new topic.", WorkerKeys.PositiveOrDefault)
                .Define(prefix + "replication.factor", ConfigType.Int, null, "Its replication factor.", WorkerKeys.PositiveOrDefault)
                .Open(prefix);
        }
    }

    private static void AddSink(ConfigDef keys) =>
        keys.Define("topics", ConfigType.List, "", "The topics to read.")
            .Define("topics.regex", ConfigType.String, "", "A pattern of the topics to read, instead of a list.", JavaRegex.Check)
            .Define("errors.deadletterqueue.topic.name", ConfigType.String, "", "The topic for skipped records.")
            .Define(
                "errors.deadletterqueue.topic.replication.factor",
                ConfigType.Int,
                null,
                "Its replication factor.",
                WorkerKeys.PositiveOrDefault
            )
            .Define(
                "errors.deadletterqueue.context.headers.enable",
                ConfigType.Boolean,
                "false",
                "Whether headers say why a record is there."
            );

    private static string? CheckName(object name) =>
        (string)name is var text && text.Length <= Limits.NameLength && !text.Any(char.IsControl)
            ? null
            : $"must have at most {Limits.NameLength} characters, and no control characters";

    private static string? CheckGroups(object aliases) =>
        (IReadOnlyList<string>)aliases is var list && list.Distinct().Count() < list.Count ? "an alias is listed twice" : null;
}
