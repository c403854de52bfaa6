using Moldau.Client.Producing;
using Moldau.Tables.Definitions;
using Moldau.Tables.Places;
using Moldau.Tables.Working;
using Moldau.Testing;

namespace Moldau.Tables.Tests;

public sealed class PlaceTests
{
    [Theory]
    [InlineData("/lake/../etc")]
    [InlineData("/lake/%2e%2e/etc")]
    [InlineData("/lake//t")]
    [InlineData("lake/t")]
    [InlineData("s3://bucket")]
    [InlineData("s3://bucket/t?endpoint=http://other.test")]
    [InlineData("s3://user:password@bucket/t")]
    [InlineData("catalog://c/../t")]
    public void A_destination_that_could_lead_elsewhere_is_refused(string destination) =>
        Assert.Equal(
            TableFailure.Invalid,
            Assert.Throws<TableException>(() => DefinitionCheck.Normalize(Scene.Definition with { Destination = destination })).Failure
        );

    [Theory]
    [InlineData("s3://bucket/lakehouse/t")]
    [InlineData("s3://other/lake/t")]
    [InlineData("catalog://unknown/db/t")]
    public Task A_destination_outside_of_the_allowed_places_gets_no_request(string destination) =>
        Scene.RunAsync(async scene =>
        {
            await scene.CreateAsync(Scene.Definition with { Destination = destination });
            scene.StartWorker();
            Assert.Equal(TableFailure.NotAllowed, (await scene.UntilFailingAsync()).Cause);
            Assert.Equal(0, scene.Store.Requests);
        });

    [Fact]
    public Task A_definition_without_the_proof_of_Read_is_not_run() =>
        Scene.RunAsync(async scene =>
        {
            await scene.CreateAsync();
            StoredTable asked = (await TableLedger.ReadAsync(scene.Kafka.Client, null, default)).Tables["t"];
            StoredTable changed = asked with { Definition = asked.Definition with { Destination = "s3://bucket/lake/other" } };
            await scene.ProduceAsync(TableTopics.DefinitionRecord("t", changed.ToBytes()));
            scene.StartWorker();
            Assert.Equal(TableFailure.NotAllowed, (await scene.UntilFailingAsync()).Cause);
            Assert.Equal(0, scene.Store.Requests);
        });

    [Fact]
    public Task Files_on_HDFS_have_the_paths_that_readers_use() =>
        Scene.RunAsync(static scene =>
        {
            var options = new TableWorkerOptions { Name = "w", AllowedPlaces = ["hdfs://namenode/lake?endpoint=http://127.0.0.1:1"] };
            using var context = new WorkerContext(scene.Kafka.Client, options);
            Location table = Location.ParseDestination("hdfs://namenode/lake/orders/");
            Assert.Equal("orders/", context.Places.Resolve(table).Prefix);
            Assert.Equal("hdfs://namenode/lake/orders/data/a", new TableFolder(context, table).PathOf("data/a"));
            return Task.CompletedTask;
        });

    [Fact]
    public async Task A_table_in_a_directory_is_written_unless_a_link_leads_out_of_it()
    {
        DirectoryInfo root = Directory.CreateTempSubdirectory("moldau-tables-");
        (string lake, string outside) = (root.CreateSubdirectory("lake").FullName, root.CreateSubdirectory("outside").FullName);
        Directory.CreateSymbolicLink(Path.Join(lake, "link"), outside);
        await using TestKafka kafka = await TestKafka.StartAsync();
        await kafka.ProduceAsync(new ProducerRecord("t", """{"n":1}"""u8.ToArray()));
        var admin = new TableAdmin(kafka.Client);
        foreach (string name in (string[])["link", "plain"])
            await admin.CreateAsync(
                Scene.Definition with
                {
                    Name = name,
                    Destination = Path.Join(lake, name),
                    CommitInterval = TimeSpan.FromMilliseconds(100),
                }
            );
        var options = new TableWorkerOptions
        {
            Name = "w",
            AllowedPlaces = [lake],
            Pacing = new() { Poll = TimeSpan.FromMilliseconds(50) },
        };
        using var worker = new TableWorker(kafka.Client, options);
        using var stopping = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        Task running = worker.RunAsync(stopping.Token);
        while (worker.Tables.Count(static table => table.Status is { Rows: 1 } or { Problem.Cause: TableFailure.NotAllowed }) < 2)
            await Task.Delay(20, stopping.Token);
        await stopping.CancelAsync();
        await running;
        Assert.Empty(Directory.GetFileSystemEntries(outside));
        Assert.Single(Directory.GetFiles(Path.Join(lake, "plain", "data")));
        root.Delete(recursive: true);
    }

    [Theory]
    [InlineData("hdfs://namenode:8020/lake/t/metadata/a", "metadata/a")]
    [InlineData("hdfs:///lake/t/metadata/a", "metadata/a")]
    [InlineData("hdfs:/lake/t/metadata/a", "metadata/a")]
    [InlineData("/lake/t/metadata/a", "metadata/a")]
    [InlineData("/lake/t/../u/metadata/a", null)]
    [InlineData("hdfs://namenode/lake/u/metadata/a", null)]
    [InlineData("file:/lake/t/metadata/a", null)]
    public Task Another_writer_may_spell_the_folder_on_HDFS_otherwise(string path, string? key) =>
        Scene.RunAsync(scene =>
        {
            var options = new TableWorkerOptions { Name = "w", AllowedPlaces = ["hdfs://namenode/lake?endpoint=http://127.0.0.1:1"] };
            using var context = new WorkerContext(scene.Kafka.Client, options);
            Assert.Equal(key, new TableFolder(context, Location.ParseDestination("hdfs://namenode/lake/t")).FindKey(path));
            return Task.CompletedTask;
        });
}
