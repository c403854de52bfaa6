using Moldau.Connect.Configuration;
using Moldau.Connect.Converters;
using Moldau.Connect.Sources;
using Moldau.Connect.Transforms;
using Moldau.Security.Sasl.Jaas;

namespace Moldau.Connect.Hosting.Configuration;

/// <summary>Represents the configuration of a connector with its placeholders resolved, and creates what it describes. Immutable.</summary>
internal sealed class ConnectorSettings
{
    private readonly WorkerConfig worker;
    private readonly ConnectPlugins plugins;
    private readonly Dictionary<string, string> resolved = [];
    private readonly List<ConfigProblem> unresolved = [];

    /// <summary>Resolves a configuration, which may be invalid. Blocks while config providers read their files.</summary>
    /// <exception cref="ConfigException">The worker lacks the connector's class.</exception>
    public ConnectorSettings(WorkerConfig worker, ConnectPlugins plugins, Properties given)
    {
        this.worker = worker;
        this.plugins = plugins;
        Given = given;
        string name = given.GetValueOrDefault("connector.class") ?? throw new ConfigException("connector.class", "this key is missing");
        Plugin = plugins.Find(PluginKind.Connector, name)
            ?? throw new ConfigException("connector.class", plugins.WhyMissing(PluginKind.Connector, name)!);
        foreach ((string key, string value) in given)
        {
            try
            {
                resolved[key] = worker.Resolve(key, value);
            }
            catch (ConfigException e)
            {
                unresolved.Add(new(key, e.Problem));
            }
        }

        Keys = ConnectorKeys.AddOverrides(ConnectorKeys.For(plugins, Plugin, resolved));
        Secrets = worker.Secrets.With(Keys, given, resolved);
        Clients = new ClientSettings(worker, resolved);
    }

    /// <summary>Gets the configuration with its placeholders.</summary>
    public Properties Given { get; }

    public Plugin Plugin { get; }

    public ConfigDef Keys { get; }

    public Secrets Secrets { get; }

    public ClientSettings Clients { get; }

    public bool IsSource => Plugin.Kind == PluginKind.Source;

    /// <summary>Gets the values of all keys.</summary>
    /// <exception cref="ConfigException">The configuration is invalid.</exception>
    public ConnectConfig Values =>
        field ??= unresolved is [var first, ..] ? throw new ConfigException(first.Key, first.Message) : Keys.Parse(resolved);

    /// <summary>Gets the keys of every connector.</summary>
    /// <exception cref="ConfigException">The configuration is invalid.</exception>
    public CommonSettings Common => field ??= new(Values);

    /// <summary>Gets the keys that only a source has.</summary>
    /// <exception cref="ConfigException">The configuration is invalid.</exception>
    public SourceSettings Source => field ??= new(Values, worker);

    /// <summary>Gets the keys that only a sink has.</summary>
    /// <exception cref="ConfigException">The configuration is invalid.</exception>
    public SinkSettings Sink => field ??= new(Values);

    /// <summary>Gets the values as the connector gets them.</summary>
    public ConnectConfig PluginValues => Plugin.Config.Parse(Values.Originals);

    /// <summary>Returns the errors and warnings that can be found without asking the connector.</summary>
    public List<ConfigProblem> FindProblems()
    {
        List<ConfigProblem> problems = [.. unresolved, .. Keys.Validate(resolved).Select(Explain), .. Clients.Forbidden()];
        if (problems.TrueForAll(static problem => problem.IsWarning))
        {
            problems.AddRange(IsSource ? [] : Sink.FindProblems(Common, worker.GroupId));
            foreach ((string key, string value) in resolved.Where(static pair => IsForLibrary(pair.Key)))
                problems.AddRange(Try(key, () => Array.ForEach(FilesIn(key, value.Trim()), path => worker.AllowedPath(path))));
        }

        if (problems.TrueForAll(static problem => problem.IsWarning))
        {
            problems.AddRange(Try("", Clients.Check));
            problems.AddRange(Try("transforms", () => CreateTransformations()));
            foreach (ConverterRoles role in ConverterChoice.Roles)
                problems.AddRange(Try(ConverterChoice.KeyOf(role), () => CreateConverter(role).Converter.Dispose()));
        }

        return [.. problems.DistinctBy(static problem => (problem.Key, problem.IsWarning))];
    }

    public Connector CreateConnector() => plugins.CreateConnector(Plugin.ClassName);

    public TransformationChain CreateTransformations() => TransformationChain.Create(plugins, resolved);

    /// <summary>Returns the connector's converter with the connector's keys, or else the worker's with the worker's keys, as Kafka does.</summary>
    public (Converter Converter, string ClassName) CreateConverter(ConverterRoles role)
    {
        string key = ConverterChoice.KeyOf(role);
        ConverterChoice? own = Values.IsSet(key) ? ConverterChoice.Read(Values, role) : null;
        bool producesBytes = CreateConnector() is SourceConnector { ProducesBytes: true };
        ConverterChoice choice = producesBytes ? ByteConverter(key, own) : own ?? worker.Converters[role];
        try
        {
            return (plugins.CreateConverter(choice.ClassName, choice.Config, role), choice.ClassName);
        }
        catch (ConfigException e)
        {
            throw new ConfigException($"{key}.{e.Key}", e.Problem);
        }
    }

    /// <summary>Returns the configuration of a task as it is stored: with placeholders in place of what they stand for.</summary>
    public Properties Unresolve(Properties task) => task.ToDictionary(static pair => pair.Key, pair => Unresolve(pair.Key, pair.Value));

    /// <summary>Returns the stored configuration of a task as the task gets it.</summary>
    public ConnectConfig ResolveTask(Properties task) =>
        Plugin.Config.Parse(task.ToDictionary(static pair => pair.Key, pair => worker.Resolve(pair.Key, pair.Value)));

    // Connectors ask for their own files. Those of clients and converters are read by libraries.
    private static bool IsForLibrary(string key) =>
        key.Contains(".override.", StringComparison.Ordinal)
        || key.Contains(".converter.", StringComparison.Ordinal)
        || key.Contains(".consumer.", StringComparison.Ordinal);

    private static string[] FilesIn(string key, string value)
    {
        if (value.Length == 0)
            return [];
        if (key == "keyTab" || key.EndsWith("store.location", StringComparison.Ordinal))
            return [value];
        if (key.EndsWith(".url", StringComparison.Ordinal) && Uri.TryCreate(value, UriKind.Absolute, out Uri? url) && url.IsFile)
            return [url.LocalPath];
        if (key.EndsWith("sasl.jaas.config", StringComparison.Ordinal) && value.Contains('=', StringComparison.Ordinal))
            return [.. JaasText.ParseEntry(value).Options.SelectMany(static option => FilesIn(option.Key, option.Value))];
        return [];
    }

    private static ConfigProblem[] Try(string key, Action check)
    {
        try
        {
            check();
            return [];
        }
        catch (Exception e)
        {
            // Factories are the code of plug-ins.
            return [e is ConfigException invalid ? new(invalid.Key, invalid.Problem) : new(key, e.Message)];
        }
    }

    private string Unresolve(string key, string value)
    {
        if (resolved.GetValueOrDefault(key) == value)
            return Given[key];
        // The connector may have passed the value of a placeholder on under another key.
        string? origin = resolved.FirstOrDefault(each => each.Value == value && Given[each.Key] != value).Key;
        return origin is null ? value : Given[origin];
    }

    private ConverterChoice ByteConverter(string key, ConverterChoice? own)
    {
        const string Bytes = "org.apache.kafka.connect.converters.ByteArrayConverter";
        if (own is not null && plugins.Find(PluginKind.Converter, own.ClassName)?.ClassName != Bytes)
            throw new ConfigException(key, "this connector passes on the bytes of its records, and needs no converter");
        return new(Bytes, new Dictionary<string, string>());
    }

    private ConfigProblem Explain(ConfigProblem problem)
    {
        string? converter = Array.Find(WorkerKeys.Converters, each => problem.Key.StartsWith(each.Key + ".", StringComparison.Ordinal)).Key;
        if (!problem.IsWarning || converter is null || resolved.ContainsKey(converter))
            return problem;
        return problem with { Message = $"this key has no effect unless the connector also sets {converter}." };
    }
}
