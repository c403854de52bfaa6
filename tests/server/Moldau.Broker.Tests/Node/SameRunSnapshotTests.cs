using Moldau.Broker.Partitions;
using Moldau.Broker.Recovery.Tails;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Replication.Tails;
using Moldau.Simulation.Disk;
using Moldau.Storage;

namespace Moldau.Broker.Tests.Node;

/// <summary>Tests that a starting broker learns of the deletions and truncations that a snapshot from its last run lacks.</summary>
public sealed class SameRunSnapshotTests : TailScenario
{
    [Fact]
    public void A_broker_that_cannot_copy_what_it_lacks_registers_as_one_that_may_have_lost_records() =>
        Run(
            async () =>
            {
                await CreateAndWriteAsync(1, records: 5, 1, 2, 3);
                await ForgetDeletionAsync(before: 3);
                Shorten(records: 1);

                await RestartAsync(othersAfter: TimeSpan.FromSeconds(2));

                await AssertNothingLostAsync(1, 2, 3);
                Assert.Contains("t-0", Assert.Single(Lines.Of(Incomplete)), StringComparison.Ordinal);
                Assert.Equal(-1, Cluster.Node(1).Services.Store.Runs.PreviousBrokerEpoch);
            },
            ("moldau.journal.bytes", "0")
        );

    [Theory]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    public void A_log_from_before_a_deletion_takes_the_start_of_another_replica_before_the_broker_registers(int records) =>
        Run(
            async () =>
            {
                await CreateAndWriteAsync(1, records: 5, 1, 2, 3);
                await ForgetDeletionAsync(before: 3);
                Shorten(records);

                await RestartAsync(othersAfter: TimeSpan.FromSeconds(2));

                Assert.Contains("before offset 3", Assert.Single(Lines.Of(StartTaken)), StringComparison.Ordinal);
                Assert.Equal(3, Cluster.Node(1).Services.Store.Find(new TopicPartition("t", 0))!.LogStartOffset.Value);
                await AssertNothingLostAsync(1, 2, 3);
            },
            ("moldau.journal.bytes", "0")
        );

    /// <summary>No leader has set the start of broker 3, as after its own retention on release 61ca94c8.</summary>
    [Theory]
    [InlineData(true, true)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(false, false)]
    public void A_log_takes_only_a_start_that_a_leader_has_set(bool areInSync, bool isTaken) =>
        Run(
            async () =>
            {
                await CreateAndWriteAsync(1, records: 5, 1, 3, 2);
                await DeleteOnAsync(2, before: 3, isLeaders: isTaken);
                await DeleteOnAsync(3, before: 4, isLeaders: false);
                foreach (int broker in areInSync ? [] : (int[])[2, 3])
                    await Cluster.StopAsync(broker);
                await Cluster.UntilAsync(() => Registration(0).IsOnlyCandidate(1) != areInSync);
                CutPower();

                await RestartAsync(othersAfter: TimeSpan.FromSeconds(2));

                Assert.Equal(
                    isTaken ? [true] : [],
                    Lines.Of(StartTaken).Select(static line => line.Contains("before offset 3", StringComparison.Ordinal))
                );
            },
            ("min.insync.replicas", "1")
        );

    /// <summary>The brokers have the offsets 0 and 1 in common. Each has used 2 to 4 and won an unclean election, broker 1 last.</summary>
    [Theory]
    [InlineData(4, 0)]
    [InlineData(5, 0)]
    [InlineData(5, 2)]
    [InlineData(6, 1)]
    [InlineData(4, 2)]
    public void The_start_of_a_replica_that_an_unclean_election_has_left_behind_is_not_taken(int before, int laterRecords) =>
        Run(
            async () =>
            {
                await CreateAndWriteAsync(1, records: 2, 1, 2);
                await Cluster.StopAsync(2);
                await WriteAsync(records: 3);
                await ReplaceLeaderAsync(1, 2);
                for (int i = 0; i < 4; i++)
                    await Cluster.AskAsync(2, Batches.Produce("t", 0, Batches.Of(0, "xx")), 9);
                await DeleteAsync(2, before);
                await ReplaceLeaderAsync(2, 1);
                await WriteAsync(laterRecords);
                CutPower();

                await RestartAsync(othersAfter: TimeSpan.FromSeconds(2));

                PartitionLog log = Cluster.Node(1).Services.Store.Find(new TopicPartition("t", 0))!;
                Assert.Equal((0, Written), (log.LogStartOffset.Value, log.LogEndOffset.Value));
            },
            ("min.insync.replicas", "1")
        );

    /// <summary>Broker 2 wins the last election, and writes nothing that would show broker 1 the new epoch.</summary>
    [Theory]
    [InlineData(4)]
    [InlineData(5)]
    public void The_start_of_an_abandoned_history_does_not_count_although_its_epoch_is_the_later_one(int start) =>
        Run(async () =>
        {
            await CreateAndWriteAsync(1, records: 5, 1, 2, 3);
            var tail = new LogTail(Cluster.Replica(1, "t")!.Log, Registration(0) with { LeaderEpoch = 2, Isr = [1] }, [3]);

            bool Counts(int epoch) => tail.CountsStartOf(3, new ReplicaRecords(ErrorCode.None, start, start) { StartEpoch = epoch });

            Assert.Equal((false, true, false), (Counts(-1), Counts(0), Counts(1)));
        });

    [Theory]
    [InlineData(2, true)]
    [InlineData(3, false)]
    [InlineData(9, false)]
    public void The_start_of_an_eligible_replica_does_not_count_above_records_of_a_later_epoch(int start, bool counts) =>
        Run(
            async () =>
            {
                await CreateAndWriteAsync(1, records: 2, 2, 1);
                await Cluster.StopAsync(2);
                await Cluster.UntilAsync(() => Registration(0).Leader == 1);
                await WriteAsync(records: 2);
                var tail = new LogTail(Cluster.Replica(1, "t")!.Log, Registration(0) with { Isr = [1, 2] }, [2]);

                Assert.Equal(counts, tail.CountsStartOf(2, new ReplicaRecords(ErrorCode.None, start, start) { StartEpoch = 0 }));
            },
            ("min.insync.replicas", "1")
        );

    [Fact]
    public void A_follower_that_never_had_the_deleted_records_learns_their_epoch_and_keeps_it_through_a_power_cut() =>
        Run(
            async () =>
            {
                await CreateAndWriteAsync(1, records: 2, 1, 2);
                await Cluster.StopAsync(2);
                await WriteAsync(records: 3);
                await DeleteAsync(1, before: 4);
                await Cluster.StartAsync(2);
                await Cluster.UntilAsync(() => Registration(0).IsCandidate(2));
                await ForgetDeletionAsync(before: 4);

                await RestartAsync(othersAfter: TimeSpan.FromSeconds(2));

                Assert.Contains("before offset 4", Assert.Single(Lines.Of(StartTaken)), StringComparison.Ordinal);
                await AssertNothingLostAsync(1, 2);
            },
            ("min.insync.replicas", "1")
        );

    [Fact]
    public void The_only_candidate_takes_a_start_that_was_set_in_an_earlier_epoch() =>
        Run(
            async () =>
            {
                await CreateAndWriteAsync(1, records: 5, 2, 1);
                await DeleteAsync(2, before: 3);
                await Cluster.StopAsync(2);
                await Cluster.UntilAsync(() => Registration(0).Leader == 1 && Registration(0).IsOnlyCandidate(1));
                await WriteAsync(records: 2);
                await ForgetDeletionAsync(before: 3);

                await RestartAsync(othersAfter: TimeSpan.FromSeconds(2));

                Assert.Contains("before offset 3", Assert.Single(Lines.Of(StartTaken)), StringComparison.Ordinal);
                await AssertNothingLostAsync(1, 2);
            },
            ("min.insync.replicas", "1")
        );

    /// <summary>Broker 3 has copied a log without records, so that no leader epoch shows where it differs from that of broker 2.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(4)]
    public void An_empty_follower_gives_up_a_start_below_which_the_winner_of_an_unclean_election_has_written(int records) =>
        Run(
            async () =>
            {
                await CreateAndWriteAsync(1, records: 2, 1, 2, 3);
                await Cluster.StopAsync(2);
                await Cluster.StopAsync(3);
                await WriteAsync(records: 3);
                await DeleteAsync(1, before: 5);
                await Cluster.StartAsync(3);
                await Cluster.UntilAsync(() => Registration(0).IsCandidate(3));
                await Cluster.StopAsync(3);
                await ReplaceLeaderAsync(1, 2);
                for (Written = 2; Written < 2 + records; Written++)
                    await Cluster.AskAsync(2, Batches.Produce("t", 0, Batches.Of(0, $"{Written:D2}")), 9);

                await Cluster.StartAllAsync(1, 3);

                await AssertNothingLostAsync(1, 2, 3);
                Assert.Equal(0, Cluster.Replica(3, "t")!.Log.LogStartOffset.Value);
            },
            ("min.insync.replicas", "1")
        );

    /// <summary>Broker 1 answers the winner, but cannot reach it to follow it.</summary>
    [Fact]
    public void A_repair_does_not_take_damaged_records_for_those_that_an_abandoned_history_has_deleted() =>
        Run(
            async () =>
            {
                await CreateAndWriteAsync(1, records: 2, 1, 2);
                await Cluster.StopAsync(2);
                await WriteAsync(records: 3);
                await DeleteAsync(1, before: 5);
                await ReplaceLeaderAsync(1, 2);
                for (int i = 0; i < 4; i++)
                    await Cluster.AskAsync(2, Batches.Produce("t", 0, Batches.Of(0, "xx")), 9);
                Cluster.World.Network.Reject(Cluster.Machines[0], Cluster.Machines[1]);
                await Cluster.StartAsync(1);
                (PartitionLog log, DiskDamage disk) = (Cluster.Replica(2, "t")!.Log, Cluster.Machines[1].Disk.Damage);
                disk.Zero(SegmentOf(0), 0, 5 * BatchBytes);
                disk.Evict(SegmentOf(0));

                await Cluster.Machines[1].Process!.Scheduler.RunBlocking(() => log.Inspect(Offset.Zero));
                await PassAsync(TimeSpan.FromSeconds(10));

                Assert.Contains("another history", Assert.Single(Cluster.Node(2).Context.Damage.Open).Reason, StringComparison.Ordinal);
                Assert.Equal(0, log.LogStartOffset.Value);
            },
            ("min.insync.replicas", "1")
        );

    [Theory]
    [InlineData(2, "in sync", false)]
    [InlineData(3, "in sync", true)]
    [InlineData(3, "out of sync", true)]
    [InlineData(3, "unclean election", false)]
    [InlineData(3, "own end committed", false)]
    public void A_log_lacks_what_a_replica_has_committed_after_their_divergence(int highWatermark, string state, bool lacks) =>
        Run(async () =>
        {
            await CreateAndWriteAsync(1, records: 3, 1, 2, 3);
            PartitionRegistration later = Registration(0) with
            {
                LeaderEpoch = 1,
                Isr = state == "in sync" ? [1, 2] : [1],
                RecoveryState = state == "unclean election" ? LeaderRecoveryState.Recovering : LeaderRecoveryState.Recovered,
            };
            PartitionLog log = Cluster.Replica(1, "t")!.Log;
            log.SetHighWatermark((Offset)(state == "own end committed" ? 3 : 2));
            var tail = new LogTail(log, later, [2]);
            var answer = new ReplicaRecords(ErrorCode.None, LogStart: 0, highWatermark) { Divergence = new(tail.LastEpoch, 2) };

            TailVerdict verdict = tail.Judge(2, tail.AnswerOf(2, log.LogEndOffset, answer with { HadRoom = true }));

            Assert.Equal((lacks ? TailAction.ReportLack : TailAction.Skip, lacks), (verdict.Action, tail.LacksCommitted));
        });

    private async Task ReplaceLeaderAsync(int leader, int next)
    {
        await Cluster.StopAsync(leader);
        await Cluster.StartAsync(next);
        await Cluster.AskAsync(
            next,
            new ElectLeadersRequest
            {
                ElectionType = 1,
                TopicPartitions = null,
                TimeoutMs = 5000,
            },
            2
        );
        await Cluster.UntilAsync(() => Cluster.Replica(next, "t")?.Leading is not null);
        await PassAsync(TimeSpan.FromSeconds(1));
    }

    private async Task DeleteAsync(int leader, int before)
    {
        var delete = new DeleteRecordsRequest
        {
            TimeoutMs = 5000,
            Topics = [new() { Name = "t", Partitions = [new() { Offset = before }] }],
        };
        Assert.Equal(before, (await Cluster.AskAsync(leader, delete, 2)).Topics[0].Partitions[0].LowWatermark);
    }

    private async Task DeleteOnAsync(int broker, int before, bool isLeaders)
    {
        PartitionLog log = Cluster.Replica(broker, "t")!.Log;
        await Cluster.UntilAsync(() => log.DeleteRecords((Offset)before, isLeaders) == ErrorCode.None);
        log.PersistLogStart();
    }

    // Deletes records, cuts the power, and takes the files that know of the deletion from broker 1.
    private async Task ForgetDeletionAsync(int before)
    {
        await DeleteAsync(1, before);
        await PassAsync(TimeSpan.FromSeconds(1));
        CutPower();
        string manifest = Disk.ListFiles("/data/t-0").Single(static name => name.StartsWith("moldau.manifest.", StringComparison.Ordinal));
        Array.ForEach(["/data/log-start-offset-checkpoint", $"/data/t-0/{manifest}"], Disk.DeleteFile);
    }
}
