using Moldau.Connect.Configuration;

namespace Moldau.Connect.Transforms;

/// <summary>Represents the transformations of one task, with their predicates, as <c>transforms</c> and <c>predicates</c> configure them.</summary>
public sealed class TransformationChain
{
    private static readonly ConfigDef Lists = new ConfigDef()
        .Define("transforms", ConfigType.List, "", "The aliases of the transformations, in the order in which they are applied.", Distinct)
        .Define("predicates", ConfigType.List, "", "The aliases of the predicates that transformations refer to.", Distinct);

    private static readonly ConfigDef Condition = new ConfigDef()
        .Define("predicate", ConfigType.String, null, "The alias of the predicate that decides whether the transformation is applied.")
        .Define("negate", ConfigType.Boolean, "false", "Whether the transformation is applied to the records that the predicate rejects.");

    private readonly Stage[] stages;

    private TransformationChain(Stage[] stages) => this.stages = stages;

    /// <summary>Gets the class of the transformation that was applied last, which after an exception is the one that has failed.</summary>
    public string? CurrentClass { get; private set; }

    /// <summary>Returns the keys of the transformations and predicates that a connector's configuration lists, with their prefixes.</summary>
    public static ConfigDef Keys(ConnectPlugins plugins, IReadOnlyDictionary<string, string> config)
    {
        ConfigDef keys = new ConfigDef().Include(Lists);
        foreach (
            (string list, PluginKind kind) in new[] { ("transforms", PluginKind.Transformation), ("predicates", PluginKind.Predicate) }
        )
        {
            foreach (string alias in Aliases(config, list).Distinct())
            {
                string prefix = $"{list}.{alias}.";
                keys.Require(prefix + "type", ConfigType.Class, $"The class of '{alias}'.", name => plugins.WhyMissing(kind, (string)name));
                if (kind == PluginKind.Transformation)
                    keys.Include(Condition, prefix);
                if (config.GetValueOrDefault(prefix + "type") is { } type && plugins.Find(kind, type) is { } plugin)
                    keys.Include(plugin.Config, prefix);
            }
        }
        return keys;
    }

    /// <summary>Creates the chain that a connector's configuration describes. Call it when validating too: some faults only show here.</summary>
    /// <exception cref="ConfigException">The configuration is invalid. The exception has the full name of the key.</exception>
    public static TransformationChain Create(ConnectPlugins plugins, IReadOnlyDictionary<string, string> config)
    {
        ConnectConfig parsed = Keys(plugins, config).Parse(config);
        Dictionary<string, Predicate<ConnectRecord>> predicates = parsed
            .GetList("predicates")
            .ToDictionary(alias => alias, alias => Build(config, $"predicates.{alias}.", plugins.CreatePredicate));
        return new([.. parsed.GetList("transforms").Select(alias => CreateStage($"transforms.{alias}."))]);

        Stage CreateStage(string prefix)
        {
            string? name = parsed.GetStringOrNull(prefix + "predicate");
            bool isNegated = parsed.GetBoolean(prefix + "negate");
            if (string.IsNullOrEmpty(name) && parsed.IsSet(prefix + "negate"))
                throw new ConfigException(prefix + "negate", $"needs {prefix}predicate");
            if (!string.IsNullOrEmpty(name) && !predicates.ContainsKey(name))
                throw new ConfigException(prefix + "predicate", $"'{name}' is not among the aliases in predicates");
            string type = plugins.Find(PluginKind.Transformation, parsed.GetString(prefix + "type"))!.ClassName;
            return new(type, Build(config, prefix, plugins.CreateTransformation), predicates.GetValueOrDefault(name ?? ""), isNegated);
        }
    }

    /// <summary>Applies the transformations in order.</summary>
    /// <returns>The transformed record, or null if it was dropped.</returns>
    /// <exception cref="DataException">The record cannot be transformed.</exception>
    public TRecord? Apply<TRecord>(TRecord record)
        where TRecord : ConnectRecord
    {
        ConnectRecord? current = record;
        for (int i = 0; current is not null && i < stages.Length; i++)
        {
            Stage stage = stages[i];
            CurrentClass = stage.ClassName;
            if (stage.Predicate is null || stage.Predicate(current) != stage.IsNegated)
                current = stage.Apply(current);
        }
        return (TRecord?)current;
    }

    /// <summary>Applies the transformations to a record with a value, and returns why that value does not come out of them, or null.</summary>
    /// <param name="record">The record.</param>
    /// <param name="result">The record after the transformations, or null.</param>
    public string? WhyLost(ConnectRecord record, out ConnectRecord? result)
    {
        try
        {
            result = Apply(record);
            return result?.Value is null ? "the connector's transformations drop it" : null;
        }
        catch (DataException fault)
        {
            result = null;
            return $"the transformation {CurrentClass} fails at it: {fault.Message}";
        }
    }

    private static T Build<T>(
        IReadOnlyDictionary<string, string> config,
        string prefix,
        Func<string, IReadOnlyDictionary<string, string>, T> create
    )
    {
        try
        {
            return create(config[prefix + "type"], ConnectConfig.WithPrefix(config, prefix));
        }
        catch (ConfigException invalid)
        {
            throw new ConfigException(prefix + invalid.Key, invalid.Problem);
        }
    }

    private static string[] Aliases(IReadOnlyDictionary<string, string> config, string key) =>
        ConfigKey.SplitList(config.GetValueOrDefault(key) ?? "");

    private static string? Distinct(object aliases) =>
        ((IReadOnlyList<string>)aliases).CountBy(static alias => alias).FirstOrDefault(static count => count.Value > 1).Key is { } twice
            ? $"'{twice}' is listed twice"
            : null;

    private sealed record Stage(string ClassName, Transformation Apply, Predicate<ConnectRecord>? Predicate, bool IsNegated);
}
