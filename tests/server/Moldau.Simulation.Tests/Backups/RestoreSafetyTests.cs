using System.Text;
using Moldau.Broker;
using Moldau.Broker.Backups.Restoring;
using Moldau.Broker.Recovery.Refills;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Restore;
using Moldau.Simulation.Disk;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Nodes;
using Moldau.Tiering.Backups;
using Moldau.Tiering.Objects;
using static Moldau.Simulation.Tests.Backups.BackupChecks;
using static Moldau.Simulation.Tests.Backups.BackupTests;

namespace Moldau.Simulation.Tests.Backups;

/// <summary>Restores beside a cluster that still runs, from a store that fails, and for nodes with files of their own.</summary>
[Trait("category", "full")]
public sealed class RestoreSafetyTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(60)]
    public void A_take_over_is_refused_while_the_cluster_writes_and_does_not_wait_after_its_shutdown(int clockBehindSeconds) =>
        Play(
            async (world, store) =>
            {
                SavedCluster cluster = await SavedLinesAsync(world, store, 5);
                cluster.Nodes[0].Host.MoveClock(TimeSpan.FromSeconds(-clockBehindSeconds));
                await cluster.PauseAsync(2 * SavedCluster.Age);
                BackupException refusal = await Assert.ThrowsAsync<BackupException>(() =>
                    SavedCluster.RestoreAsync(world, store, "early", 1, static options => options with { TakesOver = true })
                );
                Assert.Contains("--force", refusal.Message, StringComparison.Ordinal);
                Assert.Null(store.Memory.Find(OwnObjects.BackupClock));
                await cluster.ProduceAsync("lines", 5, 5);
                await cluster.Nodes[0].StopForGoodAsync();
                HashSet<RestoreStep> steps = [];
                SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 1, options =>
                    options with
                    {
                        TakesOver = true,
                        Progress = each => steps.Add(each.Step),
                    }
                );
                Assert.DoesNotContain(RestoreStep.Watching, steps);
                await AssertWritableAsync(restored, Enumerable.Range(0, 10));
            }
        );

    [Fact]
    public void A_restore_repeats_failed_requests_and_counts_its_bytes() =>
        Play(
            static async (world, store) =>
            {
                await (await SavedLinesAsync(world, store, 65)).LoseAsync();
                (int requests, int retries, RestoreProgress last) = (0, 0, default);
                store.BeforeRequest = _ =>
                    ++requests % 3 == 0 ? throw new ObjectStoreException(ObjectStoreFailure.Unavailable, "cut") : Task.CompletedTask;
                SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 1, options =>
                    options with
                    {
                        Retrying = _ => retries++,
                        Progress = each => last = each,
                    }
                );
                Assert.Equal(Enumerable.Range(0, 65), await NumbersAsync(restored));
                long bytes = restored.Report.Topics.Single().DiskBytes;
                Assert.Equal((requests / 3, new RestoreProgress(RestoreStep.Downloading, bytes, bytes)), (retries, last));
                // A store that has never answered may have a wrong address.
                long beganMs = restored.NowMs;
                store.IsDown = true;
                await Assert.ThrowsAsync<ObjectStoreException>(() => SavedCluster.RestoreAsync(world, store, "wrong", 1));
                Assert.InRange(restored.NowMs - beganMs, 0, 5000);
            }
        );

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_interrupted_restore_resumes_with_the_newest_state(bool losesPower) =>
        Play(
            async (world, store) =>
            {
                SavedCluster cluster = await SavedLinesAsync(world, store, 125);
                SavedSegment[] segments = (await SavedLogAsync(store)).Segments;
                var source = new SimulatedObjectStore(world.Driver.Scheduler, inner: store.Inner);
                SavedCluster restored = await SavedCluster.RestoreAsync(world, source, "new", 2, before: async (_, options) =>
                {
                    foreach (SavedSegment last in segments[1..])
                    {
                        source.BeforeRequest = request =>
                            request.Key == KeyOf(last, SegmentKey.LogSuffix)
                                ? throw new ObjectStoreException(ObjectStoreFailure.Denied, "expired")
                                : Task.CompletedTask;
                        await Assert.ThrowsAsync<ObjectStoreException>(() => SavedCluster.RunAsync(world, options));
                        foreach (NewNode node in options.Nodes.Where(_ => losesPower))
                            ((SimulatedDisk)node.Files).PowerCut();
                    }

                    source.BeforeRequest = null;
                    await cluster.ProduceAsync("lines", 125, 30);
                    await cluster.SavedAsync();
                });
                await AssertWritableAsync(restored, Enumerable.Range(0, 155));
                long downloaded = segments[..^1].Sum(static each => (long)each.Segment.SizeBytes);
                Assert.InRange(restored.Report.ResumedBytes, losesPower ? 0 : downloaded, downloaded);
            }
        );

    [Fact]
    public void A_resumed_restore_keeps_nothing_of_a_topic_that_was_created_again() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedLinesAsync(world, store, 65);
                string last = KeyOf((await SavedLogAsync(store)).Segments[^1], SegmentKey.LogSuffix);
                await HalveAsync(store, last);
                SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 1, before: async (_, options) =>
                {
                    await Assert.ThrowsAsync<BackupException>(() => SavedCluster.RunAsync(world, options));
                    await cluster.Client.Admin.Topics.DeleteAsync(["lines"]);
                    await cluster.CreateAsync("lines", 1);
                    await cluster.ProduceAsync("lines", 100, 65);
                    await cluster.SavedAsync();
                });
                Assert.Equal(Enumerable.Range(100, 65), await NumbersAsync(restored));
                Assert.Equal(0, restored.Report.ResumedBytes);
            }
        );

    [Fact]
    public void A_restored_cluster_with_its_own_store_has_no_complete_backup_until_it_needs_no_origin() =>
        Play(
            static async (world, store) =>
            {
                await (await SavedLinesAsync(world, store, 60, SavedCluster.Tiered)).LoseAsync();
                var own = new MemoryObjectStore(world.Driver.Scheduler.Time);
                string last = KeyOf((await SavedLogAsync(store)).Segments.Last(static each => each.IsTiered), SegmentKey.LogSuffix);
                store.BeforeRequest = request =>
                    request.Key == last ? throw new ObjectStoreException(ObjectStoreFailure.Unavailable, "down") : Task.CompletedTask;
                SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 1, own: own);
                await restored.PauseAsync(2 * SavedCluster.Age);
                Assert.Equal((1, 1), (restored.Backup.UnsavedPartitions, restored.Backup.Report().DependentPartitions));
                store.BeforeRequest = null;
                await restored.SavedAsync();
                await store.Inner.DeleteAsync([.. store.Memory.Keys], default);
                Assert.Equal(Enumerable.Range(0, 60), await NumbersAsync(restored));
                SavedCluster again = await SavedCluster.RestoreAsync(world, own, "again", 1, options =>
                    options with
                    {
                        OpenOrigin = _ => store,
                    }
                );
                Assert.Equal(Enumerable.Range(0, 60), await NumbersAsync(again));
            }
        );

    [Fact]
    public void Nodes_with_files_keep_their_ids_and_roles_in_a_dynamic_quorum_and_need_the_old_security() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(
                    world,
                    store,
                    1,
                    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                    "super.users=User:ANONYMOUS"
                );
                await cluster.CreateAsync("lines", 1);
                await cluster.ProduceAsync("lines", 0, 5);
                await cluster.Nodes[0].StopForGoodAsync();
                // The nodes 0, 10 and 20, of which the last is only a controller.
                static NewNode Describe(NewNode node, int index) =>
                    node with
                    {
                        Id = index * 10,
                        IsBroker = index < 2,
                        Voter = new ListenerOptions(
                            "CONTROLLER",
                            "PLAINTEXT",
                            "",
                            0,
                            $"new{index + 1}",
                            SimulatedCluster.ControllerPort,
                            false,
                            true
                        ),
                    };
                SavedCluster restored = await SavedCluster.RestoreAsync(
                    world,
                    store,
                    "new",
                    3,
                    static options => options with { Cluster = null, Nodes = [.. options.Nodes.Select(Describe)] },
                    before: static (made, _) => MakeDynamic(made.Nodes)
                );
                Assert.Equal(Enumerable.Range(0, 5), await NumbersAsync(restored));
                Assert.Equal(
                    [0, 10, 20],
                    restored
                        .Nodes[0]
                        .Running!.Part<Broker.Node.Parts.QuorumPart>()
                        .Raft.Status.Voters.Nodes.Select(static voter => voter.Id)
                );
                RestoredSettings settings = RestoredSettings.Read(restored.Nodes[0].Host.Disk, SavedCluster.Data)!;
                Assert.Contains(
                    "without an authorizer",
                    settings.FindObjection(NodeOptions.Parse(restored.Nodes[0].Properties)),
                    StringComparison.Ordinal
                );
                Assert.Null(settings.FindObjection(NodeOptions.Parse(cluster.Nodes[0].Properties)));
            }
        );

    [Fact]
    public void A_supplement_reads_the_records_of_its_topic_and_adds_its_own() =>
        Play(
            static async (world, store) =>
            {
                await (await SavedLinesAsync(world, store, 25)).LoseAsync();
                SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 1, static options =>
                    options with
                    {
                        SupplementOf = static (_, _) => new Counter(),
                    }
                );
                Assert.Equal(Enumerable.Range(0, 26), await NumbersAsync(restored));
            }
        );

    [Fact]
    public void A_supplement_also_ends_a_partition_that_is_filled_from_the_backup() =>
        Play(
            static async (world, store) =>
            {
                var volumes = new VolumeScenario(world, store);
                await volumes.StartAsync(1);
                volumes.Replicas[0].SupplementOf = static topic => topic == "lines" ? new Counter() : null;
                await volumes.UnmountAsync();
                Assert.Equal(Enumerable.Range(0, 31), await NumbersAsync(volumes.Cluster));
            }
        );

    [Fact]
    public void A_supplement_learns_how_many_clusters_have_taken_over_since_its_point() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, LongWindow);
                await cluster.CreateAsync("lines", 1);
                List<long> times = [];
                List<int> told = [];
                ILogSupplement? Note(string topic, int laterHistories)
                {
                    told.Add(laterHistories);
                    return null;
                }

                foreach (int history in (int[])[0, 0, 1, 3])
                {
                    times.Add(await cluster.PointAsync());
                    await cluster.LoseAsync();
                    cluster = await SavedCluster.RestoreAsync(
                        world,
                        store,
                        $"new{times.Count}-",
                        1,
                        options => options with { AtMs = times[history], TakesOver = true, SupplementOf = Note },
                        more: LongWindow
                    );
                }

                Assert.Equal([0, 1, 1, 0], told);
            }
        );

    /// <summary>The figures of docs/reference/backups.md.</summary>
    [Fact]
    public void In_a_round_each_idle_broker_writes_once_lists_about_three_times_and_reads_the_rounds_of_the_others() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 3, "moldau.backup.delete.delay.ms=3600000");
                await cluster.CreateAsync("lines", 3);
                await cluster.PauseAsync(2 * SavedCluster.Age);
                StoreRequestKind[] kinds = [StoreRequestKind.Put, StoreRequestKind.List, StoreRequestKind.Get];
                long[] before = Array.ConvertAll(kinds, store.RequestsOf);
                await cluster.PauseAsync(TimeSpan.FromSeconds(10));
                Assert.Equal([1L, 3, 2], kinds.Select((kind, index) => (long)Math.Round((store.RequestsOf(kind) - before[index]) / 30.0)));
            }
        );

    private static Task MakeDynamic(IReadOnlyList<SimulatedNode> nodes)
    {
        foreach ((int index, SimulatedNode node) in nodes.Index())
        {
            node.Properties["node.id"] = $"{index * 10}";
            node.Properties.Remove("controller.quorum.voters");
            node.Properties["controller.quorum.bootstrap.servers"] = $"new1:{SimulatedCluster.ControllerPort}";
        }

        nodes[2].Properties["process.roles"] = "controller";
        nodes[2].Properties["listeners"] = $"CONTROLLER://new3:{SimulatedCluster.ControllerPort}";
        return Task.CompletedTask;
    }

    private sealed class Counter : ILogSupplement
    {
        private int count;

        public void Read(byte[] key, byte[]? value) => count++;

        public IEnumerable<(byte[] Key, byte[]? Value)> Complete() => [([1], Encoding.UTF8.GetBytes($"{count}"))];
    }
}
