using Moldau.Broker.Quorum.Formatting;
using Moldau.Metadata.Configuration;
using Moldau.Operations;
using Moldau.Output;
using Moldau.Protocol;
using Moldau.Protocol.Transport;
using Moldau.Starting;
using Moldau.Storage;
using Moldau.Storage.Files;

namespace Moldau.Commands.Security;

/// <summary>
/// Creates the files of a further node for a cluster that <see cref="SecuredCluster"/> has prepared. The node is a broker, and the voters
/// of the metadata quorum stay the same.
/// </summary>
internal sealed class FurtherNode
{
    private const string NodePrefix = "node",
        SettingsFile = "server.properties";

    private readonly string folder;
    private readonly (string Host, int Port) address;
    private readonly int id;
    private readonly (int Id, Dictionary<string, string> Settings)[] others;

    /// <param name="folder">The full path of the directory that <c>security init</c> has created.</param>
    /// <param name="address">The address of the node for clients.</param>
    /// <exception cref="UsageException">The directory has no cluster, or the address is malformed or in use.</exception>
    public FurtherNode(string folder, string address)
    {
        this.folder = folder;
        this.address = ClusterAddresses.Parse(address, isSecured: true, "--add") is [var only]
            ? only
            : throw new UsageException($"--add {address}: expected HOST:PORT of one node");
        others = [.. ReadNodes().OrderBy(static node => node.Id)];
        if (others.Length == 0 || !File.Exists(PathOf("ca.crt")))
            throw new UsageException($"{folder} has no cluster; 'moldau security init' without --add creates one");
        if (!File.Exists(PathOf("ca.key")))
            throw new UsageException($"{PathOf("ca.key")} is missing: put it back for this command, which issues a certificate");
        id = others[^1].Id + 1;
        ThrowIfUsed();
    }

    /// <summary>Gets the configuration file of the node.</summary>
    public string NodeFile => PathOf(Name, SettingsFile);

    /// <summary>Gets the client settings of the administrator.</summary>
    public string AdminFile => PathOf("admin.properties");

    /// <summary>Gets the user that the node is for the others.</summary>
    public string User => $"CN={Name}";

    private string Name => $"{NodePrefix}{id}";

    /// <summary>Writes all files.</summary>
    /// <exception cref="UsageException">The id of the cluster is unknown.</exception>
    public async Task CreateAsync(IFileSystem files, IScheduler scheduler)
    {
        string clusterId = others
            .Select(node => MetaProperties.Read(files, PathOf($"{NodePrefix}{node.Id}", "data")))
            .FirstOrDefault(static found => found is not null)
            ?.ClusterId
            ?? throw new UsageException($"no node in {folder} has a formatted directory, which tells the id of the cluster");
        string authority = File.ReadAllText(PathOf("ca.crt"));
        using CertificateIssuer issuer = CertificateIssuer.Load(authority, File.ReadAllText(PathOf("ca.key")), scheduler.Time.GetUtcNow());
        PrivateFiles.CreateDirectory(PathOf(Name));
        File.WriteAllText(PathOf(Name, "ca.crt"), authority);
        PrivateFiles.Write(PathOf(Name, "node.pem"), issuer.Issue(Name, address.Host));
        PrivateFiles.Write(NodeFile, Settings().ToText() + CarriedSettings.TextOf(others[0].Id, others[0].Settings));
        await new StorageFormatter(files, scheduler).FormatAsync(
            new FormatOptions
            {
                ClusterId = clusterId,
                NodeId = (BrokerId)id,
                Directories = [PathOf(Name, "data")],
                MetadataDirectory = PathOf(Name, "data"),
                IsController = false,
                Quorum = InitialQuorum.NoInitialControllers,
            }
        );
    }

    private SecuredNodeSettings Settings()
    {
        Dictionary<string, string> first = others[0].Settings;
        return new SecuredNodeSettings
        {
            Id = id,
            Address = address,
            Folder = PathOf(Name),
            IsVoter = false,
            BootstrapServers = first.GetValueOrDefault("controller.quorum.bootstrap.servers", ""),
            SuperUsers = first.GetValueOrDefault("super.users", ""),
            Copies = first.GetValueOrDefault("default.replication.factor", "1"),
            InSyncCopies = first.GetValueOrDefault("min.insync.replicas", "1"),
        };
    }

    private IEnumerable<(int Id, Dictionary<string, string> Settings)> ReadNodes()
    {
        if (!Directory.Exists(folder))
            yield break;
        foreach (string path in Directory.EnumerateDirectories(folder, NodePrefix + "*"))
        {
            string file = Path.Join(path, SettingsFile);
            if (!int.TryParse(Path.GetFileName(path).AsSpan(NodePrefix.Length), out int node) || !File.Exists(file))
                continue;
            Dictionary<string, string> settings = new(StringComparer.Ordinal);
            foreach ((string key, string value) in PropertiesText.Parse(PropertiesText.Decode(File.ReadAllBytes(file))))
                settings[key] = value;
            yield return (node, settings);
        }
    }

    private void ThrowIfUsed()
    {
        foreach (int port in (int[])[address.Port, ClusterAddresses.BrokerPort(address.Port)])
        {
            foreach ((int node, Dictionary<string, string> settings) in others)
            {
                if (settings.GetValueOrDefault("listeners", "").Split(',').Any(each => each.EndsWith($"//{address.Host}:{port}")))
                    throw new UsageException($"--add {address.Host}:{address.Port}: node {node} already listens on port {port}");
            }
        }
    }

    // Backslashes are escapes in properties files.
    private string PathOf(params ReadOnlySpan<string> parts) => Path.Join([folder, .. parts]).Replace('\\', '/');
}
