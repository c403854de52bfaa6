using System.Diagnostics;
using Moldau.Processes;

namespace Moldau.Compat.Integrations;

/// <summary>Tests the query of <c>examples/integrations/spark</c> on a table that a node writes.</summary>
[Trait("category", "long")]
public sealed class SparkSqlTests
{
    [Fact]
    public async Task A_query_on_the_table_of_a_topic_counts_each_committed_order_once()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        using var job = new ExampleJob("spark");
        string lake = Path.Combine(job.Folder, "lake");
        var moldau = new MoldauProgram(MoldauProgram.BuiltExecutable());
        var setup = new NodeSetup(Path.Combine(job.Folder, "node"), FreePorts.NextPair());
        await using NodeProcess node = await NodeProcess.StartedAsync(new WithTables(moldau, lake), setup, token);
        var topics = new OrderTopics(setup.Bootstrap) { Input = "orders" };
        await topics.CreateAsync();
        await topics.WriteOrdersAsync();

        string[] create = ["table", "create", topics.Input, "--to", Path.Combine(lake, topics.Input), "--bootstrap", setup.Bootstrap];
        (await ChildProcess.RunAsync(moldau.Executable, create, token: token)).Succeeded();

        // The query fails, or sees a part of the orders, until the node has committed them.
        Finished query = await Client.EventuallyAsync(
            () => QueryAsync(job, lake),
            answer => answer.Lines.Order().SequenceEqual(topics.Totals),
            token,
            patience: TimeSpan.FromMinutes(3),
            pause: TimeSpan.FromSeconds(20)
        );
        Assert.Equal(topics.Totals, query.Succeeded().Lines.Order());
    }

    private static Task<Finished> QueryAsync(ExampleJob job, string lake) =>
        job.RunSparkAsync(
            "spark-sql",
            "--conf",
            "spark.sql.catalog.lake=org.apache.iceberg.spark.SparkCatalog",
            "--conf",
            "spark.sql.catalog.lake.type=hadoop",
            "--conf",
            $"spark.sql.catalog.lake.warehouse={lake}",
            "-f",
            Path.Combine(ExampleJob.Examples, "spark", "totals.sql")
        );

    private sealed class WithTables(MoldauProgram moldau, string lake) : NodeProgram
    {
        public override string Name => moldau.Name;

        public override Task PrepareAsync(NodeSetup setup, CancellationToken token) => moldau.PrepareAsync(setup, token);

        public override ProcessStartInfo Start(NodeSetup setup) =>
            ChildProcess.Describe(moldau.Executable, [.. moldau.Start(setup).ArgumentList, "--tables", lake]);
    }
}
