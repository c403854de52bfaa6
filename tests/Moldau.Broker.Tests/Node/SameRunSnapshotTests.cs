using Moldau.Broker.Partitions;
using Moldau.Broker.Recovery.Tails;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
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
                Assert.Equal(-1, Cluster.Node(1).Services.Store.PreviousBrokerEpoch);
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

    [Theory]
    [InlineData(true, 0, false)]
    [InlineData(false, 0, false)]
    [InlineData(true, 4, true)]
    [InlineData(false, 4, true)]
    public void A_log_takes_the_lowest_start_of_the_other_replicas(bool areInSync, int startOfThird, bool isTaken) =>
        Run(
            async () =>
            {
                await CreateAndWriteAsync(1, records: 5, 1, 3, 2);
                await DeleteOnAsync(2, before: 3);
                await DeleteOnAsync(3, startOfThird);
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
                await DeleteOnAsync(2, before);
                await ReplaceLeaderAsync(2, 1);
                await WriteAsync(laterRecords);
                CutPower();

                await RestartAsync(othersAfter: TimeSpan.FromSeconds(2));

                Assert.Equal(0, Cluster.Node(1).Services.Store.Find(new TopicPartition("t", 0))!.LogStartOffset.Value);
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

            TailVerdict verdict = tail.Judge(2, answer, hadRoom: true);

            Assert.Equal((lacks ? TailVerdict.Lacking : TailVerdict.Nothing, lacks), (verdict, tail.LacksCommitted));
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

    private async Task DeleteOnAsync(int broker, int before)
    {
        PartitionLog log = Cluster.Replica(broker, "t")!.Log;
        await Cluster.UntilAsync(() => log.DeleteRecords((Offset)before) == ErrorCode.None);
        log.PersistLogStart();
    }

    // Deletes records, cuts the power, and takes the files that know of the deletion from broker 1.
    private async Task ForgetDeletionAsync(int before)
    {
        var delete = new DeleteRecordsRequest
        {
            TimeoutMs = 5000,
            Topics = [new() { Name = "t", Partitions = [new() { Offset = before }] }],
        };
        Assert.Equal(before, (await Cluster.AskAsync(1, delete, 2)).Topics[0].Partitions[0].LowWatermark);
        await PassAsync(TimeSpan.FromSeconds(1));
        CutPower();
        string manifest = Disk.ListFiles("/data/t-0").Single(static name => name.StartsWith("moldau.manifest.", StringComparison.Ordinal));
        Array.ForEach(["/data/log-start-offset-checkpoint", $"/data/t-0/{manifest}"], Disk.DeleteFile);
    }
}
