using System.Text.Json;
using System.Text.Json.Nodes;
using Moldau.Client.Producing;
using Moldau.Schemas;
using Moldau.Tables.Tests.Generated;

namespace Moldau.Compat.Tables;

/// <summary>
/// Checks that pyiceberg and Spark find each value of drifting JSON and of a database's history in its column or in the rescue column.
/// <c>MOLDAU_MINUTES</c> and <c>MOLDAU_FIRST_SEED</c> choose more cases.
/// </summary>
[Trait("category", "long")]
[Collection(nameof(Lake))]
public sealed class OneRuleTests(Lake lake)
{
    [Fact]
    public async Task Pyiceberg_returns_each_value_after_each_commit()
    {
        lake.RequirePyiceberg();
        await using TableNode node = await TableNode.StartAsync();
        // pyiceberg 0.11 rebuilds lists and maps of structs without their nulls.
        await CheckAsync(node, 4, name => lake.ScanAsync(Path.Combine(node.Folder, name)), emptiesNulls: true);
    }

    [Fact]
    public async Task Spark_returns_each_value_after_each_commit()
    {
        lake.RequireSpark();
        await using TableNode node = await TableNode.StartAsync();
        string catalog = await lake.FolderCatalogAsync(node.Folder);
        await CheckAsync(node, 2, name => lake.SqlAsync($"SELECT * FROM {catalog}.{name}"), emptiesNulls: false);
    }

    private static async Task CheckAsync(TableNode node, int seeds, Func<string, Task<JsonElement[]>> read, bool emptiesNulls)
    {
        foreach (int seed in GeneratedRecords.Seeds(seeds))
        {
            TestContext.Current.TestOutputHelper?.WriteLine($"seed {seed}");
            GeneratedRecords[] topics = [new DriftingJson($"json_{seed}", seed), new DatabaseHistory($"history_{seed}", seed)];
            for (int wave = 0; wave < GeneratedRecords.Waves; wave++)
            {
                await Task.WhenAll(topics.Select(topic => WriteAsync(node, topic)));
                foreach (GeneratedRecords topic in topics)
                    topic.AssertRows(
                        (await read(topic.Topic)).Select(static row => JsonObject.Create(row)!),
                        SchemaOf(Path.Combine(node.Folder, topic.Topic)),
                        emptiesNulls
                    );
            }
            foreach (GeneratedRecords topic in topics)
                await node.User.Admin.DeleteAsync(topic.Topic);
        }
    }

    private static async Task WriteAsync(TableNode node, GeneratedRecords topic)
    {
        (string name, bool isNew, int partitions) = (topic.Topic, topic.Count == 0, topic.Partitions);
        // A subject for each schema, since a database makes changes that are not compatible.
        List<ProducerRecord> records = await topic.NextWaveAsync(DateTimeOffset.UtcNow, schema =>
            node.Registry.RegisterAsync($"{Guid.NewGuid()}", ParsedSchema.Parse(SchemaType.Avro, schema))
        );
        if (isNew)
            await node.User.CreateTopicAsync(name, topic.Partitions);
        else if (topic.Partitions > partitions)
            await node.User.AddPartitionsAsync(name, topic.Partitions);
        await node.User.ProduceAsync(records);
        if (isNew)
            await node.User.CreateTableAsync(name, Path.Combine(node.Folder, name), "--mode", $"{topic.Mode}".ToLowerInvariant());
        await node.User.RowsAsync(name, topic.Count - topic.Errors.Count, topic.Errors.Count);
    }

    private static JsonNode SchemaOf(string folder)
    {
        string version = File.ReadAllText(Path.Combine(folder, "metadata", "version-hint.text"));
        JsonNode metadata = JsonNode.Parse(
            File.ReadAllText(Path.Combine(folder, "metadata", $"v{version}.metadata.json")),
            null,
            new() { MaxDepth = 256 }
        )!;
        return metadata["schemas"]!.AsArray().Single(each => (int)each!["schema-id"]! == (int)metadata["current-schema-id"]!)!;
    }
}
