using System.Buffers.Text;
using System.Globalization;
using System.Security.Cryptography;
using Moldau.Broker.Quorum.Formatting;
using Moldau.Operations;
using Moldau.Output;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Runtime.Files;

namespace Moldau.Commands.Security;

/// <summary>
/// Creates the files of a cluster with encryption, logins and permissions: a folder for each node with its certificate,
/// <c>server.properties</c> and formatted data directory, and the client settings of the first administrator.
/// </summary>
internal sealed class SecuredCluster
{
    private readonly string folder,
        admin;
    private readonly NodePorts[] nodes;
    private readonly FurtherSettings further;

    /// <param name="folder">The full path of an empty or new directory.</param>
    /// <param name="nodes">The addresses of all nodes.</param>
    /// <param name="admin">The name of the first administrator.</param>
    /// <param name="further">Further settings of all nodes.</param>
    /// <exception cref="UsageException">The name is invalid, or the directory is not empty.</exception>
    public SecuredCluster(string folder, NodePorts[] nodes, string admin, FurtherSettings further)
    {
        (this.folder, this.nodes, this.admin, this.further) = (folder, nodes, admin, further);
        if (admin.Length == 0 || !admin.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-'))
            throw new UsageException($"--admin {admin}: expected letters, digits, '.', '_' and '-'");
        if (File.Exists(folder) || (Directory.Exists(folder) && Directory.EnumerateFileSystemEntries(folder).Any()))
            throw new UsageException($"{folder} is not an empty directory");
    }

    /// <summary>Gets the configuration files of the nodes.</summary>
    public IReadOnlyList<string> NodeFiles => [.. nodes.Select((_, i) => PathOf($"node{i + 1}", "server.properties"))];

    /// <summary>Gets the client settings of the administrator.</summary>
    public string AdminFile => PathOf("admin.properties");

    /// <summary>Gets the copy of the backup's secret; null if none was generated.</summary>
    public string? SecretFile => further.BackupSecret is null ? null : PathOf("backup.secret");

    /// <summary>Writes all files, or none if the settings are invalid.</summary>
    public async Task CreateAsync(IFileSystem files, IScheduler scheduler)
    {
        var formatter = new StorageFormatter(files, scheduler);
        using CertificateIssuer issuer = CertificateIssuer.Create(CertificateIssuer.NamePrefix + nodes[0].Host, scheduler.Time.GetUtcNow());
        string password = Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(18)),
            clusterId = formatter.NewId().ToString();
        InitialController[] voters =
        [
            .. nodes.Select((node, i) => new InitialController((BrokerId)(i + 1), node.Host, node.Controller!.Value, formatter.NewId())),
        ];
        string[] settings = [.. nodes.Select((node, i) => further.AddTo(Settings(i, voters).ToText(), node))];
        WriteSharedFiles(issuer);
        for (int i = 0; i < nodes.Length; i++)
        {
            string own = FolderNode.NameOf(i + 1);
            PrivateFiles.CreateDirectory(PathOf(own));
            File.WriteAllText(PathOf(own, "ca.crt"), issuer.Certificate);
            PrivateFiles.Write(PathOf(own, "node.pem"), issuer.Issue(own, nodes[i].Host));
            WriteSettings(NodeFiles[i], settings[i]);
            await formatter.FormatAsync(
                new FormatOptions
                {
                    ClusterId = clusterId,
                    NodeId = voters[i].NodeId,
                    Directories = [PathOf(own, "data")],
                    MetadataDirectory = PathOf(own, "data"),
                    IsController = true,
                    Quorum = InitialQuorum.InitialControllers,
                    InitialControllers = voters,
                    ScramCredentials = [$"{SecuredNodeSettings.Mechanism}=[name={admin},password={password}]"],
                }
            );
        }

        PrivateFiles.Write(AdminFile, AdminSettings(password) + RegistrySettings(password));
    }

    private void WriteSharedFiles(CertificateIssuer issuer)
    {
        if (further.StoreFolder is { } store)
        {
            // Otherwise it is more likely a volume that is not mounted.
            string parent = Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(Path.GetFullPath(store))) ?? store;
            if (!Directory.Exists(parent) && parent != Path.TrimEndingDirectorySeparator(folder))
                throw new UsageException($"--store {store}: {parent} does not exist");
            // It has the records of all topics, without their ACLs.
            PrivateFiles.CreateDirectory(store);
        }

        Directory.CreateDirectory(folder);
        PrivateFiles.Write(PathOf("ca.key"), issuer.Key);
        File.WriteAllText(PathOf("ca.crt"), issuer.Certificate);
        if (SecretFile is not null)
            PrivateFiles.Write(SecretFile, further.BackupSecret + "\n");
    }

    private void WriteSettings(string path, string text)
    {
        if (further.HasAny)
            PrivateFiles.Write(path, text);
        else
            File.WriteAllText(path, text);
    }

    private SecuredNodeSettings Settings(int index, InitialController[] voters)
    {
        int copies = Math.Min(3, nodes.Length);
        return new SecuredNodeSettings
        {
            Id = index + 1,
            Ports = nodes[index],
            Folder = PathOf($"node{index + 1}"),
            BootstrapServers = string.Join(',', voters.Select(static voter => $"{voter.Host}:{voter.Port}")),
            SuperUsers = string.Join(';', nodes.Select(static (_, i) => $"User:CN=node{i + 1}").Prepend($"User:{admin}")),
            Copies = copies.ToString(CultureInfo.InvariantCulture),
            InSyncCopies = Math.Max(1, copies - 1).ToString(CultureInfo.InvariantCulture),
        };
    }

    private string AdminSettings(string password) =>
        $"""
            bootstrap.servers={string.Join(',', nodes.Select(static node => $"{node.Host}:{node.Clients}"))}
            security.protocol=SASL_SSL
            sasl.mechanism={SecuredNodeSettings.Mechanism}
            sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="{admin}" password="{password}";
            ssl.truststore.type=PEM
            ssl.truststore.location={PathOf("ca.crt")}

            """;

    private string RegistrySettings(string password) =>
        nodes[0].Registry is null
            ? ""
            : $"""
                schema.registry.url={string.Join(',', nodes.Select(static node => node.RegistryUrl))}
                basic.auth.credentials.source=USER_INFO
                basic.auth.user.info={admin}:{password}
                schema.registry.ssl.truststore.type=PEM
                schema.registry.ssl.truststore.location={PathOf("ca.crt")}

                """;

    private string PathOf(params ReadOnlySpan<string> parts) => ClusterFolder.Join(folder, parts);
}
