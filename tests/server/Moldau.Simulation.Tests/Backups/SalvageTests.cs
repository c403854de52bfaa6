using Moldau.Broker.Backups.Restoring;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Insight;
using Moldau.Protocol;
using Moldau.Restore;
using Moldau.Tiering.Backups;
using Moldau.Tiering.Objects;
using static Moldau.Simulation.Tests.Backups.BackupChecks;
using static Moldau.Simulation.Tests.Backups.BackupTests;

namespace Moldau.Simulation.Tests.Backups;

/// <summary>Restores from stores that have lost or damaged objects.</summary>
[Trait("category", "full")]
public sealed class SalvageTests
{
    [Fact]
    public void A_restore_fails_for_each_object_of_a_tiered_segment_that_is_missing_or_halved() =>
        Play(
            static async (world, store) =>
            {
                await (await SavedLinesAsync(world, store, 60, SavedCluster.Tiered)).LoseAsync();
                SavedSegment[] tiered = [.. (await SavedLogAsync(store)).Segments.Where(static each => each.IsTiered)];
                Assert.InRange(tiered.Length, 3, 10);
                string[] suffixes = [SegmentKey.LogSuffix, SegmentKey.IndexesSuffix, SegmentKey.ManifestSuffix];
                foreach ((int index, string key) in tiered[..2].SelectMany(_ => suffixes, KeyOf).Index())
                {
                    byte[] intact = store.Memory.Find(key)!;
                    await HalveAsync(store, key);
                    await RefusedAsync(world, store, $"halved{index}", Path.ChangeExtension(key, null));
                    await store.Inner.DeleteAsync([key], default);
                    await RefusedAsync(world, store, $"missing{index}", Path.ChangeExtension(key, null));
                    await store.Inner.PutAsync(key, intact, default);
                }
            }
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Only_the_record_of_a_take_over_lets_rewritten_offsets_replace_their_backup(bool isDamaged) =>
        Play(
            async (world, store) =>
            {
                SavedCluster old = await SavedLinesAsync(world, store, 10);
                await old.Client.Admin.Groups.AlterOffsetsAsync("group", [new CommittedOffset(new TopicPartition("lines", 0), 5)]);
                await old.SavedAsync();
                await old.LoseAsync();
                SavedCluster restored = await SavedCluster.RestoreAsync(
                    world,
                    store,
                    "new",
                    1,
                    static options => options with { TakesOver = true },
                    more: "moldau.backup.enable=false"
                );
                if (isDamaged)
                    await HalveAsync(store, BackupKeys.TakeOver(restored.Report.ClusterId));
                restored.Nodes[0].Properties["moldau.backup.enable"] = "true";
                await restored.Nodes[0].RestartAsync();
                await restored.PauseAsync(SavedCluster.Age);

                if (isDamaged)
                    await store.Inner.DeleteAsync([BackupKeys.TakeOver(restored.Report.ClusterId)], default);
                await restored.Nodes[0].RestartAsync();
                await restored.PauseAsync(SavedCluster.Age);
                Assert.Equal(isDamaged ? ["__consumer_offsets"] : [], restored.Backup.Report().Held.Select(static each => each.Topic));
                foreach (HeldBackup held in restored.Backup.Report().Held)
                    restored.Backup.GiveUp(new GapOrder(held.Topic, held.Partition, 0, long.MaxValue));
                await AssertWritableAsync(restored, Enumerable.Range(0, 10));
                await restored.SavedAsync();
            }
        );

    [Fact]
    public void A_salvage_keeps_the_tiered_segments_before_and_after_a_lost_one() =>
        Play(
            static async (world, store) =>
            {
                await (await SavedLinesAsync(world, store, 60, SavedCluster.Tiered)).LoseAsync();
                SavedSegment lost = (await SavedLogAsync(store)).Segments[1];
                await store.Inner.DeleteAsync([KeyOf(lost, SegmentKey.LogSuffix), KeyOf(lost, SegmentKey.ManifestSuffix)], default);
                SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 1, SalvageAndTakeOver);
                RestoreDamage gap = Assert.Single(restored.Report.Damage);
                Assert.Equal((lost.StartOffset, lost.EndOffset, true), (gap.From, gap.To, gap.StaysInTier));
                Assert.Equal(0, await restored.OffsetAsync("lines", 0, OffsetSpec.Earliest));
                await MeetDamageAsync(restored);
                await restored.OrderAsync(new IntegrityOrder { Gap = new GapOrder("lines", 0, gap.From, gap.To) });
                await AssertWritableAsync(restored, Enumerable.Range(0, 60).Where(each => each < gap.From || each >= gap.To));
            }
        );

    [Fact]
    public void A_salvage_keeps_every_intact_batch_and_its_take_over_deletes_nothing_until_it_is_told() =>
        Play(
            static async (world, store) =>
            {
                await (await SavedLinesAsync(world, store, 105)).LoseAsync();
                SavedSegment lost = (await SavedLogAsync(store)).Segments[1];
                string damaged = KeyOf(lost, SegmentKey.LogSuffix);
                await HalveAsync(store, damaged);
                SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 1, SalvageAndTakeOver);
                long from = Assert.Single(restored.Report.Damage).From;
                Assert.InRange(from - ((lost.StartOffset + lost.EndOffset) / 2), -1, 1);
                int[] intact = [.. Enumerable.Range(0, 105).Where(each => each < from || each >= lost.EndOffset)];
                Assert.Equal(intact, await NumbersAsync(restored));
                Assert.Contains(restored.Report.Warnings, warning =>
                    warning.Contains($"lacks the offsets {from} to {lost.EndOffset - 1}", StringComparison.Ordinal)
                );
                await restored.PauseAsync(TwoSweeps);
                Assert.NotNull(store.Memory.Find(damaged));
                // The new cluster has saved the partition again, so that its backup needs no salvage.
                Assert.Equal(intact, await NumbersAsync(await SavedCluster.RestoreAsync(world, store, "again", 1)));
                await store.Inner.DeleteAsync(
                    [.. store.Memory.Keys.Where(static key => key.StartsWith(OwnObjects.BackupSalvage, StringComparison.Ordinal))],
                    default
                );
                await restored.PauseAsync(TwoSweeps);
                Assert.Null(store.Memory.Find(damaged));
                await AssertWritableAsync(restored, intact);
            }
        );

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_salvage_finds_the_segments_of_a_lost_catalog(bool isTiered) =>
        Play(
            async (world, store) =>
            {
                await (await SavedLinesAsync(world, store, 65, isTiered ? SavedCluster.Tiered : [])).LoseAsync();
                (SavedLog log, SavedSegment[] segments) = await SavedLogAsync(store);
                SavedSegment[] lost = isTiered ? [] : [segments[1]];
                await store.Inner.DeleteAsync(
                    [log.Catalog!, .. lost.Select(static each => KeyOf(each, SegmentKey.ManifestSuffix))],
                    default
                );
                SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 1, static options =>
                    options with
                    {
                        Salvages = true,
                    }
                );
                Assert.Equal(
                    lost.Select(static each => (each.StartOffset, each.EndOffset)).Prepend((0L, 0L)),
                    restored.Report.Damage.Select(static each => (each.From, each.To))
                );
                await AssertWritableAsync(
                    restored,
                    Enumerable.Range(0, 65).Where(number => !lost.Any(each => number >= each.StartOffset && number < each.EndOffset))
                );
            }
        );

    [Fact]
    public void A_transaction_whose_abort_marker_is_lost_is_not_committed_with_the_next_one() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedLinesAsync(world, store, 0);
                Producer producer = cluster.NewProducer("writer");
                Transaction aborted = await producer.BeginTransactionAsync();
                await aborted.ProduceAsync(SavedCluster.RecordOf("lines", 0, "k", "-1"));
                await cluster.ProduceAsync("lines", 0, 50);
                await aborted.AbortAsync();
                await cluster.ProduceAsync("lines", 50, 50);
                Transaction committed = await producer.BeginTransactionAsync();
                await committed.ProduceAsync(SavedCluster.RecordOf("lines", 0, "k", "100"));
                await committed.CommitAsync();
                await cluster.PauseAsync(SavedCluster.Age);
                await cluster.LoseAsync();
                SavedSegment lost = (await SavedLogAsync(store)).Segments.Single(static each =>
                    each.StartOffset <= 51 && each.EndOffset > 51
                );
                Assert.InRange(lost.StartOffset, 1, 51);
                await store.Inner.DeleteAsync([KeyOf(lost, SegmentKey.LogSuffix)], default);
                int[] read =
                [
                    .. await NumbersAsync(
                        await SavedCluster.RestoreAsync(world, store, "new", 1, static options => options with { Salvages = true })
                    ),
                ];
                Assert.Equal((0, 100), (read[0], read[^1]));
            }
        );

    [Fact]
    public void After_the_take_over_of_a_damaged_round_the_backup_goes_on_and_keeps_that_round() =>
        Play(
            static async (world, store) =>
            {
                await (await SavedLinesAsync(world, store, 5)).LoseAsync();
                string round = (await SavedCluster.VerifyAsync(store.Memory)).Rounds.Keys.Last();
                await store.Inner.PutAsync(round, new byte[41], default);
                SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 1, SalvageAndTakeOver);
                await restored.ProduceAsync("lines", 5, 5);
                await restored.SavedAsync();
                Assert.Equal(Enumerable.Range(0, 10), await NumbersAsync(await SavedCluster.RestoreAsync(world, store, "again", 1)));
                Assert.Equal(new byte[41], store.Memory.Find(OwnObjects.BackupSalvage + round[OwnObjects.BackupState.Length..]));
            }
        );

    [Fact]
    public void A_missing_catalog_spares_the_segments_of_its_partition_and_stops_no_other_garbage_collection() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedLinesAsync(world, store, 45);
                (SavedLog log, SavedSegment[] segments) = await SavedLogAsync(store);
                await store.Inner.DeleteAsync([log.Catalog!], default);
                string garbage = BackupKeys.Bundle(new BundleName(1, 1));
                await store.Inner.PutAsync(garbage, new byte[1], default);
                await cluster.PauseAsync(TwoSweeps);
                Assert.Null(store.Memory.Find(garbage));
                Assert.All(segments, each => Assert.NotNull(store.Memory.Find(KeyOf(each, SegmentKey.LogSuffix))));
                Assert.Equal(["lines-0"], cluster.Backup.Report().Damaged);
                // A new leader does not wait for the verification.
                await cluster.Nodes[0].RestartAsync();
                await cluster.PauseAsync(2 * SavedCluster.Age);
                Assert.Equal(Enumerable.Range(0, 45), await NumbersAsync(await SavedCluster.RestoreAsync(world, store, "new", 1)));
            }
        );

    private static RestoreOptions SalvageAndTakeOver(RestoreOptions options) => options with { Salvages = true, TakesOver = true };

    private static async Task RefusedAsync(SimulatedWorld world, SimulatedObjectStore store, string name, string segment) =>
        Assert.Contains(
            segment,
            (await Assert.ThrowsAsync<BackupException>(() => SavedCluster.RestoreAsync(world, store, name, 1))).Message,
            StringComparison.Ordinal
        );
}
