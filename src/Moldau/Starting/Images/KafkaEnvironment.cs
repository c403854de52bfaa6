using System.Collections;
using Moldau.Broker;
using Moldau.Broker.Node;
using Moldau.Broker.Quorum;
using Moldau.Broker.Quorum.Formatting;
using Moldau.Configuration;
using Moldau.Encodings;
using Moldau.Hosting;
using Moldau.Metadata.Configuration;
using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.ServiceSupport.Providers;

namespace Moldau.Starting.Images;

/// <summary>
/// Configures and formats a node as the images <c>apache/kafka</c>, <c>confluentinc/cp-kafka</c> and <c>bitnami/kafka</c> do. Variables
/// with <c>process.roles</c> describe a whole node, with Kafka's defaults. Others add to what <c>moldau start</c> does without them.
/// </summary>
internal sealed class KafkaEnvironment
{
    /// <summary>The variable with which Moldau's image turns this on.</summary>
    public const string Switch = "MOLDAU_KAFKA_ENV";

    private const string LogDirs = "log.dirs",
        InitScripts = "/docker-entrypoint-initdb.d";

    private readonly KafkaVariables variables;
    private readonly BitnamiRules? bitnami;
    private readonly ZooKeeperRules? zooKeeper;
    private readonly LoneBroker lone;
    private readonly (string Variable, string Id)? cluster;
    private readonly string? initialControllers;
    private readonly bool skipsFormat;

    /// <summary>Translates the variables.</summary>
    /// <exception cref="ConfigException">One that concerns security or data cannot take effect.</exception>
    public KafkaEnvironment(IEnumerable<KeyValuePair<string, string>> environment, IConfigSources sources)
    {
        variables = new KafkaVariables(environment, sources);
        bitnami = BitnamiRules.AreFor(variables) ? new BitnamiRules(variables) : null;
        (string Variable, string? Id)[] ids =
        [
            ("KAFKA_CLUSTER_ID", variables.Take("KAFKA_CLUSTER_ID")),
            ("KAFKA_KRAFT_CLUSTER_ID", variables.Take("KAFKA_KRAFT_CLUSTER_ID")),
            ("CLUSTER_ID", sources.Variable("CLUSTER_ID")?.Trim()),
        ];
        // Each image ignores those of the others.
        if (Array.Find(bitnami is null ? ids[^1..] : ids[..^1], static each => each.Id is { Length: > 0 }) is (var variable, { } id))
            cluster = (variable, id);
        initialControllers = variables.Take("KAFKA_INITIAL_CONTROLLERS");
        skipsFormat = variables.Take("KAFKA_SKIP_KRAFT_STORAGE_INIT")?.ToLowerInvariant() is "true" or "yes" or "1";
        variables.Take("KAFKA_ENABLE_KRAFT");
        if (bitnami is null)
            ReadApacheFiles();
        bool isReplaced =
            bitnami is not null && ReadMounted(BitnamiRules.MountedPath(variables, "server.properties"), replacesVariables: true);
        zooKeeper = ZooKeeperRules.Apply(variables);
        lone = new LoneBroker(variables);
        if (bitnami is null)
            ApacheRules.Apply(variables);
        else if (!isReplaced)
            bitnami.Apply();
        variables.Imply("listeners", zooKeeper is null ? null : "PLAINTEXT://:9092", "Kafka's defaults");
        bitnami?.UseMountedFiles();
        VariableChecks.Run(variables);
        if (sources.RealPath(InitScripts) is not null && !ImageDefaults.IsDropIn(sources))
            variables.Warnings.Add(
                $"the scripts in {InitScripts} are not run, because the image has no shell. The image moldau-kafka runs them"
            );
    }

    /// <summary>Gets the SCRAM users that the variables name.</summary>
    public GivenUser[] ScramUsers => [.. bitnami?.ScramUsers ?? []];

    private bool IsWholeNode => variables[NodeKeys.ProcessRoles.Name] is not null;

    /// <summary>Returns the variables of this process if an option or the image asks for them; otherwise null.</summary>
    /// <exception cref="ConfigException">One that concerns security or data cannot take effect.</exception>
    public static KafkaEnvironment? OfProcess(bool isAsked) =>
        isAsked || Environment.GetEnvironmentVariable(Switch)?.Trim().ToLowerInvariant() is "true" or "1"
            ? new KafkaEnvironment(
                Environment
                    .GetEnvironmentVariables()
                    .Cast<DictionaryEntry>()
                    .Select(static each => KeyValuePair.Create($"{each.Key}", $"{each.Value}")),
                new HostConfigSources()
            )
            : null;

    /// <summary>Returns the configuration. Arguments and the file of <c>--config</c> win over the variables.</summary>
    /// <exception cref="ConfigException">It is invalid.</exception>
    public NodeConfiguration Load(StartSettings settings, IFileSystem files)
    {
        HashSet<string> given = [.. settings.GivenKeys()];
        Dictionary<string, string> defaults = new(settings.Defaults);
        var volumes = new VolumeChoice(variables.Sources, settings);
        if (!given.Contains(LogDirs) && !given.Contains("log.dir"))
            ChooseDirectory(volumes);
        if (IsWholeNode && !given.Overlaps(["listeners", "advertised.listeners"]))
            AdvertiseHostName();
        if (IsWholeNode || variables["listeners"] is not null)
        {
            defaults.Remove("listeners");
            defaults.Remove("advertised.listeners");
        }

        (string Key, string Value, string Origin)[] all = variables.Settings;
        string[] overridden = [.. all.Where(each => given.Contains(each.Key)).Select(static each => $"{each.Key} ({each.Origin})")];
        if (overridden.Length > 0)
            variables.Warnings.Add($"arguments and the file win over the variables for {string.Join(", ", overridden)}");
        foreach ((string key, string value, _) in all)
            defaults[key] = value;
        NodeConfiguration loaded = LoadWithOrigins(settings with { Defaults = defaults, HasKafkaDefaults = IsWholeNode }, files, given);
        string[] ofQuorum = zooKeeper is null && !HasQuorum(loaded.Options) ? lone.Check() : [];
        string[] ofVolumes = volumes.WarningsFor(loaded.Options.LogDirs, isOfKafka: bitnami is null && IsWholeNode);
        return loaded with { Warnings = [.. variables.Warnings, .. ofQuorum, .. ofVolumes, .. loaded.Warnings] };
    }

    /// <summary>Formats the directories of a new node that the variables describe. Returns a warning, or null.</summary>
    /// <exception cref="ConfigException">The directories belong to another cluster.</exception>
    /// <exception cref="FormatRefusedException">The voters or users are invalid.</exception>
    public async Task<string?> FormatAsync(NodeOptions node, IFileSystem files, IScheduler scheduler)
    {
        if (!IsWholeNode || skipsFormat)
            return null;
        var directories = LogDirectorySet.Load(files, node.LogDirs.Append(node.MetadataLogDir).Distinct());
        if (directories.Formatted.Values.FirstOrDefault() is { ClusterId: var stored })
        {
            if (cluster is not var (variable, id) || id == stored)
                return null;
            string difference = $"it is {id}, but the log directories belong to the cluster {stored}";
            return bitnami is null ? throw KafkaVariables.Refuse(variable, difference) : $"{variable} is ignored: {difference}";
        }

        var formatter = new StorageFormatter(files, scheduler);
        FormatOptions options = NodeIdentity.FormatOptionsOf(node);
        await formatter.FormatAsync(
            options with
            {
                ClusterId = cluster?.Id ?? (bitnami is null ? ApacheRules.DefaultClusterId : formatter.NewId().ToString()),
                Quorum =
                    options.Quorum != InitialQuorum.Standalone ? options.Quorum
                    : initialControllers is not null ? InitialQuorum.InitialControllers
                    : IsAlone(node) ? InitialQuorum.Standalone
                    : InitialQuorum.NoInitialControllers,
                InitialControllers = initialControllers is null ? [] : InitialController.ParseList(initialControllers),
                ScramCredentials = [.. ScramUsers.Select(static each => $"{each.Mechanism}=[name={each.Name},password={each.Password}]")],
            }
        );
        return null;
    }

    private NodeConfiguration LoadWithOrigins(StartSettings settings, IFileSystem files, HashSet<string> given)
    {
        try
        {
            NodeConfiguration loaded = settings.WithVolume(variables.Sources).LoadWithRestored(files);
            zooKeeper?.RefuseItsData(loaded.Options);
            return loaded;
        }
        catch (ConfigException invalid)
            when (OriginsIn(invalid.Message, variables.Settings.Where(each => !given.Contains(each.Key))) is { Length: > 0 } origins)
        {
            throw invalid.WithNote($"set by {origins}");
        }
    }

    private bool HasQuorum(NodeOptions node) =>
        initialControllers is not null
        || node.Values.Get(QuorumKeys.ControllerQuorumVoters) is { Count: > 0 }
        || node.Values.Get(QuorumKeys.ControllerQuorumBootstrapServers) is { Count: > 0 };

    // A controller that names another one joins its quorum. On its own it would begin a second one with the same cluster id.
    private static bool IsAlone(NodeOptions node) =>
        node.ControllerListeners is [var own, ..]
        && (node.Values.Get(QuorumKeys.ControllerQuorumBootstrapServers) ?? [])
            .Select(ControllerAddress.ParseServer)
            .All(server =>
                server.Port == own.AdvertisedPort && (server.Host is "localhost" or "127.0.0.1" || server.Host == own.AdvertisedHost)
            );

    private static string OriginsIn(string message, IEnumerable<(string Key, string Value, string Origin)> settings)
    {
        HashSet<string> words = [.. message.Split([' ', ':', ',', ';', '\n', '=']).Select(static word => word.TrimEnd('.', '?'))];
        return string.Join(", ", settings.Where(each => words.Contains(each.Key)).Select(static each => each.Origin).Distinct());
    }

    private void ReadApacheFiles()
    {
        ReadMounted(ApacheRules.MountedFile, replacesVariables: false);
        if (!variables.Settings.Any(static each => KafkaVariables.IsKey(each.Key)))
            ReadMounted(ApacheRules.DefaultFile, replacesVariables: false);
        else if (variables.Sources.File(ApacheRules.DefaultFile) is not null)
            variables.Warnings.Add(
                $"{ApacheRules.DefaultFile} is ignored, because other keys are given. Mount it at {ApacheRules.MountedFile}"
            );
    }

    private bool ReadMounted(string path, bool replacesVariables)
    {
        if (variables.Sources.File(path) is not { } bytes)
            return false;
        if (replacesVariables && variables.Settings is [_, ..] ignored)
        {
            variables.Warnings.Add($"{path} replaces {string.Join(", ", ignored.Select(static each => each.Origin))}");
            Array.ForEach(ignored, each => variables.Remove(each.Key));
        }

        foreach ((string key, string value) in NodeConfiguration.ParseFile(UnicodeText.Decode(bytes)).Reverse())
            variables.Imply(key, value, path);
        return true;
    }

    // A single node would advertise localhost for PLAINTEXT://:9092, where other containers do not find it.
    private void AdvertiseHostName()
    {
        string[] ofControllers = variables.ListOf("controller.listener.names"),
            ofClients =
            [.. variables.ListOf("listeners").Where(each => !ofControllers.Contains(each.Split(':')[0], StringComparer.OrdinalIgnoreCase))];
        if (ofClients.Any(static each => each.Contains("://:", StringComparison.Ordinal)))
            variables.Imply("advertised.listeners", string.Join(',', ofClients), "the listeners");
    }

    private void ChooseDirectory(VolumeChoice volumes)
    {
        string? named = variables["log.dir"],
            own = volumes.Own;
        bool isNew = own is not null && !volumes.HoldsNode(own);
        // Bitnami's releases up to 3.4 have default roles.
        if (variables[LogDirs] is null && (IsWholeNode || (isNew && variables.Settings is [_, ..])))
            variables.Imply(LogDirs, volumes.ForVariables(named, bitnami is not null), "the volume");
        else
            variables.Imply(LogDirs, named, "KAFKA_LOG_DIR");
        if (
            own is not null
            && variables.ListOf(LogDirs) is [_, ..] chosen
            && volumes.HoldsNode(own)
            && !chosen.Any(directory => variables.Sources.RealPath(directory) == variables.Sources.RealPath(own))
        )
        {
            throw KafkaVariables.Refuse(
                Array.Find(variables.Settings, static each => each.Key == LogDirs).Origin,
                $"the node has its data in {own}, and would leave them. Name that directory, or move its files to {chosen[0]}"
            );
        }
    }
}
