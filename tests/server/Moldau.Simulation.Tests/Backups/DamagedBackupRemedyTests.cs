using Moldau.Broker.Backups.Restoring;
using Moldau.Broker.Recovery;
using Moldau.Client.Producing;
using Moldau.Insight;
using Moldau.ObjectStores;
using Moldau.Protocol.Batches;
using Moldau.Restore;
using Moldau.Simulation.Tests.Nodes;
using Moldau.Tiering.Backups;
using Moldau.Tiering.Objects;
using static Moldau.Simulation.Tests.Backups.BackupChecks;
using static Moldau.Simulation.Tests.Backups.BackupTests;

namespace Moldau.Simulation.Tests.Backups;

/// <summary>Runs what a restore and the doctor advise for records that the backup has damaged or holds, and then writes and reads.</summary>
[Trait("category", "full")]
public sealed class DamagedBackupRemedyTests
{
    private const int Saved = 65,
        InRecord = RecordBatchLayout.HeaderBytes + 3;

    [Theory]
    [InlineData(InRecord, 1)]
    [InlineData(RecordBatchLayout.Magic, 0)]
    public void A_salvage_loses_only_the_damaged_batch_of_a_segment_and_none_whose_records_are_intact(int at, int lost) =>
        Play(
            async (world, store) =>
            {
                await (await SavedLinesAsync(world, store, Saved)).LoseAsync();
                await FlipAsync(store, 25, at);
                BackupException refusal = await Assert.ThrowsAsync<BackupException>(() => SavedCluster.RestoreAsync(world, store, "no", 1));
                Assert.Contains("--salvage", refusal.Message, StringComparison.Ordinal);

                SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 3, Salvage);

                RestoreDamage damage = Assert.Single(restored.Report.Damage);
                Assert.Equal(lost, damage.To - damage.From);
                await AssertWritableAsync(restored, Enumerable.Range(0, Saved).Except(Enumerable.Range(25, lost)));
                Assert.DoesNotContain(restored.Nodes[0].Host.Disk.Damage.ListFiles(), static path =>
                    path.Contains("salvage", StringComparison.Ordinal)
                );
            }
        );

    [Fact]
    public void A_salvage_writes_a_lost_abort_marker_again_and_leaves_other_open_transactions_to_their_own_markers() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedLinesAsync(world, store, 0);
                (Producer other, Producer writer) = (cluster.NewProducer("other"), cluster.NewProducer("writer"));
                Transaction open = await BeginAsync(other, 0);
                await (await BeginAsync(writer, -1)).AbortAsync();
                await (await BeginAsync(writer, 1)).CommitAsync();
                await open.CommitAsync();
                await cluster.ProduceAsync("lines", 2, 40);
                await cluster.SavedAsync();
                await cluster.LoseAsync();
                await FlipAsync(store, 2, InRecord);

                SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 1, Salvage);

                Assert.Equal([(2L, 3L)], restored.Report.Damage.Select(static each => (each.From, each.To)));
                await AssertWritableAsync(restored, Enumerable.Range(0, 42));
            }
        );

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_drill_accepts_a_gap_for_good_and_leaves_its_origin_as_it_is(bool isMissing) =>
        Play(
            async (world, store) =>
            {
                await (await SavedLinesAsync(world, store, Saved)).LoseAsync();
                string key = await FlipAsync(store, 25, InRecord);
                await store.Inner.DeleteAsync(isMissing ? [key] : [], default);
                string[] keys = [.. store.Memory.Keys];
                SavedCluster drill = await SavedCluster.RestoreAsync(world, store, "drill", 1, SalvageInPlace);
                DamageStatus lost = await MeetDamageAsync(drill);

                await drill.OrderAsync(new IntegrityOrder { Gap = new GapOrder("lines", 0, lost.Range.From, lost.Range.To) });

                Assert.Empty(drill.Damage);
                await drill.Nodes[0].RestartAsync();
                await AssertWritableAsync(drill, Outside(lost));
                Assert.Equal(keys, store.Memory.Keys);
            }
        );

    [Fact]
    public void A_drill_reads_an_object_that_is_put_back_after_a_scrub() =>
        Play(
            static async (world, store) =>
            {
                await (await SavedLinesAsync(world, store, Saved)).LoseAsync();
                string key = KeyOf((await SavedLogAsync(store)).Segments[1], SegmentKey.LogSuffix);
                byte[] intact = store.Memory.Find(key)!;
                await store.Inner.DeleteAsync([key], default);
                SavedCluster drill = await SavedCluster.RestoreAsync(world, store, "drill", 1, SalvageInPlace);
                await MeetDamageAsync(drill);

                await store.Inner.PutAsync(key, intact, default);
                await drill.OrderAsync(new IntegrityOrder { Scrub = new() });

                await drill.UntilAsync(() => !drill.Damage.Any());
                await AssertWritableAsync(drill, Enumerable.Range(0, Saved));
            }
        );

    [Fact]
    public void A_drill_with_several_replicas_accepts_a_gap_once_it_has_an_object_store_of_its_own() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster old = await SavedCluster.StartAsync(world, store, 3);
                await old.CreateAsync("lines", 1);
                await old.ProduceAsync("lines", 0, Saved);
                await old.SavedAsync();
                await old.LoseAsync();
                await FlipAsync(store, 25, InRecord);
                SavedCluster drill = await SavedCluster.RestoreAsync(world, store, "drill", 3, SalvageInPlace);
                DamageStatus waiting = await MeetDamageAsync(drill);
                Assert.Equal(DamageState.Waiting, waiting.State);
                Assert.Contains("--store", waiting.Reason, StringComparison.Ordinal);

                var own = new ReadThroughStore(new MemoryObjectStore(world.Driver.Scheduler.Time), [store]);
                foreach (SimulatedNode node in drill.Nodes)
                    (node.Store, node.Properties["moldau.store"]) = (own, "own");
                await Task.WhenAll(drill.Nodes.Select(static node => node.RestartAsync()));
                await MeetDamageAsync(drill);
                await drill.UntilAsync(() => drill.Damage.All(static each => each.State == DamageState.Lost));
                await drill.OrderAsync(new IntegrityOrder { Gap = new GapOrder("lines", 0, 25, 26) });

                await AssertWritableAsync(drill, Outside(waiting));
            }
        );

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_records_that_an_empty_leader_lacks_return_with_their_topic_or_are_given_up(bool isRestored) =>
        Play(
            async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 4, LongWindow);
                SimulatedNode leader = cluster.Nodes[3];
                await cluster.CreateOnAsync("lines", [3, 4], "unclean.leader.election.enable=true");
                await leader.StopForGoodAsync();
                await cluster.ProduceAsync("lines", 0, 10);
                await cluster.SavedAsync();
                await cluster.Nodes[2].StopForGoodAsync();
                // Without the backup it is not refilled.
                leader.Properties["moldau.backup.enable"] = "false";
                await cluster.StartAgainAsync(leader);
                await cluster.ProduceAsync("lines", 100, 3);
                leader.Properties["moldau.backup.enable"] = "true";
                await leader.RestartAsync();
                await cluster.StartAgainAsync(cluster.Nodes[2]);
                await cluster.UntilAsync(() => cluster.Backups.Any(static backup => backup.Report().Held.Count > 0));

                if (isRestored)
                {
                    await cluster.Client.Admin.Topics.DeleteAsync(["lines"]);
                    await cluster.PauseAsync(SavedCluster.Age);
                    await cluster.AcceptLossAsync("lines");
                }
                else
                    await cluster.OrderAsync(new IntegrityOrder { Gap = new GapOrder("lines", 0, 0, 10) { IsInBackup = true } });

                IEnumerable<int> kept = isRestored ? Enumerable.Range(0, 10) : Enumerable.Range(100, 3);
                await AssertWritableAsync(cluster, kept);
                await cluster.SavedAsync();
                Assert.Equal([.. kept, 1000, 1001], await NumbersAsync(await SavedCluster.RestoreAsync(world, store, "new", 1)));
            }
        );

    /// <summary>A broker repairs no metadata that it has never read, and nothing while it refuses to start.</summary>
    [Theory]
    [InlineData("metadata", false)]
    [InlineData("metadata", true)]
    [InlineData("round", true)]
    public void A_restarted_broker_saves_again_once_a_damaged_object_of_the_newest_state_is_deleted(string kind, bool isStrict) =>
        Play(
            async (world, store) =>
            {
                SavedCluster cluster = await SavedLinesAsync(world, store, 10);
                SimulatedNode node = cluster.Nodes[0];
                await node.StopForGoodAsync();
                BackupState state = await SavedCluster.VerifyAsync(store.Memory);
                string key = kind == "metadata" ? state.MetadataKey! : state.Logs.Values.First().Round.Key;
                await store.Inner.PutAsync(key, new byte[40], default);
                bool isRefused = false;
                node.Properties["moldau.recovery.strict.enable"] = isStrict ? "true" : "false";
                node.MayRefuse = refusal => isRefused = Advises(refusal.Message);
                Task starting = cluster.StartAgainAsync(node);
                await cluster.UntilAsync(() => isStrict ? isRefused : cluster.Backups.Any(each => Advises(each.Report().Failure ?? "")));

                await store.Inner.DeleteAsync([key], default);

                await starting;
                await AssertWritableAsync(cluster, Enumerable.Range(0, 10));
                await cluster.SavedAsync();
                int[] all = [.. Enumerable.Range(0, 10), 1000, 1001];
                Assert.Equal(all, await NumbersAsync(await SavedCluster.RestoreAsync(world, store, "drill", 1)));

                bool Advises(string message) =>
                    message.Contains(key, StringComparison.Ordinal)
                    && message.Contains("goes on if it is deleted", StringComparison.Ordinal);
            }
        );

    private static RestoreOptions Salvage(RestoreOptions options) => options with { Salvages = true };

    private static RestoreOptions SalvageInPlace(RestoreOptions options) => options with { Salvages = true, DownloadBytes = 0 };

    private static IEnumerable<int> Outside(DamageStatus damage) =>
        Enumerable.Range(0, Saved).Where(each => !damage.Range.Overlaps(each, each + 1));

    private static async Task<Transaction> BeginAsync(Producer producer, int number)
    {
        Transaction transaction = await producer.BeginTransactionAsync();
        await transaction.ProduceAsync(SavedCluster.RecordOf("lines", 0, "k", $"{number}"));
        return transaction;
    }

    // Returns the key of the segment's log.
    private static async Task<string> FlipAsync(SimulatedObjectStore store, long offset, int at)
    {
        string key = KeyOf((await SavedLogAsync(store)).Segments.First(each => each.EndOffset > offset), SegmentKey.LogSuffix);
        byte[] log = store.Memory.Find(key)!;
        var walk = new RecordBatchEnumerator(log);
        while (walk.MoveNext() && walk.Current.LastOffset < offset) { }

        log[walk.Position + at] ^= 4;
        return key;
    }
}
