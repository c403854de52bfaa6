using Moldau.Connect.Configuration;
using Moldau.Connect.Converters;
using Moldau.Connect.Scheduling;
using Moldau.Connect.Sources;
using Moldau.Connect.Transforms;

namespace Moldau.Connect;

/// <summary>
/// Represents the classes that configurations can name. A plug-in is code that the host registers here, under any name, also that of a Java
/// class which it replaces. Register all before the worker starts; after that, the instance is thread-safe.
/// </summary>
public sealed class ConnectPlugins
{
    private readonly List<Plugin> plugins = [];

    /// <summary>Initializes the set with Kafka's converters, transformations and predicates, and a converter for Avro.</summary>
    public ConnectPlugins()
    {
        KafkaConverters.AddTo(this);
        KafkaTransforms.AddTo(this);
    }

    /// <summary>Gets the plug-ins.</summary>
    public IReadOnlyList<Plugin> All => plugins;

    /// <summary>Registers a source or sink connector, in place of an earlier one with this name, and returns this instance.</summary>
    public ConnectPlugins AddConnector(string className, Func<Connector> create)
    {
        Connector sample = create();
        PluginKind kind = sample is SourceConnector ? PluginKind.Source : PluginKind.Sink;
        return Add(new(className, kind, sample.Config, create) { Version = sample.Version });
    }

    /// <summary>Registers <c>ScheduleSourceConnector</c>, which delivers scheduled records, and returns this instance.</summary>
    public ConnectPlugins AddScheduler() => AddConnector(ScheduleSourceConnector.ClassName, static () => new ScheduleSourceConnector());

    /// <summary>Registers a converter. Its factory learns which one part of the record it will serve.</summary>
    public ConnectPlugins AddConverter(
        string className,
        ConfigDef config,
        Func<ConnectConfig, ConverterRoles, Converter> create,
        ConverterRoles roles = ConverterRoles.All
    )
    {
        if (roles.HasFlag(ConverterRoles.Header))
            Add(new(className, PluginKind.HeaderConverter, config, create));
        return roles == ConverterRoles.Header ? this : Add(new(className, PluginKind.Converter, config, create));
    }

    /// <summary>Registers a transformation. Its factory runs once for each task, and may throw <see cref="ConfigException"/>.</summary>
    public ConnectPlugins AddTransformation(string className, ConfigDef config, Func<ConnectConfig, Transformation> create) =>
        Add(new(className, PluginKind.Transformation, config, create));

    /// <summary>Registers a transformation without keys and state.</summary>
    public ConnectPlugins AddTransformation(string className, Transformation transformation) =>
        AddTransformation(className, new(), _ => transformation);

    /// <summary>Registers a predicate. Its factory runs once for each task, and may throw <see cref="ConfigException"/>.</summary>
    public ConnectPlugins AddPredicate(string className, ConfigDef config, Func<ConnectConfig, Predicate<ConnectRecord>> create) =>
        Add(new(className, PluginKind.Predicate, config, create));

    /// <summary>
    /// Returns the plug-in of one of some kinds with a name, or null. As in Kafka, the package may be left out, and so may an ending
    /// such as <c>Connector</c> or <c>Converter</c>. Of several classes with such a short name, it means the one that was registered first.
    /// </summary>
    public Plugin? Find(PluginKind kinds, string name)
    {
        name = name.Trim();
        Plugin[] candidates = [.. plugins.Where(plugin => kinds.HasFlag(plugin.Kind))];
        return Array.Find(candidates, plugin => plugin.ClassName == name) ?? Array.Find(candidates, plugin => plugin.HasAlias(name));
    }

    /// <summary>Returns why a name finds no plug-in of these kinds, with those that exist, or null if it finds one.</summary>
    public string? WhyMissing(PluginKind kinds, string name) =>
        Find(kinds, name) is null
            ? $"Class {name} could not be found. This worker runs no Java classes. It has: "
                + string.Join(", ", plugins.Where(plugin => kinds.HasFlag(plugin.Kind)).Select(static plugin => plugin.ClassName))
            : null;

    /// <summary>Returns a new instance of a connector.</summary>
    /// <exception cref="ConfigException">There is no such class.</exception>
    public Connector CreateConnector(string name) => ((Func<Connector>)Get(PluginKind.Connector, name, "connector.class").Factory)();

    /// <summary>Returns a new converter for one part of a record.</summary>
    /// <param name="name">The class.</param>
    /// <param name="config">The converter's keys, without a prefix such as <c>value.converter.</c>.</param>
    /// <param name="role">The part of the record.</param>
    /// <exception cref="ConfigException">There is no such class, or the configuration is invalid.</exception>
    public Converter CreateConverter(string name, IReadOnlyDictionary<string, string> config, ConverterRoles role)
    {
        PluginKind kind = role == ConverterRoles.Header ? PluginKind.HeaderConverter : PluginKind.Converter;
        Plugin plugin = Get(kind, name, $"{role.ToString().ToLowerInvariant()}.converter");
        return ((Func<ConnectConfig, ConverterRoles, Converter>)plugin.Factory)(plugin.Config.Parse(config), role);
    }

    /// <summary>Returns a new transformation. The keys of <paramref name="config"/> have no prefix.</summary>
    /// <exception cref="ConfigException">There is no such class, or the configuration is invalid.</exception>
    public Transformation CreateTransformation(string name, IReadOnlyDictionary<string, string> config) =>
        Create<Transformation>(PluginKind.Transformation, name, config);

    /// <summary>Returns a new predicate. The keys of <paramref name="config"/> have no prefix.</summary>
    /// <exception cref="ConfigException">There is no such class, or the configuration is invalid.</exception>
    public Predicate<ConnectRecord> CreatePredicate(string name, IReadOnlyDictionary<string, string> config) =>
        Create<Predicate<ConnectRecord>>(PluginKind.Predicate, name, config);

    private T Create<T>(PluginKind kind, string name, IReadOnlyDictionary<string, string> config)
    {
        Plugin plugin = Get(kind, name, "type");
        return ((Func<ConnectConfig, T>)plugin.Factory)(plugin.Config.Parse(config));
    }

    private Plugin Get(PluginKind kinds, string name, string key) =>
        Find(kinds, name) ?? throw new ConfigException(key, WhyMissing(kinds, name)!);

    private ConnectPlugins Add(Plugin plugin)
    {
        plugins.RemoveAll(earlier => earlier.Kind == plugin.Kind && earlier.ClassName == plugin.ClassName);
        plugins.Add(plugin);
        return this;
    }
}
