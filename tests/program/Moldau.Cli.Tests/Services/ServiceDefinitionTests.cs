using Moldau.Broker;
using Moldau.Broker.Backups.Restoring;
using Moldau.Broker.Configuration;
using Moldau.Cli.Fixtures.Diagnosing;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Configuration;
using Moldau.Hosting.Services;
using Moldau.Metadata.Configuration;
using Moldau.Mirroring;
using Moldau.Operations.Clusters;
using Moldau.Processes;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Starting;
using Moldau.Testing;
using static Moldau.Cli.Fixtures.Diagnosing.Visit;

namespace Moldau.Cli.Tests.Services;

/// <summary>Tests that nodes and hosts act on what the definitions of the built-in services declare.</summary>
public sealed class ServiceDefinitionTests
{
    private const string Secrets = "moldau.mirror.secrets",
        Places = "moldau.tables.places";

    [Theory]
    [InlineData("SECRET", 1)]
    [InlineData("env:ONE,relative/SECRET", 2)]
    [InlineData("env:ONE,,env:TWO", 2)]
    [InlineData("env:", 1)]
    [InlineData("env:*", 1)]
    [InlineData("env:A*B", 1)]
    [InlineData("env:A=SECRET", 1)]
    [InlineData("/run/secrets/*", 1)]
    public void A_wrong_entry_of_the_secrets_of_mirrors_starts_no_node_and_is_not_quoted(string value, int entry) =>
        Assert.Equal(
            $"Invalid configuration {Secrets}: entry {entry} is not an absolute directory, env:NAME or env:PREFIX*",
            Assert.Throws<ConfigException>(() => Load($"{Secrets}={value}")).Message
        );

    [Fact]
    public void Directories_variables_and_prefixes_are_entries_and_a_mistyped_key_is_an_error()
    {
        Assert.Empty(Load($"{Secrets}={Path.GetTempPath()}, env:ONE,env:SOURCE_*").Warnings);
        Assert.Contains(
            $"did you mean {Secrets}",
            Assert.Throws<ConfigException>(() => Load("moldau.mirror.secret=env:ONE")).Message,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("moldau.console.listener=8080", "the web console. Run 'moldau console' against the node, or run")]
    [InlineData("moldau.registry.listener=8081", "the schema registry. Run 'moldau registry' against the node, or run")]
    [InlineData($"{Places}=s3://bucket", "the worker for tables. Run 'moldau table worker' against the node, or run")]
    [InlineData($"{Secrets}=env:ONE", "mirroring. Run")]
    public void Only_a_host_that_lacks_a_service_warns_of_its_keys(string set, string words)
    {
        ConfigValues values = Load(set, "moldau.auto.balance.rate=5").Options.Values;
        Assert.Equal(
            [
                $"{set.Split('=')[0]} starts nothing: this node runs inside another program, whose package does not contain {words} "
                    + "the node with 'moldau start'",
            ],
            BuiltInServices.All.SelectMany(each => each.WarningsOf(values))
        );
        Assert.Empty(ProgramServices.All.SelectMany(each => each.WarningsOf(values)));
    }

    [Fact]
    public void The_program_contains_all_services_and_each_key_has_the_prefix_of_its_service() =>
        Assert.All(ProgramServices.All, static service =>
        {
            Assert.True(service.IsContained);
            Assert.All(service.Keys?.Keys ?? [], key => Assert.True(service.Owns(key.Name)));
        });

    [Theory]
    [InlineData("", 0, 40_000_000)]
    [InlineData("s3://bucket", 44_545_454, 25_454_545)]
    public void The_services_that_are_on_share_their_part_of_the_memory(string places, long tables, long mirrors)
    {
        MemoryBudget budget = MemoryOptions.BudgetOf(Load($"{Places}={places}", "moldau.memory.bytes=1000000000").Options);
        Assert.Equal((tables, mirrors), (budget.Named("tables").Limit, budget.Named("mirrors").Limit));
    }

    [Fact]
    public void Only_services_that_stay_within_their_cluster_run_in_a_drill()
    {
        var restored = new RestoredSettings(1, null, []);
        Assert.Equal(["tables", "mirrors"], Off(restored with { DrillOf = "store" }));
        Assert.Equal(["mirrors"], Off(restored with { CopyOf = "cluster" }));
        Assert.Empty(Off(restored));

        static IEnumerable<string> Off(RestoredSettings directory) =>
            ProgramServices.All.Where(each => each.ObjectionTo(() => directory) is not null).Select(static each => each.Name);
    }

    [Fact]
    public void A_broker_differs_if_it_lacks_the_secrets_of_mirrors_but_not_by_their_order()
    {
        string[] values = ["env:A,env:B", "env:B,env:A", ""];
        SettingDifference found = Assert.Single(
            SettingComparison.Of(
                values.Select(
                    static (value, index) =>
                        new ComparedBroker(index + 1, ClusterWideSettings.Report(Load($"{Secrets}={value}").Options, null).Compared)
                )
            )
        );
        Assert.Equal((3, $"has {Secrets}=(not set), but broker 1 has env:A,env:B"), (found.Broker, found.Text));
    }

    [Fact]
    public async Task A_host_without_a_service_describes_its_keys_and_refuses_to_change_them()
    {
        Dictionary<string, string> keys = new() { [Secrets] = "env:ONE", ["moldau.tables.registry.token"] = "SECRET" };
        await using TestKafka kafka = await TestKafka.StartAsync(new TestKafkaOptions { Configuration = keys });
        var broker = new ConfigResource(ConfigResourceType.Broker, "1");

        Dictionary<string, string?> described = (
            await kafka.Client.Admin.Configs.DescribeAsync(broker, cancellation: Cancellation)
        ).ToDictionary(static each => each.Name, static each => each.Value);
        Assert.Equal(
            ("env:ONE", null, "134217728", "gray"),
            (
                described[Secrets],
                described["moldau.tables.registry.token"],
                described["moldau.tables.memory.bytes"],
                described["moldau.console.color"]
            )
        );
        KafkaException refused = await Assert.ThrowsAnyAsync<KafkaException>(() =>
            kafka.Client.Admin.Configs.AlterAsync(broker, [new ConfigChange(Secrets, ConfigOperation.Set, "/")], cancellation: Cancellation)
        );
        Assert.Contains($"Cannot update these configs dynamically: [{Secrets}]", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_new_broker_inherits_the_secrets_of_mirrors()
    {
        await using Ward ward = await Ward.StartAsync(2, static (_, node) => node == 1 ? [$"{Secrets}=env:SOURCE_*"] : []);
        await ward.RestartAsync(2, isEmptied: true);
        Assert.Equal(["env:SOURCE_*"], ward.Nodes.Find(2)!.Options.Values.Get(MirrorKeys.Secrets));
    }

    [Theory]
    [InlineData("store", null, "is a drill", "'drill.of'")]
    [InlineData(null, "cluster", "is a detached copy", "'copy.of'")]
    public async Task Requests_about_mirrors_learn_why_they_are_off_and_the_advice_turns_them_on(
        string? drillOf,
        string? copyOf,
        string cause,
        string line
    )
    {
        await using Ward ward = await Ward.StartAsync(1, services: ProgramServices.All);
        new RestoredSettings(1, null, []) { DrillOf = drillOf, CopyOf = copyOf }.Write(new PhysicalFileSystem(), ward.DataFolderOf(1));
        await ward.RestartAsync(1);

        MirrorException refused = await Assert.ThrowsAsync<MirrorException>(() => new MirrorAdmin(ward.Client).ListAsync(Cancellation));
        Assert.Contains(cause, refused.Message, StringComparison.Ordinal);
        Assert.Contains($"remove the line {line} from restored.properties", refused.Message, StringComparison.Ordinal);

        string file = Path.Join(ward.DataFolderOf(1), RestoredSettings.FileName);
        File.WriteAllLines(file, File.ReadAllLines(file).Where(each => !each.StartsWith(line.Trim('\''), StringComparison.Ordinal)));
        await ward.RestartAsync(1);
        Assert.Empty(await new MirrorAdmin(ward.Client).ListAsync(Cancellation));
    }

    [Fact]
    public async Task A_node_loads_the_code_of_mirrors_with_the_first_request()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "not on this machine: /proc");
        DirectoryInfo folder = Directory.CreateTempSubdirectory("moldau-services-");
        var setup = new NodeSetup(folder.FullName, FreePorts.NextPair());
        await using (NodeProcess node = await NodeProcess.StartedAsync(new MoldauProgram(MoldauCli.Executable), setup, Cancellation))
        {
            await using KafkaClient client = KafkaClient.Create(setup.Bootstrap);
            (await client.Admin.Topics.CreateAsync([new NewTopic("orders")], cancellation: Cancellation))[0].ThrowIfFailed();
            Assert.DoesNotContain("Moldau.Mirroring", Mapped(), StringComparison.Ordinal);

            Assert.Empty(await new MirrorAdmin(client).ListAsync(Cancellation));
            Assert.Contains("Moldau.Mirroring.Service.dll", Mapped(), StringComparison.Ordinal);

            string Mapped() => string.Join(' ', LoadedAssemblies.Of(node.ProcessId));
        }

        folder.Delete(recursive: true);
    }

    private static NodeConfiguration Load(params string[] sets) =>
        NodeConfiguration.Load(null, sets.Select(NodeConfiguration.ParseSet), null, ProgramServices.All);
}
