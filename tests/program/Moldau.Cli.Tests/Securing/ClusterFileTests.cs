using System.Security.Cryptography.X509Certificates;
using Moldau.Commands;
using Moldau.Commands.Security;
using Moldau.Commands.Storage;
using Moldau.Operations;
using Moldau.Processes;
using Moldau.Registries;
using Moldau.Security.Tls;

namespace Moldau.Cli.Tests.Securing;

/// <summary>Tests what <c>security init</c> and <c>security renew</c> write, without running nodes.</summary>
public sealed class ClusterFileTests : IDisposable
{
    private static readonly TimeSpan Year = TimeSpan.FromDays(365);

    private readonly string root = Directory.CreateTempSubdirectory("moldau-files-").FullName;
    private DateTimeOffset now = OfflineNode.Scheduler.Time.GetUtcNow();

    private string Cluster => Path.Combine(root, "cluster");

    private ClusterFolder Folder => new(Cluster);

    private CertificateRenewal Renewal => new(Folder, Year, now);

    [Theory]
    [InlineData("9092", "node 1 (clients) and node 1 (--metrics) both need a:9092")]
    [InlineData("9404,9404,9404", "node 1 (--metrics) and node 2 (--metrics) both need a:9404")]
    [InlineData("9404,9405", "a list with one for each node")]
    [InlineData("65535", "expected a port")]
    [InlineData("0.0.0.0:9404", "expected a port")]
    public void Ports_that_cannot_work_are_refused(string metrics, string expected) =>
        Assert.Contains(
            expected,
            Assert.Throws<UsageException>(() => NodePorts.OfCluster("a:9092,a:9093,b:9092", new PortChoice(Metrics: metrics))).Message,
            StringComparison.Ordinal
        );

    [Fact]
    public void Nodes_on_one_host_count_up_from_a_port()
    {
        NodePorts[] nodes = NodePorts.OfCluster("a:9092,a:14092,b:9092", new PortChoice(Broker: "7000", Console: "1,5,9"));
        Assert.Equal(
            [(7000, 19092, 1), (7001, 24092, 5), (7000, 19092, 9)],
            nodes.Select(static node => (node.Brokers, node.Controller!.Value, node.Console!.Value))
        );
    }

    [Fact]
    public async Task A_setting_with_which_no_node_would_start_leaves_no_files()
    {
        await Assert.ThrowsAsync<Moldau.Configuration.ConfigException>(() => InitAsync(sets: ["num.partitions=many"]));
        await Assert.ThrowsAsync<UsageException>(() => InitAsync(store: Path.Combine(root, "unmounted", "store")));
        await Assert.ThrowsAsync<UsageException>(() => InitAsync(sets: ["node.id=7"]));
        await Assert.ThrowsAsync<UsageException>(() => InitAsync(sets: ["super.users=User:bob"]));
        Assert.Empty(Directory.EnumerateFileSystemEntries(root));
    }

    [Fact]
    public void A_second_command_on_a_directory_is_told_to_wait_for_the_first()
    {
        using (ClusterFolder.Lock(root))
        {
            string message = Assert.Throws<IOException>(() => ClusterFolder.Lock(root)).Message;
            Assert.StartsWith($"another 'moldau security' command is changing {root},", message, StringComparison.Ordinal);
            Assert.Contains("Run it again when the other has ended", message, StringComparison.Ordinal);
            Assert.Single(Directory.EnumerateFiles(root));
        }

        // A command that was killed leaves its file, but no lock.
        File.WriteAllText(Path.Combine(root, ".lock"), "");
        ClusterFolder.Lock(root)!.Dispose();
        Assert.Empty(Directory.EnumerateFiles(root));
    }

    [Fact]
    public async Task A_further_node_has_the_servers_and_the_backup_of_the_first()
    {
        await InitAsync(new PortChoice(Metrics: "9404", Console: "8443", Registry: "8441,8442"), Path.Combine(Cluster, "store"));
        FolderNode added = await AddAsync();

        Assert.Equal("127.0.0.1:9406", added.Settings["moldau.metrics.listener"]);
        Assert.Equal("https://127.0.0.1:8445", added.Settings["moldau.console.listener"]);
        Assert.Equal("https://127.0.0.1:8446", added.Settings["moldau.registry.listener"]);
        Assert.All(Folder.Nodes, node =>
        {
            Assert.Equal(File.ReadAllText(Folder.PathOf("backup.secret")).Trim(), node.Settings["moldau.backup.secret"]);
            Assert.Null(PrivateFiles.RepairOf(node.PathOf(FolderNode.SettingsFile)));
        });
    }

    [Theory]
    [InlineData("https://127.0.0.1:8081", "admin")]
    [InlineData("http://127.0.0.1:8081", null)]
    [InlineData("https://elsewhere.example:8081", null)]
    [InlineData("https://127.0.0.1:8081,https://elsewhere.example:8081", null)]
    public async Task The_login_of_a_cluster_goes_only_to_a_registry_with_HTTPS_on_its_nodes(string address, string? expected)
    {
        await InitAsync();
        var registry = new ClientProperties([new(RegistryProperties.Address, address)]);
        Assert.Equal(expected, RegistryProperties.Find(registry, ClientProperties.Load(Folder.PathOf("admin.properties")))!.User);
    }

    [Fact]
    public async Task A_registry_with_its_own_login_or_in_the_same_file_takes_nothing_from_the_cluster()
    {
        await InitAsync();
        File.AppendAllText(Folder.PathOf("admin.properties"), $"{RegistryProperties.Address}=https://127.0.0.1:8081");
        var cluster = ClientProperties.Load(Folder.PathOf("admin.properties"));
        var own = new ClientProperties([new(RegistryProperties.Address, "https://127.0.0.1:8081"), new(RegistryProperties.Login, "a:b")]);
        // Reading the truststore of the cluster would fail.
        File.Delete(Folder.TrustFile);

        Assert.Null(RegistryProperties.Find(cluster)!.User);
        Assert.Equal("a", RegistryProperties.Find(own, cluster)!.User);
    }

    [Fact]
    public async Task A_client_is_renewed_after_its_CA_was_retired_but_not_one_of_another_cluster()
    {
        await InitAsync();
        (string own, string foreign) = (Path.Combine(root, "own.pem"), Path.Combine(root, "foreign.pem"));
        using (CertificateIssuer first = Folder.OpenIssuer(Folder.Authority, now))
            File.WriteAllText(own, first.Issue("alice", "laptop"));
        using CertificateIssuer namesake = CertificateIssuer.Create("Moldau cluster 127.0.0.1", now);
        File.WriteAllText(foreign, namesake.Issue("alice", "laptop"));

        Assert.Throws<UsageException>(() => Renewal.RenewClients([foreign]));
        Rotate();
        Assert.Throws<UsageException>(() => Renewal.RenewClients([foreign]));
        Renewal.RenewClients([own]);

        Assert.Equal(Folder.Authority.Subject, PemFiles.ReadKey(own).Certificate.Issuer);
    }

    [Fact]
    public async Task The_CA_of_an_abandoned_rotation_is_retired_too()
    {
        await InitAsync();
        string first = File.ReadAllText(Folder.TrustFile);
        Renewal.AddAuthority();
        File.Delete(Folder.NextKeyFile);
        File.WriteAllText(Folder.TrustFile, first);

        Rotate();

        Assert.All(Folder.Nodes, node => Assert.Equal(Folder.Authority, Assert.Single(PemFiles.ReadCertificates(node.TrustFile))));
    }

    [Fact]
    public async Task A_listener_with_its_own_keystore_is_not_checked()
    {
        await InitAsync(sets: ["listener.name.clients.ssl.keystore.location=/etc/public.pem"]);
        Assert.Equal(["NODES", "CONTROLLER"], Folder.Nodes[0].Listeners.Select(static each => each.Name));
    }

    [Fact]
    public async Task A_renewed_certificate_keeps_its_names_and_its_file_keeps_its_mode()
    {
        await InitAsync();
        FolderNode before = Folder.Nodes[0];
        X509Certificate2 old = before.Key!.Certificate;
        const UnixFileMode Shared = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead;
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(before.KeyFile, Shared);
        File.Delete(Folder.Nodes[1].KeyFile);

        Renewal.RenewNodes();

        X509Certificate2 renewed = Folder.Nodes[0].Key!.Certificate;
        Assert.Equal(("CN=node1", true), (renewed.Subject, renewed.MatchesHostname("127.0.0.1")));
        Assert.NotEqual(old.GetPublicKey(), renewed.GetPublicKey());
        if (!OperatingSystem.IsWindows())
            Assert.Equal(Shared, File.GetUnixFileMode(before.KeyFile));
        Assert.Equal("CN=node2", Folder.Nodes[1].Key!.Certificate.Subject);
        Assert.Null(PrivateFiles.RepairOf(Folder.Nodes[1].KeyFile));
    }

    [Fact]
    public async Task A_damaged_key_stops_a_renewal_before_any_file_is_written()
    {
        await InitAsync();
        string intact = File.ReadAllText(Folder.Nodes[0].KeyFile);
        File.WriteAllText(Folder.Nodes[1].KeyFile, intact[..700]);

        Assert.Contains("Delete the file", Assert.Throws<UsageException>(() => Renewal.RenewNodes()).Message, StringComparison.Ordinal);
        Assert.Equal(intact, File.ReadAllText(Path.Combine(Cluster, "node1", "node.pem")));
    }

    [Fact]
    public async Task The_files_of_a_released_program_are_renewed_after_they_have_expired()
    {
        await ReleasedArchive.ExtractAsync("7739db3/security-init", Cluster, TestContext.Current.CancellationToken);
        X509Certificate2 authority = Folder.Authority;
        now = CertificateExpiry.UntilOf(Folder.Nodes[0].Key!.Certificate).AddDays(1);

        Assert.Equal(3, Renewal.RenewNodes().Count);
        AssertUsable();
        Rotate();
        AssertUsable();
        Assert.NotEqual(authority, Folder.Authority);

        void AssertUsable() => Assert.All(Folder.Nodes, node =>
            {
                var trust = new CertificateTrust(PemFiles.ReadCertificates(node.TrustFile));
                Assert.Null(trust.FindObjection(node.Key!, isClient: true, now) ?? trust.FindObjection(node.Key!, isClient: false, now));
                Assert.Equal(($"CN=node{node.Id}", true), (node.Key!.Certificate.Subject, node.Key.Certificate.MatchesHostname(node.Host)));
                Assert.Equal(3, node.Listeners.Count());
            });
    }

    [Theory]
    [InlineData("expired", "has expired")]
    [InlineData("lost", "is missing")]
    [InlineData("wrong", "is not the key of")]
    public async Task A_CA_that_cannot_issue_is_replaced(string fate, string expected)
    {
        await InitAsync();
        if (fate == "expired")
            now = now.AddYears(11);
        else if (fate == "lost")
            File.Delete(Folder.KeyFile);
        else
            File.Copy(Folder.Nodes[0].KeyFile, Folder.KeyFile, overwrite: true);

        string refusal = Assert.Throws<UsageException>(Renewal.RenewNodes).Message;
        Assert.Contains(expected, refusal, StringComparison.Ordinal);
        Assert.EndsWith("--ca add", refusal, StringComparison.Ordinal);
        Rotate();
        Assert.Equal(2, Renewal.RenewNodes().Count);
    }

    [Fact]
    public async Task A_repeated_step_completes_an_interrupted_one()
    {
        await InitAsync();
        (string trust, string key) = (Folder.Nodes[1].TrustFile, Folder.Nodes[1].KeyFile);
        (string oldTrust, string oldKey) = (File.ReadAllText(trust), File.ReadAllText(key));

        Renewal.AddAuthority();
        File.WriteAllText(trust, oldTrust);
        Assert.Equal([trust], Renewal.AddAuthority());
        Assert.Empty(Renewal.AddAuthority());

        Renewal.Switch();
        File.WriteAllText(key, oldKey);
        File.Move(Folder.KeyFile, Folder.NextKeyFile);
        Assert.Equal([key], Renewal.Switch());
        Assert.Empty(Renewal.Switch());
        Assert.False(File.Exists(Folder.NextKeyFile));

        string both = File.ReadAllText(Folder.TrustFile);
        Renewal.RetireAuthority();
        File.WriteAllText(Folder.TrustFile, both);
        Assert.Equal([Folder.TrustFile], Renewal.RetireAuthority());
        Assert.Null(Folder.Successor);
    }

    [Fact]
    public async Task Rotations_leave_other_CAs_in_the_truststores()
    {
        await InitAsync();
        using CertificateIssuer other = CertificateIssuer.Create("Moldau cluster elsewhere", now);
        foreach (string file in (string[])[Folder.TrustFile, Folder.Nodes[0].TrustFile])
            File.WriteAllText(file, other.Certificate + File.ReadAllText(file));

        Rotate();
        Rotate();

        Assert.Equal(other.Certificate + File.ReadAllText(Folder.Nodes[1].TrustFile), File.ReadAllText(Folder.Nodes[0].TrustFile));
        Assert.Single(PemFiles.ReadCertificates(Folder.Nodes[1].TrustFile));
    }

    [Fact]
    public async Task During_a_rotation_new_certificates_come_from_the_CA_that_all_nodes_trust()
    {
        await InitAsync();
        string client = Path.Combine(root, "alice.pem");
        using (CertificateIssuer first = Folder.OpenIssuer(Folder.Authority, now))
            File.WriteAllText(client, first.Issue("alice", "laptop"));

        Renewal.AddAuthority();
        Assert.True((await AddAsync()).IsIssuedBy(Folder.Authority));
        Renewal.Switch();
        FolderNode late = await AddAsync();
        Renewal.RenewClients([client]);

        Assert.True(late.IsIssuedBy(Folder.Successor!));
        Assert.Equal(2, PemFiles.ReadCertificates(late.TrustFile).Count);
        X509Certificate2 renewed = PemFiles.ReadKey(client).Certificate;
        Assert.Equal(("CN=alice", Folder.Successor!.Subject), (renewed.Subject, renewed.Issuer));
    }

    [Fact]
    public async Task A_check_names_a_voter_whose_folder_was_moved_away()
    {
        await InitAsync();
        Directory.Move(Folder.PathOf("node2"), Path.Combine(root, "moved"));
        CheckedNode missing = Assert.Single(
            await new ClusterCheck(Folder, static id => id == 1, OfflineNode.Scheduler).RunAsync(TimeSpan.Zero)
        );
        Assert.EndsWith("node2 is missing", missing.Problem, StringComparison.Ordinal);
    }

    public void Dispose() => Directory.Delete(root, recursive: true);

    private Task InitAsync(PortChoice? ports = null, string? store = null, string[]? sets = null) =>
        new SecuredCluster(
            Cluster,
            NodePorts.OfCluster("127.0.0.1:9092,127.0.0.1:9093", ports ?? new PortChoice()),
            "admin",
            new FurtherSettings(store, sets ?? [])
        ).CreateAsync(OfflineNode.Files, OfflineNode.Scheduler);

    private async Task<FolderNode> AddAsync()
    {
        NodePorts ports = NodePorts.OfFurther($"127.0.0.1:{9092 + Folder.Nodes.Count}", new PortChoice(), Folder.Nodes);
        await new FurtherNode(Folder, ports, new FurtherSettings(null, [])).CreateAsync(OfflineNode.Files, OfflineNode.Scheduler);
        return Folder.Nodes[^1];
    }

    private void Rotate()
    {
        Renewal.AddAuthority();
        Renewal.Switch();
        Renewal.RetireAuthority();
        Assert.All(Folder.Nodes, node => Assert.True(node.IsIssuedBy(Folder.Authority)));
    }
}
