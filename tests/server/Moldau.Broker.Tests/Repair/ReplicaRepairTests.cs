using System.Text;
using Moldau.Broker.Recovery;
using Moldau.Broker.Tests.Coordination.Failover;
using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Runtime.Files;
using Moldau.Simulation;
using Moldau.Storage;
using Moldau.Storage.Checkpoints;

namespace Moldau.Broker.Tests.Repair;

public sealed class ReplicaRepairTests
{
    private const int Value = RecordBatchLayout.HeaderBytes + 7,
        BaseOffset = 6,
        Epoch = 15;

    // After a crash, the replay of the journal would overwrite damage in the latest records.
    private static readonly (string, string) NoJournal = ("moldau.journal.bytes", "0");

    [Theory]
    [InlineData(Value)]
    [InlineData(BaseOffset)]
    [InlineData(RecordBatchLayout.Length + 3)]
    [InlineData(Epoch)]
    [InlineData(RecordBatchLayout.Magic)]
    public void A_flipped_bit_on_the_leader_reaches_no_consumer_and_is_repaired(int at) =>
        DamagedCluster.Run(async cluster =>
        {
            await cluster.CreateAsync(1, 2, 3);
            cluster.Flip(1, 15, at);

            Assert.Equal(DamagedCluster.Values(0, 40), await cluster.ConsumeAsync());
            await cluster.AssertEqualAsync(1, 2, 3);
            Assert.Equal(
                [(1, DamageState.Repairing, 15L, 16L, ""), (1, DamageState.Repaired, 15L, 16L, "from broker 2")],
                cluster.Changes.Select(static each =>
                    (each.Node, each.Status.State, each.Status.Range.From, each.Status.Range.To, each.Status.Reason)
                )
            );
            Assert.Equal("/data/t-0/00000000000000000010.log", cluster.Changes[0].Status.Path);
            Assert.Single(cluster.Disk(1).ListFiles(), static path => path.Contains("moldau.quarantine", StringComparison.Ordinal));
            Assert.Equal(1, cluster.Registration.Leader);
        });

    [Fact]
    public void Batches_of_another_log_before_the_damage_are_replaced_too() =>
        DamagedCluster.Run(async cluster =>
        {
            await cluster.CreateAsync(1, 2, 3);
            (string path, _) = cluster.PlaceOf(1, 0);
            byte[] foreign = Batches.Of(cluster.NowMs, "a record of another topic");
            RecordBatch.SetLeaderEpoch(foreign, cluster.Log(1).LatestEpoch);
            using (IFile file = cluster.World.Machines[0].Disk.Open(path, FileOpen.ReadWrite))
                file.Write(0, foreign);

            await cluster.InspectAsync(1, 0);

            await cluster.AssertEqualAsync(1, 2, 3);
        });

    [Fact]
    public void The_shorter_file_of_another_log_is_replaced_as_a_whole() =>
        DamagedCluster.Run(async cluster =>
        {
            await cluster.CreateAsync(1, 2, 3);
            byte[] intact = cluster.Stored(2),
                foreign = Batches.Of(cluster.NowMs, new string('x', 5000));
            RecordBatch.SetLeaderEpoch(foreign, cluster.Log(1).LatestEpoch);
            string path = cluster.PlaceOf(1, 0).Path;
            await cluster.RestartAsync(1, () =>
            {
                using IFile file = cluster.World.Machines[0].Disk.Open(path, FileOpen.CreateEmpty);
                file.Write(0, foreign);
            });

            await cluster.InspectAsync(1, 0);

            await cluster.AssertEqualAsync(2, 1);
            Assert.Equal(intact, cluster.Stored(1));
        });

    [Fact]
    public void A_file_that_has_replaced_the_open_one_is_repaired() =>
        DamagedCluster.Run(async cluster =>
        {
            await cluster.CreateAsync(1, 2);
            (string path, int position) = cluster.PlaceOf(1, 15);
            byte[] copy = cluster.Disk(1).Read(path);
            copy[position + Value] ^= 1;
            await cluster.OnNodeAsync(1, () =>
            {
                using (IFile file = cluster.World.Machines[0].Disk.Open(path + ".new", FileOpen.CreateEmpty))
                    file.Write(0, copy);
                cluster.World.Machines[0].Disk.Rename(path + ".new", path);
            });

            await cluster.ScrubAsync(1);

            await cluster.AssertEqualAsync(2, 1);
        });

    [Fact]
    public void A_folder_that_is_lost_while_the_node_runs_is_filled_again() =>
        DamagedCluster.Run(async cluster =>
        {
            await cluster.CreateAsync(1, 2);
            cluster.World.Machines[0].Disk.DeleteDirectory("/data/t-0");

            await cluster.ScrubAsync(1);

            await cluster.AssertEqualAsync(2, 1);
        });

    [Theory]
    [InlineData("/data/t-0", false, 40)]
    [InlineData("/data/t-0", true, 40)]
    [InlineData("/data/t-0/", false, 40)]
    [InlineData("/data/t-0/00000000000000000000.", false, 10)]
    [InlineData("/data/t-0/00000000000000000000.log", true, 10)]
    public void What_the_only_replica_has_lost_is_an_error_and_its_offsets_are_not_used_again(string lost, bool isKilled, int end) =>
        DamagedCluster.Run(async cluster =>
        {
            await cluster.CreateAsync(1);
            await cluster.PassAsync(6);
            await cluster.RestartAsync(1, Lose, isKilled);
            await cluster.World.UntilAsync(() => cluster.Registration.Leader == 1 && cluster.Open(1) is [{ State: DamageState.Lost }]);

            Assert.Equal((0, end), (cluster.Open(1)[0].Range.From, cluster.Open(1)[0].Range.To));
            Assert.Equal((short)ErrorCode.CorruptMessage, (await cluster.FetchAsync(0)).ErrorCode);
            await cluster.WriteAsync(1);
            Assert.Equal(DamagedCluster.Values(end, 41), await cluster.ConsumeAsync(end));

            void Lose()
            {
                foreach (string path in cluster.Disk(1).ListFiles().Where(path => path.StartsWith(lost, StringComparison.Ordinal)))
                    cluster.Disk(1).Lose(path);
                if (lost == "/data/t-0")
                    cluster.World.Machines[0].Disk.DeleteDirectory(lost);
            }
        });

    [Theory]
    [InlineData(11, 12)]
    [InlineData(13, 12)]
    public void A_changed_base_offset_beside_other_damage_is_no_gap(int moved, int damaged) =>
        DamagedCluster.Run(async cluster =>
        {
            await cluster.CreateAsync(1, 2);
            cluster.Flip(1, damaged);
            // 11 becomes 15, and 13 becomes 12.
            (string path, int position) = cluster.PlaceOf(1, moved);
            cluster.Disk(1).FlipBit(path, position + RecordBatchLayout.Length - 1, moved < damaged ? 2 : 0);
            cluster.Disk(1).Evict(path);

            await cluster.InspectAsync(1, 10);

            await cluster.AssertEqualAsync(2, 1);
        });

    [Fact]
    public void An_epoch_that_the_partition_has_not_reached_is_repaired_after_a_crash() =>
        DamagedCluster.Run(
            async cluster =>
            {
                await cluster.CreateAsync(1, 2);
                await cluster.WriteAsync(2);
                await cluster.RestartAsync(2, () => cluster.Flip(2, 41, RecordBatchLayout.LeaderEpoch + 2), isKilled: true);

                await cluster.WriteAsync(1);

                await cluster.AssertEqualAsync(1, 2);
            },
            NoJournal
        );

    [Fact]
    public void A_follower_whose_active_segment_is_emptied_stays_online() =>
        DamagedCluster.Run(async cluster =>
        {
            await cluster.CreateAsync(1, 2);
            await cluster.WriteAsync(2);
            await cluster.RestartAsync(2, static () => { });
            cluster.Disk(2).Shorten(cluster.PlaceOf(2, 40).Path, 0);

            await cluster.WriteAsync(1);
            await cluster.ScrubAsync(2);

            await cluster.AssertEqualAsync(1, 2);
        });

    [Fact]
    public void A_block_of_another_segment_does_not_get_the_offsets_of_its_place() =>
        DamagedCluster.Run(async cluster =>
        {
            await cluster.CreateAsync(1);
            (string path, int bytes) = cluster.PlaceOf(1, 12);
            cluster.Disk(1).Misdirect(cluster.PlaceOf(1, 0).Path, 0, path, 0, bytes);
            cluster.Disk(1).Evict(path);

            await cluster.InspectAsync(1, 10);
            await cluster.PassAsync(5);

            Assert.Equal((short)ErrorCode.CorruptMessage, (await cluster.FetchAsync(10)).ErrorCode);
        });

    [Theory]
    [InlineData(Value)]
    [InlineData(BaseOffset)]
    public void A_batch_that_a_new_follower_refuses_makes_the_leader_check_its_cached_copy(int at) =>
        DamagedCluster.Run(async cluster =>
        {
            await cluster.CreateAsync(1, 2);
            // The last of its segment, so that no batch follows it in a response.
            (string path, int position) = cluster.PlaceOf(1, 19);
            using (IFile file = cluster.World.Machines[0].Disk.Open(path, FileOpen.ReadWrite))
                file.Write(position + at, [(byte)(cluster.Disk(1).Read(path)[position + at] ^ 1)]);

            await ReassignAsync(cluster, 1, 2, 3);

            await cluster.AssertEqualAsync(2, 1, 3);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_empty_or_missing_segment_is_neither_skipped_nor_copied(bool isMissing) =>
        DamagedCluster.Run(async cluster =>
        {
            await cluster.CreateAsync(1, 2);
            string path = cluster.PlaceOf(1, 10).Path;
            if (isMissing)
                cluster.Disk(1).Lose(path);
            else
                cluster.Disk(1).Shorten(path, 0);
            await cluster.RestartAsync(1, static () => { });

            await ReassignAsync(cluster, 1, 3);

            await cluster.World.UntilAsync(() => cluster.World.Replica(2, "t") is null);
            Assert.Equal(DamagedCluster.Values(0, 40), await cluster.ConsumeAsync());
            await cluster.AssertEqualAsync(1, 3);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_first_segment_that_is_lost_with_all_its_files_does_not_move_the_log_start(bool isKilled) =>
        DamagedCluster.Run(async cluster =>
        {
            await cluster.CreateAsync(1, 2);
            string stem = cluster.PlaceOf(1, 0).Path[..^"log".Length];
            await cluster.RestartAsync(1, Lose, isKilled);

            await cluster.AssertEqualAsync(2, 1);
            Assert.Equal(DamagedCluster.Values(0, 40), await cluster.ConsumeAsync());

            void Lose()
            {
                foreach (string path in cluster.Disk(1).ListFiles().Where(path => path.StartsWith(stem, StringComparison.Ordinal)))
                    cluster.Disk(1).Lose(path);
            }
        });

    [Fact]
    public void A_node_that_has_lost_the_folder_of_a_log_after_a_clean_stop_does_not_lead() =>
        DamagedCluster.Run(
            async cluster =>
            {
                await cluster.CreateAsync(1, 2);
                byte[] intact = cluster.Stored(1);
                await cluster.World.StopAsync(2);
                await cluster.World.StopAsync(1);
                cluster.World.Machines[0].Disk.DeleteDirectory("/data/t-0");

                await cluster.World.StartAsync(1);
                await cluster.PassAsync(5);
                await cluster.World.StartAsync(2);

                await cluster.AssertEqualAsync(2, 1);
                Assert.Equal(intact, cluster.Stored(2));
            },
            ("min.insync.replicas", "2")
        );

    [Fact]
    public void Replicas_whose_damage_overlaps_all_heal() =>
        DamagedCluster.Run(async cluster =>
        {
            await cluster.CreateAsync(1, 2, 3);
            byte[] intact = cluster.Stored(1);
            // Each record from 11 to 18 is left on one replica, and never on the same as its predecessor.
            foreach (int node in new[] { 1, 2, 3 })
            {
                foreach (int offset in Enumerable.Range(11, 8).Where(offset => offset % 3 != node % 3))
                    cluster.Flip(node, offset);
            }

            Assert.Equal(DamagedCluster.Values(0, 40), await cluster.ConsumeAsync());
            await cluster.AssertEqualAsync(1, 2, 3);
            Assert.Equal(intact, cluster.Stored(1));
            Assert.DoesNotContain(cluster.Changes, static each => each.Status.State == DamageState.Lost);
        });

    [Fact]
    public void Records_without_a_copy_are_an_error_until_the_gap_is_accepted() =>
        DamagedCluster.Run(async cluster =>
        {
            await cluster.CreateAsync(1, 2);
            cluster.Flip(1, 14);
            cluster.Flip(1, 15);
            cluster.Flip(2, 15);

            Assert.Equal(ErrorCode.KafkaStorageError, (ErrorCode)(await cluster.FetchAsync(15)).ErrorCode);
            await cluster.World.UntilAsync(() => cluster.Open(1) is [{ State: DamageState.Lost, Range: { From: 15, To: 16 } }]);
            Assert.Equal("broker 2: its copy is damaged too", cluster.Open(1)[0].Reason);
            Assert.Equal(ErrorCode.CorruptMessage, (ErrorCode)(await cluster.FetchAsync(15)).ErrorCode);
            Assert.Equal(DamagedCluster.Values(10, 15), Batches.Values((await cluster.FetchAsync(10)).Records));
            await cluster.WriteAsync(1);
            Assert.Equal(DamagedCluster.Values(16, 41), await cluster.ConsumeAsync(16));

            Assert.Single(await cluster.AcceptAsync(1, new AcceptedGap(16, 30, IsForced: true)));
            Assert.Empty(await cluster.AcceptAsync(1, new AcceptedGap(10, 20, IsForced: false)));

            await cluster.AssertEqualAsync(1, 2);
            await cluster.WriteAsync(1);
            Assert.Equal(DamagedCluster.Values(0, 42).Where(static value => value != "015"), await cluster.ConsumeAsync());
            Assert.Contains(cluster.Changes, static each => each is { Node: 1, Status.State: DamageState.Accepted });
        });

    // The right line is "1 40".
    [Theory]
    [InlineData(null)]
    [InlineData("2 40")]
    [InlineData("1 42")]
    [InlineData("1 60")]
    public void A_leader_that_has_lost_its_last_epoch_with_the_records_truncates_no_follower(string? wrongLine) =>
        DamagedCluster.Run(async cluster =>
        {
            await cluster.CreateAsync(1, 2);
            await cluster.RestartAsync(1, static () => { });
            await cluster.World.UntilAsync(() => cluster.Registration is { Leader: 2, Isr.Length: 2 });
            await cluster.WriteAsync(3);
            await cluster.AssertEqualAsync(2, 1);
            // Outside the ISR, only the checkpoint of its high watermark tells a copy with a lower epoch from a replaced one.
            await cluster.PassAsync(wrongLine == "2 40" ? 10 : 0);
            cluster.World.Kill(2);
            await cluster.World.UntilAsync(() => cluster.Registration.Leader == 1);

            Task other = Task.CompletedTask;
            await cluster.RestartAsync(1, () =>
            {
                cluster.Disk(1).Shorten(cluster.PlaceOf(1, 40).Path, 0);
                cluster.Disk(1).Lose("/data/t-0/leader-epoch-checkpoint");
                if (wrongLine is not null)
                    AtomicFile.Write(cluster.World.Machines[0].Disk, "/data/t-0", "leader-epoch-checkpoint", $"0\n2\n0 0\n{wrongLine}\n");
                other = cluster.World.StartAsync(2);
            });
            await other;

            await cluster.AssertEqualAsync(2, 1);
            Assert.Equal(DamagedCluster.Values(0, 43), await cluster.ConsumeAsync());
        });

    [Fact]
    public void A_record_that_is_given_up_while_its_producer_waits_is_not_acknowledged() =>
        DamagedCluster.Run(async cluster =>
        {
            await cluster.CreateAsync(1, 2);
            cluster.World.Kill(2);
            Task<ProduceResponse> waiting = cluster.World.AskAsync(1, Batches.Produce("t", 0, Batches.Of(cluster.NowMs, "040")), 9);
            await cluster.World.UntilAsync(() => cluster.Log(1).LogEndOffset == 41);
            cluster.Flip(1, 40);
            await cluster.InspectAsync(1, 40);

            Assert.Empty(await cluster.AcceptAsync(1, new AcceptedGap(40, 41, IsForced: true)));
            await cluster.World.StartAsync(2);

            Assert.Equal(ErrorCode.KafkaStorageError, (ErrorCode)(await waiting).Responses[0].PartitionResponses[0].ErrorCode);
        });

    [Fact]
    public void A_gap_is_not_accepted_while_the_replica_with_the_copy_is_down() =>
        DamagedCluster.Run(async cluster =>
        {
            await cluster.CreateAsync(1, 2);
            await cluster.World.StopAsync(2);
            cluster.Flip(1, 15);
            await cluster.InspectAsync(1, 15);
            await cluster.PassAsync(30);

            DamageStatus left = Assert.Single(await cluster.AcceptAsync(1, new AcceptedGap(0, 40, IsForced: false)));
            Assert.Equal((DamageState.Waiting, "broker 2: it cannot be reached"), (left.State, left.Reason));
            Assert.Equal(ErrorCode.KafkaStorageError, (ErrorCode)(await cluster.FetchAsync(15)).ErrorCode);

            await cluster.World.StartAsync(2);
            await cluster.AssertEqualAsync(2, 1);
            await cluster.WriteAsync(1);
            Assert.Equal(DamagedCluster.Values(0, 41), await cluster.ConsumeAsync());
        });

    [Theory]
    [InlineData(Value, DamageState.Lost)]
    [InlineData(BaseOffset, null)]
    [InlineData(RecordBatchLayout.Magic, null)]
    public void The_only_replica_keeps_its_end_and_the_records_after_the_damage_in_a_recovery(int at, object? state) =>
        DamagedCluster.Run(async cluster =>
        {
            await cluster.World.CreateTopicAsync(
                "t",
                [
                    [3],
                ]
            );
            await cluster.WriteAsync(40);
            await cluster.RestartAsync(3, static () => { });
            await cluster.World.UntilAsync(() => cluster.Registration.Leader == 3);
            await cluster.WriteAsync(2);

            await cluster.RestartAsync(3, () => cluster.Flip(3, 15, at), isKilled: true);
            await cluster.InspectAsync(3, 15);
            await cluster.PassAsync(1);

            await cluster.WriteAsync(1);
            Assert.Equal(state, cluster.Open(3).SingleOrDefault()?.State);
            Assert.Equal(DamagedCluster.Values(state is null ? 0 : 16, 43), await cluster.ConsumeAsync(state is null ? 0 : 16));
        });

    [Fact]
    public void A_last_batch_whose_base_offset_is_raised_by_its_length_stays_damaged_in_a_second_recovery() =>
        DamagedCluster.Run(async cluster =>
        {
            await cluster.CreateAsync(1);
            await cluster.WriteAsync(3);
            await cluster.RestartAsync(1, static () => { });
            await cluster.RestartAsync(1, () => cluster.Flip(1, 42, at: RecordBatchLayout.Length - 1), isKilled: true);
            await cluster.RestartAsync(1, static () => { }, isKilled: true);
            await cluster.PassAsync(5);

            Assert.Equal(DamagedCluster.Values(0, 43), await cluster.ConsumeAsync(0));
            Assert.Equal(43, cluster.Log(1).LogEndOffset.Value);
        });

    [Fact]
    public void The_last_replica_in_sync_that_has_lost_its_folder_is_filled_from_one_that_returns() =>
        DamagedCluster.Run(async cluster =>
        {
            await cluster.CreateAsync(1, 2);
            await cluster.World.StopAsync(2);
            await cluster.RestartAsync(1, () => cluster.World.Machines[0].Disk.DeleteDirectory("/data/t-0"));

            await cluster.World.StartAsync(2);

            await cluster.AssertEqualAsync(2, 1);
        });

    [Fact]
    public void A_changed_topic_id_without_the_manifest_does_not_make_the_log_a_stray() =>
        DamagedCluster.Run(async cluster =>
        {
            await cluster.CreateAsync(1);
            const string Metadata = "/data/t-0/partition.metadata";
            Uuid id = cluster.Log(1).TopicId;
            byte[] intact = cluster.Disk(1).Read(Metadata);
            await cluster.RestartAsync(1, () =>
            {
                cluster.Disk(1).Lose($"/data/t-0/moldau.manifest.{id}");
                using IFile file = cluster.World.Machines[0].Disk.Open(Metadata, FileOpen.ReadWrite);
                file.Write(intact.Length - 10, intact[^10] == 'A' ? "B"u8 : "A"u8);
                file.Flush();
            });

            Assert.Equal(DamagedCluster.Values(0, 40), await cluster.ConsumeAsync(0));
            Assert.Equal(intact, cluster.Disk(1).Read(Metadata));
        });

    [Fact]
    public void A_batch_that_is_sent_again_while_its_first_copy_is_damaged_is_not_appended_twice() =>
        DamagedCluster.Run(
            async cluster =>
            {
                await cluster.World.CreateTopicAsync(
                    "t",
                    [
                        [1, 2],
                    ]
                );
                await cluster.World.StopAsync(2);
                await cluster.WriteAsync(1);
                var options = new RecordBatchOptions
                {
                    ProducerId = new ProducerId(7),
                    ProducerEpoch = 0,
                    BaseSequence = 0,
                };
                await cluster.WriteAsync(Batches.Of(options, cluster.NowMs, "001"));
                await cluster.WriteAsync(1);
                await cluster.World.StartAsync(2);
                await cluster.AssertEqualAsync(1, 2);
                await cluster.World.StopAsync(2);
                await cluster.RestartAsync(1, () => cluster.Flip(1, 1), isKilled: true);
                await cluster.World.UntilAsync(() => cluster.Registration.Leader == 1);
                ProduceRequest again = Batches.Produce("t", 0, Batches.Of(options, cluster.NowMs, "001"));

                Assert.Equal(
                    (short)ErrorCode.KafkaStorageError,
                    (await cluster.World.AskAsync(1, again, 9)).Responses[0].PartitionResponses[0].ErrorCode
                );
                await cluster.World.StartAsync(2);
                await cluster.AssertEqualAsync(1, 2);
                await cluster.PassAsync(1);
                Assert.Equal(1, (await cluster.World.AskAsync(1, again, 9)).Responses[0].PartitionResponses[0].BaseOffset);
            },
            NoJournal
        );

    [Fact]
    public void A_coordinator_does_not_load_a_changed_offset() =>
        DamagedCluster.Run(
            async cluster =>
            {
                var offsets = new TopicPartition("__consumer_offsets", 0);
                await cluster.World.CreateTopicAsync(
                    "in",
                    [
                        [1],
                    ]
                );
                await cluster.World.AskAsync(1, new FindCoordinatorRequest { Key = "g" }, 3);
                await cluster.World.UntilAsync(() => cluster.World.Replica(1, offsets.Topic) is not null);
                await cluster.PassAsync(1);
                int first = cluster.World.Replica(1, offsets.Topic)!.Leadership.Leader;
                Assert.Equal(ErrorCode.None, await GroupOn(cluster, first).CommitAsync(123456));
                int[] others = [.. Enumerable.Range(1, 3).Except([first])];
                foreach (int node in others)
                    ChangeCached(cluster, node, cluster.PlaceOf(node, 0, offsets).Path, [0, 0, 0, 0, 0, 0x01, 0xe2, 0x40], 0x09);

                cluster.World.Kill(first);
                await cluster.PassAsync(20);
                foreach (int node in others)
                    Assert.Null(await GroupOn(cluster, node).FetchAsync(requireStable: false));
                await cluster.World.StartAsync(first);
                await cluster.PassAsync(15);

                int leader = cluster.World.Replica(first, offsets.Topic)!.Leadership.Leader;
                Assert.Equal(123456, await GroupOn(cluster, leader).FetchAsync(requireStable: false));
            },
            ("offsets.topic.num.partitions", "1")
        );

    [Fact]
    public void A_leader_hands_over_if_it_has_lost_records_that_no_follower_has() =>
        DamagedCluster.Run(async cluster =>
        {
            await cluster.CreateAsync(1, 2, 3);
            SimulatedHost[] machines = [.. cluster.World.Machines];
            cluster.World.World.Network.Block(machines[0], machines[1]);
            cluster.World.World.Network.Block(machines[0], machines[2]);
            await cluster.World.AskAsync(1, Batches.Produce("t", 0, Batches.Of(cluster.NowMs, "a"), acks: 1), 9);
            await cluster.World.AskAsync(1, Batches.Produce("t", 0, Batches.Of(cluster.NowMs, "b"), acks: 1), 9);
            await cluster.World.AskAsync(1, Batches.Produce("t", 0, Batches.Of(cluster.NowMs, "c"), acks: 1), 9);
            await cluster.RollAsync(1);
            cluster.Flip(1, 42);
            await cluster.InspectAsync(1, 42);
            cluster.World.World.Network.Heal();

            await cluster.World.UntilAsync(() => cluster.Registration is { Leader: not 1, Isr.Length: 3 } && cluster.Open(1).Count == 0);
            Assert.Equal(42, cluster.Log(1).LogEndOffset.Value);
            Assert.Equal(cluster.Stored(2), cluster.Stored(1));
        });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_deleted_key_does_not_return_from_a_replica_that_has_compacted_at_another_pace(int compacting) =>
        DamagedCluster.Run(async cluster =>
        {
            await cluster.World.CreateTopicAsync(
                "t",
                [
                    [1, 2],
                ],
                ("cleanup.policy", "compact"),
                ("delete.retention.ms", "1"),
                ("min.cleanable.dirty.ratio", "0")
            );
            (string Key, string? Value)[] records = [("a", "1"), ("b", "1"), ("c", "1"), ("a", null), ("c", "2"), ("d", "1"), ("e", "1")];
            for (int i = 0; i < records.Length; i++)
            {
                await cluster.WriteAsync(Keyed(cluster.NowMs, records[i].Key, records[i].Value));
                await cluster.RollAsync(
                    i == 2 ? [1, 2]
                    : i > 4 ? [compacting]
                    : []
                );
                await cluster.PassAsync(i > 4 ? 40 : 0);
            }

            Assert.DoesNotContain("a", KeysOf(cluster.Stored(compacting)));
            (string path, _) = cluster.PlaceOf(1, compacting == 1 ? 1 : 3);
            cluster.Disk(1).Zero(path, 0, 70);
            cluster.Disk(1).Evict(path);
            await cluster.InspectAsync(1, compacting == 1 ? 1 : 3);
            await cluster.World.UntilAsync(() => cluster.Changes.Exists(static each => each.Status.State == DamageState.Repaired));

            Dictionary<string, string?> table = [];
            foreach (DecodedRecord record in Batches.Decode(new RecordBytes(cluster.Stored(1))))
                table[Encoding.UTF8.GetString(record.Key!)] = record.Value is null ? null : Encoding.UTF8.GetString(record.Value);
            Assert.Equal(
                ["b1", "c2", "d1", "e1"],
                table.Where(static each => each.Value is not null).Select(static each => each.Key + each.Value).Order()
            );
        });

    private static IEnumerable<string> KeysOf(byte[] stored) =>
        Batches.Decode(new RecordBytes(stored)).Select(static record => Encoding.UTF8.GetString(record.Key!));

    private static byte[] Keyed(long nowMs, string key, string? value)
    {
        using var builder = new RecordBatchBuilder(new RecordBatchOptions());
        builder.Append(nowMs, Encoding.UTF8.GetBytes(key), value is null ? null : Encoding.UTF8.GetBytes(value));
        return builder.BuildArray();
    }

    private static GroupClient GroupOn(DamagedCluster cluster, int node) => new(cluster.World.Node(node).Services.Coordinators.Groups);

    // Changes the third byte from the end of a pattern, also in the page cache.
    private static void ChangeCached(DamagedCluster cluster, int node, string path, byte[] pattern, byte value)
    {
        using IFile file = cluster.World.Machines[node - 1].Disk.Open(path, FileOpen.ReadWrite);
        file.Write(cluster.Disk(node).Read(path).AsSpan().IndexOf(pattern) + pattern.Length - 3, [value]);
    }

    private static async Task ReassignAsync(DamagedCluster cluster, params int[] replicas)
    {
        var request = new AlterPartitionReassignmentsRequest
        {
            Topics = [new() { Name = "t", Partitions = [new() { Replicas = [.. replicas] }] }],
        };
        Assert.Equal(0, (await cluster.World.AskAsync(1, request, 0)).Responses[0].Partitions[0].ErrorCode);
    }
}
