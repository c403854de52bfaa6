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
    [InlineData(true)]
    [InlineData(false)]
    public void The_later_start_of_one_follower_is_not_taken(bool isInSync) =>
        Run(async () =>
        {
            await CreateAndWriteAsync(1, records: 5, isInSync ? [1, 3, 2] : [1, 2]);
            PartitionLog other = Cluster.Replica(2, "t")!.Log;
            await Cluster.UntilAsync(() => other.DeleteRecords((Offset)3) == ErrorCode.None);
            other.PersistLogStart();
            if (!isInSync)
                Cluster.Kill(2);
            await Cluster.UntilAsync(() => Registration(0).IsCandidate(2) == isInSync);
            CutPower();

            await RestartAsync(othersAfter: TimeSpan.FromSeconds(2));

            Assert.Equal(0, Cluster.Node(1).Services.Store.Find(new TopicPartition("t", 0))!.LogStartOffset.Value);
        });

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
