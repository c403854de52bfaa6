using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Partitions;
using Moldau.Broker.Recovery.Tails;
using Moldau.Broker.Replication;
using Moldau.Insight;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Replication.Tails;
using Moldau.Runtime.Files;
using Moldau.Simulation;
using Moldau.Storage;

namespace Moldau.Broker.Tests.Node;

/// <summary>Tests that a broker gets the ends of its logs back from the other replicas.</summary>
public sealed class TailRecoveryTests : TailScenario
{
    private const string Journal = "/data/moldau.journal-0";

    /// <summary>The other brokers return later than it waits for them.</summary>
    [Theory]
    [InlineData("corrupt")]
    [InlineData("missing")]
    public void After_a_power_failure_a_broker_whose_journal_is_damaged_does_not_lead(string journal) =>
        Run(async () =>
        {
            await CreateAndWriteAsync(16, records: 40, 1, 2, 3);
            CutPower();
            Shorten(records: 10);
            if (journal == "missing")
                Array.ForEach([Journal, "/data/moldau.journal-1"], Disk.DeleteFile);
            else
                Change(Journal, static file => file.Write(4096, new byte[4096]));

            await RestartAsync(othersAfter: TailLimits.LongWait + TimeSpan.FromSeconds(5));

            await AssertNothingLostAsync(1, 2, 3);
            Assert.All(Enumerable.Range(0, Partitions), partition => Assert.NotEqual(1, Registration(partition).Leader));
            Assert.Contains(Lines.Of(902), static line => line.StartsWith($"{Journal} is corrupt", StringComparison.Ordinal));
            Assert.Equal(DamageStates.Repaired, StateOfJournal());
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_last_broker_in_sync_holds_its_partitions_for_the_others_if_it_has_lost_its_journal(bool isRestarted) =>
        Run(async () =>
        {
            Task started = await LoseJournalOfLastInSyncAsync();
            Assert.Contains("t-0", Lines.Of(Waiting).First(), StringComparison.Ordinal);
            Assert.Contains("back: 2, 3.", Lines.Of(Waiting).First(), StringComparison.Ordinal);
            if (isRestarted)
            {
                Cluster.Kill(1);
                started = Cluster.StartAsync(1);
                await PassAsync(2 * TailLimits.LongWait);
            }

            await started;
            Assert.Null(Cluster.Replica(1, "t"));
            await Cluster.StartAllAsync(2, 3);
            await AssertNothingLostAsync(1, 2, 3);
        });

    [Fact]
    public void The_last_broker_in_sync_does_not_wait_if_unclean_elections_are_allowed() =>
        Run(async () =>
        {
            await LoseJournalOfLastInSyncAsync();
            Cluster.Kill(1);

            await Cluster.StartWithAsync(1, ("unclean.leader.election.enable", "true"));

            await Cluster.UntilAsync(() => Registration(0).Leader == 1);
            Assert.InRange(Cluster.Replica(1, "t")!.Log.LogEndOffset.Value, 0, 10);
            Assert.False(Disk.FileExists("/data/moldau.lost-journal"));
        });

    [Theory]
    [InlineData(false, DamageStates.Repaired)]
    [InlineData(true, DamageStates.Damaged)]
    public void A_missing_journal_stays_damaged_until_all_replicas_are_in_sync_with_another(bool hasSingleReplica, string state) =>
        Run(async () =>
        {
            await Cluster.CreateTopicAsync("other", [hasSingleReplica ? [1] : [2, 1]]);
            await CreateAndWriteAsync(16, records: 40, 1, 2, 3);
            CutPower();
            Array.ForEach([Journal, "/data/moldau.journal-1"], Disk.DeleteFile);

            await RestartAsync(othersAfter: TailLimits.LongWait + TimeSpan.FromSeconds(5));

            await AssertNothingLostAsync(1, 2, 3);
            await PassAsync(TimeSpan.FromSeconds(30));
            Assert.Equal(state, StateOfJournal());
        });

    [Theory]
    [InlineData("shortened", 3)]
    [InlineData("flipped", 3)]
    [InlineData("shortened", 2)]
    public void Damage_that_looks_like_a_torn_tail_is_completed_from_the_replicas_that_return(string damage, int returning) =>
        Run(
            async () =>
            {
                await CreateAndWriteAsync(4, records: 5, 1, 2, 3);
                CutPower();
                if (damage == "shortened")
                    Shorten(records: 2);
                else
                    Change(SegmentOf(0), static file => file.Write(file.Length - 2, "x"u8));

                int[] others = [.. Enumerable.Range(2, returning - 1)];
                await RestartAsync(othersAfter: TimeSpan.FromSeconds(2), others);

                await AssertNothingLostAsync([1, .. others]);
                string copied = damage == "shortened" ? $"4 of them lacked records at their ends, and {12 * BatchBytes}" : "1 of them";
                Assert.Contains(copied, Assert.Single(Lines.Of(Compared)), StringComparison.Ordinal);
                Assert.Contains("broker 2", Assert.Single(Lines.Of(Awaited)), StringComparison.Ordinal);
                Assert.Equal(3 - returning, Lines.Of(NotCompared).Count());
                Assert.Empty(Lines.Of(Incomplete));
            },
            ("moldau.journal.bytes", "0")
        );

    [Fact]
    public void A_shortened_log_whose_last_batch_has_a_raised_epoch_is_completed() =>
        Run(
            async () =>
            {
                await CreateAndWriteAsync(1, records: 5, 1, 2, 3);
                CutPower();
                Shorten(records: 3);
                Change(SegmentOf(0), static file => file.Write(2 * BatchBytes + RecordBatchLayout.Magic - 1, [32]));

                await RestartAsync(othersAfter: TimeSpan.FromSeconds(2));

                Assert.Contains("1 of them", Assert.Single(Lines.Of(Compared)), StringComparison.Ordinal);
                await AssertNothingLostAsync(1, 2, 3);
            },
            ("moldau.journal.bytes", "0")
        );

    /// <summary>The offsets 0, 1 and 2 begin the epochs 0, 1 and 2.</summary>
    [Theory]
    [InlineData(0, null)]
    [InlineData(0, "1\n8 0")]
    [InlineData(1, "1\n0 0")]
    [InlineData(1, "3\n0 0\n1 1\n6 2")]
    [InlineData(2, "2\n0 0\n1 1")]
    public void A_log_that_has_lost_its_records_and_its_epochs_is_completed_before_the_broker_registers(int kept, string? epochs) =>
        Run(
            async () =>
            {
                await CreateAndWriteAsync(1, records: 1, 2, 3, 1);
                foreach (int leader in (int[])[2, 3])
                {
                    await Cluster.StopAsync(leader);
                    await Cluster.StartAsync(leader);
                    await Cluster.UntilAsync(() => Registration(0).Isr.Length == 3);
                    await WriteAsync(records: 1);
                }

                await PassAsync(TimeSpan.FromSeconds(10));
                await WriteAsync(records: 3);
                CutPower();
                Shorten(kept);
                const string EpochFile = "/data/t-0/leader-epoch-checkpoint";
                Disk.DeleteFile(EpochFile);
                if (epochs is not null)
                {
                    using IFile file = Disk.Open(EpochFile, FileOpen.CreateEmpty);
                    file.Write(0, Encoding.ASCII.GetBytes($"0\n{epochs}\n"));
                }

                await RestartAsync(othersAfter: TimeSpan.FromSeconds(2));

                await AssertNothingLostAsync(1, 2, 3);
                PartitionLog log = Cluster.Replica(1, "t")!.Log;
                await Cluster.UntilAsync(() => log.Damage.Count == 0);
                Assert.Equal([0, 1, 2, 2, 2, 2], Enumerable.Range(0, 6).Select(offset => log.EpochForOffset((Offset)offset).Value));
                Assert.Contains(
                    $"1 of them lacked records at their ends, and {3 * BatchBytes}",
                    Lines.Of(Compared).First(),
                    StringComparison.Ordinal
                );
            },
            ("moldau.journal.bytes", "0"),
            ("replica.high.watermark.checkpoint.interval.ms", "8000")
        );

    [Fact]
    public void Records_behind_a_hole_are_kept_if_the_other_replica_has_lost_them() =>
        Run(
            async () =>
            {
                await CreateAndWriteAsync(1, records: 12, 1, 2);
                CutPower();
                Change(SegmentOf(0), static file => file.Write(0, new byte[512]));
                Cluster.Machines[1].Disk.Damage.FlipBit(SegmentOf(0), (11 * BatchBytes) - 2, 0);
                Cluster.Machines[1].Disk.Damage.Evict(SegmentOf(0));

                await RestartAsync(othersAfter: TimeSpan.FromSeconds(1));

                await AssertNothingLostAsync(1, 2);
                Assert.Empty(Lines.Of(Incomplete));
            },
            ("moldau.journal.bytes", "0")
        );

    [Theory]
    [InlineData(0, false)]
    [InlineData(1000, false)]
    [InlineData(1000, true)]
    public void Segments_behind_a_lost_one_are_kept_if_the_other_replica_has_lost_its_last_write(int otherAfterMs, bool isKilled) =>
        Run(
            async () =>
            {
                await CreateAndWriteAsync(1, records: 3, 1, 2);
                foreach (int records in (int[])[3, 3])
                {
                    await Cluster.Machines[0].Process!.Scheduler.RunBlocking(Cluster.Replica(1, "t")!.Log.Roll);
                    await WriteAsync(records);
                }

                CutPower();
                foreach (string name in Disk.ListFiles("/data/t-0"))
                    if (name.StartsWith("moldau.", StringComparison.Ordinal) || name.StartsWith($"{3:D20}", StringComparison.Ordinal))
                        Disk.DeleteFile($"/data/t-0/{name}");
                Cluster.Machines[1].Disk.Damage.Shorten(SegmentOf(0), 8 * BatchBytes);
                Cluster.Machines[1].Disk.Damage.Evict(SegmentOf(0));
                if (isKilled)
                {
                    _ = Cluster.StartAsync(1);
                    await PassAsync(TimeSpan.FromSeconds(1));
                    Cluster.Kill(1);
                }

                await RestartAsync(othersAfter: TimeSpan.FromMilliseconds(otherAfterMs));

                await AssertNothingLostAsync(1, 2);
                Assert.DoesNotContain(Disk.ListFiles("/data/t-0"), static name =>
                    name.StartsWith("moldau.behind-hole", StringComparison.Ordinal)
                );
                Assert.Empty(StrayValuesOf(1));
            },
            ("moldau.journal.bytes", "0")
        );

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_log_is_completed_from_a_replica_that_has_compacted_what_it_lacks(int kept) =>
        Run(
            async () =>
            {
                await Cluster.CreateTopicAsync(
                    "t",
                    [
                        [1, 2, 3],
                    ],
                    ("cleanup.policy", "compact")
                );
                long now = Cluster.World.Driver.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();
                using var batch = new RecordBatchBuilder(new RecordBatchOptions());
                batch.Append(now, "key"u8.ToArray(), "value"u8.ToArray());
                byte[] bytes = batch.BuildArray();
                for (int offset = 0; offset < 6; offset++)
                    await Cluster.AskAsync(1, Batches.Produce("t", 0, [.. bytes]), 9);
                await PassAsync(TimeSpan.FromSeconds(1));
                // Only the followers compact.
                PartitionLog[] others = [Cluster.Replica(2, "t", 0)!.Log, Cluster.Replica(3, "t", 0)!.Log];
                Array.ForEach(others, static log => log.Roll());
                await Cluster.UntilAsync(() => others.All(log => log.SizeInBytes == bytes.Length));
                CutPower();
                Change(SegmentOf(0), file => file.SetLength(kept * bytes.Length));

                await RestartAsync(othersAfter: TimeSpan.FromSeconds(2));

                Assert.Empty(Lines.Of(Incomplete));
                await Cluster.UntilAsync(() => Registration(0).Isr.Length == 3);
                Assert.All(Enumerable.Range(1, 3), broker => Assert.Equal(6, Cluster.Replica(broker, "t", 0)!.LogEndOffset));
                Assert.Empty(Cluster.Replica(1, "t", 0)!.Log.Damage);
            },
            ("moldau.journal.bytes", "0"),
            ("log.cleaner.backoff.ms", "1000"),
            ("log.initial.task.delay.ms", "0")
        );

    /// <summary>Broker 2 ends with a record of its own leadership that the next leader has replaced, and it answers first.</summary>
    [Fact]
    public void The_tail_of_a_replica_that_is_out_of_sync_is_not_taken_instead_of_the_committed_one() =>
        Run(
            async () =>
            {
                await CreateAndWriteAsync(1, records: 2, 2, 1, 3);
                foreach (SimulatedHost other in Cluster.Machines.Where((_, index) => index != 1))
                    Cluster.World.Network.Block(Cluster.Machines[1], other);
                await Cluster.AskAsync(2, Batches.Produce("t", 0, Batches.Of(0, "xx"), acks: 1), 9);
                await Cluster.UntilAsync(() => Cluster.Replica(2, "t")!.Log.FlushedOffset == 3);
                Cluster.Kill(2);
                await Cluster.UntilAsync(() => Registration(0).Leader == 1);
                await WriteAsync(1);
                Cluster.World.Network.Heal();
                CutPower();
                Shorten(records: 2);

                Task started = Cluster.StartAllAsync(1, 2, Controller);
                await Cluster.UntilAsync(() => Lines.Of(Awaited).Any());
                await PassAsync(TimeSpan.FromSeconds(1));
                await Cluster.StartAsync(3);
                await started;

                await AssertNothingLostAsync(1, 2, 3);
            },
            ("moldau.journal.bytes", "0")
        );

    /// <summary>The turn of broker 2 for partition 0 comes only when its leader is given up. By then it has refused partition 1.</summary>
    [Fact]
    public void A_broker_that_cannot_read_one_partition_is_still_asked_for_the_others() =>
        Run(
            async () =>
            {
                Partitions = 1;
                await Cluster.CreateTopicAsync(
                    "t",
                    [
                        [3, 1, 2],
                        [1, 2, 3],
                    ]
                );
                await WriteAsync(3);
                CutPower();
                Shorten(records: 2);
                Cluster.Machines[1].Start();
                Cluster.Machines[1].Disk.DeleteDirectory("/data/t-1");
                Cluster.Machines[1].Disk.Open("/broken", FileOpen.CreateEmpty).Dispose();

                await Task.WhenAll(Cluster.StartAllAsync(1, Controller), Cluster.StartWithAsync(2, ("log.dirs", "/data,/broken")));

                Assert.Contains(Lines.Of(NotCompared), static line =>
                    line.Contains("KAFKA_STORAGE_ERROR for t-1", StringComparison.Ordinal)
                );
                Assert.Contains("1 of them", Assert.Single(Lines.Of(Compared)), StringComparison.Ordinal);
            },
            ("moldau.journal.bytes", "0")
        );

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_broker_that_hangs_after_its_probe_does_not_keep_the_records_of_another_from_being_copied(int unknownEpochs) =>
        Run(async () =>
        {
            await CreateAndWriteAsync(1, records: 3, 1, 2, 3);
            await OnBrokerAsync(async node =>
            {
                // An empty log stands in for that of broker 1 before it registers.
                LogStore store = await LogStore.OpenAsync(new() { Directories = ["/empty"] }, Disk, node.Scheduler, NullLogger.Instance);
                PartitionLog log = store.Create(new("t", 0), Cluster.Replica(1, "t")!.TopicId, LogConfig.Default);
                TailSource[] sources = [new(2, () => ReaderOf(2), node.Scheduler), new(3, () => ReaderOf(3), node.Scheduler)];
                await Task.WhenAll(sources.Select(source => ReachAsync(source, node)));
                Cluster.Machines[1].Pause();

                var comparison = new TailComparison(node, sources, new TailLimits(node, isDamaged: false));
                var tail = new LogTail(log, Registration(0) with { LeaderEpoch = Registration(0).LeaderEpoch + unknownEpochs }, [2, 3]);
                await comparison.RunAsync([tail], CancellationToken.None);
                Assert.Null(tail.Lack);
                Assert.Equal(["00", "01", "02"], ValuesOf(log));
            });
        });

    [Theory]
    [InlineData(ErrorCode.OffsetMovedToTieredStorage, true)]
    [InlineData(ErrorCode.CorruptMessage, true)]
    [InlineData(ErrorCode.OffsetOutOfRange, false)]
    public void Later_records_that_a_replica_cannot_send_count_as_committed_if_it_has_compared_the_epochs(ErrorCode error, bool counts) =>
        Run(async () =>
        {
            await CreateAndWriteAsync(1, records: 3, 1, 2, 3);
            var tail = new LogTail(Cluster.Replica(1, "t")!.Log, Registration(0), [2]);

            var answer = new ReplicaRecords(error, LogStart: 5, HighWatermark: 9);
            TailVerdict verdict = tail.Judge(2, tail.AnswerOf(2, tail.Log.LogEndOffset, answer with { HadRoom = true }));

            Assert.Equal((counts ? TailAction.ReportLack : TailAction.AskFromStart, counts), (verdict.Action, tail.LacksCommitted));
        });

    [Fact]
    public void A_probe_that_fails_after_another_was_answered_does_not_count_against_the_broker() =>
        Run(() =>
            OnBrokerAsync(async node =>
            {
                // Broker 3 stands in for a connection attempt that hangs.
                Cluster.Machines[2].Pause();
                int connections = 0;
                var source = new TailSource(2, () => ReaderOf(connections++ == 0 ? 3 : 2), node.Scheduler);
                await ReachAsync(source, node);
                Assert.Equal(2, connections);

                Cluster.Kill(3);
                await node.Scheduler.Delay(TimeSpan.FromSeconds(5));

                Assert.Null(source.Problem);
            })
        );

    private static async Task ReachAsync(TailSource source, TailServices node)
    {
        for (; !source.HasAnswered; await node.Scheduler.Delay(TimeSpan.FromMilliseconds(100)))
            source.Probe(static () => { });
    }

    private ReplicaReader ReaderOf(int broker) => new(Cluster.Node(1).Part<ReplicationPart>().ConnectTo((BrokerId)broker));

    // Returns the start of broker 1.
    private async Task<Task> LoseJournalOfLastInSyncAsync()
    {
        await CreateAndWriteAsync(16, records: 20, 1, 2, 3);
        Cluster.Kill(2);
        Cluster.Kill(3);
        await Cluster.UntilAsync(() => Registration(0).Isr is [1]);
        CutPower();
        Shorten(records: 10);
        Array.ForEach([Journal, "/data/moldau.journal-1"], Disk.DeleteFile);
        Task started = Cluster.StartAsync(1);
        await Cluster.StartAsync(Controller);
        await PassAsync(2 * TailLimits.LongWait);
        return started;
    }

    private string StateOfJournal() =>
        Cluster.Node(1).Part<IntegrityPart>().History.Entries.Single(static each => each.Path == Journal).State;
}
