using Moldau.Connect.Configuration;
using Moldau.Connect.Converters;
using Moldau.Connect.Java;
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

    /// <summary>Gets the values as the connector gets them.</summary>
    public ConnectConfig PluginValues => Plugin.Config.Parse(Values.Originals);

    /// <summary>Returns the errors and warnings that can be found without asking the connector.</summary>
    public List<ConfigProblem> FindProblems()
    {
        List<ConfigProblem> problems = [.. unresolved, .. Keys.Validate(resolved).Select(Explain), .. Clients.Forbidden()];
        if (problems.TrueForAll(static problem => problem.IsWarning))
        {
            problems.AddRange(IsSource ? [] : FindSinkProblems());
            foreach ((string key, string value) in resolved.Where(static pair => IsForLibrary(pair.Key)))
                problems.AddRange(Try(key, () => Array.ForEach(FilesIn(key, value.Trim()), path => worker.AllowedPath(path))));
        }

        if (problems.TrueForAll(static problem => problem.IsWarning))
        {
            problems.AddRange(Try("", Clients.Check));
            problems.AddRange(Try("transforms", () => CreateTransformations()));
            foreach (ConverterRoles role in (ConverterRoles[])[ConverterRoles.Key, ConverterRoles.Value, ConverterRoles.Header])
                problems.AddRange(Try(KeyOf(role), () => CreateConverter(role).Converter.Dispose()));
        }

        return [.. problems.DistinctBy(static problem => (problem.Key, problem.IsWarning))];
    }

    public Connector CreateConnector() => plugins.CreateConnector(Plugin.ClassName);

    public TransformationChain CreateTransformations() => TransformationChain.Create(plugins, resolved);

    /// <summary>Returns the connector's converter with the connector's keys, or else the worker's with the worker's keys, as Kafka does.</summary>
    public (Converter Converter, string ClassName) CreateConverter(ConverterRoles role)
    {
        string key = KeyOf(role);
        if (CreateConnector() is SourceConnector { ProducesBytes: true })
            return CreateByteConverter(key, role);
        ConnectConfig owner = Values.IsSet(key) ? Values : worker.Values;
        try
        {
            return (plugins.CreateConverter(owner.GetString(key), owner.WithPrefix(key + "."), role), owner.GetString(key));
        }
        catch (ConfigException e)
        {
            throw new ConfigException($"{key}.{e.Key}", e.Problem);
        }
    }

    /// <summary>Returns the configuration of a task as it is stored: with placeholders in place of what they stand for.</summary>
    public Properties Unresolve(Properties task) =>
        task.ToDictionary(
            static pair => pair.Key,
            pair =>
                resolved.GetValueOrDefault(pair.Key) == pair.Value ? Given[pair.Key]
                : resolved.FirstOrDefault(each => each.Value == pair.Value && Given[each.Key] != each.Value).Key is { } origin
                    ? Given[origin]
                : pair.Value
        );

    /// <summary>Returns the stored configuration of a task as the task gets it.</summary>
    public ConnectConfig ResolveTask(Properties task) =>
        Plugin.Config.Parse(task.ToDictionary(static pair => pair.Key, pair => worker.Resolve(pair.Key, pair.Value)));

    private static string KeyOf(ConverterRoles role) => $"{role.ToString().ToLowerInvariant()}.converter";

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

    private (Converter Converter, string ClassName) CreateByteConverter(string key, ConverterRoles role)
    {
        const string Bytes = "org.apache.kafka.connect.converters.ByteArrayConverter";
        return Values.IsSet(key) && plugins.Find(PluginKind.Converter, Values.GetString(key))?.ClassName != Bytes
            ? throw new ConfigException(key, "this connector passes on the bytes of its records, and needs no converter")
            : (plugins.CreateConverter(Bytes, new Dictionary<string, string>(), role), Bytes);
    }

    private ConfigProblem Explain(ConfigProblem problem) =>
        Array.Find(WorkerKeys.Converters, each => problem.Key.StartsWith(each.Key + ".", StringComparison.Ordinal)).Key is { } converter
        && problem.IsWarning
        && !resolved.ContainsKey(converter)
            ? problem with
            {
                Message = $"this key has no effect unless the connector also sets {converter}.",
            }
            : problem;

    private IEnumerable<ConfigProblem> FindSinkProblems()
    {
        const string DeadLetters = "errors.deadletterqueue.topic.name",
            Group = "consumer.override.group.id";
        IReadOnlyList<string> topics = Values.GetList("topics");
        string pattern = Values.GetString("topics.regex");
        string dead = Values.GetString(DeadLetters);
        if (topics.Count > 0 == pattern.Length > 0)
        {
            yield return new("topics", "set exactly one of topics and topics.regex");
            yield return new("topics.regex", "set exactly one of topics and topics.regex");
        }
        else if (dead.Length > 0 && (topics.Contains(dead) || (pattern.Length > 0 && new JavaRegex(pattern).Matches(dead))))
        {
            yield return new(topics.Count > 0 ? "topics" : "topics.regex", $"the connector would read its own dead letter topic '{dead}'");
        }

        if (dead.Length > 0 && Values.GetString("errors.tolerance") != "all")
            yield return new(DeadLetters, "without errors.tolerance=all, the first bad record fails the task.", IsWarning: true);
        if ((Values.GetStringOrNull(Group) ?? $"connect-{Values.GetString("name")}") == worker.GroupId)
            yield return new(
                Values.IsSet(Group) ? Group : "name",
                $"the connector's consumer group would be the workers' group '{worker.GroupId}'"
            );
    }
}
