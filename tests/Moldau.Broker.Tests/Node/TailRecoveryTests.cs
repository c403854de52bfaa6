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
using Moldau.Simulation;
using Moldau.Storage;
using Moldau.Storage.Files;

namespace Moldau.Broker.Tests.Node;

/// <summary>
/// Takes acknowledged records from broker 1 after a crash. The controller runs apart, so that it can be the first broker to return, and no
/// checkpoint shows the loss.
/// </summary>
public sealed class TailRecoveryTests
{
    private const int Compared = 800,
        Awaited = 801,
        NotCompared = 802,
        Incomplete = 803,
        Waiting = 804,
        Starting = 807;
    private const int Controller = 4;
    private const string Journal = "/data/moldau.journal-0";

    private static readonly int BatchBytes = Batches.Of(0, "00").Length;

    private readonly LoggedLines lines = new();
    private ClusterWorld cluster = null!;
    private int partitions,
        written;

    private IFileSystem Disk => cluster.Machines[0].Disk;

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
            Assert.All(Enumerable.Range(0, partitions), partition => Assert.NotEqual(1, Registration(partition).Leader));
            Assert.Contains(lines.Of(902), static line => line.StartsWith($"{Journal} is corrupt", StringComparison.Ordinal));
            Assert.Equal(DamageStates.Repaired, StateOfJournal());
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_last_broker_in_sync_waits_for_the_others_if_it_has_lost_its_journal(bool isRestarted) =>
        Run(async () =>
        {
            Task started = await LoseJournalOfLastInSyncAsync();
            Assert.Contains("t-0", lines.Of(Waiting).First(), StringComparison.Ordinal);
            Assert.Contains("back: 2, 3.", lines.Of(Waiting).First(), StringComparison.Ordinal);
            if (isRestarted)
            {
                cluster.Kill(1);
                started = cluster.StartAsync(1);
                await PassAsync(2 * TailLimits.LongWait);
            }

            Assert.False(started.IsCompleted);
            await cluster.StartAllAsync(2, 3);
            await started;
            await AssertNothingLostAsync(1, 2, 3);
        });

    [Fact]
    public void The_last_broker_in_sync_does_not_wait_if_unclean_elections_are_allowed() =>
        Run(async () =>
        {
            await LoseJournalOfLastInSyncAsync();
            cluster.Kill(1);

            await cluster.StartWithAsync(1, ("unclean.leader.election.enable", "true"));

            await cluster.UntilAsync(() => Registration(0).Leader == 1);
            Assert.InRange(cluster.Replica(1, "t")!.Log.LogEndOffset.Value, 0, 10);
            Assert.False(Disk.FileExists("/data/moldau.lost-journal"));
        });

    [Theory]
    [InlineData(false, DamageStates.Repaired)]
    [InlineData(true, DamageStates.Damaged)]
    public void A_missing_journal_stays_damaged_until_all_replicas_are_in_sync_with_another(bool hasSingleReplica, string state) =>
        Run(async () =>
        {
            await cluster.CreateTopicAsync("other", [hasSingleReplica ? [1] : [2, 1]]);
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
                Assert.Contains(copied, Assert.Single(lines.Of(Compared)), StringComparison.Ordinal);
                Assert.Contains("broker 2", Assert.Single(lines.Of(Awaited)), StringComparison.Ordinal);
                Assert.Equal(3 - returning, lines.Of(NotCompared).Count());
                Assert.Empty(lines.Of(Incomplete));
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

                Assert.Contains("1 of them", Assert.Single(lines.Of(Compared)), StringComparison.Ordinal);
                await AssertNothingLostAsync(1, 2, 3);
            },
            ("moldau.journal.bytes", "0")
        );

    [Fact]
    public void A_log_that_has_lost_its_records_and_its_epochs_is_completed_before_the_broker_registers() =>
        Run(
            async () =>
            {
                await CreateAndWriteAsync(1, records: 2, 1, 2, 3);
                await PassAsync(TimeSpan.FromSeconds(10));
                await WriteAsync(records: 3);
                CutPower();
                Shorten(records: 0);
                Disk.DeleteFile("/data/t-0/leader-epoch-checkpoint");

                await RestartAsync(othersAfter: TimeSpan.FromSeconds(2));

                await AssertNothingLostAsync(1, 2, 3);
                Assert.Contains(
                    $"1 of them lacked records at their ends, and {3 * BatchBytes}",
                    lines.Of(Compared).First(),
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
                cluster.Machines[1].Disk.Damage.FlipBit(SegmentOf(0), (11 * BatchBytes) - 2, 0);
                cluster.Machines[1].Disk.Damage.Evict(SegmentOf(0));

                await RestartAsync(othersAfter: TimeSpan.FromSeconds(1));

                await AssertNothingLostAsync(1, 2);
                Assert.Empty(lines.Of(Incomplete));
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
                await cluster.CreateTopicAsync(
                    "t",
                    [
                        [1, 2, 3],
                    ],
                    ("cleanup.policy", "compact")
                );
                long now = cluster.World.Driver.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();
                using var batch = new RecordBatchBuilder(new RecordBatchOptions());
                batch.Append(now, "key"u8.ToArray(), "value"u8.ToArray());
                byte[] bytes = batch.BuildArray();
                for (int offset = 0; offset < 6; offset++)
                    await cluster.AskAsync(1, Batches.Produce("t", 0, [.. bytes]), 9);
                await PassAsync(TimeSpan.FromSeconds(1));
                // Only the followers compact.
                PartitionLog[] others = [cluster.Replica(2, "t", 0)!.Log, cluster.Replica(3, "t", 0)!.Log];
                Array.ForEach(others, static log => log.Roll());
                await cluster.UntilAsync(() => others.All(log => log.SizeInBytes == bytes.Length));
                CutPower();
                Change(SegmentOf(0), file => file.SetLength(kept * bytes.Length));

                await RestartAsync(othersAfter: TimeSpan.FromSeconds(2));

                Assert.Empty(lines.Of(Incomplete));
                await cluster.UntilAsync(() => Registration(0).Isr.Length == 3);
                Assert.All(Enumerable.Range(1, 3), broker => Assert.Equal(6, cluster.Replica(broker, "t", 0)!.LogEndOffset));
                Assert.Empty(cluster.Replica(1, "t", 0)!.Log.Damage);
            },
            ("moldau.journal.bytes", "0"),
            ("log.cleaner.backoff.ms", "1000"),
            ("log.initial.task.delay.ms", "0")
        );

    [Fact]
    public void A_broker_that_cannot_copy_what_it_lacks_registers_as_one_that_may_have_lost_records() =>
        Run(
            async () =>
            {
                await CreateAndWriteAsync(1, records: 5, 1, 2, 3);
                var delete = new DeleteRecordsRequest
                {
                    TimeoutMs = 5000,
                    Topics = [new() { Name = "t", Partitions = [new() { Offset = 3 }] }],
                };
                Assert.Equal(3, (await cluster.AskAsync(1, delete, 2)).Topics[0].Partitions[0].LowWatermark);
                await PassAsync(TimeSpan.FromSeconds(1));
                CutPower();
                Shorten(records: 1);
                Disk.DeleteFile("/data/log-start-offset-checkpoint");
                Disk.DeleteFile(
                    "/data/t-0/"
                        + Disk.ListFiles("/data/t-0").Single(static name => name.StartsWith("moldau.manifest.", StringComparison.Ordinal))
                );

                await RestartAsync(othersAfter: TimeSpan.FromSeconds(2));

                await AssertNothingLostAsync(1, 2, 3);
                Assert.Contains("t-0", Assert.Single(lines.Of(Incomplete)), StringComparison.Ordinal);
                Assert.Equal(-1, cluster.Node(1).Services.Store.PreviousBrokerEpoch);
            },
            ("moldau.journal.bytes", "0")
        );

    [Theory]
    [InlineData(new[] { 1 }, 0)]
    [InlineData(new[] { 1, 2, 3 }, 1)]
    [InlineData(new[] { 2, 1, 3 }, 1)]
    public void A_single_crashed_broker_waits_for_nobody(int[] replicas, int comparisons) =>
        Run(async () =>
        {
            await CreateAndWriteAsync(2, records: 2, replicas);
            // A running leader speaks for all replicas.
            if (replicas[0] == 2)
                cluster.Kill(3);
            cluster.Kill(1);
            await cluster.StartAsync(1);
            Assert.Equal(comparisons, lines.Of(Compared).Count());
            Assert.Empty(lines.Of(Awaited).Concat(lines.Of(NotCompared)));
        });

    [Fact]
    public void Clients_are_not_answered_while_a_broker_waits_and_it_starts_alone_in_the_end() =>
        Run(async () =>
        {
            await CreateAndWriteAsync(1, records: 2, 1, 2, 3);
            CutPower();
            Task started = cluster.StartAllAsync(1, Controller);
            await cluster.UntilAsync(() => lines.Of(Awaited).Any());
            RawClient client = await cluster.ConnectAsync(1);
            int asked = await client.SendAsync(new ApiVersionsRequest(), 0);

            Assert.True(await client.IsSilentForAsync(TimeSpan.FromSeconds(3)));
            await started;

            Assert.Equal(0, (await client.AnswerAsync<ApiVersionsResponse>(ApiKey.ApiVersions, 0, asked)).ErrorCode);
            Assert.Single(lines.Of(NotCompared));
            await cluster.UntilAsync(() => Registration(0).Leader == 1);
        });

    /// <summary>Broker 2 fetches the metadata log, and answers broker 1 only after twice the session.</summary>
    [Fact]
    public void A_broker_that_is_starting_is_awaited_for_longer_than_a_session() =>
        Run(
            async () =>
            {
                Task started = await StartApartAsync(records: 2);

                cluster.World.Network.Heal();
                await started;

                Assert.Contains("brokers 2: they are starting", Assert.Single(lines.Of(Starting)), StringComparison.Ordinal);
                Assert.Contains("1 of them", Assert.Single(lines.Of(Compared)), StringComparison.Ordinal);
                await AssertNothingLostAsync(1, 2);
            },
            ("moldau.journal.bytes", "0"),
            ("broker.session.timeout.ms", "4000")
        );

    /// <summary>The controller does not let broker 3 register before the others.</summary>
    [Fact]
    public void A_broker_with_an_empty_disk_tells_that_it_has_nothing_while_its_registration_waits() =>
        Run(async () =>
        {
            await CreateAndWriteAsync(1, records: 3, 1, 2, 3);
            CutPower();
            cluster.Machines[2].Start();
            cluster.Machines[2].Disk.DeleteDirectory("/data");
            await cluster.FormatAsync(3, release: null);

            await cluster.StartAllAsync(1, 2, 3, Controller);

            Assert.Empty(lines.Of(Starting).Concat(lines.Of(NotCompared)));
            await AssertNothingLostAsync(1, 2, 3);
        });

    [Fact]
    public void A_broker_that_has_awaited_another_in_vain_is_still_in_sync() =>
        Run(
            async () =>
            {
                _ = await StartApartAsync(records: 3);

                cluster.Kill(2);

                await cluster.UntilAsync(() => lines.Of(NotCompared).Any() && Registration(0) is { Leader: 1, Isr: [1] });
                await cluster.UntilAsync(() => cluster.Node(1).Context.Metadata.Image.Cluster.IsActive(1));
                await AssertNothingLostAsync(1);
            },
            ("moldau.journal.bytes", "0"),
            ("broker.session.timeout.ms", "4000")
        );

    [Fact]
    public void A_broker_that_is_killed_while_it_waits_compares_its_logs_at_the_next_start() =>
        Run(
            async () =>
            {
                await CreateAndWriteAsync(1, records: 3, 1, 2, 3);
                CutPower();
                Shorten(records: 2);
                _ = cluster.StartAsync(1);
                await cluster.StartAsync(Controller);
                await cluster.UntilAsync(() => lines.Of(Awaited).Any());
                cluster.Kill(1);

                await cluster.StartAllAsync(1, 2, 3);

                Assert.Contains("1 of them", Assert.Single(lines.Of(Compared)), StringComparison.Ordinal);
                await AssertNothingLostAsync(1, 2, 3);
            },
            ("moldau.journal.bytes", "0")
        );

    /// <summary>Broker 2 ends with a record of its own leadership that the next leader has replaced, and it answers first.</summary>
    [Fact]
    public void The_tail_of_a_replica_that_is_out_of_sync_is_not_taken_instead_of_the_committed_one() =>
        Run(
            async () =>
            {
                await CreateAndWriteAsync(1, records: 2, 2, 1, 3);
                foreach (SimulatedHost other in cluster.Machines.Where((_, index) => index != 1))
                    cluster.World.Network.Block(cluster.Machines[1], other);
                await cluster.AskAsync(2, Batches.Produce("t", 0, Batches.Of(0, "xx"), acks: 1), 9);
                await cluster.UntilAsync(() => cluster.Replica(2, "t")!.Log.FlushedOffset == 3);
                cluster.Kill(2);
                await cluster.UntilAsync(() => Registration(0).Leader == 1);
                await WriteAsync(1);
                cluster.World.Network.Heal();
                CutPower();
                Shorten(records: 2);

                Task started = cluster.StartAllAsync(1, 2, Controller);
                await cluster.UntilAsync(() => lines.Of(Awaited).Any());
                await PassAsync(TimeSpan.FromSeconds(1));
                await cluster.StartAsync(3);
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
                partitions = 1;
                await cluster.CreateTopicAsync(
                    "t",
                    [
                        [3, 1, 2],
                        [1, 2, 3],
                    ]
                );
                await WriteAsync(3);
                CutPower();
                Shorten(records: 2);
                cluster.Machines[1].Start();
                cluster.Machines[1].Disk.DeleteDirectory("/data/t-1");
                cluster.Machines[1].Disk.Open("/broken", FileOpen.CreateEmpty).Dispose();

                await Task.WhenAll(cluster.StartAllAsync(1, Controller), cluster.StartWithAsync(2, ("log.dirs", "/data,/broken")));

                Assert.Contains(lines.Of(NotCompared), static line =>
                    line.Contains("KAFKA_STORAGE_ERROR for t-1", StringComparison.Ordinal)
                );
                Assert.Contains("1 of them", Assert.Single(lines.Of(Compared)), StringComparison.Ordinal);
            },
            ("moldau.journal.bytes", "0")
        );

    [Fact]
    public void A_broker_that_hangs_after_its_probe_does_not_keep_another_of_its_rank_from_being_asked() =>
        Run(async () =>
        {
            await CreateAndWriteAsync(1, records: 3, 1, 2, 3);
            await OnBrokerAsync(async node =>
            {
                // An empty log stands in for that of broker 1 before it registers.
                LogStore store = await LogStore.OpenAsync(new() { Directories = ["/empty"] }, Disk, node.Scheduler, NullLogger.Instance);
                PartitionLog log = store.Create(new("t", 0), cluster.Replica(1, "t")!.TopicId, LogConfig.Default);
                TailSource[] sources = [new(2, () => ReaderOf(2), node.Scheduler), new(3, () => ReaderOf(3), node.Scheduler)];
                await Task.WhenAll(sources.Select(source => ReachAsync(source, node)));
                cluster.Machines[1].Pause();

                var comparison = new TailComparison(node, sources, new TailLimits(node, isDamaged: false));
                Assert.Empty(await comparison.RunAsync([new LogTail(log, Registration(0), [2, 3])], CancellationToken.None));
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
            var tail = new LogTail(cluster.Replica(1, "t")!.Log, Registration(0), [2]);

            TailVerdict verdict = tail.Judge(2, new ReplicaRecords(error, LogStart: 5, HighWatermark: 9), hadRoom: true);

            Assert.Equal((TailVerdict.Lacking, counts), (verdict, tail.LacksCommitted));
        });

    [Fact]
    public void A_probe_that_fails_after_another_was_answered_does_not_count_against_the_broker() =>
        Run(() =>
            OnBrokerAsync(async node =>
            {
                // Broker 3 stands in for a connection attempt that hangs.
                cluster.Machines[2].Pause();
                int connections = 0;
                var source = new TailSource(2, () => ReaderOf(connections++ == 0 ? 3 : 2), node.Scheduler);
                await ReachAsync(source, node);
                Assert.Equal(2, connections);

                cluster.Kill(3);
                await node.Scheduler.Delay(TimeSpan.FromSeconds(5));

                Assert.Null(source.Problem);
            })
        );

    private static async Task ReachAsync(TailSource source, TailServices node)
    {
        for (; !source.HasAnswered; await node.Scheduler.Delay(TimeSpan.FromMilliseconds(100)))
            source.Probe(static () => { });
    }

    private static string SegmentOf(int partition) => $"/data/t-{partition}/00000000000000000000.log";

    private void Run(Func<Task> scenario, params (string Key, string Value)[] settings) =>
        ClusterWorld.Run(
            1,
            3,
            1,
            async world =>
            {
                cluster = world;
                cluster.Calm();
                cluster.Logs = id => id == 1 ? lines : new LoggedLines();
                for (int id = 1; id <= Controller; id++)
                    await cluster.FormatAsync(id, release: null);
                await cluster.StartAllAsync(1, 2, 3, Controller);
                await scenario();
            },
            [
                // Brokers without a majority then wait for 5 s.
                ("broker.session.timeout.ms", "30000"),
                ("log.initial.task.delay.ms", "3600000"),
                ("replica.high.watermark.checkpoint.interval.ms", "3600000"),
                .. settings,
            ]
        );

    private Task OnBrokerAsync(Func<TailServices, Task> work)
    {
        var node = cluster.Node(1).Context;
        return node.Scheduler.Start("test", () =>
            work(
                new(
                    node.Options,
                    node.DynamicConfig,
                    node.Metadata,
                    node.Controllers.Active,
                    new Storage.Directories.MarkedReplicas("unused."),
                    node.Scheduler,
                    node.Logger
                )
            )
        );
    }

    private ReplicaReader ReaderOf(int broker) => new(cluster.Node(1).Part<ReplicationPart>().ConnectTo((BrokerId)broker));

    private async Task CreateAndWriteAsync(int count, int records, params int[] replicas)
    {
        partitions = count;
        await cluster.CreateTopicAsync("t", [.. Enumerable.Repeat(replicas, count)]);
        await WriteAsync(records);
    }

    private async Task WriteAsync(int records)
    {
        RawClient producer = await cluster.ConnectAsync(Registration(0).Leader);
        long now = cluster.World.Driver.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();
        for (int end = written + records; written < end; written++)
        {
            var request = new ProduceRequest { Acks = -1, TimeoutMs = 30_000 };
            for (int partition = 0; partition < partitions; partition++)
                Batches.Add(request, "t", partition, Batches.Of(now, $"{written:D2}"));
            ProduceResponse response = await producer.AskAsync(request, 9);
            Assert.All(response.Responses.SelectMany(static topic => topic.PartitionResponses), static each =>
                Assert.Equal(0, each.ErrorCode)
            );
        }
    }

    private void CutPower()
    {
        foreach (SimulatedHost machine in cluster.Machines)
            machine.PowerCut();
        // Without a node, so that the test can change the disk.
        cluster.Machines[0].Start();
    }

    private void Shorten(int records)
    {
        for (int partition = 0; partition < partitions; partition++)
            Change(SegmentOf(partition), file => file.SetLength(Math.Min(file.Length, records * BatchBytes)));
    }

    private void Change(string path, Action<IFile> change)
    {
        using IFile file = Disk.Open(path, FileOpen.ReadWrite);
        change(file);
        file.Flush();
    }

    private async Task RestartAsync(TimeSpan othersAfter, int[]? others = null)
    {
        Task first = cluster.StartAsync(1);
        await cluster.StartAsync(Controller);
        await PassAsync(othersAfter);
        await cluster.StartAllAsync(others ?? [2, 3]);
        await first;
    }

    // Leaves broker 1 some of three records. Returns the start of brokers 1 and 2, which have not reached each other for 8 s.
    private async Task<Task> StartApartAsync(int records)
    {
        await CreateAndWriteAsync(1, records: 3, 1, 2);
        CutPower();
        Shorten(records);
        cluster.World.Network.Reject(cluster.Machines[0], cluster.Machines[1]);
        cluster.World.Network.Reject(cluster.Machines[1], cluster.Machines[0]);
        Task started = cluster.StartAllAsync(1, 2, Controller);
        await PassAsync(TimeSpan.FromSeconds(8));
        return started;
    }

    // Returns the start of broker 1.
    private async Task<Task> LoseJournalOfLastInSyncAsync()
    {
        await CreateAndWriteAsync(16, records: 20, 1, 2, 3);
        cluster.Kill(2);
        cluster.Kill(3);
        await cluster.UntilAsync(() => Registration(0).Isr is [1]);
        CutPower();
        Shorten(records: 10);
        Array.ForEach([Journal, "/data/moldau.journal-1"], Disk.DeleteFile);
        Task started = cluster.StartAsync(1);
        await cluster.StartAsync(Controller);
        await PassAsync(2 * TailLimits.LongWait);
        return started;
    }

    private string StateOfJournal() =>
        cluster.Node(1).Part<IntegrityPart>().History.Entries.Single(static each => each.Path == Journal).State;

    private Task PassAsync(TimeSpan time) => cluster.World.Driver.Scheduler.Delay(time);

    private PartitionRegistration Registration(int partition) =>
        cluster.Node(1).Context.Metadata.Image.Topics.Find("t")!.Partition(partition)!;

    // A record that all of them acknowledge shows that they follow the leaders.
    private async Task AssertNothingLostAsync(params int[] brokers)
    {
        await cluster.UntilAsync(() =>
            Enumerable.Range(0, partitions).Select(Registration).All(each => each.HasLeader && each.Isr.Order().SequenceEqual(brokers))
        );
        for (int partition = 0; partition < partitions; partition++)
        {
            ProduceRequest last = Batches.Produce("t", partition, Batches.Of(0, $"{written:D2}"));
            Assert.Equal(
                written,
                (await cluster.AskAsync(Registration(partition).Leader, last, 9)).Responses[0].PartitionResponses[0].BaseOffset
            );
            foreach (PartitionLog log in brokers.Select(broker => cluster.Replica(broker, "t", partition)!.Log))
            {
                // The repair of damaged ranges has tests of its own.
                if (log.Damage.Count > 0)
                    continue;
                int start = (int)log.LogStartOffset.Value;
                Assert.Equal(Enumerable.Range(start, written + 1 - start).Select(static offset => $"{offset:D2}"), ValuesOf(log));
            }
        }
    }

    private static List<string> ValuesOf(PartitionLog log)
    {
        List<string> values = [];
        while (log.LogStartOffset.Value + values.Count is var next && next < log.LogEndOffset)
        {
            LogReadResult read = log.Read((Offset)next, int.MaxValue, log.LogEndOffset, atLeastOneBatch: true);
            Assert.Equal(ErrorCode.None, read.Error);
            values.AddRange(Batches.Values(read.Records));
            read.Records.Region?.File.Release();
        }

        return values;
    }
}
