using Moldau.Broker.Quorum.Formatting;
using Moldau.Client.Admin;
using Moldau.Simulation.Disk;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Corruption;
using Moldau.Simulation.Tests.Recovery;
using Moldau.Storage.Checkpoints;
using static Moldau.Simulation.Tests.Rewinds.OperatedCluster;
using static Moldau.Simulation.Tests.Rewinds.Remedies;

namespace Moldau.Simulation.Tests.Rewinds;

/// <summary>Runs what messages and pages advise for a metadata log that is damaged, lost or an older copy.</summary>
[Trait("category", "full")]
public sealed class MetadataRemedyTests
{
    private const string FirstSegment = MetadataFolder + "/00000000000000000000.log";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_only_voter_continues_from_a_backup_of_its_folder_once_the_operator_agrees(bool isDynamic) =>
        Play(One, isDynamic, static async (cluster, business) =>
        {
            DiskCopy backup = await cluster.BackUpAsync(1);
            await business.AddStreamAsync("later");
            await business.WorkAsync();
            await cluster.BackUpAsync(1);
            await business.WorkAsync();
            await cluster.KillAsync(1);
            Flip(cluster, 1);
            Assert.Contains("from a broker or a backup", await cluster.RefusalAsync(1), StringComparison.Ordinal);

            backup.PutBack(MetadataFolder);
            string plan = await cluster.RefusalAsync(1);
            Assert.Contains("(__consumer_offsets, __transaction_state, later)", plan, StringComparison.Ordinal);
            Assert.Equal(plan, await cluster.RefusalAsync(1));
            cluster.Agree(1, plan);
            await cluster.StartAsync(1);
            await business.ContinueAsync();

            // Neither the old consent nor the ids and epochs of the first recovery are used again.
            await cluster.StopAsync(1);
            backup.PutBack(MetadataFolder);
            cluster.Agree(1, await cluster.RefusalAsync(1));
            await cluster.StartAsync(1);
        });

    [Fact]
    public void An_older_retention_deletes_nothing_and_is_reported_until_the_operator_has_checked_it() =>
        Play(One, isDynamic: true, static async (cluster, business) =>
        {
            var topic = new ConfigResource(ConfigResourceType.Topic, "kept");
            await business.AddStreamAsync(topic.Name, ("retention.ms", "1"));
            DiskCopy backup = await cluster.BackUpAsync(1);
            await cluster.ConfigureAsync(topic, "retention.ms", "-1");
            await business.WorkAsync();
            await cluster.StopAsync(1);
            backup.PutBack(MetadataFolder);
            cluster.Agree(1, await cluster.RefusalAsync(1));
            await cluster.StartAsync(1);
            await cluster.BackUpAsync(1);
            await business.ContinueAsync();
            await cluster.ForgetFilesAsync(1);
            Assert.Contains("gone back in time", $"{Assert.Single(cluster.DamageOf(1))}", StringComparison.Ordinal);
            Assert.Contains($"moldau config delete cluster {Rewound}", $"{cluster.DamageOf(1)[0]}", StringComparison.Ordinal);

            await cluster.ConfigureAsync(topic, "retention.ms", "-1");
            await cluster.ResumeAsync();
            Assert.Empty(cluster.DamageOf(1));
            await business.ContinueAsync();
            await cluster.ConfigureAsync(topic, "retention.ms", "1");
            await cluster.PauseAsync(TimeSpan.FromSeconds(3));
            await Assert.ThrowsAsync<BrokenPromiseException>(() => business.CheckAsync(1));
            business.Forget(topic.Name);
        });

    [Theory]
    [InlineData("flipped")]
    [InlineData("deleted")]
    [InlineData("cut")]
    public void The_only_voter_continues_without_a_backup(string damage) => Play(One, isDynamic: true, async (cluster, business) =>
        {
            await business.WorkAsync();
            await cluster.StopAsync(1);
            if (damage == "flipped")
                Flip(cluster, 1);
            else if (damage == "deleted")
                DiskCopy.Remove(cluster[1].Host.Disk, MetadataFolder);
            else
                cluster[1].Host.Disk.Damage.Shorten(FirstSegment, 2000);
            cluster.Agree(1, await cluster.RefusalAsync(1));
            await cluster.StartAsync(1);
            await cluster.ResumeAsync();
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_other_disks_show_that_the_disk_of_the_metadata_is_a_copy_or_formatted_again(bool hasCopy) =>
        Play(
            One,
            isDynamic: true,
            async (cluster, business) =>
            {
                DiskCopy backup = await cluster.BackUpAsync(1);
                await business.WorkAsync();
                await cluster.KillAsync(1);
                DiskCopy.Remove(cluster[1].Host.Disk, Data);
                if (hasCopy)
                    Array.ForEach([MetadataFolder, $"{Data}/meta.properties"], path => backup.PutBack(path));
                else
                    await cluster.FormatAsync(1, InitialQuorum.Standalone);
                await cluster.RefusalAsync(1);
                cluster.Agree(1, await cluster.RefusalAsync(1));
                await cluster.StartAsync(1);
            },
            $"cordoned.log.dirs={Data}"
        );

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_only_voter_continues_once_its_offline_directory_is_repaired_or_replaced(bool isReplaced) =>
        Play(
            One,
            isDynamic: true,
            async (cluster, business) =>
            {
                await business.WorkAsync();
                await cluster.StopAsync(1);
                Flip(cluster, 1);
                cluster[1].Host.Disk.Faults.FailReads(SimulatedCluster.Removable);
                Assert.Contains("is offline: repair or replace that directory", await cluster.RefusalAsync(1), StringComparison.Ordinal);

                cluster[1].Host.Disk.Faults.Clear();
                if (isReplaced)
                {
                    DiskCopy.Remove(cluster[1].Host.Disk, SimulatedCluster.Removable);
                    await cluster.FormatAsync(1);
                }

                cluster.Agree(1, await cluster.RefusalAsync(1));
                await cluster.StartAsync(1);
                await cluster.ResumeAsync();
            },
            $"cordoned.log.dirs={(isReplaced ? SimulatedCluster.Removable : Data)}"
        );

    [Fact]
    public void The_only_controller_takes_the_folder_of_a_broker() =>
        Play(
            [SimulatedCluster.Controller, SimulatedCluster.Broker, SimulatedCluster.Broker],
            isDynamic: true,
            static async (cluster, business) =>
            {
                await business.WorkAsync();
                await cluster.WholeAsync();
                await cluster.KillAsync(cluster.Ids);
                Flip(cluster, 1);
                await cluster.RefusalAsync(1);
                new DiskCopy(cluster[2].Host.Disk).PutBack(MetadataFolder, cluster[1].Host.Disk);
                await cluster.StartAsync(cluster.Ids);
            }
        );

    [Fact]
    public void Brokers_refuse_a_controller_that_was_restored_from_a_backup_and_their_copy_recovers_it() =>
        Play(
            [SimulatedCluster.Controller, SimulatedCluster.Broker, SimulatedCluster.Broker],
            isDynamic: true,
            static async (cluster, business) =>
            {
                var snapshot = new DiskCopy(cluster[1].Host.Disk);
                await business.AddStreamAsync("later");
                await business.WorkAsync();
                await cluster.KillAsync(1, 3);
                snapshot.PutBack(Data);
                cluster.Launch(1, 3);
                Assert.Contains("gone back in time", await cluster.EndAsync(2), StringComparison.Ordinal);
                Assert.Contains("gone back in time", await cluster.EndAsync(3), StringComparison.Ordinal);
                await cluster.KillAsync(1);
                new DiskCopy(cluster[2].Host.Disk).PutBack(MetadataFolder, cluster[1].Host.Disk);
                cluster.Agree(1, await cluster.PlanAsync(1));
                await cluster.StartAsync(cluster.Ids);
                await cluster.ElectAsync();
            }
        );

    [Fact]
    public void A_broker_that_refuses_a_restored_controller_joins_it_once_its_directories_are_emptied() =>
        Play(
            [SimulatedCluster.Controller, SimulatedCluster.Broker, SimulatedCluster.Broker],
            isDynamic: true,
            static async (cluster, business) =>
            {
                await cluster.WholeAsync();
                await cluster.KillAsync(3);
                var snapshots = new[] { new DiskCopy(cluster[1].Host.Disk), new DiskCopy(cluster[2].Host.Disk) };
                await cluster.StartAsync(3);
                await cluster.WholeAsync();
                await cluster.KillAsync(cluster.Ids);
                Array.ForEach([1, 2], id => Array.ForEach([.. cluster[id].Directories], directory => snapshots[id - 1].PutBack(directory)));
                await cluster.StartAsync(1, 2);
                Assert.Contains("empty its log directories", await cluster.RefusalAsync(3), StringComparison.Ordinal);
                cluster.Empty(3);
                await cluster.FormatAsync(3);
                await cluster.StartAsync(3);
            }
        );

    [Fact]
    public void A_former_voter_is_formatted_as_standalone_over_its_leftovers() =>
        Incident.Play(static async incident =>
        {
            await incident.BeginAsync(1, [1]);
            await incident.StopAsync(1);
            string clusterId = incident.ClusterIdOf(1);
            incident.Delete(1);
            incident[1].Host.Disk.CreateDirectory(Data);
            MarkerFile.Promised.WriteDurably(incident[1].Host.Disk, Data);
            await incident.FormatAsync(1, clusterId, options =>
                options with
                {
                    Quorum = InitialQuorum.Standalone,
                    ControllerListener = "PLAINTEXT",
                    ControllerAddress = (incident[1].Host.Name, Nodes.SimulatedNode.Port),
                }
            );
            await incident.StartAsync(1);
            await incident.Cluster.RestartClientAsync();
            await incident.Cluster.CreateOnAsync(Incident.Lines.Topic, [1]);
            await incident.AssertGoesOnAsync([], 0);
        });

    [Fact]
    public void A_broker_that_runs_during_a_recovery_stops_and_keeps_the_logs_of_unknown_topics() =>
        Play([SimulatedCluster.Controller, SimulatedCluster.Broker], isDynamic: true, static async (cluster, business) =>
        {
            await business.WorkAsync();
            DiskCopy backup = await cluster.BackUpAsync(1);
            await business.AddStreamAsync("later");
            await business.WorkAsync();
            await cluster.StopAsync(1);
            backup.PutBack(MetadataFolder);
            cluster.Agree(1, await cluster.RefusalAsync(1));
            await cluster.StartAsync(1);
            Assert.Contains("Start the broker again", await cluster.EndAsync(2), StringComparison.Ordinal);
            await cluster.StartAsync(2);
            Assert.Contains(cluster[2].Host.Disk.Damage.ListFiles(), static path =>
                path.Contains("/later-0.", StringComparison.Ordinal) && path.Contains("-stray/", StringComparison.Ordinal)
            );
            business.Forget("later");
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Two_voters_with_older_folders_are_refilled_by_the_third(bool isDynamic) =>
        Play(Three, isDynamic, static async (cluster, business) =>
        {
            DiskCopy[] copies = [new(cluster[1].Host.Disk), new(cluster[2].Host.Disk)];
            await business.AddStreamAsync("later");
            await business.WorkAsync();
            await cluster.WholeAsync();
            await cluster.KillAsync(cluster.Ids);
            Array.ForEach(copies, static copy => copy.PutBack(MetadataFolder));
            cluster.Launch(1, 2);
            await cluster.PauseAsync(TimeSpan.FromSeconds(15));
            Assert.False(cluster[1].IsServing || cluster[2].IsServing);
            await cluster.StartAsync(3);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Three_voters_with_older_folders_refuse_and_one_of_them_recovers_the_cluster(bool isDynamic) =>
        Play(Three, isDynamic, static async (cluster, business) =>
        {
            await business.WorkAsync();
            DiskCopy[] copies = [.. cluster.Cluster.Nodes.Select(static node => new DiskCopy(node.Host.Disk))];
            await cluster.BackUpAsync(2);
            await business.WorkAsync();
            await cluster.StopAsync(cluster.Ids);
            Array.ForEach(copies, static copy => copy.PutBack(MetadataFolder));
            cluster.Launch(cluster.Ids);
            foreach (int id in cluster.Ids)
                Assert.Contains($"{Recover}=plan", await cluster.EndAsync(id), StringComparison.Ordinal);
            cluster.Agree(1, await cluster.PlanAsync(1));
            await cluster.StartAsync(cluster.Ids);
            await cluster.ElectAsync();
            await cluster.AddVoterAsync(2);
            await cluster.AddVoterAsync(3);
            Assert.Equal(3, (await cluster.QuorumAsync()).Voters.Count);
        });

    /// <summary>The voter without promises may have acknowledged the lost records too, which would have committed them.</summary>
    [Fact]
    public void Voters_that_cannot_tell_whether_lost_records_were_committed_refuse_and_one_of_them_recovers_the_cluster() =>
        Play(Three, isDynamic: true, static async (cluster, business) =>
        {
            await business.WorkAsync();
            int leader = (await cluster.QuorumAsync()).LeaderId;
            int[] others = [.. cluster.Ids.Where(id => id != leader)];
            // Closed connections would make the leader resign before it appends.
            Array.ForEach(others, id => cluster[id].Host.Pause());
            DiskDamage disk = cluster[leader].Host.Disk.Damage;
            string active = disk.ListFiles()
                .Last(static path =>
                    path.StartsWith(MetadataFolder, StringComparison.Ordinal) && path.EndsWith(".log", StringComparison.Ordinal)
                );
            int shared = disk.Read(active).Length;
            await cluster.UntilAsync(() => disk.Read(active).Length > shared ? null : "the leader appends nothing");
            await cluster.PauseAsync(TimeSpan.FromMilliseconds(100));
            await cluster.KillAsync(cluster.Ids);
            disk.Shorten(active, shared);
            DiskCopy.Remove(cluster[others[0]].Host.Disk, $"{Data}/moldau.promises");

            // The corruption scenario must not count this refusal as a failure. Few of its seeds reach it, so that is checked here.
            var doubt = new DoubtfulQuorum(cluster.Cluster);
            var refusal = new BrokenPromiseException("a node does not serve");
            Assert.False(doubt.Explain(refusal));
            cluster.Launch(cluster.Ids);
            Assert.Contains($"{Recover}=plan", await cluster.EndAsync(leader), StringComparison.Ordinal);
            Assert.Contains($"{Recover}=plan", await cluster.EndAsync(others[0]), StringComparison.Ordinal);
            // Unlike that scenario, this cluster does not log the reason why a node has ended.
            cluster[leader].Reports.Warned!(await cluster.EndAsync(leader));
            Assert.True(doubt.Explain(refusal));
            await cluster.KillAsync(others[1]);
            cluster.Agree(leader, await cluster.PlanAsync(leader));
            await cluster.StartAsync(cluster.Ids);
            await cluster.ElectAsync();
            foreach (int id in others)
                await cluster.AddVoterAsync(id);
        });

    [Theory]
    [InlineData("__cluster_metadata-0/quorum-state")]
    [InlineData("__cluster_metadata-0/quorum-state", "moldau.promises")]
    [InlineData("__cluster_metadata-0")]
    [InlineData("__cluster_metadata-0", "moldau.promises")]
    [InlineData("meta.properties")]
    [InlineData("meta.properties", "moldau.promises")]
    public void A_voter_replaces_lost_files_by_itself(params string[] names) => Play(Three, isDynamic: true, async (cluster, business) =>
        {
            await business.WorkAsync();
            await cluster.KillAsync(2);
            Array.ForEach(names, name => DiskCopy.Remove(cluster[2].Host.Disk, $"{Data}/{name}"));
            await cluster.StartAsync(2);
            await cluster.WholeAsync();
            await cluster.PauseAsync(TimeSpan.FromSeconds(12));
            // Without node 1, no leader is elected unless node 2 votes again.
            await cluster.KillAsync(1);
            await business.AddStreamAsync("later");
            await cluster.StartAsync(1);
        });

    [Fact]
    public void A_node_that_has_lost_meta_properties_and_its_copy_starts_with_the_file_of_a_backup() =>
        Play(One, isDynamic: true, static async (cluster, business) =>
        {
            DiskCopy backup = await cluster.BackUpAsync(1);
            await business.WorkAsync();
            await cluster.StopAsync(1);
            Array.ForEach(["meta.properties", "moldau.meta"], name => DiskCopy.Remove(cluster[1].Host.Disk, $"{Data}/{name}"));
            Assert.Contains("meta.properties", await cluster.RefusalAsync(1), StringComparison.Ordinal);
            await Assert.ThrowsAsync<DirectoryNotEmptyException>(() => cluster.FormatAsync(1));
            backup.PutBack($"{Data}/meta.properties");
            await cluster.StartAsync(1);
        });

    [Fact]
    public void A_node_whose_first_checkpoint_is_damaged_is_emptied_and_formatted_again() =>
        Play(Three, isDynamic: false, static async (cluster, _) =>
        {
            await cluster.StopAsync(3);
            cluster.Empty(3);
            await cluster.FormatAsync(3);
            Flip(cluster, 3, MetadataFolder + "/00000000000000000000-0000000000.checkpoint");
            Assert.Contains("Empty its log directories and format them again", await cluster.RefusalAsync(3), StringComparison.Ordinal);
            await cluster.ReplaceAsync(3);
        });

    // The last byte of a batch is covered by its checksum.
    private static void Flip(OperatedCluster cluster, int id, string path = FirstSegment)
    {
        DiskDamage damage = cluster[id].Host.Disk.Damage;
        var batches = new Protocol.Batches.RecordBatchEnumerator(damage.Read(path));
        List<int> ends = [];
        while (batches.MoveNext())
            ends.Add(batches.Position + batches.CurrentBytes.Length - 1);
        damage.FlipBit(path, ends[ends.Count / 2], 0);
        damage.Evict(path);
    }
}
