using System.Globalization;
using System.Text.Json;
using Moldau.Schemas;
using Moldau.Tables;

namespace Moldau.Compat.Tables;

/// <summary>
/// Compares the rows that other readers return with random records of Avro, Protobuf and JSON Schema, whose schemas change twice.
/// <c>MOLDAU_TABLE_SEED</c> sets the first seed.
/// </summary>
[Trait("category", "long")]
[Collection(nameof(Lake))]
public sealed class GeneratedSchemaTests(Lake lake)
{
    private const int SeedsForPyiceberg = 12;
    private const int SeedsForSpark = 6;
    private static readonly string[] Partitionings = ["none", "day", "hour", "value(_kafka_partition)"];

    private static int FirstSeed => int.Parse(Environment.GetEnvironmentVariable("MOLDAU_TABLE_SEED") ?? "1", CultureInfo.InvariantCulture);

    [Fact]
    public async Task Pyiceberg_returns_what_was_written_within_the_bounds_of_each_file_also_after_a_merge()
    {
        lake.RequirePyiceberg();
        await using TableNode node = await TableNode.StartAsync();

        await CheckAsync(node, await GenerateAsync(FirstSeed, SeedsForPyiceberg), async topic =>
        {
            // pyiceberg 0.11 rebuilds lists and maps of structs without their nulls. Spark keeps them.
            topic.AssertRows(await lake.ScanAsync(FolderOf(topic, node)), emptiesNulls: true);
            JsonElement[] columns = await lake.StatisticsAsync(FolderOf(topic, node));
            Assert.Contains(columns, static column => column.GetProperty("upper_bound").ValueKind != JsonValueKind.Null);
            Assert.All(columns, static column => Assert.True(column.GetProperty("holds").GetBoolean(), $"{column}"));
        });
    }

    [Fact]
    public async Task Spark_returns_what_was_written_also_after_a_merge()
    {
        lake.RequireSpark();
        await using TableNode node = await TableNode.StartAsync();
        string catalog = await lake.FolderCatalogAsync(node.Folder);

        await CheckAsync(node, await GenerateAsync(FirstSeed + SeedsForPyiceberg, SeedsForSpark), async topic =>
            topic.AssertRows(await lake.SqlAsync($"SELECT * FROM {catalog}.{topic.Name}"))
        );
    }

    private static async Task<GeneratedTopic[]> GenerateAsync(int firstSeed, int count)
    {
        GeneratedTopic[][] topics = await Task.WhenAll(
            Enum.GetValues<SchemaType>().Select(each => GeneratedTopic.GenerateAsync(each, firstSeed, count))
        );
        return [.. topics.SelectMany(static each => each)];
    }

    private static string FolderOf(GeneratedTopic topic, TableNode node) => Path.Combine(node.Folder, topic.Name);

    private static async Task CheckAsync(TableNode node, GeneratedTopic[] topics, Func<GeneratedTopic, Task> assertRows)
    {
        foreach (GeneratedTopic topic in topics)
            await CreateAsync(topic, node);
        Dictionary<string, GeneratedTopic> byName = topics.ToDictionary(static topic => topic.Name);
        for (int wave = 0; wave < GeneratedTopic.Waves; wave++)
        {
            await Task.WhenAll(topics.Select(topic => topic.WriteAsync(node, wave)));
            await node.User.UntilAsync("each record is read", tables =>
                tables.Where(table => table.Status.Rows + table.Status.ErrorRows < byName[table.Definition.Name].Count)
            );
        }

        await Assert.AllAsync(topics, assertRows);
        await node.User.UntilAsync("files are merged", tables =>
            tables.Where(table => !HasMerged(FolderOf(byName[table.Definition.Name], node)))
        );
        await Assert.AllAsync(topics, assertRows);
    }

    private static async Task CreateAsync(GeneratedTopic topic, TableNode node)
    {
        await node.User.CreateTopicAsync(topic.Name, GeneratedTopic.Partitions);
        await node.User.Admin.CreateAsync(
            new TableDefinition(topic.Name, topic.Name, FolderOf(topic, node))
            {
                CommitInterval = TimeSpan.FromMilliseconds(500),
                Partitioning = TablePartitioning.Parse(Partitionings[topic.Seed % Partitionings.Length]),
            }
        );
    }

    private static bool HasMerged(string folder)
    {
        string version = File.ReadAllText(Path.Combine(folder, "metadata", "version-hint.text"));
        return File.ReadAllText(Path.Combine(folder, "metadata", $"v{version}.metadata.json"))
            .Contains("deleted-data-files", StringComparison.Ordinal);
    }
}
