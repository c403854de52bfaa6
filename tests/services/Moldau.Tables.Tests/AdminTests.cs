using Moldau.Client.Producing;
using Moldau.DataFiles;
using Moldau.Testing;

namespace Moldau.Tables.Tests;

public sealed class AdminTests
{
    [Fact]
    public Task A_table_needs_a_topic_a_name_and_a_folder_of_its_own() =>
        Scene.RunAsync(async scene =>
        {
            await scene.CreateAsync();
            TableDefinition other = Scene.Definition with { Name = "u", Destination = "s3://bucket/lake/u" };
            (TableDefinition Table, TableFailure Failure)[] refused =
            [
                (other with { Name = "t" }, TableFailure.Exists),
                (other with { Destination = Scene.Folder + "/inner" }, TableFailure.Exists),
                (other with { Destination = Scene.Folder + "_errors" }, TableFailure.Exists),
                (other with { Topic = "missing" }, TableFailure.Topic),
                (other with { ValueSchema = "{" }, TableFailure.Invalid),
                (other with { Partitioning = new(PartitionKind.Day, "g") }, TableFailure.Invalid),
                (other with { Mode = TableMode.Debezium, ValueFormat = ColumnFormat.Text, ValueSchema = null }, TableFailure.Invalid),
            ];
            foreach ((TableDefinition table, TableFailure failure) in refused)
                Assert.Equal(failure, (await Assert.ThrowsAsync<TableException>(() => scene.Admin.CreateAsync(table))).Failure);
            Assert.Equal(TableState.Pending, Assert.Single(await scene.Admin.ListAsync()).Status.State);
        });

    [Theory]
    [InlineData("000000000102", ColumnFormat.Registry)]
    [InlineData("7B226E223A317D", ColumnFormat.Json)]
    [InlineData("6869", ColumnFormat.Text)]
    [InlineData("FF00", ColumnFormat.Bytes)]
    public Task A_proposal_has_the_format_of_most_records(string hex, ColumnFormat format) =>
        Scene.RunAsync(async scene =>
        {
            await scene.Kafka.CreateTopicAsync("t");
            await scene.ProduceAsync([
                .. Enumerable.Repeat(new ProducerRecord("t", Convert.FromHexString(hex)), 10),
                Scene.RecordOf(null, "odd"),
            ]);
            TableProposal proposal = await scene.Admin.ProposeAsync(new TableDefinition("t", "t", Scene.Folder));
            Assert.Equal((format, 11), (proposal.Definition.ValueFormat, proposal.Sampled));
        });

    [Fact]
    public Task One_bad_record_among_few_does_not_decide_a_proposal_and_the_latest_row_needs_keys() =>
        Scene.RunAsync(async scene =>
        {
            await scene.Kafka.CreateTopicAsync("t");
            await scene.ProduceAsync(Scene.RecordOf(null, "{'n':1}"), Scene.RecordOf(null, "odd"), Scene.RecordOf(null, "{'n':2}"));
            var table = new TableDefinition("t", "t", Scene.Folder);
            Assert.Equal(new TableColumn("n", "long"), (await scene.Admin.ProposeAsync(table)).Columns[0]);
            var refusal = await Assert.ThrowsAsync<TableException>(() => scene.Admin.ProposeAsync(table with { Mode = TableMode.Latest }));
            Assert.Equal(TableFailure.Topic, refusal.Failure);
        });

    [Theory]
    [InlineData("seconds", "year 57")]
    [InlineData("micros", "year 1970")]
    public Task A_timestamp_that_is_declared_with_the_wrong_unit_is_refused(string unit, string reason) =>
        Scene.RunAsync(async scene =>
        {
            await scene.Kafka.CreateTopicAsync("t");
            await scene.ProduceAsync(Scene.RecordOf(null, "{'e':{'at':1767225600000}}"), Scene.RecordOf(null, "{'e':{'at':0}}"));
            var table = new TableDefinition("t", "t", Scene.Folder);
            var refusal = await Assert.ThrowsAsync<TableException>(() =>
                scene.Admin.ProposeAsync(table with { EpochFields = [$"e.at={unit}"] })
            );
            Assert.Matches($"{reason}.*declare e.at=millis", refusal.Message);
            await scene.Admin.ProposeAsync(table with { EpochFields = ["e.at=millis"] });
        });

    [Fact]
    public Task The_column_of_a_partitioning_is_found_in_any_case() =>
        Scene.RunAsync(async scene =>
        {
            await scene.CreateAsync(Scene.Definition with { Partitioning = new(PartitionKind.Value, "G") });
            scene.StartWorker();
            await scene.ProduceAsync(Scene.RecordOf(null, "{'g':'x'}"), Scene.RecordOf(null, "{'g':'y'}"));
            Assert.Null((await scene.UntilRowsAsync(2)).Problem);
            Assert.Equal(2, (await scene.FilesAsync()).Count);
        });

    [Fact]
    public Task The_status_names_a_store_that_does_not_answer() =>
        Scene.RunAsync(async scene =>
        {
            await scene.CreateAsync();
            scene.StartWorker();
            await scene.ProduceAsync(0, 1);
            await scene.UntilRowsAsync(1);
            var released = new TaskCompletionSource();
            scene.Store.BeforeRequest = _ => released.Task;
            await scene.ProduceAsync(1, 1);
            await scene.UntilAsync(static status => status is { State: TableState.Running, Problem.Cause: TableFailure.Store });
            released.SetResult();
            await scene.UntilAsync(static status => status is { Rows: 2, Problem: null });
        });

    [Fact]
    public Task A_worker_that_is_stopped_at_any_moment_leaves_its_table_before_its_session_expires() =>
        Scene.RunAsync(
            async scene =>
            {
                await scene.CreateAsync();
                for (int round = 0; round < 5; round++)
                {
                    using var stopping = new CancellationTokenSource();
                    SimulatedService worker = scene.StartWorker(stopping.Token);
                    await scene.ProduceAsync(round, 1);
                    await scene.PassAsync(scene.Kafka.Random.NextDouble() * 6);
                    stopping.Cancel();
                    await scene.PassAsync(3);
                    Assert.True(worker.Ended.IsCompleted);
                    Assert.Empty((await scene.Kafka.Client.Admin.Groups.DescribeAsync(TableAdmin.WorkerGroup)).Members);
                }
                scene.StartWorker();
                await scene.UntilRowsAsync(5);
            },
            seeds: 2
        );

    [Fact]
    public Task The_lag_grows_while_the_store_is_down() =>
        Scene.RunAsync(async scene =>
        {
            await scene.CreateAsync();
            scene.StartWorker();
            await scene.ProduceAsync(0, 1);
            await scene.UntilRowsAsync(1);
            scene.Store.IsDown = true;
            await scene.ProduceAsync(1, 2);
            await scene.UntilAsync(static status => status is { LagRecords: 2, Lag.TotalSeconds: > 20, Problem.Cause: TableFailure.Store });
            scene.Store.IsDown = false;
            await scene.UntilAsync(static status => status is { Rows: 3, LagRecords: 0, State: TableState.Running });
        });
}
