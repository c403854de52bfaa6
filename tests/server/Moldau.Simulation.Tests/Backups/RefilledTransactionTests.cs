using Moldau.Client.Producing;
using Moldau.Metadata;
using Moldau.Simulation.Tests.Nodes;
using static Moldau.Simulation.Tests.Backups.BackupChecks;
using static Moldau.Simulation.Tests.Backups.BackupTests;

namespace Moldau.Simulation.Tests.Backups;

/// <summary>A transaction that is open at the end of the backup ends in a refilled partition as it does in the others.</summary>
[Trait("category", "full")]
public sealed class RefilledTransactionTests
{
    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public void The_coordinator_decides_a_transaction_whose_marker_it_still_owes(bool commits, bool endsBeforeRefill) =>
        Play(
            async (world, store) =>
            {
                SavedCluster cluster = await StartAsync(world, store, [1, 2, 3]);
                await using Producer producer = cluster.NewProducer("writer");
                Transaction open = await WriteAsync(producer, 1);
                Task EndAsync() => commits ? open.CommitAsync() : open.AbortAsync();
                await cluster.Nodes[3].StopForGoodAsync();

                await (endsBeforeRefill ? EndAsync() : Task.CompletedTask);
                await ReplaceDiskAsync(cluster);
                await (endsBeforeRefill ? Task.CompletedTask : EndAsync());
                await cluster.ProduceAsync("lines", 9, 1);
                await cluster.PauseAsync(SavedCluster.Age);

                Assert.Equal(commits ? [1, 9] : [9], await NumbersAsync(cluster));
            }
        );

    [Fact]
    public void A_refill_waits_for_a_coordinator_that_is_down() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await StartAsync(world, store, [5]);
                await using Producer producer = cluster.NewProducer("writer");
                Transaction open = await WriteAsync(producer, 1);
                await cluster.Nodes[3].StopForGoodAsync();
                await open.CommitAsync();
                await cluster.Nodes[4].StopForGoodAsync();

                await ReplaceDiskAsync(cluster);
                await cluster.StartAgainAsync(cluster.Nodes[4]);
                await cluster.PauseAsync(5 * SavedCluster.Age);

                Assert.Equal([1], await NumbersAsync(cluster));
            }
        );

    [Fact]
    public void An_aborted_transaction_whose_marker_is_lost_is_not_committed_with_its_successor() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await StartAsync(world, store, [1, 2, 3]);
                await using Producer producer = cluster.NewProducer("writer");
                Transaction first = await WriteAsync(producer, 1);
                await cluster.PauseAsync(SavedCluster.Age);
                store.IsDown = true;
                await cluster.PauseAsync(TimeSpan.FromSeconds(1));
                await first.AbortAsync();
                Transaction second = await WriteAsync(producer, 2);
                await cluster.Nodes[3].StopForGoodAsync();
                await second.CommitAsync();

                store.IsDown = false;
                await ReplaceDiskAsync(cluster);
                await cluster.ProduceAsync("lines", 9, 1);

                Assert.Equal([9], await NumbersAsync(cluster));
            }
        );

    [Fact]
    public void A_coordinator_that_has_only_an_earlier_transaction_leaves_none_hanging() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 6);
                (SimulatedNode current, SimulatedNode stale) = (cluster.Nodes[4], cluster.Nodes[5]);
                string[] configs = ["cleanup.policy=compact", "min.insync.replicas=1", "unclean.leader.election.enable=true"];
                await cluster.CreateOnAsync(TopicNames.TransactionState, [5, 6], configs);
                await cluster.CreateOnAsync("lines", [4]);
                Producer producer = cluster.NewProducer("writer");
                Transaction first = await WriteAsync(producer, 1);
                await stale.StopForGoodAsync();
                await first.CommitAsync();
                await (await WriteAsync(producer, 2)).CommitAsync();
                await WriteAsync(producer, 3);
                await cluster.Nodes[3].StopForGoodAsync();
                await current.StopForGoodAsync();

                await cluster.StartAgainAsync(stale);
                await ReplaceDiskAsync(cluster);
                await cluster.ProduceAsync("lines", 9, 1);

                Assert.Equal([1, 2, 9], await NumbersAsync(cluster));
            }
        );

    [Fact]
    public void A_single_node_restores_a_deleted_topic_that_had_an_open_transaction() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedLinesAsync(world, store, 3);
                await using Producer producer = cluster.NewProducer("writer");
                Transaction open = await WriteAsync(producer, 7);
                await cluster.SavedAsync();
                await cluster.Client.Admin.Topics.DeleteAsync(["lines"]);
                await open.AbortAsync();
                await cluster.PauseAsync(SavedCluster.Age);

                (await RestoreTopicAsync(cluster, "lines")).ThrowIfFailed();
                await cluster.ProduceAsync("lines", 9, 1);

                Assert.Equal([0, 1, 2, 9], await NumbersAsync(cluster));
            }
        );

    private static async Task<SavedCluster> StartAsync(SimulatedWorld world, SimulatedObjectStore store, int[] coordinators)
    {
        SavedCluster cluster = await SavedCluster.StartAsync(world, store, 5);
        await cluster.CreateOnAsync(TopicNames.TransactionState, coordinators, "cleanup.policy=compact");
        await cluster.CreateOnAsync("lines", [4]);
        await cluster.SavedAsync();
        return cluster;
    }

    private static async Task<Transaction> WriteAsync(Producer producer, int number)
    {
        Transaction open = await producer.BeginTransactionAsync();
        await open.ProduceAsync(SavedCluster.RecordOf("lines", 0, "key", $"{number}"));
        return open;
    }

    private static async Task ReplaceDiskAsync(SavedCluster cluster)
    {
        SimulatedNode node = cluster.Nodes[3];
        node.Host.Disk.DeleteDirectory(SavedCluster.Data);
        await cluster.StartAgainAsync(node);
        await cluster.PauseAsync(SavedCluster.Age);
    }
}
