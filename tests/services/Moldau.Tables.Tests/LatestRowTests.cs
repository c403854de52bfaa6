using Moldau.Tables.Iceberg;
using static Moldau.Tables.Tests.Scene;

namespace Moldau.Tables.Tests;

public sealed class LatestRowTests
{
    private static readonly TableDefinition Latest = Definition with
    {
        Mode = TableMode.Latest,
        Partitioning = new(PartitionKind.Value, "g"),
    };

    [Theory]
    [InlineData("compact", 0, 70, true)]
    [InlineData("compact", 0, 30, false)]
    [InlineData("compact", 70, 0, false)]
    [InlineData("delete", 0, 70, false)]
    public Task Records_that_were_unread_for_longer_than_tombstones_are_kept_are_a_gap(string policy, int idle, int unread, bool isGap) =>
        RunAsync(async scene =>
        {
            await scene.Kafka.CreateTopicAsync(
                "t",
                configuration: new Dictionary<string, string> { ["cleanup.policy"] = policy, ["delete.retention.ms"] = "60000" }
            );
            await scene.CreateAsync(Latest, partitions: 0);
            scene.StartWorker();
            await scene.ProduceAsync(0, 2);
            await scene.UntilRowsAsync(2);
            await scene.Admin.PauseAsync("t");
            await scene.PassAsync(5 + idle);
            await scene.ProduceAsync(RecordOf("k0", null));
            await scene.PassAsync(unread);
            await scene.ProduceAsync(2, 1);
            await scene.Admin.ResumeAsync("t");
            TableStatus status = await scene.UntilRowsAsync(4);
            Assert.Equal(isGap ? [(GapKind.Compacted, 2, 3)] : [], status.Gaps.Select(static gap => (gap.Kind, gap.From, gap.To)));
            await scene.AssertNumbersAsync(1, 2);
        });

    [Fact]
    public Task A_row_moves_between_partitions_and_a_merge_removes_the_deletes() =>
        RunAsync(async scene =>
        {
            scene.Pacing = scene.Pacing with { Merge = TimeSpan.FromSeconds(20) };
            await scene.CreateAsync(Latest);
            scene.StartWorker();
            await scene.ProduceAsync(
                RecordOf("a", "{'n':1,'g':'x'}"),
                RecordOf("b", "{'n':2,'g':'x'}"),
                RecordOf("c", "{'n':3}"),
                RecordOf("a", "{'n':4,'g':'y'}")
            );
            await scene.UntilRowsAsync(4);
            await scene.AssertNumbersAsync(2, 3, 4);
            await scene.ProduceAsync(
                RecordOf("a", "{'n':5,'g':'x'}"),
                RecordOf("b", null),
                RecordOf("d", "{'n':6}"),
                RecordOf("d", null),
                RecordOf(null, "{}")
            );
            await scene.UntilRowsAsync(8, 1);
            await scene.ProduceAsync(RecordOf("b", "{'n':7}"), RecordOf("a", "{'n':8,'g':'y'}"), RecordOf("c", "bad"));
            await scene.UntilRowsAsync(10, 2);
            await scene.AssertNumbersAsync(3, 7, 8);
            Assert.Contains(await scene.FilesAsync(), static file => file.Content == FileContent.PositionDeletes);
            await scene.UntilAsync(async () =>
            {
                await scene.AssertNumbersAsync(3, 7, 8);
                return (await scene.FilesAsync()).TrueForAll(static file => file.Content == FileContent.Data);
            });
        });

    [Fact]
    public Task A_delete_that_arrives_during_a_merge_applies_to_its_result() =>
        RunAsync(async scene =>
        {
            scene.Pacing = scene.Pacing with { Merge = TimeSpan.FromSeconds(15) };
            await scene.CreateAsync(Latest);
            scene.StartWorker();
            await scene.ProduceAsync(0, 3);
            await scene.UntilRowsAsync(3);
            await scene.ProduceAsync(RecordOf("k0", null));
            await scene.UntilRowsAsync(4);
            (bool isHeld, var released) = (false, new TaskCompletionSource());
            scene.Store.BeforeRequest = request =>
                request.Kind == ObjectStores.StoreRequestKind.Read && (isHeld = true) ? released.Task : Task.CompletedTask;
            await scene.UntilAsync(() => Task.FromResult(isHeld));
            await scene.ProduceAsync(RecordOf("k1", null));
            await scene.PassAsync(3);
            released.SetResult();
            await scene.UntilRowsAsync(5);
            Assert.Contains((await scene.OpenAsync()).Metadata.Snapshots.Values, static each => each.Summary["operation"] == "replace");
            await scene.AssertNumbersAsync(2);
        });

    [Theory]
    [InlineData("", "")]
    [InlineData("{'payload':", "}")]
    public Task Events_of_Debezium_give_the_rows_of_their_source(string open, string close) =>
        RunAsync(async scene =>
        {
            await scene.Kafka.CreateTopicAsync("t");
            (int Id, string Event)[] events =
            [
                (1, "{'before':null,'after':{'n':1},'op':'c'}"),
                (2, "{'before':null,'after':{'n':2},'op':'c'}"),
                (1, "{'before':{'n':1},'after':{'n':3},'op':'u'}"),
                (2, "{'before':{'n':2},'after':null,'op':'d'}"),
            ];
            await scene.ProduceAsync(events.Select(each => RecordOf($"{{\"id\":{each.Id}}}", open + each.Event + close)));
            TableProposal proposal = await scene.Admin.ProposeAsync(new TableDefinition("t", "t", Folder) { Mode = TableMode.Debezium });
            await scene.CreateAsync(proposal.Definition, partitions: 0);
            scene.StartWorker();
            Assert.Equal(proposal.Columns, (await scene.UntilRowsAsync(4)).Columns);
            Assert.Equal(["{'n':3}"], await scene.ValuesAsync());
            Assert.Equal("{'id':1}", ParquetRows.Show((await scene.RowsAsync())[0]["_kafka_key"]));
        });
}
