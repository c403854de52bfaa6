using Moldau.Broker.Node.Parts;
using Moldau.Broker.Tiering;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Simulation.Tests.Backups;
using Moldau.Simulation.Tests.Nodes;
using Moldau.Simulation.Tests.Rewinds;
using Moldau.Tiering;
using static Moldau.Simulation.Tests.Recovery.Incident;

namespace Moldau.Simulation.Tests.Recovery;

/// <summary>Runs what docs/reference/disks.md and the doctor advise for the journal, transaction indexes and lost remote segments.</summary>
[Trait("category", "full")]
public sealed class DamagedFileRemedyTests
{
    [Fact]
    public void The_lost_journal_of_only_replicas_is_reported_until_it_is_forgotten() =>
        Remedies.Play(
            Remedies.One,
            isDynamic: true,
            static async (cluster, business) =>
            {
                const string Journal = OperatedCluster.Data + "/moldau.journal-0";
                while (!cluster[1].Host.Disk.FileExists(OperatedCluster.Data + "/moldau.replay-required"))
                    await business.WorkAsync();
                await cluster.KillAsync(1);
                DiskCopy.Remove(cluster[1].Host.Disk, Journal);
                await cluster.StartAsync(1);
                await business.ContinueAsync();
                Assert.Equal(Journal, Assert.Single(cluster.DamageOf(1)).Path);

                await cluster.ForgetFilesAsync(1);

                Assert.Empty(cluster.DamageOf(1));
            },
            $"cordoned.log.dirs={Clusters.SimulatedCluster.Removable}"
        );

    [Theory]
    [InlineData("end")]
    [InlineData("beginning")]
    [InlineData("segment")]
    public void An_only_replica_that_loses_saved_records_in_a_crash_gets_them_from_the_backup(string lost) =>
        Play(async incident =>
        {
            const string Segment = Folder + "/00000000000000000000.log";
            string[] settings = ["log.initial.task.delay.ms=3600000", "replica.high.watermark.checkpoint.interval.ms=3600000"];
            await incident.BeginAsync(1, [1], hasBackup: true, [.. settings, "moldau.journal.bytes=0"]);
            SimulatedNode node = incident[1];
            (node.IsSupervised, node.MayBeDamaged) = (false, true);
            node.Host.PowerCut();
            if (lost == "end")
                node.Host.Disk.Damage.Shorten(Segment, 100);
            else if (lost == "beginning")
                node.Host.Disk.Damage.Zero(Segment, 0, 512);
            else
                node.Host.Disk.Damage.Lose(Segment);

            await incident.StartAsync(1);

            await incident.Cluster.PauseAsync(SavedCluster.Age);
            await incident.AssertGoesOnAndIsSavedAsync(30);
        });

    [Fact]
    public void A_node_that_could_not_checkpoint_saved_records_does_not_lead_without_them() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(1, [1], hasBackup: true, "log.initial.task.delay.ms=3600000", "moldau.journal.bytes=0");
            SimulatedNode node = incident[1];
            long saved = incident.LogOf(1).SizeInBytes;
            node.Host.Disk.Faults.Rule = static each =>
                each.Path.Contains("replication-offset-checkpoint", StringComparison.Ordinal) ? DiskFailure.Exhausted : null;
            await incident.Cluster.ProduceAsync(Lines.Topic, 30, 5);
            await incident.Cluster.SavedAsync();
            (node.IsSupervised, node.MayBeDamaged) = (false, true);
            node.Host.PowerCut();
            node.Host.Disk.Faults.Clear();
            node.Host.Disk.Damage.Shorten($"{Folder}/{0:D20}.log", saved);

            await incident.StartAsync(1);

            Assert.Equal("lines-0", Assert.Single(incident.HeldBy(1)).HeldPartition);
            await incident.AcceptLossAsync(1);
            await incident.AssertGoesOnAndIsSavedAsync(35);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_indexes_are_deleted_where_Apache_Kafka_has_left_a_wrong_transaction_index(bool isClosed) =>
        Play(async incident =>
        {
            const string Segment = Folder + "/00000000000000000000";
            incident.Cluster = await SavedCluster.StartAsync(incident.World, null!, 1, "moldau.backup.enable=false");
            await incident.Cluster.CreateAsync(Lines.Topic, 1, "internal.segment.bytes=2048");
            await AbortAsync(incident, -1);
            Uuid topicId = incident.LogOf(1).TopicId;
            int count = isClosed ? 30 : 2;
            await incident.Cluster.ProduceAsync(Lines.Topic, 0, count);
            await incident.StopAsync(1);
            incident[1].MayBeDamaged = true;
            incident.Write(1, Segment + ".txnindex", "");
            DiskCopy.Remove(incident[1].Host.Disk, $"{Folder}/moldau.manifest.{topicId}");
            foreach (string name in (string[])["recovery-point-offset-checkpoint", "replication-offset-checkpoint"])
                incident.Write(1, $"{SavedCluster.Data}/{name}", $"0\n1\nlines 0 {count + 2}\n");
            await incident.StartAsync(1);
            Assert.Contains(-1, await BackupChecks.NumbersAsync(incident.Cluster));

            await incident.StopAsync(1);
            Array.ForEach([".index", ".timeindex", ".txnindex"], suffix => DiskCopy.Remove(incident[1].Host.Disk, Segment + suffix));
            await incident.StartAsync(1);

            await AbortAsync(incident, -2);
            await incident.AssertGoesOnAsync(Numbers(0, count), count + 4);
        });

    [Fact]
    public void A_trim_lets_consumers_pass_a_segment_that_tiered_storage_no_longer_knows() =>
        Play(static async incident =>
        {
            incident.Cluster = await SavedCluster.StartAsync(incident.World, incident.Store, 1, "moldau.backup.enable=false");
            await incident.Cluster.CreateAsync(Lines.Topic, 1, SavedCluster.Tiered);
            await incident.Cluster.ProduceAsync(Lines.Topic, 0, 60);
            await incident.Cluster.UntilAsync(() => incident.LogOf(1).LocalStartOffset >= 40);
            TieredPartition tiered = incident[1].Running!.Part<TieringPart>().Tier.Find(incident.LogOf(1).TopicId, 0)!;
            RemoteSegment lost = tiered.View!.Chain.Spans[1].Segment;
            await tiered.Services.Scheduler.Start("loss", () => tiered.Services.DeleteAsync(lost, default));
            Task reading = incident.Cluster.ReadAsync(Lines.Topic);
            await incident.UntilLoggedAsync("'moldau topic trim'");

            int next = (int)lost.EndOffset + 1;
            await incident.Cluster.Client.Admin.Partitions.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [Lines] = next });

            await reading;
            await incident.AssertGoesOnAsync(Numbers(next, 60 - next), 60);
        });

    [Fact]
    public void A_node_that_has_run_without_its_object_store_serves_its_tiered_topic_once_it_has_it_again() =>
        Play(static async incident =>
        {
            const string HasStore = "remote.log.storage.system.enable";
            incident.Cluster = await SavedCluster.StartAsync(incident.World, incident.Store, 1, "moldau.backup.enable=false");
            await incident.Cluster.CreateAsync(Lines.Topic, 1, SavedCluster.Tiered);
            await incident.Cluster.ProduceAsync(Lines.Topic, 0, 60);
            await incident.Cluster.UntilAsync(() => incident.LogOf(1).LocalStartOffset >= 40);
            await incident.StopAsync(1);
            incident[1].Store = null;
            incident[1].Properties[HasStore] = "false";
            await incident.StartAsync(1);
            await incident.UntilLoggedAsync("Start it with the object store of the cluster");
            await incident.Cluster.PauseAsync(SavedCluster.Age);

            await incident.StopAsync(1);
            incident[1].Store = incident.Store;
            incident[1].Properties[HasStore] = "true";
            await incident.StartAsync(1);

            await incident.AssertGoesOnAsync(Numbers(0, 60), 60);
        });

    [Fact]
    public void A_scrub_repairs_the_remaining_replica_before_the_replication_factor_is_lowered() =>
        Play(static async incident =>
        {
            const string Segment = Folder + "/00000000000000000000.log";
            await incident.BeginAsync(3, [1, 2]);
            await incident.Cluster.PauseAsync(SavedCluster.Age);
            incident[1].MayBeDamaged = true;
            incident[1].Host.Disk.Damage.FlipBit(Segment, 100, 0);
            incident[1].Host.Disk.Damage.Evict(Segment);

            await incident.Cluster.OrderAsync(new() { Scrub = new() { BytesPerSecond = 0 } });
            await incident.Cluster.PauseAsync(5 * SavedCluster.Age);
            await incident.Cluster.Client.Admin.Replicas.ReassignAsync(
                new Dictionary<TopicPartition, IReadOnlyList<int>?> { [Lines] = [1] }
            );
            await incident.Cluster.UntilAsync(() => incident.Partition.Replicas is [1]);

            await incident.AssertGoesOnAsync(Numbers(0, 30), 30);
        });

    [Fact]
    public void The_only_voter_is_restored_from_its_backup_after_damage_to_its_metadata() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(1, [1], hasBackup: true);
            (SimulatedNode node, bool isAdvised) = (incident[1], false);
            (node.IsSupervised, node.MayBeDamaged) = (false, true);
            node.MayRefuse = refusal => isAdvised = refusal.Message.Contains("with 'moldau restore'", StringComparison.Ordinal);
            node.Host.PowerCut();
            node.Host.Disk.Damage.Zero($"{OperatedCluster.MetadataFolder}/{0:D20}.log", 0, 1024);
            _ = incident.StartAsync(1);
            await incident.Cluster.UntilAsync(() => isAdvised);

            await incident.Cluster.LoseAsync();
            incident.Cluster = await SavedCluster.RestoreAsync(incident.World, incident.Store, "new", 1, static options =>
                options with
                {
                    TakesOver = true,
                }
            );

            await incident.AssertGoesOnAndIsSavedAsync(30);
        });

    private static async Task AbortAsync(Incident incident, int number)
    {
        await using Producer producer = incident.Cluster.NewProducer("job");
        Transaction transaction = await producer.BeginTransactionAsync();
        await transaction.ProduceAsync(SavedCluster.RecordOf(Lines.Topic, 0, "key", $"{number}"));
        await transaction.AbortAsync();
        await incident.Cluster.PauseAsync(SavedCluster.Age);
    }
}
