using System.Globalization;
using System.Text;
using Moldau.Broker.Backups;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Recovery.Refills;
using Moldau.Client.Admin;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Restore;
using Moldau.Security;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Nodes;
using Moldau.Tiering.Backups;
using static Moldau.Simulation.Tests.Backups.BackupChecks;
using static Moldau.Simulation.Tests.Backups.BackupTests;

namespace Moldau.Simulation.Tests.Backups;

/// <summary>Clusters and topics are restored to the time before a mistake.</summary>
[Trait("category", "full")]
public sealed class RestorePointTests
{
    private static readonly ConfigResource Lines = new(ConfigResourceType.Topic, "lines");

    [Theory]
    [InlineData("trim", true)]
    [InlineData("trim", false)]
    [InlineData("retention", true)]
    [InlineData("delete", true)]
    public void The_records_from_before_a_mistake_return_as_a_cluster_and_as_a_topic(string mistake, bool isTiered) =>
        Play(
            async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, LongWindow, "moldau.backup.deleted.topic.ms=0");
                await cluster.CreateAsync("lines", 1, isTiered ? SavedCluster.Tiered : []);
                await cluster.ProduceAsync("lines", 0, 60);
                await cluster.PauseAsync(SavedCluster.Age);
                long beforeMs = await cluster.PointAsync();
                await cluster.ProduceAsync("lines", 60, 30);
                await (
                    mistake == "delete" ? cluster.Client.Admin.Topics.DeleteAsync(["lines"])
                    : mistake == "trim" ? TrimAsync(cluster)
                    : cluster.Client.Admin.Configs.AlterAsync(Lines, [new ConfigChange("retention.ms", ConfigOperation.Set, "7")])
                );
                await cluster.PauseAsync(TwoSweeps + SavedCluster.Age);

                SavedCluster restored = await RestoreAtAsync(world, store, "new", beforeMs);
                Assert.Equal(Enumerable.Range(0, 60), await NumbersAsync(restored));
                Assert.Equal(ErrorCode.InvalidRequest, (await CopyAsync(cluster, 1)).Error);
                (await CopyAsync(cluster, beforeMs)).ThrowIfFailed();
                Assert.Equal(
                    Enumerable.Range(0, 60).Select(static each => $"{each}"),
                    (await cluster.ReadAsync("before")).Select(static each => each.Value)
                );
                await cluster.PauseAsync(TwoSweeps / 2);
                Assert.DoesNotContain(store.Memory.Keys, static key => key.StartsWith(OwnObjects.BackupCopies, StringComparison.Ordinal));
                Assert.Empty((await AuditAsync(world, store)).Problems);
                await AssertGoesOnAsync(restored, "lines", 60);
                await AssertGoesOnAsync(cluster, "before", 60);
            }
        );

    [Fact]
    public void A_topic_is_restored_from_a_point_whose_records_are_lost_only_with_the_id_of_its_plan() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, LongWindow);
                await cluster.CreateAsync("lines", 1);
                await cluster.ProduceAsync("lines", 0, 5);
                long beforeMs = await cluster.PointAsync();
                await TrimAsync(cluster);
                await store.Inner.DeleteAsync(
                    [.. store.Memory.Keys.Where(static key => key.StartsWith(OwnObjects.BackupBundles, StringComparison.Ordinal))],
                    default
                );

                TopicCreation refused = await CopyAsync(cluster, beforeMs);

                Assert.Contains("lacks the offsets 0 to 4", refused.Message, StringComparison.Ordinal);
                string wanted = new Metadata.TopicAtTime("lines", beforeMs, false).ToString();
                (await cluster.RestoreTopicAsync("before", wanted, refused.Message!.Split("--consent ")[1])).ThrowIfFailed();
                await cluster.ProduceAsync("before", 5, 1);
                (long offset, _, string? value) = Assert.Single(await cluster.ReadAsync("before"));
                Assert.Equal((5L, "5"), (offset, value));
            }
        );

    [Fact]
    public void A_topic_is_not_restored_silently_from_a_point_that_its_leader_has_missed() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 3, LongWindow);
                await cluster.CreateOnAsync("lines", [3]);
                await cluster.ProduceAsync("lines", 0, 5);
                await cluster.PointAsync();
                store.BeforeRequest = FailRoundsOfBroker3;
                await cluster.ProduceAsync("lines", 5, 5);
                await cluster.PauseAsync(2 * SavedCluster.Age);
                long beforeMs = cluster.NowMs;
                // A point that has just begun would still get the records.
                await cluster.PauseAsync(2 * SavedCluster.Age);
                store.BeforeRequest = null;
                await cluster.PointAsync();
                // The settings of today do not count.
                foreach (SimulatedNode node in cluster.Nodes)
                {
                    await node.StopForGoodAsync();
                    node.Properties["moldau.backup.age.ms"] = "300000";
                    await cluster.StartAgainAsync(node);
                }

                Assert.Contains("lines-0 only up to", (await CopyAsync(cluster, beforeMs)).Message, StringComparison.Ordinal);
                (await CopyAsync(cluster, beforeMs, allowsInconsistent: true)).ThrowIfFailed();
                await AssertGoesOnAsync(cluster, "before", 5);
            }
        );

    [Fact]
    public void A_copy_waits_for_its_topic_although_the_clock_of_the_broker_is_ahead_of_the_store() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedLinesAsync(world, store, 5);
                cluster.Nodes[0].Host.MoveClock(TimeSpan.FromHours(1));
                Task SweptAsync()
                {
                    string List() =>
                        store.Memory.Keys.Last(static key => key.StartsWith(OwnObjects.BackupGarbageLists, StringComparison.Ordinal));
                    string before = List();
                    return cluster.UntilAsync(() => List() != before);
                }

                await SweptAsync();
                await cluster.PauseAsync(2 * SavedCluster.Age);
                string key = BackupKeys.Copy(new Uuid(1, 2));
                await store.Inner.PutAsync(key, BackupCodec.Encode(RestorePoint.Of(cluster.Backup.State)), default);
                await SweptAsync();
                Assert.NotNull(store.Memory.Find(key));
                await SweptAsync();
                Assert.Null(store.Memory.Find(key));
            }
        );

    [Theory]
    [InlineData(OwnObjects.BackupBundles, "before-0 lacks the offsets 0 to 4")]
    [InlineData(OwnObjects.BackupCopies, "before-0 is empty, because the object")]
    public void Damage_that_shows_only_in_the_download_of_a_topic_is_reported_and_keeps_no_garbage(string prefix, string gap) =>
        Play(
            async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, "moldau.backup.window.ms=9000");
                await cluster.CreateAsync("lines", 1);
                await cluster.ProduceAsync("lines", 0, 5);
                long beforeMs = await cluster.PointAsync();
                await TrimAsync(cluster);
                store.AfterRequest = request =>
                    request.Kind == StoreRequestKind.Put && request.Key.StartsWith(OwnObjects.BackupCopies, StringComparison.Ordinal)
                        ? HalveAsync(store, store.Memory.Keys.Last(key => key.StartsWith(prefix, StringComparison.Ordinal)))
                        : Task.CompletedTask;

                TopicCreation copy = await CopyAsync(cluster, beforeMs);
                await cluster.PauseAsync(2 * TwoSweeps);

                PartitionRefill refill = Assert.Single(cluster.Nodes[0].Running!.Part<BackupPart>().Refills.Report(copy.Id).Refills);
                Assert.Equal(RefillState.Done, (RefillState)refill.State);
                Assert.StartsWith(gap, refill.Problem, StringComparison.Ordinal);
                Assert.DoesNotContain(store.Memory.Keys, static key => key.StartsWith(OwnObjects.BackupCopies, StringComparison.Ordinal));
                Assert.False(Has(store, "k0"));
            }
        );

    [Fact]
    public void A_point_has_the_records_that_are_deleted_between_its_cut_and_their_upload() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, LongWindow);
                await cluster.CreateAsync("lines", 1);
                await cluster.PointAsync();
                await cluster.ProduceAsync("lines", 0, 1);
                // The point is cut at the full second, and its round waits for a listing before it reads the log.
                store.Latency = TimeSpan.FromMilliseconds(60);
                await cluster.PauseAsync(TimeSpan.FromMilliseconds(1020 - cluster.NowMs % 1000));
                long trimmedMs = cluster.NowMs;
                await TrimAsync(cluster);
                await cluster.PointAsync();
                Assert.Equal([0], await NumbersAsync(await RestoreAtAsync(world, store, "new", trimmedMs)));
            }
        );

    [Fact]
    public void Earlier_permissions_users_and_committed_offsets_return() =>
        Play(
            static async (world, store) =>
            {
                string[] settings =
                [
                    LongWindow,
                    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                    "super.users=User:ANONYMOUS",
                    $"moldau.backup.secret={SavedCluster.Secret}",
                ];
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, settings);
                await cluster.Client.Admin.ScramUsers.SetAsync("carol", "her password");
                await cluster.Client.Admin.Acls.CreateAsync([new AclEntry(ResourceType.Topic, "lines", "User:carol", AclOperation.Read)]);
                await cluster.CreateAsync("lines", 1);
                await cluster.ProduceAsync("lines", 0, 10);
                await cluster.Client.Admin.Groups.AlterOffsetsAsync("group", [new CommittedOffset(new TopicPartition("lines", 0), 5)]);
                long beforeMs = await cluster.PointAsync();
                await cluster.Client.Admin.Groups.AlterOffsetsAsync("group", [new CommittedOffset(new TopicPartition("lines", 0), 10)]);
                await cluster.Client.Admin.Acls.DeleteAsync(new AclFilter());
                await cluster.Client.Admin.ScramUsers.SetAsync("dave", "his password");
                await cluster.PauseAsync(TwoSweeps);
                SavedCluster restored = await SavedCluster.RestoreAsync(
                    world,
                    store,
                    "new",
                    1,
                    options => options with { AtMs = beforeMs, Secret = SavedCluster.Secret },
                    more: settings[1..3]
                );
                Assert.Single(await restored.Client.Admin.Acls.DescribeAsync(new AclFilter()));
                Assert.Equal("carol", (await restored.Client.Admin.ScramUsers.ListAsync()).Single().User);
                Assert.Equal(5, (await restored.Client.Admin.Groups.OffsetsAsync("group"))[0].Offset);
                await AssertGoesOnAsync(restored, "lines", 10);
            }
        );

    [Fact]
    public void Without_the_last_rounds_of_a_node_a_job_resumes_at_its_results_and_the_newer_records_are_reported() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 3, LongWindow);
                await cluster.Client.Admin.Features.UpdateAsync([new FeatureUpdate("transaction.version", 1, FeatureMove.SafeDowngrade)]);
                await cluster.Client.Admin.Topics.CreateAsync([
                    new("lines", -1, -1)
                    {
                        Assignment =
                        [
                            [1],
                        ],
                    },
                    new("results", -1, -1)
                    {
                        Assignment =
                        [
                            [3],
                        ],
                    },
                ]);
                // Far more than an interval.
                cluster.Nodes[1].Host.MoveClock(TimeSpan.FromSeconds(2.5));
                var job = new ExactJob("lines", "results");
                SimulatedProcess worker = world.AddHost("worker").Start();
                _ = worker.Scheduler.Start("job", () => job.RunAsync(worker, ManagedClient.On(worker, cluster.Servers)));
                await cluster.ProduceAsync("lines", 0, 10);
                await cluster.PauseAsync(2 * SavedCluster.Age);
                await cluster.PointAsync();
                store.BeforeRequest = FailRoundsOfBroker3;
                await cluster.ProduceAsync("lines", 10, 10);
                await cluster.PauseAsync(2 * SavedCluster.Age);
                Assert.Contains("broker 3", cluster.Backup.Report().Points!.Obstacle, StringComparison.Ordinal);
                await cluster.LoseAsync();
                worker.Host.Kill();
                store.BeforeRequest = null;

                await Assert.ThrowsAsync<BackupException>(() => SavedCluster.RestoreAsync(world, store, "refused", 1));
                SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 1, acceptsLoss: true);
                await job.CheckAsync(world, restored);
                Assert.Equal(10, (await restored.ReadAsync("results")).Count);
                Assert.Contains("lines-0 (10 to 19)", restored.Report.Warnings.Single(), StringComparison.Ordinal);
                SavedCluster newest = await SavedCluster.RestoreAsync(world, store, "newest", 1, static options =>
                    options with
                    {
                        AllowsInconsistent = true,
                    }
                );
                Assert.Equal((20, false), ((await NumbersAsync(newest)).Count(), newest.Report.IsConsistent));
                await AssertGoesOnAsync(newest, "lines", 20);

                SavedCluster owner = await SavedCluster.RestoreAsync(
                    world,
                    store,
                    "owner",
                    1,
                    static options => options with { TakesOver = true },
                    acceptsLoss: true,
                    more: LongWindow
                );
                await owner.PointAsync();
                string advised = owner.Report.Warnings.Single().Split("--at ")[1].Split(' ')[0];
                long advisedMs = DateTimeOffset.Parse(advised, CultureInfo.InvariantCulture).ToUnixTimeMilliseconds();
                (await CopyAsync(owner, advisedMs, allowsInconsistent: true)).ThrowIfFailed();
                Assert.Equal((10, 20), ((await owner.ReadAsync("lines")).Count, (await owner.ReadAsync("before")).Count));
                await AssertGoesOnAsync(owner, "before", 20);
                await AssertGoesOnAsync(owner, "lines", 10);
            }
        );

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_damaged_point_is_avoided_with_an_earlier_time_or_the_newest_state(bool isEarlier) =>
        Play(
            async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, LongWindow);
                await cluster.CreateAsync("lines", 1);
                await cluster.CreateAsync("results", 1);
                await using (Client.Producing.Producer producer = cluster.NewProducer("job"))
                {
                    Client.Producing.Transaction transaction = await producer.BeginTransactionAsync();
                    await transaction.ProduceAsync(SavedCluster.RecordOf("results", 0, "key", "0"));
                    await transaction.CommitAsync();
                }

                await cluster.ProduceAsync("lines", 0, 10);
                long earlyMs = await cluster.PointAsync();
                await cluster.ProduceAsync("lines", 10, 10);
                await cluster.PointAsync();
                await cluster.LoseAsync();
                PointName last = (await new BackupReader(store.Inner).ListPointsAsync(default)).Last(static each => each.IsConsistent);
                await store.Inner.PutAsync(last.Key, "damaged"u8.ToArray(), default);
                BackupException refusal = await Assert.ThrowsAsync<BackupException>(() =>
                    SavedCluster.RestoreAsync(world, store, "refused", 1)
                );
                Assert.EndsWith("with --at, or restore the newest state with --inconsistent", refusal.Message, StringComparison.Ordinal);

                SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 1, options =>
                    isEarlier ? options with { AtMs = earlyMs } : options with { AllowsInconsistent = true }
                );

                await AssertGoesOnAsync(restored, "lines", isEarlier ? 10 : 20);
            }
        );

    [Fact]
    public void Without_any_round_an_inconsistent_last_point_is_restored_as_two_refusals_advise() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 3, LongWindow);
                await cluster.CreateOnAsync("lines", [1]);
                await cluster.CreateOnAsync("results", [3]);
                await using (Client.Producing.Producer producer = cluster.NewProducer("job"))
                {
                    Client.Producing.Transaction transaction = await producer.BeginTransactionAsync();
                    await transaction.ProduceAsync(SavedCluster.RecordOf("results", 0, "key", "0"));
                    await transaction.CommitAsync();
                }

                await cluster.ProduceAsync("lines", 0, 10);
                await cluster.PointAsync();
                store.BeforeRequest = FailRoundsOfBroker3;
                await cluster.ProduceAsync("lines", 10, 10);
                await cluster.PauseAsync(2 * SavedCluster.Age);
                await cluster.LoseAsync();
                await cluster.PauseAsync(SavedCluster.Age);
                store.BeforeRequest = null;
                await store.Inner.DeleteAsync(await new BackupReader(store.Inner).ListAsync(OwnObjects.BackupRounds, default), default);
                BackupException lost = await Assert.ThrowsAsync<BackupException>(() => SavedCluster.RestoreAsync(world, store, "no", 1));
                string advised = lost.Message.Split("'--at ")[1].Split('\'')[0];
                long advisedMs = DateTimeOffset.Parse(advised, CultureInfo.InvariantCulture).ToUnixTimeMilliseconds();
                BackupException behind = await Assert.ThrowsAsync<BackupException>(() => RestoreAtAsync(world, store, "behind", advisedMs));
                Assert.Contains("needs --inconsistent", behind.Message, StringComparison.Ordinal);

                SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 1, AsAdvised);

                await AssertGoesOnAsync(restored, "lines", 20);

                RestoreOptions AsAdvised(RestoreOptions options) => options with { AtMs = advisedMs, AllowsInconsistent = true };
            }
        );

    [Fact]
    public void After_a_take_over_from_an_earlier_point_both_histories_restore_until_the_old_one_leaves_the_store() =>
        Play(
            static async (world, store) =>
            {
                const string Window = "moldau.backup.window.ms=45000";
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, Window);
                await cluster.CreateAsync("lines", 1, SavedCluster.Tiered);
                await cluster.ProduceAsync("lines", 0, 40);
                await cluster.PauseAsync(SavedCluster.Age);
                long earlyMs = await cluster.PointAsync();
                await cluster.Client.Admin.Topics.AddPartitionsAsync("lines", 2);
                await cluster.ProduceAsync("lines", 500, 5, partition: 1);
                await cluster.ProduceAsync("lines", 100, 60);
                await cluster.PauseAsync(SavedCluster.Age);
                long lateMs = await cluster.PointAsync();
                await cluster.LoseAsync();
                // The window has passed by then.
                await cluster.PauseAsync(TimeSpan.FromMinutes(1));
                SavedCluster second = await SavedCluster.RestoreAsync(
                    world,
                    store,
                    "second",
                    1,
                    options => options with { AtMs = earlyMs, TakesOver = true },
                    more: Window
                );
                await second.Client.Admin.Topics.AddPartitionsAsync("lines", 2);
                await second.ProduceAsync("lines", 200, 60);
                await second.PauseAsync(TwoSweeps);

                SavedCluster newest = await SavedCluster.RestoreAsync(world, store, "newest", 1);
                Assert.Equal([.. Enumerable.Range(0, 40), .. Enumerable.Range(200, 60)], await NumbersAsync(newest));
                Assert.Equal(0, newest.Report.Coverage.UnsavedPartitions);
                Assert.Equal(
                    [.. Enumerable.Range(0, 40), .. Enumerable.Range(100, 60)],
                    await NumbersAsync(await RestoreAtAsync(world, store, "late", lateMs))
                );
                await second.PauseAsync(2 * TwoSweeps);
                Assert.Equal((false, false, true), (Has(store, "k120"), Has(store, "k502"), Has(store, "k220")));
                Assert.Empty((await AuditAsync(world, store)).Problems);
            }
        );

    [Fact]
    public void Points_begin_when_all_brokers_take_part() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 3, "moldau.backup.window.ms=0");
                await cluster.CreateAsync("lines", 1);
                foreach (Nodes.SimulatedNode node in cluster.Nodes)
                {
                    await cluster.UntilAsync(() =>
                        node != cluster.Nodes[2] || cluster.Backups.Any(static each => each.Report().PointsWaitFor is [3])
                    );
                    await cluster.SavedAsync();
                    Assert.Empty(await new BackupReader(store.Inner).ListPointsAsync(default));
                    node.Properties["moldau.backup.window.ms"] = "60000";
                    await node.RestartAsync();
                }

                await cluster.PointAsync();
                Assert.Empty(cluster.Backup.Report().PointsWaitFor);
            }
        );

    [Fact]
    public void Retention_does_not_delete_restored_records_at_once_unless_it_is_kept() =>
        Play(
            static async (world, store) =>
            {
                await (await SavedLinesAsync(world, store, 5, "retention.ms=20000")).LoseAsync();
                await world.Driver.Scheduler.Delay(TimeSpan.FromMinutes(1));
                SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 1),
                    kept =
                        await SavedCluster.RestoreAsync(world, store, "kept", 1, static options => options with { KeepsRetention = true });
                await restored.PauseAsync(2 * SavedCluster.Age);
                Assert.Equal((5, 5L), ((await NumbersAsync(restored)).Count(), await kept.OffsetAsync("lines", 0, OffsetSpec.Earliest)));
                Assert.Contains("--keep-retention", restored.Report.Warnings.Single(), StringComparison.Ordinal);
            }
        );

    [Fact]
    public void The_records_of_a_deleted_topic_leave_a_bundle_that_an_idle_partition_shares() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, "moldau.backup.deleted.topic.ms=2000");
                await cluster.CreateAsync("lines", 1);
                await cluster.CreateAsync("private", 1);
                store.IsDown = true;
                await cluster.ProduceAsync("lines", 0, 2);
                await cluster.ProduceAsync("private", 777, 1);
                store.IsDown = false;
                await cluster.SavedAsync();
                Assert.Single(store.Memory.Keys, static key => key.StartsWith(OwnObjects.BackupBundles, StringComparison.Ordinal));
                await cluster.Client.Admin.Topics.DeleteAsync(["private"]);
                await cluster.PauseAsync(TwoSweeps + 5 * SavedCluster.Age);
                Assert.False(Has(store, "k777"));
                Assert.Equal([0, 1], await NumbersAsync(await SavedCluster.RestoreAsync(world, store, "new", 1)));
            }
        );

    [Fact]
    public void Points_share_their_records_so_that_the_store_has_them_about_once() =>
        Play(
            static async (world, store) =>
            {
                const int Rounds = 300,
                    RoundBytes = 30_000;
                SavedCluster cluster = await SavedCluster.StartAsync(
                    world,
                    store,
                    1,
                    "moldau.backup.window.ms=600000",
                    "moldau.backup.segment.bytes=2000000"
                );
                await cluster.CreateAsync("lines", 1);
                long middleMs = 0;
                await using Client.Producing.Producer producer = cluster.NewProducer();
                for (int round = 0; round < Rounds; round++, await cluster.PauseAsync(SavedCluster.Age / 3))
                {
                    await producer.ProduceAsync(SavedCluster.RecordOf("lines", 0, "k", $"{round}".PadRight(RoundBytes)));
                    middleMs = round == 100 ? await cluster.PointAsync() : middleMs;
                }

                await cluster.PauseAsync(TwoSweeps);
                double stored = store.Memory.Keys.Sum(key => store.Memory.Find(key)!.Length),
                    uploaded = cluster.Nodes[0].Running!.Part<BackupPart>().Services.WrittenBytes;
                TestContext.Current.TestOutputHelper?.WriteLine(
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"stored {stored / Rounds / RoundBytes:0.00}, uploaded {uploaded / Rounds / RoundBytes:0.00}"
                    )
                );
                Assert.InRange(stored / Rounds / RoundBytes, 1, 1.2);
                Assert.InRange(uploaded / Rounds / RoundBytes, 1, 3);
                SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 1, options =>
                    options with
                    {
                        AtMs = middleMs,
                        DownloadBytes = 0,
                    }
                );
                // Older points are thinned to one in 6.25 s.
                int[] numbers = [.. await NumbersAsync(restored)];
                Assert.Equal(Enumerable.Range(0, Math.Clamp(numbers.Length, 93, 101)), numbers);
            }
        );

    private static bool Has(SimulatedObjectStore store, string text) =>
        store.Memory.Keys.Any(key => store.Memory.Find(key).AsSpan().IndexOf(Encoding.ASCII.GetBytes(text)) >= 0);

    private static Task FailRoundsOfBroker3(StoreRequest request) =>
        request.Kind == StoreRequestKind.Put && request.Key.Contains("-3-", StringComparison.Ordinal)
            ? throw new ObjectStoreException(ObjectStoreFailure.Unavailable, "down")
            : Task.CompletedTask;

    private static Task TrimAsync(SavedCluster cluster) =>
        cluster.Client.Admin.Partitions.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new("lines", 0)] = -1 });

    private static Task<SavedCluster> RestoreAtAsync(SimulatedWorld world, SimulatedObjectStore store, string name, long timeMs) =>
        SavedCluster.RestoreAsync(world, store, name, 1, options => options with { AtMs = timeMs });

    private static async Task AssertGoesOnAsync(SavedCluster cluster, string topic, int records)
    {
        await cluster.ProduceAsync(topic, records, 5);
        Assert.Equal(
            Enumerable.Range(0, records + 5).Select(static each => $"{each}"),
            (await cluster.ReadAsync(topic)).Select(static each => each.Value)
        );
    }

    private static Task<TopicCreation> CopyAsync(SavedCluster cluster, long timeMs, bool allowsInconsistent = false) =>
        cluster.RestoreTopicAsync("before", new Metadata.TopicAtTime("lines", timeMs, allowsInconsistent).ToString());
}
