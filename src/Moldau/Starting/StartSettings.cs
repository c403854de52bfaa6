using Moldau.Broker;
using Moldau.Broker.Backups.Restoring;
using Moldau.Configuration;
using Moldau.Hosting;
using Moldau.Metadata.Configuration;
using Moldau.Operations;
using Moldau.Runtime.Files;
using Moldau.ServiceSupport.Providers;
using Moldau.Starting.Images;
using Moldau.Starting.Tables;

namespace Moldau.Starting;

/// <summary>Represents the options of <c>moldau start</c>.</summary>
/// <param name="ConfigFile"><c>--config</c>: an Apache Kafka properties file.</param>
/// <param name="DataDirectory"><c>--data</c>: overrides <c>log.dirs</c>.</param>
/// <param name="Listen"><c>--listen</c>: overrides <c>listeners</c>.</param>
/// <param name="Sets"><c>--set</c>: overrides everything else.</param>
internal sealed record StartSettings(string? ConfigFile, string? DataDirectory, string? Listen, IReadOnlyList<string> Sets)
{
    /// <summary>Gets <c>--cluster</c>: the addresses of all nodes of the cluster; null for a single node.</summary>
    public string? Cluster { get; init; }

    /// <summary>Gets <c>--node</c>: the number of this node among them.</summary>
    public int? Node { get; init; }

    /// <summary>Gets <c>--metrics</c>: where to serve metrics and health.</summary>
    public string? Metrics { get; init; }

    /// <summary>Gets <c>--console</c>: where to serve the web console.</summary>
    public string? WebConsole { get; init; }

    /// <summary>Gets <c>--registry</c>: where to serve the schema registry.</summary>
    public string? Registry { get; init; }

    /// <summary>Gets <c>--store</c>: the folder or URL of the object store.</summary>
    public string? Store { get; init; }

    /// <summary>Gets <c>--tables</c>: the places below which tables may be written.</summary>
    public IReadOnlyList<string> Tables { get; init; } = [];

    /// <summary>Gets the keys that are used instead of <see cref="ReadKeys"/>; null for all of those.</summary>
    public IReadOnlyList<KeyValuePair<string, string>>? FileKeys { get; init; }

    /// <summary>Gets the function that tells the keys for which options have no effect.</summary>
    public Func<string, bool> IgnoresOption { get; init; } = static _ => false;

    /// <summary>Gets <c>--default</c>: the values of keys that neither the file nor another option sets.</summary>
    public IReadOnlyDictionary<string, string> Defaults { get; init; } = new Dictionary<string, string>();

    /// <summary>Gets the defaults of the image in which the node runs.</summary>
    public ImageDefaults Image { get; init; } = new();

    /// <summary>Gets the data directory without <c>--data</c> and <c>--config</c>, outside an image.</summary>
    public string HomeDirectory => Cluster is null ? DefaultDataDirectory() : Path.Join($"{DefaultDataDirectory()}-cluster", $"node{Node}");

    /// <summary>Gets whether the node has Kafka's defaults and does not format its directories, as with a file.</summary>
    public bool HasKafkaDefaults { get; init; }

    /// <summary>Returns the keys of the file, after the defaults that it leaves in force.</summary>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public IReadOnlyList<KeyValuePair<string, string>> ReadKeys() => [.. DefaultsBesides(ParseFile()), .. ParseFile()];

    /// <summary>Returns the names of the keys that the file and the options set.</summary>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public IEnumerable<string> GivenKeys() => ParseFile().Concat(Overrides()).Select(static each => ListenerPrefix.Normalize(each.Key));

    /// <summary>Returns these options with the log directory that the image chooses, unless they name a directory.</summary>
    /// <exception cref="ConfigException">Several directories hold a node.</exception>
    public StartSettings WithVolume(IConfigSources sources) =>
        Image.Directory is not null
        && !GivenKeys().Concat(Defaults.Keys).Any(key => key == "log.dirs" || (key == "log.dir" && ConfigFile is not null))
        && new VolumeChoice(sources, this).ForImage() is { } directory
            ? this with
            {
                Defaults = new Dictionary<string, string>(Defaults) { ["log.dirs"] = directory },
            }
            : this;

    /// <summary>Returns the node's configuration.</summary>
    /// <exception cref="ConfigException">The configuration is invalid.</exception>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public NodeConfiguration Load() =>
        NodeConfiguration.Load(
            ConfigFile is not null && FileKeys is null ? ReadFile(ConfigFile)
                : ConfigFile is not null || HasKafkaDefaults ? ""
                : null,
            [
                .. Implied(),
                .. OfImage(),
                .. FileKeys ?? DefaultsBesides(Defaults.Count == 0 ? [] : ParseFile()),
                .. Overrides().Where(each => !IgnoresOption(each.Key)),
            ],
            new HostConfigSources(),
            ProgramServices.All
        );

    /// <summary>Returns the configuration as <see cref="Load"/> does, with the defaults that a restore has left in the directory.</summary>
    public NodeConfiguration LoadWithRestored(IFileSystem files)
    {
        NodeConfiguration plain = LoadToFindDirectories(out bool isAsGiven);
        string[] directories = [plain.Options.MetadataLogDir, .. plain.Options.LogDirs];
        if (
            directories.Select(directory => ReadRestored(files, directory)).FirstOrDefault(static found => found is not null)
            is not { } restored
        )
            return isAsGiven ? plain : Load();
        return new RestoredStart(restored, plain.Options).Load(this);
    }

    // Options that lack the addresses of a restored cluster are valid too, but a backup needs the store that the directory may name.
    private NodeConfiguration LoadToFindDirectories(out bool isAsGiven)
    {
        try
        {
            isAsGiven = true;
            return Load();
        }
        catch (ConfigException lacking) when (lacking.Key == BackupConfigKeys.Enable.Name)
        {
            isAsGiven = false;
            return (this with { Sets = [.. Sets, $"{lacking.Key}=false"] }).Load();
        }
    }

    // The start reports a directory that cannot be read, or goes on without it.
    private static RestoredSettings? ReadRestored(IFileSystem files, string directory) =>
        File.Exists(Path.Join(directory, RestoredSettings.FileName)) ? RestoredSettings.Read(files, directory) : null;

    private IReadOnlyList<KeyValuePair<string, string>> ParseFile() =>
        ConfigFile is null ? [] : NodeConfiguration.ParseFile(ReadFile(ConfigFile));

    private IEnumerable<KeyValuePair<string, string>> DefaultsBesides(IEnumerable<KeyValuePair<string, string>> file) =>
        Defaults.ExceptBy(file.Select(static each => ListenerPrefix.Normalize(each.Key)), static each => each.Key);

    private IEnumerable<KeyValuePair<string, string>> OfImage()
    {
        // Outside an image the file is not read once more: it may be a pipe.
        if (Image is { Listeners: null, Metrics: null })
            return [];
        string[] configured = [.. GivenKeys(), .. Defaults.Keys];
        return Image.Besides(configured, ConfigFile is not null || HasKafkaDefaults).ExceptBy(configured, static each => each.Key);
    }

    // A file may be that of Apache Kafka, and has none of these.
    private IEnumerable<KeyValuePair<string, string>> Implied()
    {
        if (ConfigFile is not null)
            yield break;
        // Kafka's default of 3 s lets all members of a new group join before the first assignment. This node is likely used for a trial.
        if (!HasKafkaDefaults)
            yield return new("group.initial.rebalance.delay.ms", "0");
        yield return new("log.dirs", HomeDirectory);
        if (Store is not null)
            yield return new(BackupConfigKeys.Enable.Name, "true");
    }

    private List<KeyValuePair<string, string>> Overrides()
    {
        List<KeyValuePair<string, string>> sets = [];
        if (DataDirectory is not null)
            sets.Add(new("log.dirs", Path.GetFullPath(DataDirectory)));
        if (Cluster is not null && Listen is not null)
            throw new UsageException("--listen cannot be used with --cluster, which has the address of this node");
        if (Cluster is not null)
            sets.AddRange(ClusterAddresses.SettingsOf(Node, Cluster));
        else if (Node is not null)
            throw new UsageException("--node needs --cluster with the addresses of all nodes");
        if (Listen is not null)
            sets.Add(new("listeners", $"PLAINTEXT://{CheckListen(Listen)}"));
        if (Metrics is not null)
            sets.Add(new("moldau.metrics.listener", Metrics));
        if (WebConsole is not null)
            sets.Add(new("moldau.console.listener", WebConsole));
        if (Registry is not null)
            sets.Add(new("moldau.registry.listener", Registry));
        // An empty shell variable must not start a node without its store.
        if (Store is not null)
            sets.Add(
                new(
                    "moldau.store",
                    Store.Trim().Length > 0 ? Store : throw new UsageException("the folder or URL of the object store is empty")
                )
            );
        if (Tables.Count > 0)
            sets.Add(TablePlaces.SettingOf(Tables));
        sets.AddRange(Sets.Select(NodeConfiguration.ParseSet));
        return sets;
    }

    /// <summary>
    /// Creates the folder of <c>--store</c> for a new node, as that of <c>--data</c> is. For a node with data, and where its parent is
    /// missing too, it is more likely a volume that is not mounted.
    /// </summary>
    public void CreateStoreFolder(NodeOptions node)
    {
        if (Store is null || Store.Contains("://", StringComparison.Ordinal))
            return;
        string folder = Path.TrimEndingDirectorySeparator(Path.GetFullPath(Store.Trim()));
        bool isNew = node.LogDirs.All(static directory => !File.Exists(Path.Join(directory, "meta.properties")));
        if (isNew && Directory.Exists(Path.GetDirectoryName(folder)))
            Directory.CreateDirectory(folder);
    }

    /// <summary>
    /// Returns the data directory used without <c>--data</c> and <c>--config</c>: a folder in the user's local application data.
    /// </summary>
    public static string DefaultDataDirectory()
    {
        string home = Environment.GetFolderPath(
            Environment.SpecialFolder.LocalApplicationData,
            Environment.SpecialFolderOption.DoNotVerify
        );
        return home.Length > 0 ? Path.Join(home, "moldau") : Path.GetFullPath("moldau-data");
    }

    /// <summary>Returns the text of the file of <c>--config</c>.</summary>
    /// <exception cref="IOException">It cannot be read.</exception>
    public static string ReadFile(string path)
    {
        try
        {
            return File.ReadAllText(path);
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new ConfigFileNotFoundException($"--config {path}: no such file");
        }
    }

    private static string CheckListen(string listen)
    {
        int colon = listen.LastIndexOf(':');
        return colon >= 0 && int.TryParse(listen.AsSpan(colon + 1), out int port) && port is >= 0 and <= 65535
            ? listen
            : throw new UsageException($"--listen {listen}: expected HOST:PORT, for example 127.0.0.1:9092");
    }
}

/// <summary>Thrown when the file named by <c>--config</c> does not exist.</summary>
internal sealed class ConfigFileNotFoundException(string message) : IOException(message);
