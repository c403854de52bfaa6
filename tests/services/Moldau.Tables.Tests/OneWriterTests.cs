using Moldau.Client.Admin;
using Moldau.Tables.Lake;
using Moldau.Testing;
using static Moldau.Tables.Tests.Scene;

namespace Moldau.Tables.Tests;

/// <summary>Tests that one cluster writes a table, and that its state shows when the worker does not.</summary>
public sealed class OneWriterTests
{
    [Fact]
    public Task The_table_of_another_cluster_is_refused_until_it_is_taken_over() =>
        RunAsync(async scene =>
        {
            await scene.BeginAsync("{'n':1}");
            string? cluster = Checkpoint.Of((await scene.OpenAsync()).Metadata).ClusterId;
            Assert.Equal((await scene.Kafka.Client.Admin.Cluster.DescribeAsync()).ClusterId, cluster);
            long version = await TakeOverElsewhereAsync(scene);
            await scene.ProduceAsync(2, 1);
            Assert.Contains("written by the cluster staging", (await scene.UntilFailingAsync()).Message);
            await scene.Admin.ResumeAsync("t");
            await scene.UntilFailingAsync();
            await scene.RedefineAsync(scene.Table with { ValueSchema = Definition.ValueSchema });
            await scene.UntilFailingAsync();
            Assert.Equal(version, (await scene.OpenAsync()).Metadata.Version);

            await scene.Admin.ResumeAsync("t", takesOver: true);
            await scene.UntilRowsAsync(2);
            await scene.AssertNumbersAsync(1, 2);

            // One request takes the table once, or two clusters would take it in turns.
            version = await TakeOverElsewhereAsync(scene);
            await scene.UntilFailingAsync();
            Assert.Equal(version, (await scene.OpenAsync()).Metadata.Version);
        });

    [Theory]
    [InlineData("store")]
    [InlineData("process")]
    public Task A_stalled_worker_does_not_show_a_table_as_running_without_lag(string stalled) =>
        RunAsync(async scene =>
        {
            SimulatedService worker = await scene.BeginAsync("{'n':1}");
            await scene.UntilAsync(static status => status is { State: TableState.Running, LagRecords: 0 });
            if (stalled == "store")
                scene.Store.BeforeRequest = static _ => new TaskCompletionSource().Task;
            else
                worker.Pause();
            await scene.PassAsync(2);
            await scene.ProduceAsync(2, 1);
            await scene.PassAsync(80);
            TableStatus status = (await scene.Admin.DescribeAsync("t")).Status;
            Assert.Equal(TableState.Stalled, status.State);
            Assert.NotNull(status.Problem);
        });

    [Fact]
    public Task A_table_with_a_partition_without_a_leader_is_not_shown_as_running() =>
        RunAsync(
            async scene =>
            {
                // The two topics of tables get three replicas, and this one has a partition on each node.
                await scene.Kafka.Client.Admin.Topics.CreateAsync([new NewTopic("t", 3) { ReplicationFactor = 1 }]);
                await scene.PassAsync(1);
                await scene.CreateAsync(partitions: 0);
                scene.StartWorker();
                await scene.WriteAsync("{'n':1}");
                await scene.Kafka.StopNodeAsync(3);
                await scene.PassAsync(70);
                TableStatus status = await scene.UntilAsync(static status => status.State == TableState.Stalled);
                Assert.Contains("has no leader", status.Problem!.Message);
            },
            nodes: 3
        );

    private static async Task<long> TakeOverElsewhereAsync(Scene scene)
    {
        var draft = new SnapshotDraft(await scene.OpenAsync());
        long now = scene.Kafka.Time.GetUtcNow().ToUnixTimeMilliseconds();
        return (
            await draft.CommitAsync(
                "append",
                table => Checkpoint.Of(table) with { Id = draft.Id, ClusterId = "staging", AskedMs = now },
                default
            )
        ).Version;
    }
}
