using Moldau.Broker.Quorum.Formatting;
using Moldau.Operations;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Storage;

namespace Moldau.Commands.Security;

/// <summary>
/// Creates the files of a further node for a cluster that <see cref="SecuredCluster"/> has prepared. The node is a broker, and the voters
/// of the metadata quorum stay the same.
/// </summary>
/// <param name="folder">The directory of the cluster.</param>
/// <param name="ports">Where the node listens.</param>
/// <param name="further">Settings of this node.</param>
internal sealed class FurtherNode(ClusterFolder folder, NodePorts ports, FurtherSettings further)
{
    private readonly int id = folder.Nodes[^1].Id + 1;

    /// <summary>Gets the configuration file of the node.</summary>
    public string NodeFile => folder.PathOf(Name, FolderNode.SettingsFile);

    /// <summary>Gets the client settings of the administrator.</summary>
    public string AdminFile => folder.PathOf("admin.properties");

    /// <summary>Gets the user that the node is for the others.</summary>
    public string User => $"CN={Name}";

    private string Name => FolderNode.NameOf(id);

    /// <summary>Writes all files.</summary>
    /// <exception cref="UsageException">The id of the cluster is unknown, or the CA cannot issue a certificate.</exception>
    public async Task CreateAsync(IFileSystem files, IScheduler scheduler)
    {
        using CertificateIssuer issuer = folder.OpenIssuer(folder.Issuing, scheduler.Time.GetUtcNow());
        string clusterId = folder
            .Nodes.Select(node => MetaProperties.Read(files, node.PathOf("data")))
            .FirstOrDefault(static found => found is not null)
            ?.ClusterId
            ?? throw new UsageException($"no node in {folder.PathOf()} has a formatted directory, which tells the id of the cluster");
        FolderNode first = folder.Nodes[0];
        string settings = further.AddTo(Settings(first.Settings).ToText() + CarriedSettings.TextOf(first.Id, first.Settings), ports);
        PrivateFiles.CreateDirectory(folder.PathOf(Name));
        File.WriteAllText(folder.PathOf(Name, "ca.crt"), File.ReadAllText(folder.TrustFile));
        PrivateFiles.Write(folder.PathOf(Name, "node.pem"), issuer.Issue(Name, ports.Host));
        PrivateFiles.Write(NodeFile, settings);
        await new StorageFormatter(files, scheduler).FormatAsync(
            new FormatOptions
            {
                ClusterId = clusterId,
                NodeId = (BrokerId)id,
                Directories = [folder.PathOf(Name, "data")],
                MetadataDirectory = folder.PathOf(Name, "data"),
                IsController = false,
                Quorum = InitialQuorum.NoInitialControllers,
            }
        );
    }

    private SecuredNodeSettings Settings(Dictionary<string, string> first) =>
        new()
        {
            Id = id,
            Ports = ports,
            Folder = folder.PathOf(Name),
            BootstrapServers = first.GetValueOrDefault("controller.quorum.bootstrap.servers", ""),
            SuperUsers = first.GetValueOrDefault("super.users", ""),
            Copies = first.GetValueOrDefault("default.replication.factor", "1"),
            InSyncCopies = first.GetValueOrDefault("min.insync.replicas", "1"),
        };
}
