using Moldau.Broker.Node.Parts;
using Moldau.Broker.Recovery;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Insight;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Simulation.Tests.Backups;
using Moldau.Simulation.Tests.Nodes;
using static Moldau.Simulation.Tests.Backups.BackupChecks;
using static Moldau.Simulation.Tests.Backups.BackupTests;

namespace Moldau.Simulation.Tests.Corruption;

/// <summary>Accepts gaps that coordinators and transactions depend on, as the doctor and the manual advise, and then writes and reads.</summary>
[Trait("category", "full")]
public sealed class AcceptedGapRemedyTests
{
    private static readonly TopicPartition Lines = new("lines", 0);

    [Fact]
    public void A_group_whose_latest_commit_is_given_up_continues_from_its_previous_one() =>
        Run(static async cluster =>
        {
            foreach (long offset in (long[])[5, 6])
                await cluster.Client.Admin.Groups.AlterOffsetsAsync("g", [new CommittedOffset(Lines, offset)]);
            await cluster.Client.Admin.Groups.AlterOffsetsAsync("later", [new CommittedOffset(Lines, 1)]);

            await LoseAndAcceptAsync(cluster, new TopicPartition("__consumer_offsets", 0), 1);

            Assert.Equal(5, (await cluster.Client.Admin.Groups.OffsetsAsync("g"))[0].Offset);
            Assert.Equal(1, (await cluster.Client.Admin.Groups.OffsetsAsync("later"))[0].Offset);
            await cluster.Client.Admin.Groups.AlterOffsetsAsync("g", [new CommittedOffset(Lines, 7)]);
            await cluster.Nodes[0].RestartAsync();
            Assert.Equal(7, (await cluster.Client.Admin.Groups.OffsetsAsync("g"))[0].Offset);
        });

    // The records of the transaction are Empty, Ongoing, PrepareCommit and CompleteCommit.
    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void Transactions_go_on_after_a_state_of_theirs_is_given_up(int offset) =>
        Run(async cluster =>
        {
            await CommitAsync(cluster, 0);

            await LoseAndAcceptAsync(cluster, new TopicPartition("__transaction_state", 0), offset);

            await CommitAsync(cluster, 1);
            await AssertWritableAsync(cluster, [0, 1]);
        });

    [Fact]
    public void A_transaction_whose_marker_is_given_up_is_found_hanging_and_can_be_aborted() =>
        Run(static async cluster =>
        {
            await CommitAsync(cluster, 0);
            await cluster.ProduceAsync("lines", 1, 2);

            // Without its snapshots, the log learns its open transactions from the records.
            await LoseAndAcceptAsync(cluster, Lines, 1, losesSnapshots: true);
            OpenTransaction hanging = Assert.Single(await cluster.Client.Admin.Transactions.FindHangingAsync([Lines], idle: null));
            await cluster.Client.Admin.Transactions.AbortAsync(hanging);

            await CommitAsync(cluster, 3);
            await AssertWritableAsync(cluster, [1, 2, 3]);
        });

    // Each segment has two records, for the start and the end of its copy. Offset 3 ends that of the second one.
    [Fact]
    public void A_tiered_topic_goes_on_after_the_metadata_of_a_segment_is_given_up_and_the_topic_trimmed() =>
        Run(static async cluster =>
        {
            var tiered = new TopicPartition("tiered", 0);
            await cluster.CreateAsync(tiered.Topic, 1, SavedCluster.Tiered);
            await cluster.ProduceAsync(tiered.Topic, 0, 60);
            await UntilTieredAsync(40);

            await LoseAndAcceptAsync(cluster, new TopicPartition("__remote_log_metadata", 0), 3);
            await cluster.Client.Admin.Partitions.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [tiered] = 30 });

            await cluster.ProduceAsync(tiered.Topic, 60, 60);
            await UntilTieredAsync(100);
            Assert.Equal(
                Enumerable.Range(30, 90).Select(static each => $"{each}"),
                (await cluster.ReadAsync(tiered.Topic)).Select(static each => each.Value)
            );

            Task UntilTieredAsync(long offset) =>
                cluster.UntilAsync(() => cluster.Nodes[0].Running!.Part<StoragePart>().Store!.Find(tiered)!.LocalStartOffset >= offset);
        });

    private static void Run(Func<SavedCluster, Task> test) =>
        Play(
            async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(
                    world,
                    store,
                    1,
                    "moldau.backup.enable=false",
                    "offsets.topic.num.partitions=1",
                    "rlmm.config.remote.log.metadata.topic.num.partitions=1"
                );
                await cluster.CreateAsync("lines", 1);
                await test(cluster);
            }
        );

    private static async Task CommitAsync(SavedCluster cluster, int number)
    {
        await using Producer producer = cluster.NewProducer("writer");
        Transaction transaction = await producer.BeginTransactionAsync();
        await transaction.ProduceAsync(SavedCluster.RecordOf("lines", 0, "k", $"{number}"));
        await transaction.CommitAsync();
        await cluster.PauseAsync(TimeSpan.FromSeconds(1));
    }

    private static async Task LoseAndAcceptAsync(SavedCluster cluster, TopicPartition partition, long offset, bool losesSnapshots = false)
    {
        SimulatedNode node = cluster.Nodes[0];
        node.MayBeDamaged = true;
        await node.StopForGoodAsync();
        string[] files = [.. node.Host.Disk.Damage.ListFiles().Where(path => path.Contains($"/{partition}/", StringComparison.Ordinal))];
        string segment = files.Single(static path => path.EndsWith(".log", StringComparison.Ordinal));
        node.Host.Disk.Damage.FlipBit(segment, PositionOf(node.Host.Disk.Damage.Read(segment), offset) + RecordBatchLayout.HeaderBytes, 0);
        node.Host.Disk.Damage.Evict(segment);
        foreach (string snapshot in files.Where(path => losesSnapshots && path.EndsWith(".snapshot", StringComparison.Ordinal)))
            node.Host.Disk.Damage.Lose(snapshot);
        await cluster.StartAgainAsync(node);
        await cluster.UntilAsync(() => cluster.Damage.Any(static each => each.State == DamageState.Lost));

        await cluster.OrderAsync(new IntegrityOrder { Gap = new GapOrder(partition.Topic, 0, offset, offset + 1) });

        Assert.Empty(cluster.Damage);
    }

    private static int PositionOf(byte[] log, long offset)
    {
        var walk = new RecordBatchEnumerator(log);
        while (walk.MoveNext() && walk.Current.LastOffset < offset) { }

        return walk.Position;
    }
}
