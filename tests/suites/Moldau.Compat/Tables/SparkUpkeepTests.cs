using System.Text.Json;
using Moldau.Processes;

namespace Moldau.Compat.Tables;

/// <summary>Tests Iceberg's procedures for upkeep on a table that a worker writes. It is on HDFS, where Spark's commits are atomic.</summary>
[Trait("category", "long")]
[Collection(nameof(Lake))]
public sealed class SparkUpkeepTests(Lake lake)
{
    private const string Table = Accounts.Topic;
    private static readonly TimeSpan MergeTime = TimeSpan.FromMinutes(3);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("append")]
    [InlineData("latest")]
    public async Task Rows_stay_exact_while_Spark_compacts_expires_snapshots_and_removes_orphans(string mode)
    {
        lake.RequireSpark();
        StoreServer hdfs = await lake.HdfsAsync();
        string place = $"hdfs://127.0.0.1:{hdfs.Port}/tmp";
        await using TableNode node = await TableNode.StartAsync($"{place}?endpoint={hdfs.Endpoint}");
        string catalog = await lake.FolderCatalogAsync($"{place}/{mode}");
        var accounts = new Accounts(node.User, mode);
        await node.User.CreateTopicAsync(Table);
        await accounts.WriteAsync();
        await node.User.CreateTableAsync(Table, $"{place}/{mode}/{Table}", "--mode", mode, "--partition-by", "none");
        await accounts.CommittedAsync();
        // Spark needs longer for a commit than the worker, and loses most races.
        await lake.SqlAsync(
            $"ALTER TABLE {catalog}.{Table} SET TBLPROPERTIES ('commit.retry.num-retries'='50', 'commit.retry.max-wait-ms'='500')"
        );
        await lake.SqlAsync($"INSERT OVERWRITE DIRECTORY '{place}/{mode}/{Table}/data/stray' USING parquet SELECT 1");
        await WriteAsync(accounts, waves: 3);

        Task upkeep = KeepUpAsync(node, catalog, mode, DateTimeOffset.UtcNow);
        do await WriteAsync(accounts, waves: 1);
        while (await Task.WhenAny(upkeep, Task.Delay(TimeSpan.FromSeconds(1), Token)) != upkeep);
        await upkeep;

        Assert.Equal(accounts.Rows, await lake.LinesAsync(Accounts.Query(catalog)));

        // A worker that starts now finds only a snapshot of Spark, which has no offsets.
        await node.User.Admin.PauseAsync(Table, Token);
        await CompactAsync(catalog);
        await ExpireAsync(catalog);
        Assert.Equal(["replace"], await lake.LinesAsync($"SELECT operation FROM {catalog}.{Table}.snapshots"));
        await node.User.Admin.ResumeAsync(Table, Token);
        await WriteAsync(accounts, waves: 8);
        // The worker reads Spark's file, and merges it with its own.
        string files = $"SELECT count(*) FROM {catalog}.{Table}.files";
        Assert.Equal(
            ["1"],
            await Client.EventuallyAsync(() => lake.LinesAsync(files), static count => count is ["1"], Token, MergeTime, MergeTime / 40)
        );

        Assert.Equal(accounts.Rows, await lake.LinesAsync(Accounts.Query(catalog)));
        Assert.Null((await node.User.Admin.DescribeAsync(Table, Token)).Status.Problem);
    }

    private static async Task WriteAsync(Accounts accounts, int waves)
    {
        for (int wave = 0; wave < waves; wave++)
        {
            await accounts.WriteAsync();
            await accounts.CommittedAsync();
        }
    }

    // At the time "idle" the worker had committed all its files.
    private async Task KeepUpAsync(TableNode node, string catalog, string mode, DateTimeOffset idle)
    {
        try
        {
            await CompactAsync(catalog);
        }
        catch (ProgramFailedException conflict)
            when (mode == "latest" && conflict.Message.Contains("Cannot commit rewrite", StringComparison.Ordinal))
        {
            // The worker has replaced rows of the files that Spark has read. The manual advises a pause.
            await node.User.Admin.PauseAsync(Table, Token);
            await CompactAsync(catalog);
            await node.User.Admin.ResumeAsync(Table, Token);
        }

        await CallAsync(catalog, "rewrite_manifests");
        await ExpireAsync(catalog);
        // Otherwise Iceberg accepts no time within the last day.
        await lake.SqlAsync("SET spark.testing=true");
        JsonElement[] orphans = await CallAsync(catalog, "remove_orphan_files", $"older_than => TIMESTAMP '{idle:O}'");
        await lake.SqlAsync("SET spark.testing=false");
        // A commit that has lost a race, as against ALTER TABLE, leaves its list of manifests.
        string[] data =
        [
            .. orphans.Select(static each => $"{each}").Where(static each => !each.Contains("/metadata/", StringComparison.Ordinal)),
        ];
        Assert.Single(data, static each => each.Contains("/data/stray/", StringComparison.Ordinal));
        // No manifest lists the files of deleted keys, which only an upsert table has. Its rows must stay exact without them.
        if (mode == "append")
            Assert.Single(data);
    }

    private async Task CompactAsync(string catalog)
    {
        JsonElement[] result = await CallAsync(catalog, "rewrite_data_files", "options => map('rewrite-all', 'true')");
        Assert.True(result[0].GetProperty("rewritten_data_files_count").GetInt32() > 0, $"{result[0]}");
    }

    private async Task ExpireAsync(string catalog)
    {
        JsonElement[] result = await CallAsync(catalog, "expire_snapshots", $"older_than => TIMESTAMP '{DateTimeOffset.UtcNow:O}'");
        Assert.True(result[0].GetProperty("deleted_data_files_count").GetInt32() > 0, $"{result[0]}");
    }

    private Task<JsonElement[]> CallAsync(string catalog, string procedure, params string[] arguments) =>
        lake.SqlAsync($"CALL {catalog}.system.{procedure}({string.Join(", ", arguments.Prepend($"table => '{Table}'"))})");
}
