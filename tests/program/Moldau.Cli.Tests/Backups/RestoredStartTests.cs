using Moldau.Broker;
using Moldau.Broker.Backups.Restoring;
using Moldau.Broker.Configuration;
using Moldau.Broker.Recovery.Refills;
using Moldau.Commands.Stores;
using Moldau.Hosting.Services.Tables;
using Moldau.Metadata.Configuration;
using Moldau.Operations;
using Moldau.Registry;
using Moldau.Runtime.Files;
using Moldau.Starting;

namespace Moldau.Cli.Tests.Backups;

/// <summary>Tests how the files of the original nodes fit restored directories, without starting a node.</summary>
public sealed class RestoredStartTests : IDisposable
{
    private const string Origin = "s3://bucket/prod";

    private readonly string folder = Directory.CreateTempSubdirectory("moldau-restored-").FullName;

    [Theory]
    [InlineData($"moldau.store={Origin}")]
    [InlineData(
        "remote.log.storage.system.enable=true",
        "rsm.config.storage.backend.class=io.aiven.kafka.tieredstorage.storage.s3.S3Storage",
        "rsm.config.storage.s3.bucket.name=bucket",
        "rsm.config.key.prefix=prod/"
    )]
    public void A_drill_with_the_file_of_its_origin_writes_to_neither_its_store_nor_its_tables_nor_its_audit_log(params string[] store)
    {
        string file = FileOf(
            1,
            [.. store, "moldau.backup.enable=true", "moldau.tables.places=s3://bucket/lake", "moldau.audit.file=/var/log/audit.log"]
        );
        NodeConfiguration drill = Load(new RestoredSettings(1, null, []) { DrillOf = Origin }, file);
        ConfigValues values = drill.Options.Values;
        Assert.Equal((true, true), (drill.IsDrill, StoreOptions.IsReadOnly(values)));
        Assert.Null(BackupOptions.From(values));
        Assert.Null(TableOptions.Find(values));
        Assert.Equal(Path.Join(folder, "audit.log"), values.Get(MoldauKeys.AuditFile));
        Assert.Contains(drill.Warnings, static warning =>
            warning.Contains("ignores moldau.audit.file, moldau.backup.enable", StringComparison.Ordinal)
        );

        ConfigValues owner = Load(new RestoredSettings(1, null, []), file).Options.Values;
        Assert.NotNull(BackupOptions.From(owner));
        Assert.NotNull(TableOptions.Find(owner));
    }

    [Fact]
    public void A_drill_keeps_a_store_of_its_own_and_runs_no_worker_for_tables_that_an_option_names()
    {
        new RestoredSettings(1, null, []) { DrillOf = Origin }.Write(new PhysicalFileSystem(), folder);
        string file = FileOf(1, "moldau.store=s3://bucket/drill", "moldau.backup.enable=true");
        ConfigValues values = new StartSettings(file, folder, null, []) { Tables = ["s3://bucket/lake"] }
            .LoadWithRestored(new PhysicalFileSystem())
            .Options.Values;
        Assert.NotNull(BackupOptions.From(values));
        Assert.Null(TableOptions.Find(values));
    }

    [Fact]
    public void A_directory_that_was_restored_for_addresses_takes_its_voters_from_bootstrap_servers_in_the_order_of_the_ids()
    {
        var restored = new RestoredSettings(2, "host1:9092,host2:9092", []) { OriginId = "old" };
        Assert.Equal(["1@host1:19092", "2@host2:19092"], Load(restored, FileOf(2)).Options.Values.Get(QuorumKeys.ControllerQuorumVoters));
        Assert.Contains(Load(restored, FileOf(3)).Warnings, static warning => warning.Contains("--node-config", StringComparison.Ordinal));
    }

    [Fact]
    public void The_files_of_the_nodes_give_their_ids_voters_and_start_commands()
    {
        string data = Path.Join(folder, "new");
        string[] files = [FileOf(0), FileOf(7)];
        var nodes = RestoreNodes.Of(data, null, files);
        Assert.Equal(["0@host0", "7@host7"], nodes.Nodes.Select(static node => $"{node.Id}@{node.Voter!.AdvertisedHost}"));
        Assert.Equal(
            ["start", "--config", files[1], "--data", Path.Join(data, "node7")],
            nodes.StartCommands(needsFiles: true).Last().Arguments
        );
        Assert.Throws<UsageException>(() => RestoreNodes.Of(data, null, [files[0], files[0]]));
        Assert.Throws<UsageException>(() =>
            RestoreNodes.Of(data, null, [FileOf(1, "controller.quorum.voters=1@host1:19092,2@host2:19092")])
        );
    }

    [Fact]
    public void The_nodes_have_the_secret_if_the_file_of_each_broker_has_it()
    {
        string data = Path.Join(folder, "new"),
            secret = $"moldau.backup.secret={new string('x', 32)}";
        string controller = FileOf(3, "process.roles=controller", "listeners=CONTROLLER://host3:19092");
        Assert.True(RestoreNodes.Of(data, null, [FileOf(1, secret), FileOf(2, secret), controller]).HaveSecret);
        Assert.False(RestoreNodes.Of(data, null, [FileOf(1, secret), FileOf(2)]).HaveSecret);
        Assert.False(RestoreNodes.Of(data, null, []).HaveSecret);
    }

    [Fact]
    public void The_newest_state_is_not_called_complete_while_a_partition_is_unsaved()
    {
        Assert.EndsWith("up to 1970-01-01T00:00:01.000Z.", BackupCommand.Describe(new(1000, 2000, 0, null)), StringComparison.Ordinal);
        Assert.Contains("except in 2 partitions", BackupCommand.Describe(new(1000, 2000, 2, null)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("orders-value", 0, 100_002)]
    [InlineData(":.staging:orders-value", 0, 100_002)]
    [InlineData("orders-value", 2, 300_002)]
    public void Schema_ids_jump_ahead_in_each_context_and_beyond_those_of_later_histories(string subject, int laterHistories, int id)
    {
        var restored = new SchemaRegistry(new RegistryOptions());
        ILogSupplement supplement = SchemaIdSupplement.For("_schemas", laterHistories)!;
        foreach (RegistryRecord record in Register(restored, subject, "int").Records)
        {
            restored.Replay(record);
            supplement.Read(record.Key, record.Value);
        }

        Assert.All(supplement.Complete(), record => Assert.Null(restored.Replay(new RegistryRecord(record.Key, record.Value))));
        Assert.StartsWith($"{{\"id\":{id},", Register(restored, $"{subject}2", "long").Response.Body, StringComparison.Ordinal);
    }

    public void Dispose() => Directory.Delete(folder, recursive: true);

    private static RegistryResult Register(SchemaRegistry registry, string subject, string type) =>
        registry.Handle(new RegistryRequest("POST", $"/subjects/{subject}/versions", $$"""{"schema":"\"{{type}}\""}"""));

    private string FileOf(int node, params string[] lines)
    {
        string path = Path.Join(folder, $"{node}.properties");
        File.WriteAllLines(
            path,
            [
                "process.roles=broker,controller",
                $"node.id={node}",
                "log.dirs=data",
                $"listeners=PLAINTEXT://host{node}:9092,CONTROLLER://host{node}:19092",
                "controller.listener.names=CONTROLLER",
                "controller.quorum.bootstrap.servers=host1:19092,host2:19092",
                .. lines,
            ]
        );
        return path;
    }

    private NodeConfiguration Load(RestoredSettings restored, string file)
    {
        restored.Write(new PhysicalFileSystem(), folder);
        return new StartSettings(file, folder, null, []).LoadWithRestored(new PhysicalFileSystem());
    }
}
