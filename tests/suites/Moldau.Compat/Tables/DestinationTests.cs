using Moldau.Compat.ExactlyOnce;
using Moldau.Compat.Integrations;
using Moldau.Processes;

namespace Moldau.Compat.Tables;

/// <summary>Tests <c>moldau table create</c> and a query in Spark, with each kind of destination.</summary>
[Trait("category", "long")]
[Collection(nameof(Lake))]
public sealed class DestinationTests(Lake lake)
{
    [Fact]
    public async Task Spark_sums_the_committed_orders_in_a_directory()
    {
        lake.RequireSpark();
        await using TableNode node = await TableNode.StartAsync();

        await AssertTotalsAsync(node.User, $"{node.Folder}/orders", await lake.FolderCatalogAsync(node.Folder));
    }

    [Fact]
    public async Task Spark_sums_the_committed_orders_on_HDFS()
    {
        lake.RequireSpark();
        StoreServer hdfs = await lake.HdfsAsync();
        string place = $"hdfs://127.0.0.1:{hdfs.Port}/tmp";
        await using TableNode node = await TableNode.StartAsync($"{place}?endpoint={hdfs.Endpoint}");

        await AssertTotalsAsync(node.User, $"{place}/lake/orders", await lake.FolderCatalogAsync($"{place}/lake"));
    }

    [Fact]
    public async Task Spark_sums_the_committed_orders_on_S3()
    {
        lake.RequireSpark();
        StoreServer minio = await lake.MinioAsync();
        await using TableNode node = await TableNode.StartAsync(minio.UrlOf("lake"), TableUser.S3Login);

        await AssertTotalsAsync(node.User, "s3://moldau/lake/orders", await lake.FolderCatalogAsync("s3a://moldau/lake"));
    }

    [Fact]
    public async Task Spark_sums_the_committed_orders_in_a_REST_catalog()
    {
        lake.RequireSpark();
        await using StoreServer seaweed = await Lake.StartAsync(StoreServerKind.Seaweed);
        string address = $"http://127.0.0.1:{seaweed.Port + 1}";
        (string Key, string Value)[] keys =
        [
            ("uri", address),
            ("warehouse", "s3://lake/"),
            ("prefix", "lake"),
            ("signing.region", "us-east-1"),
            ("signing.name", "s3"),
            ("access.key.id", StoreServer.AccessKey),
            ("secret.access.key", StoreServer.SecretKey),
        ];
        await using TableNode node = await TableNode.StartAsync(
            seaweed.UrlOf(place: "lake"),
            [.. TableUser.S3Login, .. keys.Select(static each => ($"moldau.tables.catalog.lake.{each.Key}", each.Value))]
        );
        string catalog = await lake.CatalogAsync(
            "type=rest",
            $"uri={address}",
            "warehouse=s3://lake/",
            "prefix=lake",
            "rest.auth.type=sigv4",
            "rest.signing-name=s3",
            "rest.signing-region=us-east-1",
            "rest-metrics-reporting-enabled=false",
            "io-impl=org.apache.iceberg.aws.s3.S3FileIO",
            $"s3.endpoint={seaweed.Endpoint}",
            "s3.path-style-access=true"
        );

        await AssertTotalsAsync(node.User, "catalog://lake/shop/orders", $"{catalog}.shop");
    }

    [Fact]
    public async Task A_worker_alone_writes_a_topic_of_Apache_Kafka()
    {
        KafkaPeer peer = Client.RequirePeer();
        lake.RequireSpark();
        using var folder = new TemporaryFolder();
        var setup = new NodeSetup(folder.File("kafka"), FreePorts.NextPair())
        {
            Settings = new Dictionary<string, string>
            {
                ["group.initial.rebalance.delay.ms"] = "0",
                ["offsets.topic.num.partitions"] = "1",
                ["transaction.state.log.num.partitions"] = "1",
                ["log.cleaner.dedupe.buffer.size"] = "16777216",
            },
        };
        await using NodeProcess kafka = await NodeProcess.StartedAsync(peer, setup, TestContext.Current.CancellationToken);
        await using var user = new TableUser(setup.Bootstrap);
        await using RunningProgram worker = user.Start("table", "worker", "--tables", folder.File("lake"));

        await AssertTotalsAsync(user, folder.File("lake/orders"), await lake.FolderCatalogAsync(folder.File("lake")));

        Assert.Equal(0, await worker.StopAsync(TestContext.Current.CancellationToken));
    }

    /// <summary>Writes JSON in transactions, of which half are aborted, before and after the table is created.</summary>
    private async Task AssertTotalsAsync(TableUser user, string destination, string schema)
    {
        const int CommittedPerCall = 1800;
        var topics = new OrderTopics(user.Bootstrap) { Input = "orders" };
        await topics.CreateAsync();
        await topics.WriteOrdersAsync();
        await user.CreateTableAsync("orders", destination);
        await user.RowsAsync("orders", CommittedPerCall);
        await user.ProduceAsync([new("orders", "no JSON"u8.ToArray())]);
        await topics.WriteOrdersAsync();
        await user.RowsAsync("orders", 2 * CommittedPerCall, errors: 1);

        Assert.Equal(
            topics.Totals.Select(static line => line.Replace('\t', ' ')),
            await lake.LinesAsync($"SELECT customer, sum(total) FROM {schema}.orders GROUP BY customer")
        );
        Assert.Equal(["no JSON"], await lake.LinesAsync($"SELECT string(value) FROM {schema}.orders_errors"));
    }
}
