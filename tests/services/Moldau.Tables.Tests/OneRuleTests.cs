using Moldau.Client.Producing;
using Moldau.Tables.Tests.Generated;
using Moldau.Testing;

namespace Moldau.Tables.Tests;

/// <summary>
/// Checks that each value is in its column or in the rescue column, or that its record is an error row, as other readers see the files.
/// <c>MOLDAU_MINUTES</c> and <c>MOLDAU_FIRST_SEED</c> choose more cases.
/// </summary>
public sealed class OneRuleTests
{
    [Fact]
    public Task No_value_of_drifting_JSON_is_lost_or_changed() => CheckAsync(4, static seed => new DriftingJson("t", seed));

    [Fact]
    public Task A_table_has_the_rows_of_its_database() => CheckAsync(8, static seed => new DatabaseHistory("t", seed));

    private static async Task CheckAsync(int count, Func<int, GeneratedRecords> generate)
    {
        int cases = 0;
        foreach (int seed in GeneratedRecords.Seeds(count))
        {
            TestContext.Current.TestOutputHelper?.WriteLine($"seed {seed}, case {++cases}");
            await Scene.RunAsync(scene => CheckAsync(scene, generate(seed), new Random(seed)));
        }
    }

    private static async Task CheckAsync(Scene scene, GeneratedRecords topic, Random random)
    {
        scene.Pacing = scene.Pacing with { Merge = TimeSpan.FromSeconds(3), MergeFloorBytes = random.Next(2) * 1_000_000 };
        await scene.Kafka.CreateTopicAsync("t", topic.Partitions);
        SimulatedService worker = scene.StartWorker();
        for (int wave = 0; wave < GeneratedRecords.Waves; wave++)
        {
            int partitions = topic.Partitions;
            List<ProducerRecord> records = await topic.NextWaveAsync(scene.Kafka.Time.GetUtcNow(), schema =>
                Task.FromResult((int)scene.Registry.Register(schema)[^1])
            );
            if (topic.Partitions > partitions)
                await scene.AddPartitionsAsync(topic.Partitions);
            // As in a backlog, the table gets one partition before the other, in one commit or in several.
            foreach (IEnumerable<ProducerRecord> partition in records.GroupBy(static each => each.Partition).OrderBy(_ => random.Next()))
            {
                await scene.ProduceAsync(partition);
                await scene.PassAsync(wave > 0 && random.Next(2) == 0 ? 4 : 0);
            }
            if (wave == 0)
                await scene.ProposeAndCreateAsync(topic.Mode);
            if (random.Next(4) == 0)
            {
                await scene.PassAsync(random.NextDouble() * 2);
                worker.Kill();
                worker = scene.StartWorker();
            }
            await scene.UntilRowsAsync(topic.Count - topic.Errors.Count, topic.Errors.Count);
            ForeignReader reader = await scene.ForeignAsync();
            topic.AssertRows(await reader.ReadAsync(), reader.Schema);
        }
        await scene.RetryAsync();
        await scene.PassAsync(4);
        ForeignReader merged = await scene.ForeignAsync();
        topic.AssertRows(await merged.ReadAsync(), merged.Schema);
        if (topic is { Mode: TableMode.Append, Errors.Count: > 0 })
            topic.AssertErrors(await (await scene.ForeignAsync(errors: true)).ReadAsync());
    }
}
