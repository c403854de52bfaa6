using System.Text;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Partitions;
using Moldau.Broker.Peers;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Security;
using Moldau.Insight;
using Moldau.Metadata.Control;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Simulation.Tests.Nodes;
using Moldau.Simulation.Tests.Rewinds;
using Moldau.Storage;
using Moldau.Storage.Integrity;
using static Moldau.Simulation.Tests.Backups.BackupChecks;
using static Moldau.Simulation.Tests.Backups.BackupTests;
using TopicAtTime = Moldau.Metadata.TopicAtTime;
using TopicNames = Moldau.Metadata.TopicNames;

namespace Moldau.Simulation.Tests.Backups;

/// <summary>
/// Tests the backup of a mirror topic that starts far above zero, has a gap of several segments, and ends with an open transaction. The
/// test plays the mirror.
/// </summary>
public sealed class MirrorTopicBackupTests
{
    private const long Start = 10_000_000_000,
        Second = 2 * Start,
        End = Second + 2;

    private const string Note = "A restored topic is no mirror topic";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_restored_cluster_has_failed_over(bool isTiered) =>
        Play(
            async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 3);
                await MirrorAsync(world, cluster, [1, 2, 3], isTiered ? SavedCluster.Tiered : []);
                await cluster.OrderAsync(new IntegrityOrder { Scrub = new() });
                await cluster.PauseAsync(3 * SavedCluster.Age);
                Assert.Empty(cluster.Damage);
                Assert.Equal(isTiered, await cluster.OffsetAsync("lines", 0, OffsetSpec.EarliestLocal) > Start);
                await cluster.LoseAsync();
                Assert.Empty((await AuditAsync(world, store)).Problems);

                Assert.Contains((await PlanAsync(world, store)).Notes, static each => each.StartsWith(Note, StringComparison.Ordinal));
                SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 1);
                await AssertFailedOverAsync(restored, "lines");
                Assert.True(MirrorRules.IsReadOnly(restored.Images.First(), TopicNames.Mirrors));
            }
        );

    [Fact]
    public void A_restored_topic_has_failed_over() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, LongWindow);
                await MirrorAsync(world, cluster, [1]);
                string earlier = new TopicAtTime("lines", await cluster.PointAsync(), AllowsInconsistent: false).ToString();
                Assert.Contains((await cluster.PlanTopicAsync("copy", earlier)).Plan!.Notes, static each =>
                    each.StartsWith(Note, StringComparison.Ordinal)
                );
                (await cluster.RestoreTopicAsync("copy", earlier)).ThrowIfFailed();
                await AssertFailedOverAsync(cluster, "copy");

                await cluster.Client.Admin.Topics.DeleteAsync(["lines", TopicNames.Mirrors]);
                await cluster.PauseAsync(SavedCluster.Age);
                Assert.Equal(ErrorCode.PolicyViolation, (await cluster.RestoreTopicAsync(TopicNames.Mirrors, earlier)).Error);
                (await RestoreTopicAsync(cluster, TopicNames.Mirrors)).ThrowIfFailed();
                (await RestoreTopicAsync(cluster, "lines")).ThrowIfFailed();
                await AssertFailedOverAsync(cluster, "lines");
                Assert.True(MirrorRules.IsReadOnly(cluster.Images.First(), TopicNames.Mirrors));
            }
        );

    [Fact]
    public void A_refill_leaves_a_copied_transaction_open_and_it_does_not_count_as_hanging() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 4);
                await MirrorAsync(world, cluster, [4]);
                await cluster.Nodes[3].StopForGoodAsync();
                cluster.Nodes[3].Host.Disk.DeleteDirectory(SavedCluster.Data);
                await cluster.StartAgainAsync(cluster.Nodes[3]);

                Assert.Equal(End, await cluster.OffsetAsync("lines", 0, OffsetSpec.Latest));
                TopicPartition partition = new("lines", 0);
                Assert.Equal(
                    End - 1,
                    Assert.Single(await cluster.Client.Admin.Partitions.DescribeProducersAsync(partition)).TransactionStart
                );
                Assert.Empty(await cluster.Client.Admin.Transactions.FindHangingAsync([partition], idle: null));
            }
        );

    [Fact]
    public void A_detached_copy_keeps_the_mode_since_nothing_has_aborted_its_transactions() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1);
                await MirrorAsync(world, cluster, [1]);
                await cluster.Nodes[0].StopForGoodAsync();

                SavedCluster copy = await SavedCluster.DetachAsync(world, new DiskCopy(cluster.Nodes[0].Host.Disk));
                Assert.Equal(End, await copy.OffsetAsync("lines", 0, OffsetSpec.Latest));
                Assert.True(MirrorRules.IsReadOnly(copy.Images.First(), "lines"));
            }
        );

    private static async Task AssertFailedOverAsync(SavedCluster cluster, string topic)
    {
        await cluster.ProduceAsync(topic, 9, 1);
        Assert.Equal(Start, await cluster.OffsetAsync(topic, 0, OffsetSpec.Earliest));
        Assert.Equal([Start, Second, End + 1], (await cluster.ReadAsync(topic)).Select(static each => each.Offset));
        Assert.DoesNotContain(cluster.Images.First().Configs.Of(Metadata.ConfigResource.Topic(topic)).Keys, MirrorRules.IsKey);
    }

    private static async Task MirrorAsync(SimulatedWorld world, SavedCluster cluster, int[] replicas, params string[] configs)
    {
        SimulatedNode leader = cluster.Nodes[replicas[0] - 1];
        ClientSecurity asNode = NodeIntroduction.AddTo(new ClientSecurity(), () => leader.Running!.Context.Introduction);
        await using var client = new KafkaClient(
            ClientOptions.For(cluster.Servers[replicas[0] - 1]) with
            {
                Security = asNode,
            },
            world.Driver.Transport,
            world.Driver.Scheduler
        );
        await cluster.PauseAsync(TimeSpan.FromSeconds(1));
        string[] all = [.. configs, "moldau.write.mode=mirror", $"moldau.mirror.source=prod/{Uuid.Zero}/1/old"];
        var topic = new NewTopic("lines", -1, -1)
        {
            Assignment = [replicas],
            Configs = all.Select(static each => each.Split('=')).ToDictionary(static each => each[0], static each => each[1]),
        };
        (await ServiceTopics.CreateAsync(client.Admin, [TopicNames.Mirrors]))[0].ThrowIfFailed();
        (await client.Admin.Topics.CreateAsync([topic]))[0].ThrowIfFailed();
        await cluster.SavedAsync();
        await leader.Host.Process!.Scheduler.Start("copy", () => CopyAsync(leader, cluster.NowMs));
        await cluster.SavedAsync();
    }

    private static async Task CopyAsync(SimulatedNode leader, long nowMs)
    {
        HostedPartition partition = leader.Running!.Part<StoragePart>().Partitions.All.Single(static each => each.Name.Topic == "lines");
        LeaderEpoch epoch = partition.Leadership.Epoch;
        var open = new RecordBatchOptions
        {
            ProducerId = new ProducerId((1L << 56) + 5),
            ProducerEpoch = 0,
            BaseSequence = 0,
            IsTransactional = true,
        };
        foreach ((long offset, RecordBatchOptions options) in new[] { (Start, new RecordBatchOptions()), (Second, new()), (End - 1, open) })
        {
            using var record = new RecordBatchBuilder(options with { BaseOffset = (Offset)offset, LeaderEpoch = epoch });
            record.Append(nowMs, Encoding.UTF8.GetBytes("key"), Encoding.UTF8.GetBytes("value"));
            foreach (byte[] batch in GapBatch.Fill(partition.LogEndOffset, offset, [new(epoch, 0)], []).Append(record.BuildArray()))
                Assert.Equal(ErrorCode.None, partition.Writer.AppendCopied(batch, epoch, WriteMode.Mirror).Error);
        }

        while (partition.HighWatermark < End)
            await leader.Host.Process!.Scheduler.Delay(TimeSpan.FromMilliseconds(10));
        Assert.Equal(ErrorCode.None, partition.Writer.TrimCopied(Start, epoch));
    }
}
