using System.Buffers.Binary;
using Moldau.Broker.Backups;
using Moldau.Broker.Backups.Restoring;
using Moldau.Broker.Tiering;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Metadata;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Restore;
using Moldau.Simulation.Tests.Nodes;
using Moldau.Simulation.Tests.Rewinds;
using Moldau.Tiering.Backups;
using static Moldau.Simulation.Tests.Backups.BackupChecks;
using static Moldau.Simulation.Tests.Backups.BackupTests;

namespace Moldau.Simulation.Tests.Backups;

/// <summary>
/// Restores name what they lack, and refuse it without consent. <c>MOLDAU_MINUTES</c> runs more seeds of <see cref="PlanScenario"/>.
/// </summary>
[Trait("category", "full")]
public sealed class RestorePlanTests
{
    [Fact]
    public void A_plan_names_exactly_what_is_missing_and_success_means_no_shortfall()
    {
        int planned = Math.Max(2, NodeTests.SeedCount / 50);
        (int count, SortedDictionary<ulong, Exception> failures) = NodeTests.Setting("MOLDAU_MINUTES", 0) is > 0 and var minutes
            ? Seeds.PlayFor(NodeTests.FirstSeed, TimeSpan.FromMinutes(minutes), static seed => PlanScenario.Play(seed))
            : (planned, Seeds.PlayAll(NodeTests.FirstSeed, planned, static seed => PlanScenario.Play(seed)));
        TestContext.Current.TestOutputHelper?.WriteLine($"{failures.Count} of {count} seeds from {NodeTests.FirstSeed} fail");
        Assert.True(
            failures.Count == 0,
            string.Join('\n', failures.Select(static each => $"{each.Value.Message}: {Replay.Command(each.Key, "plans")}"))
        );
    }

    [Fact]
    [Trait("category", "long")]
    public void The_scenario_notices_a_backup_that_records_no_outages()
    {
        static void Lie(SimulatedObjectStore store) =>
            store.AfterRequest = request =>
                BackupKeys.TimeOfOutage(request.Key) is null ? Task.CompletedTask : store.Inner.DeleteAsync([request.Key], default);
        Assert.Contains(Enumerable.Range(1, 20), static seed =>
            Record.Exception(() => PlanScenario.Play((ulong)seed, Lie, null))?.Message.Contains("does not name", StringComparison.Ordinal)
            == true
        );
    }

    [Fact]
    public void A_topic_is_restored_before_a_broker_that_has_just_started_has_written_its_first_round() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 3);
                await cluster.CreateAsync("lines", 1);
                await cluster.ProduceAsync("lines", 0, 5);
                await cluster.SavedAsync();
                await cluster.Client.Admin.Topics.DeleteAsync(["lines"]);
                await cluster.PauseAsync(SavedCluster.Age);
                RefusePuts(store, OwnObjects.BackupRounds);
                await cluster.AddBrokerAsync();

                Task<TopicCreation> restoring = cluster.RestoreTopicAsync("lines", "");
                await cluster.PauseAsync(TimeSpan.FromSeconds(1));
                store.BeforeRequest = null;

                (await restoring).ThrowIfFailed();
            }
        );

    [Fact]
    public void A_topic_that_was_deleted_during_an_outage_returns_only_with_the_id_of_its_plan() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, LongWindow);
                await cluster.CreateAsync("lines", 1);
                await cluster.ProduceAsync("lines", 0, 5);
                await cluster.PointAsync();
                store.IsDown = true;
                await cluster.ProduceAsync("lines", 5, 45);
                await cluster.PauseAsync(SavedCluster.Age);
                string before = new TopicAtTime("lines", cluster.NowMs, false).ToString();
                await cluster.Client.Admin.Topics.DeleteAsync(["lines"]);
                await cluster.Nodes[0].RestartAsync();
                store.IsDown = false;
                await cluster.Nodes[0].ServingAsync();
                await cluster.SavedAsync();

                RestorePlan plan = (await cluster.PlanTopicAsync("lines", "")).Plan!;

                Assert.Equal((0, 5L, null), plan.Shortfalls.Select(static each => (each.Partition, each.From, each.To)).Single());
                Assert.Contains($"--consent {plan.Id}", (await cluster.RestoreTopicAsync("lines", "")).Message, StringComparison.Ordinal);
                TopicCreation other = await cluster.RestoreTopicAsync("other", "lines@", plan.Id);
                Assert.Contains("another plan or cluster", other.Message, StringComparison.Ordinal);
                (await cluster.RestoreTopicAsync("lines", "", plan.Id)).ThrowIfFailed();
                await AssertWritableAsync(cluster, Enumerable.Range(0, 5));
                await cluster.SavedAsync();
                // The topic that has returned does not tell where the deleted one had ended.
                Shortfall still = Assert.Single((await cluster.PlanTopicAsync("copy", before)).Plan!.Shortfalls);
                Assert.Equal((5, null), (still.From, still.To));
            }
        );

    /// <summary>Only the order of the restore tells the two apart, so that sweeps must keep it.</summary>
    [Fact]
    public void The_end_of_a_topic_at_its_first_deletion_does_not_stand_for_its_second_also_after_sweeps() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, LongWindow);
                await cluster.CreateAsync("lines", 1);
                await cluster.ProduceAsync("lines", 0, 5);
                await cluster.PointAsync();
                RefusePuts(store, OwnObjects.BackupPoints);
                await cluster.Client.Admin.Topics.DeleteAsync(["lines"]);
                (await cluster.RestoreTopicAsync("lines", "")).ThrowIfFailed();
                RefusePuts(store, "");
                await cluster.ProduceAsync("lines", 5, 5);
                await cluster.PauseAsync(SavedCluster.Age);
                long timeMs = cluster.NowMs;
                await cluster.Client.Admin.Topics.DeleteAsync(["lines"]);
                await cluster.Nodes[0].RestartAsync();
                store.BeforeRequest = null;
                await cluster.Nodes[0].ServingAsync();
                await cluster.PauseAsync(TwoSweeps);

                RestorePlan[] plans = [(await cluster.PlanTopicAsync("lines", "")).Plan!, await PlanAsync(world, store, timeMs)];

                Assert.All(plans, static plan => Assert.Equal([(5, null)], plan.Shortfalls.Select(static each => (each.From, each.To))));
            }
        );

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void A_topic_that_has_returned_with_its_end_lacks_only_what_it_had_before_its_deletion(int unsaved) =>
        Play(
            async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, "moldau.backup.window.ms=60000");
                await cluster.CreateAsync("lines", 1);
                await cluster.ProduceAsync("lines", 0, 5);
                await cluster.PointAsync();
                RefusePuts(store, "");
                await cluster.ProduceAsync("lines", 5, unsaved);
                await cluster.PauseAsync(SavedCluster.Age);
                string before = new TopicAtTime("lines", cluster.NowMs, false).ToString();
                await cluster.Client.Admin.Topics.DeleteAsync(["lines"]);
                store.BeforeRequest = null;
                await cluster.PointAsync();
                (await cluster.RestoreTopicAsync("lines", "")).ThrowIfFailed();
                await AssertWritableAsync(cluster, Enumerable.Range(0, 5 + unsaved));
                await cluster.PointAsync();

                RestorePlan plan = (await cluster.PlanTopicAsync("copy", before)).Plan!;

                Assert.Equal(unsaved > 0 ? [(5, 8)] : [], plan.Shortfalls.Select(static each => (each.From, each.To)));
                string record = Assert.Single(await new BackupReader(store.Inner).ListAsync(OwnObjects.BackupReturns, default));
                await HalveAsync(store, record);
                Assert.Contains(record, (await cluster.PlanTopicAsync("copy", before)).Plan!.FindObjection(null), StringComparison.Ordinal);
                await cluster.PauseAsync(TimeSpan.FromSeconds(60) + TwoSweeps);
                Assert.Null(store.Memory.Find(record));
            }
        );

    [Fact]
    public void A_recovery_of_the_metadata_is_not_taken_for_a_restore() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, LongWindow);
                await cluster.CreateAsync("lines", 1);
                await cluster.ProduceAsync("lines", 0, 5);
                await cluster.PointAsync();
                SimulatedNode node = cluster.Nodes[0];
                await node.StopForGoodAsync();
                await cluster.PauseAsync(SavedCluster.Age);
                string during = new TopicAtTime("lines", cluster.NowMs, false).ToString();
                (node.Properties[OperatedCluster.Recover], node.MayBeDamaged) = ("plan", true);
                node.MayRefuse = refusal =>
                {
                    node.Properties[OperatedCluster.Recover] = refusal.Message.Split($"{OperatedCluster.Recover}=")[^1].Split('.')[0];
                    return true;
                };
                await cluster.StartAgainAsync(node);
                await cluster.PointAsync();
                Assert.True((await SavedLogAsync(store)).Log.Version.LeaderEpoch > RestoredTopicId.EpochJump);

                RestorePlan plan = (await cluster.PlanTopicAsync("copy", during)).Plan!;

                Assert.Empty(plan.Shortfalls);
                Assert.Contains("no change since this point", Assert.Single(plan.Notes), StringComparison.Ordinal);
            }
        );

    [Fact]
    public void A_point_with_the_description_from_before_a_take_over_lacks_nothing_of_an_idle_partition() =>
        Play(
            static async (world, store) =>
            {
                await (await SavedLinesAsync(world, store, 45)).LoseAsync();
                SavedLog inherited = (await SavedLogAsync(store)).Log;
                // Without its catalog, the new leader cannot describe the partition.
                bool isTakenOver = false;
                store.BeforeRequest = request =>
                    (isTakenOver |= request is { Kind: StoreRequestKind.Put, Key: StoreClaim.Key }) && request.Key == inherited.Catalog
                        ? throw new ObjectStoreException(ObjectStoreFailure.Unavailable, "refused")
                        : Task.CompletedTask;
                static RestoreOptions TakeOver(RestoreOptions options) => options with { TakesOver = true };
                SavedCluster next = await SavedCluster.RestoreAsync(world, store, "new", 1, TakeOver, more: LongWindow);
                await next.UntilAsync(() => next.Backup.Points.Report()?.ConsistentAgeMs is not null);
                long timeMs = next.NowMs;
                Assert.Equal(inherited.Version, (await SavedLogAsync(store)).Log.Version);
                store.BeforeRequest = null;
                await next.PointAsync();

                Assert.Empty((await PlanAsync(world, store, timeMs)).Shortfalls);
            }
        );

    [Fact]
    public void A_point_of_an_earlier_release_is_restored_with_a_note_that_its_gaps_are_unknown() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, LongWindow);
                await cluster.CreateAsync("lines", 1);
                await cluster.ProduceAsync("lines", 0, 5);
                await cluster.PauseAsync(3 * SavedCluster.Age);
                long timeMs = cluster.NowMs;
                string wanted = new TopicAtTime("lines", timeMs, false).ToString();
                RestorePlan recorded = (await cluster.PlanTopicAsync("copy", wanted)).Plan!;
                Assert.Contains("the cluster was idle", Assert.Single(recorded.Notes), StringComparison.Ordinal);
                // Their points end before the last byte.
                string key = (await new BackupReader(store.Inner).ListPointsAsync(default))[^1].Key;
                byte[] earlier = store.Memory.Find(key)![..^1];
                BinaryPrimitives.WriteUInt32BigEndian(earlier.AsSpan(^4), Protocol.Batches.Crc32C.Compute(earlier.AsSpan(..^4)));
                await store.Inner.PutAsync(key, earlier, default);

                RestorePlan plan = (await cluster.PlanTopicAsync("copy", wanted)).Plan!;

                Assert.Contains("an earlier release", Assert.Single(plan.Notes), StringComparison.Ordinal);
                (await cluster.RestoreTopicAsync("copy", wanted)).ThrowIfFailed();
                Assert.Equal(5, (await cluster.ReadAsync("copy")).Count);
            }
        );

    [Fact]
    public void A_time_within_an_outage_is_refused_and_one_in_an_idle_period_is_not_until_both_leave_the_window() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, "moldau.backup.window.ms=60000");
                await cluster.CreateAsync("lines", 1);
                await cluster.ProduceAsync("lines", 0, 5);
                await cluster.PauseAsync(4 * SavedCluster.Age);
                long idleMs = cluster.NowMs;
                await cluster.PauseAsync(SavedCluster.Age);
                store.IsDown = true;
                await cluster.ProduceAsync("lines", 5, 5);
                await cluster.PauseAsync(SavedCluster.Age);
                long downMs = cluster.NowMs;
                store.IsDown = false;
                await cluster.PointAsync();
                Task<SavedCluster> RestoreAsync(string name, long timeMs) =>
                    SavedCluster.RestoreAsync(world, store, name, 1, options => options with { AtMs = timeMs });
                async Task<string?> CopyAsync(long timeMs) =>
                    (await cluster.RestoreTopicAsync($"at{timeMs}", new TopicAtTime("lines", timeMs, false).ToString())).Message;

                const string Loss = "lines-0 lacks the offsets 5 to 9";
                Assert.Contains(Loss, await CopyAsync(downMs), StringComparison.Ordinal);
                Assert.Contains(
                    Loss,
                    (await Assert.ThrowsAsync<BackupException>(() => RestoreAsync("down", downMs))).Message,
                    StringComparison.Ordinal
                );
                Assert.Contains("in the future", await CopyAsync(downMs + 3_600_000), StringComparison.Ordinal);
                Assert.Null(await CopyAsync(idleMs));
                Assert.Equal(5, (await NumbersAsync(await RestoreAsync("idle", idleMs))).Count());
                RestoreOptions AtOutage(RestoreOptions options) => options with { AtMs = downMs };
                SavedCluster accepted = await SavedCluster.RestoreAsync(world, store, "accepted", 1, AtOutage, acceptsLoss: true);
                await AssertWritableAsync(accepted, Enumerable.Range(0, 5));
                await cluster.PauseAsync(TimeSpan.FromSeconds(60) + TwoSweeps);
                Assert.Empty(await new BackupReader(store.Inner).ListOutagesAsync(default));
            }
        );

    [Fact]
    public void A_topic_that_was_created_again_in_an_outage_that_goes_on_is_named() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1);
                await cluster.CreateAsync("lines", 1);
                await cluster.PointAsync();
                store.BeforeRequest = static request =>
                    request.Kind == StoreRequestKind.Put
                        ? throw new ObjectStoreException(ObjectStoreFailure.Unavailable, "refused")
                        : Task.CompletedTask;
                await cluster.Client.Admin.Topics.DeleteAsync(["lines"]);
                await cluster.CreateAsync("lines", 1);
                await cluster.PauseAsync(3 * SavedCluster.Age);

                RestorePlan? plan = (await cluster.PlanTopicAsync("copy", new TopicAtTime("lines", cluster.NowMs, false).ToString())).Plan;

                Uuid later = cluster.Images.First().Topics.Find("lines")!.Id;
                Assert.Contains(plan!.Shortfalls, each => each.TopicId == later && each is { From: 0, To: null });
            }
        );

    [Fact]
    public void A_broker_that_returns_and_takes_the_points_again_records_no_outage() =>
        Play(
            static async (world, store) =>
            {
                world.Weather.SpikePermille = 0;
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 3, LongWindow);
                await cluster.CreateAsync("lines", 1);
                await cluster.Nodes[0].StopForGoodAsync();
                long sinceMs = await cluster.PointAsync();
                // A point that is due in the instant of the hand-over is missed, and recorded as an outage.
                await cluster.PauseAsync(TimeSpan.FromMilliseconds(750));

                await cluster.StartAgainAsync(cluster.Nodes[0]);

                await cluster.UntilAsync(() => cluster.Backup.Points.Report()?.ConsistentAgeMs is not null);
                Assert.DoesNotContain(await new BackupReader(store.Inner).ListOutagesAsync(default), each => each > sinceMs);
            }
        );

    [Fact]
    public void An_outage_that_begins_with_a_restart_does_not_include_the_idle_time_before_it() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, LongWindow);
                await cluster.CreateAsync("lines", 1);
                long idleMs = await cluster.PointAsync() + 3_000;
                await cluster.PauseAsync(2 * SavedCluster.Age);
                RefusePuts(store, OwnObjects.BackupPoints);
                await cluster.Nodes[0].RestartAsync();
                await cluster.ProduceAsync("lines", 0, 5);
                // Until the rounds of the first run are collected.
                await cluster.PauseAsync(3 * SavedCluster.Age);
                store.BeforeRequest = null;
                await cluster.PointAsync();

                Assert.Empty((await PlanAsync(world, store, idleMs)).Shortfalls);
            }
        );

    [Fact]
    public void The_plan_of_a_cluster_names_the_losses_of_each_topic_that_had_a_name() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedLinesAsync(world, store, 5);
                RefusePuts(store, OwnObjects.BackupPoints);
                await cluster.ProduceAsync("lines", 5, 5);
                await cluster.PauseAsync(2 * SavedCluster.Age);
                long timeMs = cluster.NowMs;
                await cluster.Client.Admin.Topics.DeleteAsync(["lines"]);
                await cluster.RestartClientAsync();
                await cluster.CreateAsync("lines", 1);
                await cluster.ProduceAsync("lines", 100, 3);
                await cluster.SavedAsync();
                await cluster.LoseAsync();

                Shortfall[] named = [.. (await PlanAsync(world, store, timeMs)).Shortfalls.OrderBy(static each => each.To)];

                Assert.Equal([(-1, 0, null), (0, 0, 3), (0, 5, 10)], named.Select(static each => (each.Partition, each.From, each.To)));
                Assert.Contains("later topic", named[1].Text, StringComparison.Ordinal);
            }
        );

    [Fact]
    public void The_last_state_of_a_replaced_cluster_does_not_stand_for_an_outage_of_its_successor() =>
        Play(
            static async (world, store) =>
            {
                await (await SavedLinesAsync(world, store, 5)).LoseAsync();
                SavedCluster next = await SavedCluster.RestoreAsync(
                    world,
                    store,
                    "new",
                    1,
                    static options => options with { TakesOver = true },
                    more: LongWindow
                );
                RefusePuts(store, OwnObjects.BackupPoints);
                await next.ProduceAsync("lines", 5, 5);
                await next.PauseAsync(2 * SavedCluster.Age);
                long timeMs = next.NowMs;
                store.BeforeRequest = null;
                await next.PointAsync();

                Shortfall loss = Assert.Single((await PlanAsync(world, store, timeMs)).Shortfalls);

                Assert.Contains("the cluster that got the object store", loss.Text, StringComparison.Ordinal);
            }
        );

    [Fact]
    public void An_old_point_that_stands_in_for_a_lost_round_names_the_newer_offsets() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedLinesAsync(world, store, 5);
                await cluster.CreateAsync("idle", 1);
                await cluster.ProduceAsync("idle", 0, 1);
                await cluster.PointAsync();
                RefusePuts(store, OwnObjects.BackupPoints);
                await cluster.ProduceAsync("lines", 5, 5);
                await cluster.PauseAsync(2 * SavedCluster.Age);
                string round = cluster.Backup.State.Logs.Values.Single(static each => each.Log.Partition.Topic == "idle").Round.Key;
                await cluster.LoseAsync();
                await store.Inner.DeleteAsync([round], default);

                Shortfall loss = Assert.Single((await PlanAsync(world, store)).Shortfalls);

                Assert.Equal(("lines", 5, 10), (loss.Topic, loss.From, loss.To));
            }
        );

    [Fact]
    public void A_new_leader_that_has_not_committed_its_log_does_not_know_where_a_deleted_topic_has_ended() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 3);
                await cluster.AddBrokerAsync();
                await cluster.CreateOnAsync("lines", [1, 2, 4]);
                await cluster.ProduceAsync("lines", 0, 5);
                await cluster.SavedAsync();
                // Broker 2 cannot tell these from records that its predecessor has acknowledged to acks=all.
                cluster.Nodes[3].Host.DiskDelay = TimeSpan.FromSeconds(8);
                await using (var producer = new Producer(cluster.Client, new ProducerOptions { Acks = Acks.Leader, Idempotence = false }))
                    await producer.ProduceAsync(SavedCluster.RecordOf("lines", 0, "k", "5"));
                await cluster.PauseAsync(TimeSpan.FromMilliseconds(300));
                cluster.Nodes[0].IsSupervised = false;
                await CrashAsync(cluster.Nodes[0]);
                await cluster.UntilAsync(() => cluster.Images.First().Topics.Find("lines")!.Partition(0)!.Leader == 2);
                await cluster.RestartClientAsync();
                await cluster.Client.Admin.Topics.DeleteAsync(["lines"]);
                cluster.Nodes[3].Host.DiskDelay = TimeSpan.Zero;
                await cluster.PauseAsync(5 * SavedCluster.Age);

                Shortfall loss = Assert.Single((await cluster.PlanTopicAsync("lines", "")).Plan!.Shortfalls);

                Assert.Equal((ShortfallKind.Unsaved, 5, null), (loss.Kind, loss.From, loss.To));
            }
        );

    [Fact]
    public void A_topic_that_producers_have_created_again_does_not_stand_for_the_deleted_one() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedLinesAsync(world, store, 20);
                string id = cluster.Images.Single().Topics.Find("lines")!.Id.ToString();
                await cluster.Client.Admin.Topics.DeleteAsync(["lines"]);
                await cluster.RestartClientAsync();
                await cluster.CreateAsync("lines", 1);
                await cluster.ProduceAsync("lines", 100, 3);
                Assert.Contains($"{id} (20 offsets", (await cluster.RestoreTopicAsync("lines", "")).Message, StringComparison.Ordinal);
                (await cluster.RestoreTopicAsync("beside", $"lines@{id}")).ThrowIfFailed();
                Assert.Equal(20, (await cluster.ReadAsync("beside")).Count);
                await cluster.Client.Admin.Topics.DeleteAsync(["lines"]);

                Assert.Contains($"{id} (20 offsets", (await cluster.RestoreTopicAsync("lines", "")).Message, StringComparison.Ordinal);

                (await cluster.RestoreTopicAsync("lines", id)).ThrowIfFailed();
                await AssertWritableAsync(cluster, Enumerable.Range(0, 20));
                await cluster.ProduceAsync("beside", 20, 2);
                Assert.Equal(
                    Enumerable.Range(0, 22).Select(static each => $"{each}"),
                    (await cluster.ReadAsync("beside")).Select(static each => each.Value)
                );
            }
        );

    [Fact]
    public void A_broker_that_is_down_gets_its_replica_of_a_restored_topic_and_a_removed_one_is_a_shortfall() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 3);
                await cluster.CreateAsync("lines", 1);
                await cluster.CreateAsync("other", 1);
                await cluster.ProduceAsync("lines", 0, 5);
                await cluster.Nodes[2].StopForGoodAsync();
                await cluster.SavedAsync();
                await cluster.Client.Admin.Topics.DeleteAsync(["lines", "other"]);

                (await cluster.RestoreTopicAsync("lines", "")).ThrowIfFailed();

                await AssertWritableAsync(cluster, Enumerable.Range(0, 5));
                await cluster.StartAgainAsync(cluster.Nodes[2]);
                await cluster.UntilAsync(() =>
                    cluster.Images.All(static image => image.Topics.Find("lines")?.Partition(0)!.Isr.Length == 3)
                );
                await cluster.Nodes[2].StopForGoodAsync();
                await cluster.Client.Admin.Cluster.UnregisterBrokerAsync(3);
                await cluster.SavedAsync();
                TopicCreation refused = await cluster.RestoreTopicAsync("other", "");
                Assert.Equal(ErrorCode.InvalidRequest, refused.Error);
                Assert.Contains("replication factor 3, and gets 2", refused.Message, StringComparison.Ordinal);
                await cluster.AcceptLossAsync("other");
                await cluster.ProduceAsync("other", 0, 1);
                Assert.Equal("0", Assert.Single(await cluster.ReadAsync("other")).Value);
            }
        );
}
