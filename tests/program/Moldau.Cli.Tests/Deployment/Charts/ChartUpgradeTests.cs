using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Moldau.Client;
using Moldau.Client.Clusters;
using Moldau.Client.Producing;
using Moldau.Processes;

namespace Moldau.Cli.Tests.Deployment.Charts;

/// <summary>Upgrades, scales and reinstalls a release of the chart, with the controllers of Kubernetes and pods that are processes.</summary>
[Trait("category", "long")]
public sealed class ChartUpgradeTests : IAsyncLifetime
{
    private const string Plain = """
        tls: {extraNames: [127.0.0.1]}
        config: {moldau.auto.balance.enable: false, offsets.topic.num.partitions: 6}
        apply: {resources: {topics: {orders: {partitions: 3}}}}
        """;

    private const string Jobs = $"/apis/batch/v1/namespaces/{ControlPlane.Namespace}/jobs";

    private readonly ChartRelease release = new();

    private string StoreFolder => Path.Combine(release.Kubelet.Folder, "claims", "store", "prod");

    [Fact]
    public async Task A_cluster_is_rolled_grown_and_gets_a_new_CA_without_a_failed_record()
    {
        await release.Plane.WriteAsync("secrets", "billing", ("password", ChartInstallTests.Password));
        await release.InstallAsync(ChartInstallTests.Values);
        await release.TrustAsync();
        await using KafkaClient client = release.Connect("billing", ChartInstallTests.Password);
        await using var load = new SteadyLoad(client, "orders", "billing");
        string[] secrets = await ReadSecretsAsync("admin", "backup", "ca", "tls");
        release.TakeLifecycle();

        await release.UpgradeAsync("config: {num.partitions: 2}");
        AssertRolled(3);
        Assert.Equal(secrets, await ReadSecretsAsync("admin", "backup", "ca", "tls"));

        await release.UpgradeAsync("replicas: 4");
        Assert.Equal(["4 started", "4 ready"], release.TakeLifecycle());
        await release.UntilAsync(async () => (await PartitionsAsync(client, "orders")).Any(static each => each.Isr.Contains(4)));

        await RotateCaAsync();

        TestContext.Current.TestOutputHelper!.WriteLine($"{await load.VerifyAsync()} records");
        await release.ExecAsync("cluster", "wait", "--limit=60");
        Assert.Equal(secrets[..2], await ReadSecretsAsync("admin", "backup"));
    }

    [Fact]
    public async Task Scaling_down_moves_the_replicas_or_changes_nothing()
    {
        await release.InstallAsync(Plain);
        await release.TrustAsync();
        await release.UpgradeAsync("replicas: 5");
        await using KafkaClient client = release.Connect("admin", await release.AdminPasswordAsync());
        await release.ExecAsync("topic", "create", "lonely", "--assignment=4,5");
        await release.ExecAsync("topic", "create", "wide", "--replication-factor=4");
        await using var load = new SteadyLoad(client, "lonely", "readers");
        release.TakeLifecycle();

        Assert.NotEqual(0, (await release.TryUpgradeAsync("replicas: 3")).ExitCode);
        Assert.True(release.HasSaid("nothing was moved"));
        Assert.Empty(release.TakeLifecycle());

        await release.ExecAsync("topic", "delete", "wide");
        await release.UpgradeAsync("replicas: 3");
        Assert.Equal(["4 stopping", "5 stopping"], release.TakeLifecycle().Order());
        await release.ExecAsync("cluster", "status");

        // The broker returns on its old volume, and is not cordoned any more. A rollback drains it like an upgrade.
        await release.UpgradeAsync("replicas: 4");
        await release.ExecAsync("topic", "move", "lonely", "--partition=0", "--replicas=4");
        await release.UntilAsync(async () => (await PartitionsAsync(client, "lonely"))[0].Replicas is [4]);
        release.Require(await release.HelmAsync(["rollback", release.Release]));
        Assert.Equal(["4 started", "4 ready", "4 stopping"], release.TakeLifecycle());
        await release.ExecAsync("cluster", "status");
        await load.VerifyAsync();
    }

    [Fact]
    public async Task An_update_stops_no_pod_while_another_is_missing()
    {
        await release.InstallAsync(Plain);
        await release.TrustAsync();
        await using KafkaClient client = release.Connect("admin", await release.AdminPasswordAsync());
        await using var load = new SteadyLoad(client, "orders", "readers");
        release.TakeLifecycle();
        release.Kubelet.Held["prod-moldau-1"] = true;
        await release.Plane.SendAsync(HttpMethod.Delete, $"{ControlPlane.Core}/pods/prod-moldau-1");
        await release.UntilSaidAsync("prod-moldau-1: stopping");

        release.Require(await release.TryUpgradeAsync("tls: {generated: {rotation: trust}}", waits: false));
        await release.UntilSaidAsync("would be below min.insync.replicas");
        Finished early = await release.TryUpgradeAsync("tls: {generated: {rotation: switch}}", waits: false);
        Assert.Contains("the last step has not reached pod", early.Errors, StringComparison.Ordinal);
        Assert.Equal(["1 stopping"], release.TakeLifecycle());

        release.Kubelet.Held.Clear();
        await release.UntilSaidAsync("prod-moldau-3: preStop exited with 0");
        await release.UpgradeAsync("{}");
        await load.VerifyAsync();
    }

    [Fact]
    public async Task A_reinstalled_release_starts_from_its_volumes_and_secrets_and_loses_no_data_without_consent()
    {
        // Pods that stop together may wait for each other.
        await release.InstallAsync($"{Plain}\nshutdown: {{waitSeconds: 5}}");
        await release.TrustAsync();
        string password = await release.AdminPasswordAsync();
        await using KafkaClient client = release.Connect("admin", password);
        await using (var producer = new Producer(client))
            await producer.ProduceAsync(new ProducerRecord("orders", "kept"u8.ToArray()));

        await release.UninstallAsync();
        await release.InstallAsync(Plain);
        Assert.Equal(password, await release.AdminPasswordAsync());
        Assert.Equal(3, (await PartitionsAsync(client, "orders")).Count);

        string code = await RefusedAsync(() =>
            release.TryUpgradeAsync("apply: {resources: {topics: {orders: {partitions: 4}}}}", waits: false)
        );
        Assert.Equal(["kept"], (await release.ExecAsync("consume", "orders", "--from=beginning", "--exit-at-end")).Lines);
        Assert.Equal(3, (await PartitionsAsync(client, "orders")).Count);
        await release.UpgradeAsync($"apply: {{consent: {code}}}");
        await release.UntilAsync(async () => (await PartitionsAsync(client, "orders")).Count == 4);

        await AssertRenewsWhenDueAsync();
        await release.Plane.SendAsync(HttpMethod.Delete, $"{ControlPlane.Core}/secrets/prod-moldau-ca");
        Assert.Contains("prod-moldau-ca is missing", (await release.TryUpgradeAsync("{}")).Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_rollback_to_a_revision_with_consent_deletes_no_newer_topic()
    {
        await release.InstallAsync(Plain);
        await release.ExecAsync("topic", "create", "old");
        string code = await RefusedAsync(() => release.TryUpgradeAsync("apply: {consent: true, prune: ['topic:*']}", waits: false));
        await release.UpgradeAsync($"apply: {{consent: {code}}}");
        await release.UpgradeAsync("apply: {resources: {topics: {newer: {}}}}");

        await RefusedAsync(() => release.HelmAsync(["rollback", release.Release, "3"], waits: false));
        Assert.Equal(["newer", "orders"], (await release.ExecAsync("topic", "list")).Lines.Select(static line => line.Split('\t')[0]));
    }

    [Fact]
    public async Task The_recipes_grow_the_volumes_without_a_restart_and_restore_a_lost_cluster()
    {
        const string Values = """
            store: {url: /store/prod}
            backup: {secret: backup}
            extraVolumes: [{name: store, persistentVolumeClaim: {claimName: store}}]
            extraVolumeMounts: [{name: store, mountPath: /store}]
            shutdown: {waitSeconds: 0}
            tls: {extraNames: [127.0.0.1]}
            config: {moldau.backup.age.ms: 6000, offsets.topic.num.partitions: 6}
            """;
        await release.Plane.WriteAsync("secrets", "backup", ("secret", new string('s', 40)));
        await release.InstallAsync(Values);
        await release.TrustAsync();
        await release.ExecAsync("topic", "create", "orders");
        string password = await release.AdminPasswordAsync();
        await using (KafkaClient client = release.Connect("admin", password))
        await using (var producer = new Producer(client))
            await producer.ProduceAsync(new ProducerRecord("orders", "saved"u8.ToArray()));

        release.TakeLifecycle();
        const string Set = $"/apis/apps/v1/namespaces/{ControlPlane.Namespace}/statefulsets/prod-moldau";
        await release.Plane.SendAsync(HttpMethod.Delete, $"{Set}?propagationPolicy=Orphan");
        await release.UntilAsync(async () => await release.Plane.GetAsync(Set) is null);
        await release.UpgradeAsync("storage: {size: 50Gi}");
        Assert.Contains("50Gi", (await release.Plane.GetAsync(Set)).Text("spec", "volumeClaimTemplates"), StringComparison.Ordinal);
        Assert.Empty(release.TakeLifecycle());

        await release.UntilAsync(async () =>
            await release.Pod(1).ExecAsync("backup", "verify", $"--from={StoreFolder}", "--json") is { ExitCode: 0 } verified
            && JsonNode.Parse(verified.Output).Text("readBytes") != "0"
        );
        await release.UninstallAsync();
        foreach (string volume in Directory.GetDirectories(Path.Combine(release.Kubelet.Folder, "claims"), "data-*"))
            Directory.Delete(volume, recursive: true);
        await RunRestoreAsync(Values);
        await release.InstallAsync(Values);
        Assert.Equal(["saved"], (await release.ExecAsync("consume", "orders", "--from=beginning", "--exit-at-end")).Lines);
        await release.ExecAsync("cluster", "wait", "--limit=60");
    }

    public async ValueTask InitializeAsync() => await release.StartAsync();

    public ValueTask DisposeAsync() => release.DisposeAsync();

    private static async Task<IReadOnlyList<PartitionMetadata>> PartitionsAsync(KafkaClient client, string topic) =>
        [.. (await client.Admin.Topics.DescribeAsync([topic]))[0].Partitions.OrderBy(static partition => partition.Number)];

    // Returns the code that the job has asked for.
    private async Task<string> RefusedAsync(Func<Task<Finished>> change)
    {
        release.Kubelet.History.Clear();
        release.Require(await change());
        await release.UntilAsync(async () =>
            release.HasSaid("apply exited with 2")
            && (await release.Plane.GetAsync(Jobs))
                .Items("items")
                .SelectMany(static job => job.Items("status", "conditions"))
                .Any(static condition => condition.Text("reason") == "PodFailurePolicy")
        );
        return release.Kubelet.History.Last(static line => line.Contains(": Consent: ", StringComparison.Ordinal)).Split(' ')[^1];
    }

    private async Task RunRestoreAsync(string values)
    {
        Finished rendered = await release.Plane.Helm.RunAsync(
            [
                "template",
                release.Release,
                Helm.Chart,
                Helm.Image,
                "--values=-",
                "--set=restore.enabled=true",
                "--show-only=templates/restore.yaml",
            ],
            values
        );
        foreach (string document in release.Require(rendered).Output.Split("---\n", StringSplitOptions.RemoveEmptyEntries))
        {
            var found = YamlFile.Parse(document)[0];
            string list = $"{found["kind"]}" == "Job" ? Jobs : $"{ControlPlane.Core}/{found["kind"].ToString().ToLowerInvariant()}s";
            await release.Plane.ApplyAsync($"{list}/{found["metadata"]["name"]}", document);
        }

        await release.UntilSaidAsync("restore exited with");
        Assert.True(release.HasSaid("restore exited with 0"), string.Join('\n', release.Kubelet.History.TakeLast(20)));
    }

    private async Task RotateCaAsync()
    {
        string old = await File.ReadAllTextAsync(release.TrustStore);
        Finished skipped = await release.TryUpgradeAsync("tls: {generated: {rotation: switch}}");
        Assert.Contains("the next step is trust", skipped.Errors, StringComparison.Ordinal);
        foreach (string step in (string[])["trust", "switch", "retire"])
        {
            await release.UpgradeAsync($"tls: {{generated: {{rotation: {step}}}}}");
            AssertRolled(4);
            await release.TrustAsync();
        }

        X509Certificate2Collection trusted = [];
        trusted.ImportFromPemFile(release.TrustStore);
        Assert.NotEqual(X509Certificate2.CreateFromPem(old).Subject, Assert.Single(trusted).Subject);
        using HttpClient outdated = ControlPlane.Trusting(old);
        HttpRequestException refusal = await Assert.ThrowsAsync<HttpRequestException>(() =>
            outdated.GetAsync(new Uri($"https://{release.Pod(1).AddressOf("console")}"))
        );
        Assert.Equal(HttpRequestError.SecureConnectionError, refusal.HttpRequestError);

        // Neither a repeated step nor a rollback brings another CA.
        string[] rotated = await ReadSecretsAsync("ca", "tls");
        await release.UpgradeAsync("{}");
        Assert.NotEqual(0, (await release.HelmAsync(["rollback", release.Release, "3"])).ExitCode);
        Assert.True(release.HasSaid("was issued by an unknown CA"));
        Assert.Equal(rotated, await ReadSecretsAsync("ca", "tls"));
        Assert.Empty(release.TakeLifecycle());
    }

    private async Task AssertRenewsWhenDueAsync()
    {
        string[] before = await ReadSecretsAsync("ca", "tls");
        release.TakeLifecycle();
        await release.Plane.SendAsync(
            HttpMethod.Patch,
            $"{ControlPlane.Core}/secrets/prod-moldau-tls?fieldManager=helm",
            """{"metadata": {"annotations": {"moldau/renew-after": "2020-01-01"}}}""",
            "application/merge-patch+json"
        );
        release.Require(await release.HelmAsync(["upgrade", release.Release, Helm.Chart, "--reuse-values", "--force-conflicts"]));
        string[] after = await ReadSecretsAsync("ca", "tls");
        Assert.Equal(before[0], after[0]);
        Assert.NotEqual(before[1], after[1]);
        Assert.Empty(release.TakeLifecycle());
    }

    // From the last pod to the first, each only when the one before is ready again.
    private void AssertRolled(int nodes)
    {
        Assert.False(release.HasSaid("preStop exited with 1"));
        Assert.Equal(
            Enumerable
                .Range(1, nodes)
                .Reverse()
                .SelectMany(static node => new[] { $"{node} stopping", $"{node} started", $"{node} ready" }),
            release.TakeLifecycle()
        );
    }

    private Task<string[]> ReadSecretsAsync(params string[] suffixes) =>
        Task.WhenAll(
            suffixes.Select(async suffix =>
                (await release.Plane.GetAsync($"{ControlPlane.Core}/secrets/prod-moldau-{suffix}"))!["data"]!.ToJsonString()
            )
        );
}
