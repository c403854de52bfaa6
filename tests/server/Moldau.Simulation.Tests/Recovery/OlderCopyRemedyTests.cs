using System.Text.RegularExpressions;
using Moldau.Broker.Quorum.Formatting;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Insight;
using Moldau.Protocol.Batches;
using Moldau.Runtime.Files;
using Moldau.Simulation.Tests.Backups;
using Moldau.Simulation.Tests.Rewinds;
using static Moldau.Simulation.Tests.Recovery.Incident;

namespace Moldau.Simulation.Tests.Recovery;

/// <summary>Tests folders and metadata of an earlier time, of whose later records the backup or a checkpoint knows.</summary>
[Trait("category", "full")]
public sealed partial class OlderCopyRemedyTests
{
    private const string Second = "/second",
        State = "__transaction_state",
        Metadata = SavedCluster.Data + "/__cluster_metadata-0";

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void A_folder_from_an_earlier_leader_epoch_is_completed_from_the_backup(int nodes) =>
        Play(async incident =>
        {
            int[] brokers = Numbers(1, nodes);
            await incident.BeginAsync(nodes, brokers, hasBackup: true);
            await StopAsync(incident, brokers);
            DiskCopy[] copies = [.. brokers.Select(broker => new DiskCopy(incident[broker].Host.Disk))];
            await incident.StartAsync(brokers);
            await incident.UntilInSyncAsync();
            await incident.Cluster.ProduceAsync(Lines.Topic, 30, 10);
            await incident.Cluster.SavedAsync();
            await StopAsync(incident, brokers);
            Array.ForEach(copies, static copy => copy.PutBack(Folder));

            await incident.StartAsync(brokers);

            await incident.Cluster.PauseAsync(20 * SavedCluster.Age);
            Assert.Empty(incident.Cluster.Damage);
            await incident.AssertGoesOnAndIsSavedAsync(40);
        });

    [Fact]
    public void A_tiered_folder_from_an_earlier_leader_epoch_is_completed_from_tiered_storage_and_the_backup() =>
        Play(static async incident =>
        {
            incident.Cluster = await SavedCluster.StartAsync(incident.World, incident.Store, 1);
            await incident.Cluster.CreateAsync(Lines.Topic, 1, SavedCluster.Tiered);
            await incident.Cluster.ProduceAsync(Lines.Topic, 0, 30);
            await StopAsync(incident, [1]);
            var copy = new DiskCopy(incident[1].Host.Disk);
            await incident.StartAsync(1);
            await incident.Cluster.ProduceAsync(Lines.Topic, 30, 60);
            await incident.Cluster.UntilAsync(() => incident.LogOf(1).LocalStartOffset >= 60);
            await incident.Cluster.SavedAsync();
            await StopAsync(incident, [1]);
            copy.PutBack(Folder);

            await incident.StartAsync(1);

            await incident.Cluster.PauseAsync(20 * SavedCluster.Age);
            Assert.Empty(incident.Cluster.Damage);
            await incident.AssertGoesOnAndIsSavedAsync(90);
        });

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void No_deleted_key_returns_with_an_older_compacted_folder_that_is_completed_from_the_backup(bool isDamaged, bool hasUnsaved) =>
        Play(async incident =>
        {
            int next = await PutBackCompactedAsync(incident, hasUnsaved ? 3 : 0);
            if (isDamaged)
                incident[1].Host.Disk.Damage.Shorten(Folder + "/00000000000000000000.log", 100);

            await incident.StartAsync(1);

            await incident.Cluster.PauseAsync(20 * SavedCluster.Age);
            if (hasUnsaved)
            {
                Assert.Equal((next + 2, next + 5), await incident.UntilLostAsync(1));
                await incident.AcceptGapAsync(1, next + 2, next + 5);
            }

            await incident.AssertGoesOnAsync([.. Numbers(0, next).Except([0, 29])], next + (hasUnsaved ? 5 : 2));
        });

    [Theory]
    [InlineData("put the object back")]
    [InlineData("accept-gap")]
    public void An_older_compacted_folder_is_not_completed_from_a_backup_that_cannot_replace_its_own_records(string remedy) =>
        Play(async incident =>
        {
            // So many that the later records are not downloaded in one block with the damage.
            const int Older = 500;
            int next = await PutBackCompactedAsync(incident, unsaved: 0, Older);
            FlipSaved(incident, offset: 1);

            await incident.StartAsync(1);

            Assert.Equal((Older, next + 2), await incident.UntilLostAsync(1));
            Assert.True(incident.HasLogged("it is compacted further, and cannot replace the earlier records too"));
            if (remedy == "accept-gap")
                await incident.AcceptGapAsync(1, Older, next + 2);
            else
                FlipSaved(incident, offset: 1);
            await incident.Cluster.PauseAsync(20 * SavedCluster.Age);
            await incident.AssertGoesOnAsync(remedy == "accept-gap" ? Numbers(0, Older) : [.. Numbers(0, next).Except([0, 29])], next + 2);
        });

    [Fact]
    public void An_older_folder_gets_the_records_after_a_damaged_object_although_it_does_not_know_their_epoch() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(1, [1], hasBackup: true);
            await StopAsync(incident, [1]);
            var copy = new DiskCopy(incident[1].Host.Disk);
            await incident.StartAsync(1);
            foreach (int first in (int[])[30, 60])
            {
                await incident.Cluster.ProduceAsync(Lines.Topic, first, 30);
                await incident.Cluster.SavedAsync();
            }

            await StopAsync(incident, [1]);
            copy.PutBack(Folder);
            FlipSaved(incident, offset: 30);

            await incident.StartAsync(1);

            (long from, long to) = await incident.UntilLostAsync(1);
            Assert.InRange(to, 31, 60);
            await incident.AcceptGapAsync(1, from, to);
            await incident.AssertGoesOnAsync([.. Numbers(0, 30), .. Numbers((int)to, 90 - (int)to)], 90);
        });

    [Fact]
    public void An_older_compacted_folder_gets_the_records_around_a_damaged_object_of_the_backup() =>
        Play(static async incident =>
        {
            int next = await PutBackCompactedAsync(incident, unsaved: 0);
            FlipSaved(incident, offset: next - 40);

            await incident.StartAsync(1);

            (long from, long to) = await incident.UntilLostAsync(1);
            Assert.True(from > 32 && to < next, $"{from} to {to} of {next}");
            await incident.AcceptGapAsync(1, from, to);
            // The two tombstones have had the offsets 30 and 31.
            int[] kept = [.. Numbers(0, next).Except([0, 29]).Where(number => number < 30 || number + 2 < from || number + 2 >= to)];
            await incident.AssertGoesOnAsync(kept, next + 2);
        });

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, true)]
    [InlineData(true, false)]
    public void A_follower_that_restarts_from_tiered_storage_keeps_a_log_of_unknown_history(bool hasLostMetadata, bool hasSpace) =>
        Play(async incident =>
        {
            await TierWithoutFollowerAsync(incident, missed: 60);
            if (hasLostMetadata)
                incident.Delete(5, Metadata);
            if (!hasSpace)
            {
                incident[5].Host.Disk.Faults.Rule = static each =>
                    each.Path.Contains("-stray/", StringComparison.Ordinal) ? DiskFailure.Full : null;
                await incident.StartAsync(5);
                await incident.Cluster.PauseAsync(10 * SavedCluster.Age);
                Assert.Equal(30, incident.LogOf(5).LogEndOffset.Value);
                await incident.StopAsync(5);
                incident.Delete(5, Folder);
            }

            await incident.StartAsync(5);
            await incident.UntilInSyncAsync();

            Assert.Equal(hasLostMetadata && hasSpace ? Numbers(0, 30) : [], VolumeScenario.StrayNumbers(incident[5]));
            foreach (string name in incident[5].Host.Disk.ListDirectories(SavedCluster.Data))
                if (name.EndsWith("-stray", StringComparison.Ordinal))
                    incident.Delete(5, $"{SavedCluster.Data}/{name}");
            await StopAsync(incident, [4]);
            await incident.AssertGoesOnAsync(Numbers(0, 90), 90);
        });

    [Theory]
    [InlineData(1)]
    [InlineData(29)]
    public void A_follower_repairs_damaged_objects_from_its_records_before_it_restarts_from_tiered_storage(long offset) =>
        Play(async incident =>
        {
            await TierWithoutFollowerAsync(incident, missed: 60);
            FlipSaved(incident, offset);
            // Local retention would find the damage too.
            await SetLocalRetentionAsync(incident, "-2");

            await incident.StartAsync(5);
            await incident.UntilInSyncAsync();

            Assert.Empty(VolumeScenario.StrayNumbers(incident[5]));
            await incident.AssertGoesOnAsync(Numbers(0, 90), 90);
        });

    [Fact]
    public void A_follower_keeps_its_records_of_an_object_that_it_cannot_repair() =>
        Play(static async incident =>
        {
            await TierWithoutFollowerAsync(incident, missed: 60);
            incident[4].MayBeDamaged = true;
            // Both are in one segment, and the follower has only the first.
            FlipSaved(incident, offset: 29);
            FlipSaved(incident, offset: 30);
            await SetLocalRetentionAsync(incident, "-2");
            await incident.StartAsync(5);
            await incident.UntilInSyncAsync();
            Assert.True(incident.HasLogged("has a damaged or unreadable copy"));
            Assert.Contains(29, VolumeScenario.StrayNumbers(incident[5]));

            await Assert.ThrowsAsync<CorruptRecordsException>(() => incident.Cluster.ReadAsync(Lines.Topic));
            (long from, long to) = await incident.UntilLostAsync(4);
            await incident.AcceptGapAsync(4, from, to);
            await incident.Cluster.ProduceAsync(Lines.Topic, 29, 1);

            await incident.AssertGoesOnAsync([.. Numbers(0, 90).Except([29, 30]), 29], 91);
        });

    [Fact]
    public void A_tiered_object_is_repaired_from_a_copy_without_proof_once_its_replica_is_in_sync() =>
        Play(static async incident =>
        {
            await TierWithoutFollowerAsync(incident, missed: 0);
            incident[4].MayBeDamaged = true;
            FlipSaved(incident, offset: 1);
            await SetLocalRetentionAsync(incident, "-2");
            await incident.Cluster.ProduceAsync(Lines.Topic, 30, 2);
            incident.Delete(5, Metadata);
            // Without a high watermark, no batch of broker 5 proves anything. Without its mark, it does not follow.
            incident[5].Host.Disk.Damage.Lose($"{SavedCluster.Data}/replication-offset-checkpoint");
            incident[5].Host.Disk.Faults.Rule = static each =>
                each.Path.Contains(ForkedTopic.Mark, StringComparison.Ordinal) ? DiskFailure.Full : null;
            await incident.StartAsync(5);
            Task reading = incident.Cluster.ReadAsync(Lines.Topic);
            await incident.Cluster.UntilAsync(() =>
                incident.Cluster.Damage.Any(static each => each.Reason.Contains("nothing proves", StringComparison.Ordinal))
            );

            incident[5].Host.Disk.Faults.Clear();
            await incident.UntilInSyncAsync();

            await reading;
            await incident.AssertGoesOnAsync(Numbers(0, 32), 32);
        });

    [Fact]
    public void A_transaction_that_began_within_a_gap_of_the_coordinator_is_found_and_aborted() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(1, [1], hasBackup: false, "transaction.state.log.num.partitions=1");
            await CommitAsync(incident, "job", 30);
            await StopAsync(incident, [1]);
            var copy = new DiskCopy(incident[1].Host.Disk);
            await incident.StartAsync(1);
            Producer stopped = incident.Cluster.NewProducer("job");
            await (await stopped.BeginTransactionAsync()).ProduceAsync(SavedCluster.RecordOf(Lines.Topic, 0, "key", "-1"));
            await StopAsync(incident, [1]);
            await incident.Cluster.RestartClientAsync();
            copy.PutBack($"{SavedCluster.Data}/{State}-0");
            await incident.StartAsync(1);
            (long from, long to) = await incident.UntilLostAsync(1);

            await incident.Cluster.OrderAsync(new IntegrityOrder { Gap = new GapOrder(State, 0, from, to) });
            await CommitAsync(incident, "job", 31);
            TransactionAdmin admin = incident.Cluster.Client.Admin.Transactions;
            await admin.AbortAsync(Assert.Single(await admin.FindHangingAsync([Lines], idle: null)));

            await incident.AssertGoesOnAsync(Numbers(0, 32), 36);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_transaction_is_stored_after_the_latest_epochs_of_its_id_were_given_up(bool isCompacted) =>
        Play(async incident =>
        {
            await incident.BeginAsync(1, [1], hasBackup: false, "transaction.state.log.num.partitions=1");
            await CommitAsync(incident, "job", 30);
            await StopAsync(incident, [1]);
            var copy = new DiskCopy(incident[1].Host.Disk);
            await incident.StartAsync(1);
            await CommitAsync(incident, "job", 31);
            await StopAsync(incident, [1]);
            copy.PutBack($"{SavedCluster.Data}/{State}-0");
            await incident.StartAsync(1);
            (long from, long to) = await incident.UntilLostAsync(1);
            await incident.Cluster.OrderAsync(new IntegrityOrder { Gap = new GapOrder(State, 0, from, to) });
            if (isCompacted)
            {
                await incident.Cluster.Client.Admin.Configs.AlterAsync(
                    new ConfigResource(ConfigResourceType.Topic, State),
                    [new("segment.ms", ConfigOperation.Set, "1000"), new("min.cleanable.dirty.ratio", ConfigOperation.Set, "0")]
                );
                for (int round = 0; round < 3; round++)
                {
                    await incident.Cluster.PauseAsync(TimeSpan.FromSeconds(20));
                    await CommitAsync(incident, "other", 32 + round);
                }

                await incident.StopAsync(1);
                await incident.StartAsync(1);
            }

            int last = isCompacted ? 35 : 32;
            await CommitAsync(incident, "job", last);

            await incident.AssertGoesOnAsync(Numbers(0, last + 1), 30 + 2 * (last - 29));
        });

    [Theory]
    [InlineData(40)]
    [InlineData(20)]
    public void The_folder_of_an_earlier_topic_counts_as_a_missing_one(int records) =>
        Play(async incident =>
        {
            await CreateAgainAsync(incident, [1], records);

            await incident.StartAsync(1);

            Assert.Equal((0, records), await incident.UntilLostAsync(1));
            await incident.AcceptGapAsync(1, 0, records);
            await incident.AssertGoesOnAsync([], records);
        });

    [Fact]
    public void A_broker_with_the_folder_of_an_earlier_topic_does_not_lead_with_an_empty_log() =>
        Play(static async incident =>
        {
            await CreateAgainAsync(incident, [1, 2, 3], records: 20);

            await incident.StartAsync(1, 2);
            await incident.Cluster.PauseAsync(SavedCluster.Age);
            await incident.StartAsync(3);

            await incident.AssertGoesOnAsync(Numbers(100, 20), 20);
        });

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Partitions_and_topics_that_recovered_metadata_lack_return_from_the_backup(int nodes) =>
        Play(async incident =>
        {
            int[] all = Numbers(1, nodes);
            await incident.BeginAsync(nodes, all, hasBackup: true);
            await StopAsync(incident, all);
            var older = new DiskCopy(incident[1].Host.Disk);
            await incident.StartAsync(all);
            await AddPartitionAsync(incident);
            await incident.Cluster.CreateOnAsync("later", [1]);
            await incident.Cluster.ProduceAsync(Lines.Topic, 100, 10, partition: 1);
            await incident.Cluster.ProduceAsync("later", 200, 10);
            await incident.Cluster.SavedAsync();
            await StopAsync(incident, all);
            older.PutBack(Metadata);
            incident.Delete(1, SavedCluster.Data + "/lines-1");
            incident.Delete(1, SavedCluster.Data + "/later-0");

            await RecoverAsync(incident, all);

            await incident.UntilLoggedAsync("run 'moldau topic alter lines --partitions 2'");
            await incident.UntilLoggedAsync("run 'moldau topic restore later'");
            await incident.ElectUncleanlyAsync();
            await incident.Cluster.PauseAsync(20 * SavedCluster.Age);
            await AddPartitionAsync(incident);
            await incident.Cluster.AcceptLossAsync("later");
            await AssertGoesOnAsync(incident, Lines.Topic, partition: 1, first: 100);
            await AssertGoesOnAsync(incident, "later", partition: 0, first: 200);
        });

    [Fact]
    public void A_partition_that_was_on_the_lost_disk_of_the_metadata_does_not_begin_empty_unreported() =>
        Play(static async incident =>
        {
            await incident.BeginAsync(1, [1], hasBackup: false, $"log.dirs={SavedCluster.Data},{Second}");
            await AddPartitionAsync(incident);
            await incident.Cluster.ProduceAsync(Lines.Topic, 100, 10, partition: 1);
            Assert.Equal(SavedCluster.Data, incident.LogOf(1).Directory.Path);
            await incident.StopAsync(1);
            incident.Delete(1);
            await incident.FormatAsync(1, incident.ClusterIdOf(1, Second), static options =>
                options with
                {
                    Quorum = InitialQuorum.Standalone,
                    ControllerListener = "PLAINTEXT",
                    ControllerAddress = ("old1", Nodes.SimulatedNode.Port),
                    IgnoreFormatted = true,
                }
            );

            await RecoverAsync(incident, [1]);

            await incident.UntilLoggedAsync("lines-0 begins empty");
            await incident.AssertGoesOnAsync([], 0);
            await AssertGoesOnAsync(incident, Lines.Topic, partition: 1, first: 100);
        });

    private static async Task StopAsync(Incident incident, int[] brokers)
    {
        // The checkpoints of the followers then have all offsets.
        await incident.Cluster.PauseAsync(SavedCluster.Age);
        await Task.WhenAll(brokers.Select(broker => incident.StopAsync(broker)));
        Array.ForEach(brokers, broker => incident[broker].MayBeDamaged = true);
    }

    // Leaves the node stopped, with the folder from before the keys 0 and 29 were deleted. The backup has never had the
    // tombstones, which came and went while the object store was down. Returns the number of keys that it knows of.
    private static async Task<int> PutBackCompactedAsync(Incident incident, int unsaved, int older = 30)
    {
        incident.Cluster = await SavedCluster.StartAsync(incident.World, incident.Store, 1);
        await incident.Cluster.CreateAsync(Lines.Topic, 1, SavedCluster.Compacted);
        await incident.Cluster.ProduceAsync(Lines.Topic, 0, older);
        await incident.Cluster.PauseAsync(TimeSpan.FromSeconds(30));
        await StopAsync(incident, [1]);
        var copy = new DiskCopy(incident[1].Host.Disk);
        await incident.StartAsync(1);
        incident.Store.IsDown = true;
        await using (Producer producer = incident.Cluster.NewProducer())
        {
            await producer.ProduceAsync(SavedCluster.RecordOf(Lines.Topic, 0, "k0", null));
            await producer.ProduceAsync(SavedCluster.RecordOf(Lines.Topic, 0, "k29", null));
        }

        int next = older;
        for (; (await incident.Cluster.ReadAsync(Lines.Topic)).Exists(static each => each.Key is "k0" or "k29"); next += 20)
        {
            await incident.Cluster.ProduceAsync(Lines.Topic, next, 20);
            await incident.Cluster.PauseAsync(TimeSpan.FromSeconds(20));
        }

        incident.Store.IsDown = false;
        await incident.Cluster.SavedAsync();
        // Each round becomes an object.
        for (int round = 0; round < 2; round++, next += 30)
        {
            await incident.Cluster.ProduceAsync(Lines.Topic, next, 30);
            await incident.Cluster.SavedAsync();
        }

        incident.Store.IsDown = true;
        await incident.Cluster.ProduceAsync(Lines.Topic, next, unsaved);
        await StopAsync(incident, [1]);
        incident.Store.IsDown = false;
        copy.PutBack(Folder);
        return next;
    }

    // Leaves broker 5 stopped with the numbers 0 to 29, and its leader with only the active segment.
    private static async Task TierWithoutFollowerAsync(Incident incident, int missed)
    {
        incident.Cluster = await SavedCluster.StartAsync(incident.World, incident.Store, 5, "moldau.backup.enable=false");
        await incident.Cluster.CreateOnAsync(
            Lines.Topic,
            [4, 5],
            "internal.segment.bytes=2048",
            "remote.storage.enable=true",
            "min.insync.replicas=1"
        );
        await incident.Cluster.ProduceAsync(Lines.Topic, 0, 30);
        await StopAsync(incident, [5]);
        await SetLocalRetentionAsync(incident, "1");
        await incident.Cluster.ProduceAsync(Lines.Topic, 30, missed);
        await incident.Cluster.UntilAsync(() => incident.LogOf(4).LocalStartOffset >= 19 + missed);
    }

    private static async Task SetLocalRetentionAsync(Incident incident, string bytes) =>
        await incident.Cluster.Client.Admin.Configs.AlterAsync(
            new ConfigResource(ConfigResourceType.Topic, Lines.Topic),
            [new("local.retention.bytes", ConfigOperation.Set, bytes)]
        );

    private static void FlipSaved(Incident incident, long offset)
    {
        foreach (string key in incident.Store.Memory.Keys.Where(static key => key.EndsWith(".log", StringComparison.Ordinal)))
        {
            byte[] bytes = incident.Store.Memory.Find(key)!;
            for (var walk = new RecordBatchEnumerator(bytes); key.StartsWith(Lines.Topic, StringComparison.Ordinal) && walk.MoveNext(); )
                if (walk.Current.BaseOffset == offset)
                    bytes[walk.Position + RecordBatchLayout.HeaderBytes + 20] ^= 1;
        }
    }

    // Leaves all brokers stopped, and broker 1 as the last leader with the folder of the deleted topic, which has 30 records.
    private static async Task CreateAgainAsync(Incident incident, int[] brokers, int records)
    {
        await incident.BeginAsync(brokers.Length, brokers);
        await StopAsync(incident, brokers);
        var earlier = new DiskCopy(incident[1].Host.Disk);
        await incident.StartAsync(brokers);
        (await incident.Cluster.Client.Admin.Topics.DeleteAsync([Lines.Topic]))[0].ThrowIfFailed();
        await incident.Cluster.CreateOnAsync(Lines.Topic, brokers, $"min.insync.replicas={Math.Min(2, brokers.Length)}");
        await incident.Cluster.RestartClientAsync();
        await incident.Cluster.ProduceAsync(Lines.Topic, 100, records);
        await incident.Cluster.PauseAsync(TimeSpan.FromMinutes(2));
        await incident.StopAsync([.. brokers.Reverse()]);
        incident[1].MayBeDamaged = true;
        earlier.PutBack(Folder);
    }

    private static async Task CommitAsync(Incident incident, string id, int number)
    {
        await using Producer producer = incident.Cluster.NewProducer(id);
        Transaction transaction = await producer.BeginTransactionAsync();
        await transaction.ProduceAsync(SavedCluster.RecordOf(Lines.Topic, 0, "key", $"{number}"));
        await transaction.CommitAsync();
        await incident.Cluster.PauseAsync(SavedCluster.Age);
    }

    private static async Task AddPartitionAsync(Incident incident) =>
        (await incident.Cluster.Client.Admin.Topics.AddPartitionsAsync(Lines.Topic, 2)).ThrowIfFailed();

    // Asks node 1 for its plan, and agrees to it.
    private static async Task RecoverAsync(Incident incident, int[] all)
    {
        incident[1].Properties[OperatedCluster.Recover] = "plan";
        incident[1].MayRefuse = refusal =>
        {
            incident[1].Properties[OperatedCluster.Recover] = Consent().Match(refusal.Message).Groups[1].Value;
            return true;
        };
        Task first = incident.StartAsync(1);
        await incident.Cluster.PauseAsync(TimeSpan.FromSeconds(10));
        await incident.StartAsync(all[1..]);
        await first;
        await incident.Cluster.RestartClientAsync();
    }

    private static async Task AssertGoesOnAsync(Incident incident, string topic, int partition, int first)
    {
        await incident.Cluster.ProduceAsync(topic, first + 10, 5, partition);
        Assert.Equal(
            Numbers(0, 15).Select(offset => $"{offset}: {first + offset}"),
            (await incident.Cluster.ReadAsync(topic, partition)).Select(static each => $"{each.Offset}: {each.Value}")
        );
    }

    [GeneratedRegex(@"moldau\.metadata\.recover=([0-9a-f]{8})")]
    private static partial Regex Consent();
}
