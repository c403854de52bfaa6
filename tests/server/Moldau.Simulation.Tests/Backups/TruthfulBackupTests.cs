using Moldau.Broker.Backups;
using Moldau.Broker.Backups.Restoring;
using Moldau.Broker.Tiering;
using Moldau.Client.Producing;
using Moldau.Insight;
using Moldau.Metadata;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Restore;
using Moldau.Tiering.Backups;
using Moldau.Tiering.Objects;
using static Moldau.Simulation.Tests.Backups.BackupChecks;
using static Moldau.Simulation.Tests.Backups.BackupTests;

namespace Moldau.Simulation.Tests.Backups;

/// <summary>Wrong clocks, mistyped windows, archived objects, brokers with two stores, and mistaken take-overs.</summary>
[Trait("category", "full")]
public sealed class TruthfulBackupTests
{
    private const string Window = "moldau.backup.window.ms";

    [Fact]
    public void After_a_clock_was_ahead_the_backup_still_ages_during_an_outage() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedLinesAsync(world, store, 5);
                await LeapAsync(cluster);

                Assert.False(cluster.Backup.Report().IsBehind);
                store.IsDown = true;
                await cluster.PauseAsync(TimeSpan.FromSeconds(10));
                Assert.InRange(cluster.Backup.AgeMs, 10_000, 13_000);
                Assert.True(cluster.Backup.Report().IsBehind);
                store.IsDown = false;
                await cluster.PauseAsync(2 * SavedCluster.Age);
                Assert.False(cluster.Backup.Report().IsBehind);
            }
        );

    /// <summary>The restore is made while the wrong time is still in the future, or when it has passed.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void After_a_clock_was_ahead_a_restore_claims_no_time_that_the_backup_has_not_reached(int hoursLater) =>
        Play(
            async (world, store) =>
            {
                SavedCluster cluster = await SavedLinesAsync(world, store, 5);
                await LeapAsync(cluster);
                store.IsDown = true;
                await cluster.ProduceAsync("lines", 5, 45);
                await cluster.LoseAsync();
                store.IsDown = false;
                world.Driver.Host.MoveClock(TimeSpan.FromHours(hoursLater));

                RestorePlan plan = await PlanAsync(world, store);
                RestoreReport report = (await SavedCluster.RestoreAsync(world, store, "new", 1)).Report;

                Assert.Equal((0, false, 0), (plan.CompleteAtMs, report.HasTimes, Assert.Single(report.Topics).SavedAtMs));
                Assert.Contains((await AuditAsync(world, store)).TimeDoubt, plan.Notes);
            }
        );

    [Theory]
    [InlineData(0, false)]
    [InlineData(3, false)]
    [InlineData(3, true)]
    public void After_a_clock_was_ahead_a_restore_takes_the_last_point_and_not_the_one_with_the_latest_time(
        int hoursLater,
        bool isAtTime
    ) =>
        Play(
            async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, LongWindow);
                await cluster.CreateAsync("lines", 1);
                await using (Producer producer = cluster.NewProducer("job"))
                {
                    Transaction transaction = await producer.BeginTransactionAsync();
                    await transaction.ProduceAsync(SavedCluster.RecordOf("lines", 0, "0", "0"));
                    await transaction.CommitAsync();
                }

                await LeapAsync(cluster);
                await cluster.ProduceAsync("lines", 1, 9);
                await cluster.PauseAsync(2 * SavedCluster.Age);
                await cluster.LoseAsync();
                world.Driver.Host.MoveClock(TimeSpan.FromHours(hoursLater));
                long? atMs = isAtTime ? cluster.NowMs : null;

                SavedCluster restored = await SavedCluster.RestoreAsync(
                    world,
                    store,
                    "new",
                    1,
                    each => each with { AtMs = atMs },
                    acceptsLoss: isAtTime
                );

                Assert.Equal(Enumerable.Range(0, 10), await NumbersAsync(restored));
            }
        );

    /// <summary>The leader replaces what the newest state needs, but nobody has the records of the restore point any more.</summary>
    [Theory]
    [InlineData(SegmentKey.LogSuffix)]
    [InlineData("catalog")]
    [InlineData(OwnObjects.BackupPoints)]
    public void An_archived_object_of_a_restore_point_is_reported_before_the_next_sweep_and_after_a_restart(string kind) =>
        Play(
            async (world, store) =>
            {
                var archive = new ArchivingStore(store.Inner);
                string[] settings = [LongWindow, "moldau.backup.delete.delay.ms=21600000", "moldau.backup.verify.interval.ms=5000"];
                SavedCluster cluster = await SavedCluster.StartAsync(
                    world,
                    new SimulatedObjectStore(world.Driver.Scheduler, inner: archive),
                    1,
                    settings
                );
                await cluster.CreateAsync("lines", 1);
                await cluster.ProduceAsync("lines", 0, 45);
                await cluster.PointAsync();
                string[] old = [.. store.Memory.Keys.Where(key => key.Contains(kind, StringComparison.Ordinal))];
                await cluster.Client.Admin.Partitions.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new("lines", 0)] = 45 });
                await cluster.PointAsync();
                Assert.Equal(0, cluster.Backup.Report().DamagedPoints);

                archive.Archived.UnionWith(old);

                await cluster.PauseAsync(4 * SavedCluster.Age);
                Assert.NotEqual(0, cluster.Backup.Report().DamagedPoints);
                await cluster.Nodes[0].RestartAsync();
                await cluster.Nodes[0].ServingAsync();
                await cluster.PauseAsync(SavedCluster.Age);
                Assert.NotEqual(0, cluster.Backup.Report().DamagedPoints);
                archive.Archived.Clear();
                await cluster.PauseAsync(4 * SavedCluster.Age);
                Assert.Equal(0, cluster.Backup.Report().DamagedPoints);
            }
        );

    [Theory]
    [InlineData("7", true, true)]
    [InlineData("7", false, true)]
    [InlineData("0", false, true)]
    [InlineData("7", false, false)]
    public void A_shorter_window_takes_effect_after_the_delete_delay(string window, bool isSetBack, bool isRecorded) =>
        Play(
            async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, LongWindow, "moldau.backup.delete.delay.ms=30000");
                await cluster.CreateAsync("lines", 1);
                await cluster.ProduceAsync("lines", 0, 5);
                long beforeMs = await cluster.PointAsync();
                await cluster.ProduceAsync("lines", 5, 5);
                await cluster.PointAsync();
                await cluster.Nodes[0].StopForGoodAsync();
                // As after an earlier release.
                if (!isRecorded)
                    await store.Inner.DeleteAsync(await new BackupReader(store.Inner).ListAsync(OwnObjects.BackupWindow, default), default);
                cluster.Nodes[0].Properties[Window] = window;
                await cluster.StartAgainAsync(cluster.Nodes[0]);
                async Task<bool> HasPointAsync() =>
                    (await new BackupReader(store.Inner).ListPointsAsync(default)).Exists(each => each.TimeMs <= beforeMs);

                await cluster.PauseAsync(TimeSpan.FromSeconds(15));
                Assert.True(await HasPointAsync());
                Assert.Equal(isRecorded ? 3_600_000 : null, cluster.Backup.Report().ShorterWindow?.BeforeMs);
                cluster.Nodes[0].Properties[Window] = isSetBack ? "3600000" : window;
                await cluster.Nodes[0].RestartAsync();
                await cluster.PauseAsync(TimeSpan.FromSeconds(22));

                Assert.Equal(isSetBack, await HasPointAsync());
                Assert.Null(cluster.Backup.Report().ShorterWindow);
                if (isSetBack)
                {
                    SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 1, Before);
                    await AssertWritableAsync(restored, Enumerable.Range(0, 5));
                }

                RestoreOptions Before(RestoreOptions options) => options with { AtMs = beforeMs };
            }
        );

    [Fact]
    public void Archived_objects_fail_the_verification_and_the_restore_and_their_leader_saves_them_again() =>
        Play(
            static async (world, store) =>
            {
                var archive = new ArchivingStore(store.Inner);
                SavedCluster cluster = await SavedLinesAsync(world, new SimulatedObjectStore(world.Driver.Scheduler, inner: archive), 45);
                await cluster.Nodes[0].StopForGoodAsync();
                archive.Archived.UnionWith(
                    store.Memory.Keys.Where(static key =>
                        key.EndsWith(SegmentKey.LogSuffix, StringComparison.Ordinal)
                        || key.StartsWith(OwnObjects.BackupBundles, StringComparison.Ordinal)
                    )
                );
                Task<AuditReport> VerifyAsync() =>
                    new BackupAudit(archive, static url => throw new BrokenPromiseException(url), world.Driver.Scheduler)
                    {
                        ReadsRecords = false,
                    }.RunAsync(default);

                AuditProblem[] problems = [.. (await VerifyAsync()).Problems.Where(static each => each.IsInNewest)];
                Assert.Equal((0, 45), (problems.Min(static each => each.From), problems.Max(static each => each.To)));
                Exception refusal = await Assert.ThrowsAnyAsync<Exception>(() => SavedCluster.RestoreAsync(world, archive, "no", 1));
                Assert.Contains("is archived", refusal.Message, StringComparison.Ordinal);
                await cluster.StartAgainAsync(cluster.Nodes[0]);
                await cluster.PauseAsync(4 * SavedCluster.Age);

                Assert.DoesNotContain((await VerifyAsync()).Problems, static each => each.IsInNewest);
                await AssertWritableAsync(await SavedCluster.RestoreAsync(world, archive, "new", 1), Enumerable.Range(0, 45));
            }
        );

    [Fact]
    public void A_lost_cluster_is_restored_once_its_objects_are_back_from_the_archive() =>
        Play(
            static async (world, store) =>
            {
                await (await SavedLinesAsync(world, store, 45)).LoseAsync();
                var archive = new ArchivingStore(store.Inner);
                archive.Archived.Add(KeyOf((await SavedLogAsync(store)).Segments[0], SegmentKey.LogSuffix));
                Exception refusal = await Assert.ThrowsAnyAsync<Exception>(() => SavedCluster.RestoreAsync(world, archive, "no", 1));
                Assert.Contains("is archived", refusal.Message, StringComparison.Ordinal);

                archive.Archived.Clear();

                await AssertWritableAsync(await SavedCluster.RestoreAsync(world, archive, "new", 1), Enumerable.Range(0, 45));
            }
        );

    [Fact]
    public void A_broker_with_a_store_of_its_own_at_the_same_address_is_not_seen_by_the_others() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 3);
                await cluster.CreateAsync("lines", 3);
                await cluster.Nodes[2].StopForGoodAsync();
                cluster.Nodes[2].Store = new MemoryObjectStore(world.Driver.Scheduler.Time);
                await cluster.StartAgainAsync(cluster.Nodes[2]);
                await cluster.PauseAsync(2 * SavedCluster.Age);
                BackupReport[] reports = [.. cluster.Backups.Select(static each => each.Report())];
                Assert.All(reports, static each => Assert.NotNull(each.Run));
                Assert.Equal([true, true, false], reports.Select(each => reports[0].SeenRuns.Contains(each.Run!)));
                Assert.Equal([false, false, true], reports.Select(each => reports[2].SeenRuns.Contains(each.Run!)));
            }
        );

    [Fact]
    public void A_broker_that_had_a_store_of_its_own_completes_the_backup_once_it_has_the_shared_one() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 3);
                await cluster.CreateOnAsync("lines", [3]);
                await cluster.ProduceAsync("lines", 0, 5);
                await cluster.SavedAsync();
                await RestartWithAsync(new MemoryObjectStore(world.Driver.Scheduler.Time));
                await cluster.ProduceAsync("lines", 5, 5);
                await cluster.PauseAsync(2 * SavedCluster.Age);
                Assert.Equal(5, (await SavedLogAsync(store)).Log.EndOffset);

                await RestartWithAsync(store);

                await AssertWritableAsync(cluster, Enumerable.Range(0, 10));
                await cluster.SavedAsync();
                int[] all = [.. Enumerable.Range(0, 10), 1000, 1001];
                Assert.Equal(all, await NumbersAsync(await SavedCluster.RestoreAsync(world, store, "drill", 1)));

                async Task RestartWithAsync(IObjectStore given)
                {
                    await cluster.Nodes[2].StopForGoodAsync();
                    cluster.Nodes[2].Store = given;
                    await cluster.StartAgainAsync(cluster.Nodes[2]);
                }
            }
        );

    /// <summary>Earlier releases have left the marker alone with the old cluster, if the operator deleted it as they advised.</summary>
    [Theory]
    [InlineData(1, false, false)]
    [InlineData(1, true, true)]
    [InlineData(3, false, true)]
    public void After_a_mistaken_take_over_the_cluster_gets_its_store_back_and_saves_everything(
        int nodes,
        bool isTiered,
        bool hasOnlyMarker
    ) =>
        Play(
            async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, nodes, LongWindow);
                await cluster.CreateAsync("lines", 1, isTiered ? SavedCluster.Tiered : []);
                await cluster.ProduceAsync("lines", 0, 30);
                long earlyMs = await cluster.PointAsync();
                await cluster.ProduceAsync("lines", 30, 30);
                await cluster.PointAsync();
                string id = (await StoreClaim.ReadOwnerAsync(store, default))!;
                SavedCluster mistake = await SavedCluster.RestoreAsync(
                    world,
                    store,
                    "mistake",
                    1,
                    options => options with { TakesOver = true, IsForced = true, AtMs = earlyMs },
                    more: LongWindow
                );
                await mistake.ProduceAsync("lines", 500, 25);
                await mistake.SavedAsync();
                var giving = new StoreReturn(store, world.Driver.Scheduler);
                ReturnPlan plan = await giving.PlanAsync(id, default);
                Assert.Equal(new ReturnPlan(id, mistake.Report.ClusterId, mistake.Report.ClusterId, IsKnown: true), plan);
                await Assert.ThrowsAsync<BackupException>(() => giving.RunAsync(plan, null, null, default));
                await mistake.Nodes[0].StopForGoodAsync();
                await cluster.ProduceAsync("lines", 60, 5);
                Assert.Contains($"take-back --cluster-id {id}", cluster.Backup.Report().LostStore, StringComparison.Ordinal);

                await (hasOnlyMarker ? StoreClaim.WriteOwnerAsync(store, id, default) : giving.RunAsync(plan, null, null, default));

                await cluster.SavedAsync();
                await AssertWritableAsync(cluster, Enumerable.Range(0, 65));
                await cluster.PauseAsync(TwoSweeps);
                Assert.Empty((await AuditAsync(world, store)).Problems);
                int[] all = [.. Enumerable.Range(0, 65), 1000, 1001];
                Assert.Equal(all, await NumbersAsync(await SavedCluster.RestoreAsync(world, store, "new", 1)));
                PointName end = (await new BackupReader(store.Inner).ListPointsAsync(default)).FindLast(static each =>
                    each.TakenOverMs > 0
                )!;
                SavedCluster other = await SavedCluster.RestoreAsync(world, store, "other", 1, options =>
                    options with
                    {
                        AtMs = end.TimeMs,
                    }
                );
                Assert.Equal([.. Enumerable.Range(0, 30), .. Enumerable.Range(500, 25)], await NumbersAsync(other));
                RestorePlan copy = (await cluster.PlanTopicAsync("copy", new TopicAtTime("lines", end.TimeMs, false).ToString())).Plan!;
                Assert.Contains($"is that of the cluster {mistake.Report.ClusterId}", copy.FindObjection(null), StringComparison.Ordinal);
            }
        );

    /// <summary>The take-over is of the newest state, or of a point that has the topic without its last records.</summary>
    [Theory]
    [InlineData(false, false)]
    [InlineData(true, true)]
    public void A_topic_that_was_deleted_before_a_take_over_is_restored_after_the_take_back(bool isTiered, bool isOfPoint) =>
        Play(
            async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, LongWindow);
                await cluster.CreateAsync("lines", 1, isTiered ? SavedCluster.Tiered : []);
                await cluster.ProduceAsync("lines", 0, 30);
                long earlyMs = await cluster.PointAsync();
                await cluster.ProduceAsync("lines", 30, 30);
                await cluster.Client.Admin.Topics.DeleteAsync(["lines"]);
                await cluster.SavedAsync();
                (string id, SavedCluster mistake) = await TakeOverAsync(world, store, cluster, isOfPoint ? earlyMs : null);
                await mistake.PauseAsync(TwoSweeps);
                await mistake.Nodes[0].StopForGoodAsync();
                var giving = new StoreReturn(store, world.Driver.Scheduler);

                await giving.RunAsync(await giving.PlanAsync(id, default), null, null, default);

                await cluster.StartAgainAsync(cluster.Nodes[0]);
                await cluster.PauseAsync(TwoSweeps);
                await cluster.RestartClientAsync();
                (await cluster.RestoreTopicAsync("lines", "")).ThrowIfFailed();
                await AssertWritableAsync(cluster, Enumerable.Range(0, 60));
                Assert.Empty((await AuditAsync(world, store)).Problems);
            }
        );

    [Fact]
    public void A_topic_that_the_owner_deletes_after_a_take_over_stays_in_the_backup_after_the_take_back() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedLinesAsync(world, store, 5);
                (string id, SavedCluster mistake) = await TakeOverAsync(world, store, cluster);
                await mistake.Nodes[0].StopForGoodAsync();
                await StoreClaim.WriteOwnerAsync(store, id, default);
                await cluster.StartAgainAsync(cluster.Nodes[0]);
                await cluster.RestartClientAsync();

                // The owner saves again only after a minute.
                await cluster.Client.Admin.Topics.DeleteAsync(["lines"]);

                await cluster.PauseAsync(3 * StoreClaim.Trust);
                BackupState state = await new BackupReader(store).RefreshAsync(BackupState.Empty, static (_, _) => { }, default);
                SavedTopic lines = Assert.Single(state.Metadata!.Topics, static each => each.Name == "lines");
                Assert.Equal(id, state.Metadata.ClusterId);
                Assert.NotNull(lines.DeletedAtMs);
                Assert.Equal(5, state.Find(lines.Id, 0)?.Log.EndOffset);
            }
        );

    [Fact]
    public void A_new_broker_starts_after_a_take_back_has_failed_to_save_its_metadata() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 3, LongWindow);
                await cluster.CreateAsync("lines", 1);
                await cluster.CreateAsync("gone", 1);
                await cluster.ProduceAsync("gone", 0, 5);
                await cluster.PointAsync();
                static RestoreOptions Force(RestoreOptions options) => options with { TakesOver = true, IsForced = true };
                SavedCluster mistake = await SavedCluster.RestoreAsync(world, store, "mistake", 1, Force, more: LongWindow);
                await mistake.Nodes[0].StopForGoodAsync();
                await cluster.Client.Admin.Topics.DeleteAsync(["gone"]);
                RefusePuts(store, OwnObjects.BackupMetadata);
                var giving = new StoreReturn(store, world.Driver.Scheduler);
                await giving.RunAsync(await giving.PlanAsync(mistake.Report.OriginClusterId, default), null, null, default);
                await cluster.UntilAsync(() => Has(OwnObjects.BackupRounds));
                Assert.False(Has(OwnObjects.BackupMetadata));

                await cluster.AddBrokerAsync();

                store.BeforeRequest = null;
                await cluster.SavedAsync();
                BackupState state = await new BackupReader(store).RefreshAsync(BackupState.Empty, default);
                SavedTopic gone = Assert.Single(state.Metadata!.Topics, static each => each.DeletedAtMs is not null);
                Assert.Equal(5, state.Find(gone.Id, 0)?.Log.EndOffset);

                bool Has(string prefix) => store.Memory.Keys.Any(key => key.StartsWith(prefix, StringComparison.Ordinal));
            }
        );

    [Fact]
    public void The_deleted_topics_of_the_other_cluster_are_given_up_only_with_the_id_of_the_plan() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedLinesAsync(world, store, 5);
                (string id, SavedCluster mistake) = await TakeOverAsync(world, store, cluster);
                await mistake.CreateAsync("theirs", 1);
                await mistake.Client.Admin.Topics.DeleteAsync(["lines", "theirs"]);
                await mistake.Nodes[0].StopForGoodAsync();
                await StoreClaim.WriteOwnerAsync(store, id, default);
                await cluster.StartAgainAsync(cluster.Nodes[0]);
                await cluster.PauseAsync(3 * StoreClaim.Trust);
                Assert.Contains("has deleted topics", cluster.Backup.Report().Failure, StringComparison.Ordinal);
                var giving = new StoreReturn(store, world.Driver.Scheduler);

                ReturnPlan plan = await giving.PlanAsync(id, default);

                Assert.Matches(@"^theirs \(\S+\)$", plan.LostTopics);
                foreach (string? wrong in (string?[])[null, (plan with { ClusterId = "staging" }).Id])
                    await Assert.ThrowsAsync<BackupException>(() => giving.RunAsync(plan, wrong, null, default));
                await giving.RunAsync(plan, plan.Id, null, default);
                await AssertWritableAsync(cluster, Enumerable.Range(0, 5));
                await cluster.SavedAsync();
                Assert.Equal(7, (await NumbersAsync(await SavedCluster.RestoreAsync(world, store, "new", 1))).Count());
            }
        );

    [Fact]
    public void A_cluster_of_which_the_store_has_no_trace_gets_it_only_with_the_id_of_the_plan() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedLinesAsync(world, store, 5);
                (string id, SavedCluster mistake) = await TakeOverAsync(world, store, cluster);
                await mistake.Nodes[0].StopForGoodAsync();
                var giving = new StoreReturn(store, world.Driver.Scheduler);
                string[] before = [.. store.Memory.Keys];

                ReturnPlan mistyped = await giving.PlanAsync(id[..^1], default);

                Assert.Contains($"earlier owners: {id}.", mistyped.FindObjection(null), StringComparison.Ordinal);
                foreach (string? wrong in (string?[])[null, (await giving.PlanAsync(id, default)).Id])
                    await Assert.ThrowsAsync<BackupException>(() => giving.RunAsync(mistyped, wrong, null, default));
                Assert.Equal(before, store.Memory.Keys);
                Assert.Equal(mistake.Report.ClusterId, await StoreClaim.ReadOwnerAsync(store, default));
                // As when its points have expired.
                await store.Inner.DeleteAsync(await new BackupReader(store.Inner).ListAsync(OwnObjects.BackupPoints, default), default);
                ReturnPlan expired = await giving.PlanAsync(id, default);
                await giving.RunAsync(expired, expired.FindObjection(null)!.Split("--consent ")[1], null, default);
                Assert.Equal(id, await StoreClaim.ReadOwnerAsync(store, default));
                await cluster.StartAgainAsync(cluster.Nodes[0]);
                await AssertWritableAsync(cluster, Enumerable.Range(0, 5));
                await cluster.SavedAsync();
            }
        );

    [Fact]
    public void A_partition_that_is_not_saved_again_after_a_take_back_is_a_shortfall() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, LongWindow);
                await cluster.CreateAsync("lines", 1);
                await cluster.ProduceAsync("lines", 0, 45);
                await cluster.PointAsync();
                (string id, SavedCluster mistake) = await TakeOverAsync(world, store, cluster);
                await mistake.Nodes[0].StopForGoodAsync();
                var giving = new StoreReturn(store, world.Driver.Scheduler);
                await giving.RunAsync(await giving.PlanAsync(id, default), null, null, default);
                await cluster.PauseAsync(2 * SavedCluster.Age);
                // Its first segment.
                RefusePuts(store, "lines-");
                await cluster.StartAgainAsync(cluster.Nodes[0]);
                await cluster.UntilAsync(() => cluster.Backup.Points.Report()?.ConsistentAgeMs is not null);
                await cluster.LoseAsync();

                Shortfall loss = Assert.Single((await PlanAsync(world, store)).Shortfalls);

                Assert.Equal(("lines", 0, null), (loss.Topic, loss.From, loss.To));
            }
        );

    [Fact]
    public void Deleting_the_marker_hands_the_backup_to_no_other_cluster() =>
        Play(
            static async (world, store) =>
            {
                await (await SavedLinesAsync(world, store, 5)).LoseAsync();
                await store.Inner.DeleteAsync([StoreClaim.Key], default);
                var claim = new StoreClaim(store, static () => "other", world.Driver.Scheduler.Time)
                {
                    FindSaved = async cancellation => (await new BackupReader(store).ReadMetadataAsync(cancellation)).Metadata?.ClusterId,
                };
                Assert.Contains("belongs to the cluster", await claim.FindObjectionAsync(default), StringComparison.Ordinal);
                Assert.Null(store.Memory.Find(StoreClaim.Key));
            }
        );

    // Stops a node, and returns the id of its cluster and the one that has taken its store over.
    private static async Task<(string Id, SavedCluster Mistake)> TakeOverAsync(
        SimulatedWorld world,
        SimulatedObjectStore store,
        SavedCluster cluster,
        long? timeMs = null
    )
    {
        await cluster.Nodes[0].StopForGoodAsync();
        RestoreOptions Change(RestoreOptions options) => options with { TakesOver = true, AtMs = timeMs };
        SavedCluster mistake = await SavedCluster.RestoreAsync(world, store, "mistake", 1, Change, more: LongWindow);
        return (mistake.Report.OriginClusterId, mistake);
    }

    // The clock of the first broker is two hours ahead for some rounds.
    private static async Task LeapAsync(SavedCluster cluster)
    {
        foreach (int hours in (int[])[2, -2])
        {
            cluster.Nodes[0].Host.MoveClock(TimeSpan.FromHours(hours));
            await cluster.PauseAsync(2 * SavedCluster.Age);
        }
    }

    // Lists and refuses some objects as S3 does those in Glacier.
    private sealed class ArchivingStore(IObjectStore inner) : IObjectStore
    {
        public HashSet<string> Archived { get; } = [];

        public string Address => inner.Address;

        public Task PutAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
            inner.PutAsync(key, content, cancellation);

        public Task<bool> PutIfAbsentAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
            inner.PutIfAbsentAsync(key, content, cancellation);

        public IObjectUpload BeginUpload(string key) => inner.BeginUpload(key);

        public Task<int> ReadAsync(string key, long position, Memory<byte> target, CancellationToken cancellation) =>
            inner.ReadAsync(Readable(key), position, target, cancellation);

        public Task<byte[]?> GetAsync(string key, int maxBytes, CancellationToken cancellation) =>
            inner.GetAsync(Readable(key), maxBytes, cancellation);

        public IAsyncEnumerable<ObjectInfo> ListAsync(string prefix, CancellationToken cancellation) =>
            inner.ListAsync(prefix, cancellation).Select(each => each with { IsArchived = Archived.Contains(each.Key) });

        public Task DeleteAsync(IReadOnlyList<string> keys, CancellationToken cancellation) => inner.DeleteAsync(keys, cancellation);

        public Task AbortUploadsAsync(string key, CancellationToken cancellation) => inner.AbortUploadsAsync(key, cancellation);

        public void Dispose() { }

        private string Readable(string key) =>
            Archived.Contains(key) ? throw new ObjectStoreException(ObjectStoreFailure.Archived, $"{key} is archived") : key;
    }
}
