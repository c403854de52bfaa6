using System.Buffers.Text;
using System.Globalization;
using System.Security.Cryptography;
using Moldau.Broker.Quorum.Formatting;
using Moldau.Hosting;
using Moldau.Operations;
using Moldau.Output;
using Moldau.Protocol;
using Moldau.Protocol.Transport;
using Moldau.Starting;
using Moldau.Storage.Files;

namespace Moldau.Commands.Security;

/// <summary>
/// Creates the files of a cluster with encryption, logins and permissions: a folder for each node with its certificate,
/// <c>server.properties</c> and formatted data directory, and the client settings of the first administrator.
/// </summary>
internal sealed class SecuredCluster
{
    private readonly string folder,
        admin,
        addresses;
    private readonly (string Host, int Port)[] nodes;

    /// <param name="folder">The full path of an empty or new directory.</param>
    /// <param name="addresses">The addresses for clients of all nodes.</param>
    /// <param name="admin">The name of the first administrator.</param>
    /// <exception cref="UsageException">The addresses or the name are invalid, or the directory is not empty.</exception>
    public SecuredCluster(string folder, string addresses, string admin)
    {
        (this.folder, this.admin) = (folder, admin);
        nodes = ClusterAddresses.Parse(addresses, isSecured: true);
        this.addresses = string.Join(',', nodes.Select(static node => $"{node.Host}:{node.Port}"));
        if (admin.Length == 0 || !admin.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-'))
            throw new UsageException($"--admin {admin}: expected letters, digits, '.', '_' and '-'");
        if (File.Exists(folder) || (Directory.Exists(folder) && Directory.EnumerateFileSystemEntries(folder).Any()))
            throw new UsageException($"{folder} is not an empty directory");
    }

    /// <summary>Gets the configuration files of the nodes.</summary>
    public IReadOnlyList<string> NodeFiles => [.. nodes.Select((_, i) => PathOf($"node{i + 1}", "server.properties"))];

    /// <summary>Gets the client settings of the administrator.</summary>
    public string AdminFile => PathOf("admin.properties");

    /// <summary>Writes all files.</summary>
    public async Task CreateAsync(IFileSystem files, IScheduler scheduler)
    {
        var formatter = new StorageFormatter(files, scheduler);
        using CertificateIssuer issuer = CertificateIssuer.Create($"Moldau cluster {nodes[0].Host}", scheduler.Time.GetUtcNow());
        string password = Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(18)),
            clusterId = formatter.NewId().ToString();
        InitialController[] voters =
        [
            .. nodes.Select(
                (node, i) =>
                    new InitialController((BrokerId)(i + 1), node.Host, ClusterSettings.ControllerPort(node.Port), formatter.NewId())
            ),
        ];
        Directory.CreateDirectory(folder);
        PrivateFiles.Write(PathOf("ca.key"), issuer.Key);
        File.WriteAllText(PathOf("ca.crt"), issuer.Certificate);
        for (int i = 0; i < nodes.Length; i++)
        {
            string own = $"node{i + 1}";
            PrivateFiles.CreateDirectory(PathOf(own));
            File.WriteAllText(PathOf(own, "ca.crt"), issuer.Certificate);
            PrivateFiles.Write(PathOf(own, "node.pem"), issuer.Issue(own, nodes[i].Host));
            File.WriteAllText(NodeFiles[i], Settings(i, voters).ToText());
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

        PrivateFiles.Write(AdminFile, AdminSettings(password));
    }

    private SecuredNodeSettings Settings(int index, InitialController[] voters)
    {
        int copies = Math.Min(3, nodes.Length);
        return new SecuredNodeSettings
        {
            Id = index + 1,
            Address = nodes[index],
            Folder = PathOf($"node{index + 1}"),
            IsVoter = true,
            BootstrapServers = string.Join(',', voters.Select(static voter => $"{voter.Host}:{voter.Port}")),
            SuperUsers = string.Join(';', nodes.Select(static (_, i) => $"User:CN=node{i + 1}").Prepend($"User:{admin}")),
            Copies = copies.ToString(CultureInfo.InvariantCulture),
            InSyncCopies = Math.Max(1, copies - 1).ToString(CultureInfo.InvariantCulture),
        };
    }

    private string AdminSettings(string password) =>
        $"""
            bootstrap.servers={addresses}
            security.protocol=SASL_SSL
            sasl.mechanism={SecuredNodeSettings.Mechanism}
            sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="{admin}" password="{password}";
            ssl.truststore.type=PEM
            ssl.truststore.location={PathOf("ca.crt")}

            """;

    // Backslashes are escapes in properties files.
    private string PathOf(params ReadOnlySpan<string> parts) => Path.Join([folder, .. parts]).Replace('\\', '/');
}
