using System.Text;
using Moldau.Client.Producing;

namespace Moldau.Compat.Tables;

/// <summary>Tests which files Spark reads for a query.</summary>
[Trait("category", "long")]
[Collection(nameof(Lake))]
public sealed class QueryTests(Lake lake)
{
    private const int Days = 3;
    private const int OrdersPerDay = 100;

    [Theory]
    [InlineData("none", "id BETWEEN 100 AND 199")]
    [InlineData("none", "customer LIKE 'día 1/%'")]
    [InlineData("none", "shipping.weight >= 100 AND shipping.weight < 200")]
    [InlineData("day", "_kafka_timestamp >= '2025-01-02' AND _kafka_timestamp < '2025-01-03'")]
    [InlineData("hour(shipping.at)", "shipping.at >= '1969-12-31 23:00' AND shipping.at < '1970-01-01'")]
    [InlineData("value(customer)", "customer = 'día 1/a=b'")]
    public async Task A_query_skips_the_files_that_cannot_match(string partitioning, string condition)
    {
        lake.RequireSpark();
        await using TableNode node = await TableNode.StartAsync();
        await node.User.CreateTopicAsync("orders");
        for (int day = 0; day < Days; day++)
        {
            await node.User.ProduceAsync(Enumerable.Range(day * OrdersPerDay, OrdersPerDay).Select(Order));
            if (day == 0)
                await node.User.CreateTableAsync("orders", $"{node.Folder}/orders", "--partition-by", partitioning);
            await node.User.RowsAsync("orders", (day + 1) * OrdersPerDay);
        }

        await node.User.Admin.PauseAsync("orders");
        string table = $"{await lake.FolderCatalogAsync(node.Folder)}.orders";
        string[] others = await lake.LinesAsync($"SELECT DISTINCT _file FROM {table} WHERE id DIV {OrdersPerDay} != 1");
        Assert.NotEmpty(others);
        // Spark fails if it opens one of them.
        foreach (string file in others)
        {
            string path = file["file://".Length..];
            Assert.True(File.Exists(path), path);
            File.Delete(path);
        }

        Assert.Equal(["100 14950"], await lake.LinesAsync($"SELECT count(*), sum(id) FROM {table} WHERE {condition}"));
    }

    private static ProducerRecord Order(int id)
    {
        int day = id / OrdersPerDay;
        DateTime shipped = DateTime.UnixEpoch.AddHours(day - 2).AddSeconds(id);
        string json = $$$"""{"id":{{{id}}},"customer":"día {{{day}}}/a=b","shipping":{"weight":{{{id}}}.5,"at":"{{{shipped:O}}}"}}""";
        return new("orders", Encoding.UTF8.GetBytes(json))
        {
            Timestamp = new DateTimeOffset(2025, 1, 1 + day, 0, 0, 0, default).AddMinutes(id),
        };
    }
}
