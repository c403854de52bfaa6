using System.IO.Compression;
using System.Text;
using Moldau.Client.Producing;
using static Moldau.Tables.Tests.Scene;

namespace Moldau.Tables.Tests;

/// <summary>Continues the tables that releases have written from <see cref="ReleasedTopics"/>.</summary>
public sealed class ReleasedTableTests
{
    private const string WrittenTopicId = "Lkyhv6OsSxmEoKnIcH-3qw",
        WrittenClusterId = "7Xysn1I_SLSjoGO1mKbAZw";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Columns_of_JSON_keep_their_types_and_encodings(bool isProposedAgain) =>
        RunAsync(async scene =>
        {
            TableDefinition table = await RestoreAsync(scene, "json");
            await (isProposedAgain ? scene.ProposeAndCreateAsync() : scene.CreateAsync(table, partitions: 0));
            scene.StartWorker();
            await scene.WriteAsync("{'n':4,'coupon':'FALL','tags':['box'],'a.b':'d','added':'e'}");
            Assert.Equal("n: long, coupon: string, tags: list<string>, x: double, a_b: string, added: string", await scene.ColumnsAsync());
            Assert.Equal(
                [
                    "{'n':1,'tags':[],'x':'0.5'}",
                    "{'n':2,'coupon':'`SPRING`','tags':['`gift`'],'a_b':'c'}",
                    "{'n':4,'coupon':'`FALL`','tags':['`box`'],'a_b':'d','added':'e'}",
                ],
                await scene.ValuesAsync()
            );
        });

    [Fact]
    public Task An_error_row_is_replayed_with_a_corrected_schema() =>
        RunAsync(async scene =>
        {
            TableDefinition table = await RestoreAsync(scene, "json");
            await scene.CreateAsync(table with { ValueSchema = table.ValueSchema!.Replace("integer", "number") }, partitions: 0);
            scene.StartWorker();
            Assert.Equal(0, (await scene.RetryAsync()).ErrorRows);
            Assert.Equal(["1", "2", "null"], await scene.ColumnAsync("n"));
            Assert.Equal(["null", "null", "'3.5'"], await scene.ColumnAsync("n_double"));
        });

    [Fact]
    public Task A_table_with_the_payload_of_Connect_as_a_column_keeps_it() =>
        RunAsync(async scene =>
        {
            await scene.CreateAsync(await RestoreAsync(scene, "connect"), partitions: 0);
            scene.StartWorker();
            await scene.WriteAsync(ReleasedTopics.ConnectRow + "{'n':2,'price':'B9A='}}");
            Assert.Equal(["{'n':1,'price':'B88='}", "{'n':2,'price':'B9A='}"], await scene.ColumnAsync("payload"));
        });

    [Theory]
    [InlineData(1)]
    [InlineData(1000)]
    public Task Equality_deletes_become_position_deletes(int keysAtOnce) =>
        RunAsync(async scene =>
        {
            scene.Pacing = scene.Pacing with { MergeKeysMax = keysAtOnce };
            await scene.CreateAsync(await RestoreAsync(scene, "latest"), partitions: 0);
            scene.StartWorker();
            await scene.UntilTakenAsync();
            await scene.UntilAsync(static status => status.State == TableState.Running);
            await scene.AssertNumbersAsync(3, 4);
            await scene.WriteAsync(RecordOf("a", "{'n':5,'g':'x'}"), RecordOf("c", null));
            Assert.Equal(5, (long)Assert.Single(await (await scene.ForeignAsync()).ReadAsync())["n"]!);
        });

    [Fact]
    public Task The_next_change_of_a_key_replaces_its_duplicate_rows_and_times_stay_numbers() =>
        RunAsync(async scene =>
        {
            await scene.CreateAsync(await RestoreAsync(scene, "debezium"), partitions: 0);
            scene.StartWorker();
            byte[] schema = [0, 0, 0, 0, 3];
            await scene.WriteAsync(
                ReleasedTopics.Change(
                    [0, 0, 0, 0, 2, 4],
                    schema,
                    "{'Value':{'n':6,'text':'__debezium_unavailable_value','born':2,'seen':2000}}"
                ),
                ReleasedTopics.Change([0, 0, 0, 0, 2, 6], schema, "null")
            );
            Assert.Equal("n: int, text: string, born: int, seen: long", await scene.ColumnsAsync());
            Assert.Equal(
                ["{'n':4,'text':'t4','born':1,'seen':1000}", "{'n':6,'text':'t5','born':2,'seen':2000}"],
                await scene.ValuesAsync()
            );
        });

    [Fact]
    public Task A_guessed_date_of_release_61ca94c8_becomes_text_and_its_rescued_values_stay() =>
        RunAsync(async scene =>
        {
            await scene.CreateAsync(await RestoreAsync(scene, "dates"), partitions: 0);
            scene.StartWorker();
            await scene.WriteAsync("{'version':'2025-03-31.basil','id':3}");
            Assert.Equal(["{'version':'2024-06-20','id':'a'}", "{}", "{'version':'2025-03-31.basil','id':'3'}"], await scene.ValuesAsync());
            Assert.Equal("'{`/version`:`2024-09-30.acacia`,`/id`:2}'", (await scene.ColumnAsync("_kafka_rescued"))[1]);
        });

    [Theory]
    [InlineData("single", new int[0], false)]
    [InlineData("routed-keys", new[] { 13 }, false)]
    [InlineData("routed", new[] { 12, 13 }, true)]
    public Task Rows_of_release_61ca94c8_are_ordered_and_truncated_only_with_their_own_table(string name, int[] left, bool isReported) =>
        RunAsync(async scene =>
        {
            await scene.CreateAsync(await RestoreAsync(scene, name), partitions: 0);
            scene.StartWorker();
            await scene.WriteAsync(ReleasedTopics.Shard(name, 3, 1, "a", 9));
            await scene.WriteAsync(ReleasedTopics.Shard(name, 1, 0, "a", 8));
            await scene.AssertNumbersAsync(12, 13);
            await scene.WriteAsync(ReleasedTopics.Shard(name, 4, 0, "a", 14));
            TableStatus status = await scene.WriteAsync(ReleasedTopics.Truncation("a", 15));
            await scene.AssertNumbersAsync(left);
            Assert.Equal(isReported ? [GapKind.TruncationSkipped] : [], status.Gaps.Select(static gap => gap.Kind));
        });

    // The seed 0 has written the files, and would draw the ids of their snapshots again.
    private static Task RunAsync(Func<Scene, Task> test) => Scene.RunAsync(test, firstSeed: 1);

    // Writes the topic and the files, which get the ids of this topic and cluster.
    private static async Task<TableDefinition> RestoreAsync(Scene scene, string name)
    {
        (TableDefinition table, ProducerRecord[][] commits) = ReleasedTopics.Of(name, scene);
        await scene.Kafka.CreateTopicAsync("t", 1 + commits.SelectMany(static records => records).Max(static each => each.Partition ?? 0));
        await scene.ProduceAsync(commits.SelectMany(static records => records));
        string topicId = (await scene.Kafka.Client.Admin.Topics.DescribeAsync(["t"]))[0].Id.ToString();
        string clusterId = (await scene.Kafka.Client.Admin.Cluster.DescribeAsync()).ClusterId;
        foreach ((string key, byte[] content) in FilesOf(name))
        {
            bool isMetadata = key.EndsWith(".json", StringComparison.Ordinal);
            byte[] file = isMetadata
                ? Encoding.UTF8.GetBytes(
                    Encoding.UTF8.GetString(content).Replace(WrittenTopicId, topicId).Replace(WrittenClusterId, clusterId)
                )
                : content;
            await scene.Store.Inner.PutAsync(key, file, default);
        }
        return table;
    }

    private static IEnumerable<(string Key, byte[] Content)> FilesOf(string name)
    {
        using var zip = new ZipArchive(typeof(ReleasedTableTests).Assembly.GetManifestResourceStream($"{name}.zip")!);
        foreach (ZipArchiveEntry entry in zip.Entries)
        {
            using var reader = new BinaryReader(entry.Open());
            yield return (entry.FullName, reader.ReadBytes((int)entry.Length));
        }
    }
}
