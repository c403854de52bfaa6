using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker;
using Moldau.Broker.Configuration;
using Moldau.Broker.Node;
using Moldau.Broker.Node.Inheriting;
using Moldau.Cli.Fixtures.Consoles;
using Moldau.Cli.Fixtures.Diagnosing;
using Moldau.Cli.Fixtures.Tiering;
using Moldau.Client;
using Moldau.Hosting.Services;
using Moldau.Insight;
using Moldau.Metadata.Configuration;
using Moldau.ObjectStores;
using Moldau.Operations.AutoBalancing;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Health;
using Moldau.Processes;
using Moldau.Runtime.Files;
using Moldau.Web;
using Moldau.Web.Visitors;
using static Moldau.Cli.Fixtures.Diagnosing.Visit;

namespace Moldau.Cli.Tests.Clusters;

/// <summary>Tests what a new broker inherits, and how one that differs is treated. The last node has the settings of the test.</summary>
public sealed class InheritedSettingsTests(MoldauCli cli) : IDisposable
{
    private const string Secret = "moldau.backup.secret=0123456789abcdef0123456789abcdef",
        NoBackup = "lacks moldau.backup.enable, which broker 1 has";

    private readonly string store = Directory.CreateTempSubdirectory("moldau-inherited-").FullName;
    private string[]? last;

    [Fact]
    public async Task A_new_broker_inherits_store_and_backup_serves_tiered_topics_and_keeps_the_settings()
    {
        await using Ward ward = await StartAsync(2, "moldau.backup.age.ms=60000", Secret);
        await TieredWard.CreateAsync(ward, 1, 2);
        await TieredWard.OffloadAsync(ward, 3);
        last = [Secret];

        await ward.RestartAsync(2, isEmptied: true);
        await UntilAsync(async () => await StatusAsync(ward) is { Problems: [], Warnings: [] });
        // It has replicas now, and asks nobody.
        await ward.RestartAsync(2);

        ConfigValues values = ward.Nodes.Running.Last().Context.Options.Values;
        Assert.Equal((store, 60_000), (values.Get(MoldauKeys.Store), BackupOptions.From(values)?.AgeMs));
        var file = new InheritedFile(new PhysicalFileSystem(), ward.DataFolderOf(2));
        Assert.Equal(SettingsReport.Present, file.Read()![BackupConfigKeys.Secret.Name]);
        // As in a detached copy.
        file.Write("another cluster", file.Read()!);
        Assert.Null(file.Read());
    }

    [Fact]
    public async Task A_broker_without_the_secret_is_reported_and_avoided_until_it_has_it()
    {
        await using Ward ward = await StartAsync(3, Secret);
        await ward.CreateAsync("orders", [.. Enumerable.Range(0, 6).Select(static int[] (_) => [1])]);
        last = [];
        // It may have got a replica of the metadata of segments, with which it would inherit nothing.
        await ward.RestartAsync(3, isEmptied: true);

        await UntilAsync(async () => (await StatusAsync(ward)).Faults is []);
        Finished status = await cli.RunAsync("cluster", "status", "--bootstrap", ward.Bootstrap);
        Assert.Equal(1, status.ExitCode);
        Assert.Contains($"broker 3 {NoBackup}", status.Output, StringComparison.Ordinal);
        await UntilAsync(async () =>
            (await cli.RunAsync("cluster", "status", "--ignore-settings", "--bootstrap", ward.Bootstrap)).ExitCode == 0
        );
        await ExpectAsync(ward.Bootstrap, RuleNames.SettingsDiffer, [$"Broker 3 {NoBackup}"]);
        await AssertConsoleShowsAsync(ward, $"broker 3 {NoBackup}");

        await using ServerAccess cluster = AccessTo(ward.Bootstrap);
        var balancer = new AutoBalancer(cluster, 1, static _ => { });
        await UntilAsync(async () =>
        {
            await balancer.StepAsync(new AutoBalanceOptions(TimeSpan.Zero, 50_000_000));
            return !balancer.IsMoving && (await ReplicasAsync(ward)).Contains(2);
        });
        Assert.DoesNotContain(3, await ReplicasAsync(ward));

        last = [Secret];
        await ward.RestartAsync(3);
        await UntilAsync(async () => (await StatusAsync(ward)).Problems is []);
    }

    [Fact]
    public async Task A_store_that_is_not_the_clusters_on_this_machine_is_not_used_and_a_key_of_its_own_wins()
    {
        await using Ward ward = await StartAsync(2);
        string marker = Path.Combine(store, "moldau", "owner");
        await UntilAsync(() => Task.FromResult(File.Exists(marker)));
        string owner = await File.ReadAllTextAsync(marker, Cancellation);
        await File.WriteAllTextAsync(marker, "another cluster", Cancellation);
        last = [];
        await ward.RestartAsync(2, isEmptied: true);
        Assert.Null(ward.Nodes.Running.Last().Context.Store);

        await File.WriteAllTextAsync(marker, owner, Cancellation);
        last = ["moldau.backup.enable=false"];
        await ward.RestartAsync(2);
        NodeContext second = ward.Nodes.Running.Last().Context;
        Assert.NotNull(second.Store);
        Assert.Null(BackupOptions.From(second.Options.Values));
    }

    [Fact]
    public void No_credential_is_reported()
    {
        string[] credentials =
        [
            .. StoreSettings.KnownKeys.Where(static key =>
                key.Split('.').Intersect(["access", "token", "credentials", "connection"]).Any()
                && !key.EndsWith(".enabled", StringComparison.Ordinal)
            ),
            "storage.azure.account.key",
            "a.key.of.a.later.release",
        ];
        NodeOptions node = Options([
            "remote.log.storage.system.enable=true",
            "moldau.store=s3://bucket/prod",
            "moldau.backup.enable=true",
            "moldau.backup.secret=HIDDEN",
            "moldau.tables.places=s3://bucket/lake",
            "moldau.tables.catalog.lake.token=HIDDEN",
            .. credentials.SelectMany(static key => (string[])[$"rsm.config.{key}=HIDDEN", $"moldau.tables.{key}=HIDDEN"]),
        ]);
        SettingsReport report = ClusterWideSettings.Report(node, "s3://bucket/prod");
        Assert.Equal("s3://bucket/prod", report.Inheritable["moldau.store"]);
        Assert.DoesNotContain(report.Inheritable.Concat(report.Compared), static each =>
            each.Value.Contains("HIDDEN", StringComparison.Ordinal)
        );
    }

    [Fact]
    public void Keys_of_the_plugin_get_the_prefix_of_the_heir_and_folders_become_absolute()
    {
        NodeOptions first = Options([
            "remote.log.storage.system.enable=true",
            "remote.log.storage.manager.impl.prefix=one.",
            "one.storage.root=store",
            "one.chunk.size=4096",
        ]);
        ConfigValues second = ClusterWideSettings.With(
            Options(["remote.log.storage.manager.impl.prefix=two.", "two.chunk.size=8192"]).Values,
            SettingGroup.Store,
            ClusterWideSettings.Report(first, null).Inheritable
        );
        Assert.Equal((Path.GetFullPath("store"), "8192"), (second.Others["two.storage.root"], second.Others["two.chunk.size"]));
    }

    public void Dispose() => Directory.Delete(store, recursive: true);

    private static NodeOptions Options(string[] sets) =>
        new(ConfigValues.Parse(BuiltInServices.Keys, sets.Select(NodeConfiguration.ParseSet))) { Services = BuiltInServices.All };

    private static async Task<ClusterStatus> StatusAsync(Ward ward)
    {
        await using ServerAccess cluster = AccessTo(ward.Bootstrap);
        return await ClusterStatus.ReadAsync(cluster);
    }

    private static async Task<int[]> ReplicasAsync(Ward ward) =>
        [.. (await ward.Client.Admin.Topics.DescribeAsync(["orders"]))[0].Partitions.SelectMany(static each => each.Replicas)];

    private static async Task AssertConsoleShowsAsync(Ward ward, string text)
    {
        await using var console = new WebConsole(
            new WebAddress(WebAddress.Listen("127.0.0.1", 0)),
            ClientOptions.For(ward.Bootstrap),
            TimeProvider.System,
            NullLogger.Instance
        );
        using var browser = new Browser(console.Url);
        await browser.UntilAsync("", text);
    }

    private Task<Ward> StartAsync(int nodes, params string[] settings) =>
        Ward.StartAsync(nodes, (_, id) =>
            id == nodes && last is not null
                ? last
                : [$"moldau.store={store}", "moldau.backup.enable=true", .. TieredWard.Hurried, .. settings]
        );
}
