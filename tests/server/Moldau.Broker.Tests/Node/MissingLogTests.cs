using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Configuration;
using Moldau.Broker.Partitions;
using Moldau.Broker.Recovery.Tails;
using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage;
using Moldau.Storage.Checkpoints;

namespace Moldau.Broker.Tests.Node;

/// <summary>Tests that a starting broker does not lead with an empty log in the place of one that it has lost.</summary>
public sealed class MissingLogTests : TailScenario
{
    [Theory]
    [InlineData("stray")]
    [InlineData("delete")]
    public void A_broker_whose_folder_is_lost_beside_a_removed_one_does_not_lead_with_an_empty_log(string suffix) =>
        Run(
            async () =>
            {
                await CreateAndWriteAsync(1, records: 5, 1, 2, 3);
                await PassAsync(TimeSpan.FromSeconds(10));
                CutPower();
                Disk.CreateDirectory($"/data/t-0.1-{suffix}");
                Disk.DeleteDirectory("/data/t-0");

                await RestartAsync(othersAfter: TimeSpan.FromMinutes(1));

                await AssertNothingLostAsync(1, 2, 3);
            },
            ("replica.high.watermark.checkpoint.interval.ms", "5000")
        );

    [Theory]
    [InlineData("nothing")]
    [InlineData("an empty folder")]
    [InlineData("another topic")]
    public void A_log_of_which_the_broker_has_no_trace_is_copied_before_it_registers(string left) =>
        Run(
            async () =>
            {
                await CreateAndWriteAsync(2, records: 5, 1, 2, 3);
                CutPower();
                Disk.DeleteDirectory("/data/t-0");
                if (left != "nothing")
                    Disk.CreateDirectory("/data/t-0");
                if (left == "another topic")
                {
                    using IFile file = Disk.Open("/data/t-0/partition.metadata", FileOpen.CreateEmpty);
                    file.Write(0, Encoding.UTF8.GetBytes($"version: 0\ntopic_id: {new Uuid(7, 7)}"));
                }

                await RestartAsync(othersAfter: TimeSpan.FromSeconds(2));

                await AssertNothingLostAsync(1, 2, 3);
                Assert.Contains("1 of them", Lines.Of(Compared).Last(), StringComparison.Ordinal);
                Assert.Empty(Lines.Of(Incomplete));
            },
            ("moldau.journal.bytes", "0")
        );

    [Fact]
    public void The_only_candidate_gets_such_a_log_from_a_replica_that_is_out_of_sync() =>
        Run(
            async () =>
            {
                await CreateAndWriteAsync(1, records: 5, 1, 2);
                await Cluster.StopAsync(2);
                await Cluster.UntilAsync(() => Registration(0).IsOnlyCandidate(1));
                Cluster.Kill(1);
                Cluster.Machines[0].Start();
                Disk.DeleteDirectory("/data/t-0");

                await Cluster.StartAsync(2);
                await Cluster.StartAsync(1);

                await AssertNothingLostAsync(1, 2);
            },
            ("moldau.journal.bytes", "0"),
            ("min.insync.replicas", "1")
        );

    [Fact]
    public void Such_a_log_lacks_the_committed_records_if_it_cannot_be_created() =>
        Run(async () =>
        {
            await CreateAndWriteAsync(1, records: 5, 1, 2);
            await OnBrokerAsync(async node =>
            {
                LogStore store = await OpenEmptyAsync(node, isSameDisk: true);
                var missing = new MissingLog(node, store, new("t", 0), Cluster.Replica(1, "t")!.TopicId, Registration(0));
                missing.TryNote(2, new ReplicaRecords(ErrorCode.None, LogStart: 0, HighWatermark: 5));
                Cluster.Machines[0].Disk.Faults.Rule = static each =>
                    each.Path.StartsWith("/empty/t-0", StringComparison.Ordinal) ? DiskFailure.Full : null;

                Assert.Null(await missing.CreateIfNeededAsync());

                Assert.True(missing.LacksCommitted);
                Assert.Contains("cannot be created", missing.Lack, StringComparison.Ordinal);
            });
        });

    /// <summary>The leader may have a record that waits for this broker, and so is not committed.</summary>
    [Theory]
    [InlineData(true, true)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public void A_broker_that_has_ended_before_it_created_a_log_has_lost_nothing(bool leaderRuns, bool hasRecord) =>
        Run(async () =>
        {
            await CreateAndWriteAsync(1, records: 0, 2, 1, 3);
            Cluster.Kill(1);
            Cluster.Machines[0].Start();
            if (hasRecord)
            {
                await Cluster.AskAsync(2, Batches.Produce("t", 0, Batches.Of(0, "xx"), acks: 1), 9);
                await Cluster.UntilAsync(() => Cluster.Replica(2, "t")!.Log.FlushedOffset == 1);
            }

            if (!leaderRuns)
                CutPower();
            Disk.DeleteDirectory("/data/t-0");

            await (leaderRuns ? Cluster.StartAsync(1) : RestartAsync(othersAfter: TimeSpan.FromSeconds(2)));

            Assert.Empty(Lines.Of(Incomplete));
            Assert.NotEqual(-1, Cluster.Node(1).Services.Store.Runs.PreviousBrokerEpoch);
        });

    [Theory]
    [InlineData("nothing", true)]
    [InlineData("an empty log", true)]
    [InlineData("records without a topic id", false)]
    [InlineData("the mark of a refill", false)]
    [InlineData("another disk", false)]
    public void Only_a_replica_that_has_left_no_trace_counts_as_missing(string left, bool isMissing) =>
        Run(async () =>
        {
            await CreateAndWriteAsync(1, records: 5, 1, 2);
            await OnBrokerAsync(async node =>
            {
                LogStore store = await OpenEmptyAsync(node, isSameDisk: left != "another disk");
                Uuid topicId = Cluster.Replica(1, "t")!.TopicId;
                if (left != "nothing")
                {
                    PartitionLog log = store.Create(new("t", 0), Uuid.Zero, LogConfig.Default);
                    if (left == "records without a topic id")
                        log.AppendAsLeader(Batches.Of(0, "xx"), new AppendContext((LeaderEpoch)0));
                    if (left == "the mark of a refill")
                        store.Refills.Mark(topicId, log);
                }

                Assert.Equal(isMissing, MissingLog.FindAll(node, store).Any());
            });
        });

    [Theory]
    [InlineData(0, true, false)]
    [InlineData(5, false, false)]
    [InlineData(5, true, true)]
    public void A_created_log_is_compared_with_the_backup_if_its_records_were_committed(int committed, bool hasBackup, bool isMarked) =>
        Run(async () =>
        {
            await CreateAndWriteAsync(1, records: 5, 1, 2);
            await OnBrokerAsync(async node =>
            {
                LogStore store = await OpenEmptyAsync(node, isSameDisk: true);
                MissingLog missing = MissingLog.FindAll(hasBackup ? WithBackup(node) : node, store).Single();
                missing.TryNote(2, new ReplicaRecords(ErrorCode.None, LogStart: 0, committed));

                Assert.NotNull(await missing.CreateIfNeededAsync());

                Assert.Equal(isMarked, store.Returned.Find(missing.TopicId, 0) is not null);
            });
        });

    private static TailServices WithBackup(TailServices node) =>
        node with
        {
            Options = NodeOptions.Parse(
                new Dictionary<string, string>
                {
                    ["node.id"] = "1",
                    ["moldau.backup.enable"] = "true",
                    ["moldau.store.url"] = "file:///backup",
                }
            ),
        };

    // Stands in for the log directory of broker 1 before it registers.
    private Task<LogStore> OpenEmptyAsync(TailServices node, bool isSameDisk)
    {
        Disk.CreateDirectory("/empty");
        if (isSameDisk)
            AtomicFile.Write(Disk, "/empty", "meta.properties", AtomicFile.Read(Disk, "/data", "meta.properties", int.MaxValue)!);
        return LogStore.OpenAsync(new() { Directories = ["/empty"] }, Disk, node.Scheduler, NullLogger.Instance);
    }
}
