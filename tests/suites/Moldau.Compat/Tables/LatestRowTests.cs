namespace Moldau.Compat.Tables;

/// <summary>Tests tables that have the latest row of each key.</summary>
[Trait("category", "long")]
[Collection(nameof(Lake))]
public sealed class LatestRowTests(Lake lake)
{
    [Theory]
    [InlineData("latest", "none")]
    [InlineData("latest", "value(city)")]
    [InlineData("debezium", "none")]
    public async Task Spark_reads_the_latest_row_of_each_key_that_was_not_deleted(string mode, string partitioning)
    {
        lake.RequireSpark();
        await using TableNode node = await TableNode.StartAsync();
        var accounts = new Accounts(node.User, mode);
        await node.User.CreateTopicAsync(Accounts.Topic);
        await accounts.WriteAsync();
        await node.User.CreateTableAsync(Accounts.Topic, $"{node.Folder}/{Accounts.Topic}", "--mode", mode, "--partition-by", partitioning);
        string query = Accounts.Query(await lake.FolderCatalogAsync(node.Folder));

        for (int wave = 0; wave < 4; wave++)
        {
            await accounts.WriteAsync();
            await accounts.CommittedAsync();

            Assert.Equal(accounts.Rows, await lake.LinesAsync(query));
        }
    }
}
