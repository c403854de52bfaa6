using Moldau.Broker.Backups;
using Moldau.Insight;
using Moldau.Restore;
using Moldau.Tiering.Backups;
using Moldau.Tiering.Objects;
using static Moldau.Simulation.Tests.Backups.BackupChecks;
using static Moldau.Simulation.Tests.Backups.BackupTests;

namespace Moldau.Simulation.Tests.Backups;

/// <summary>Damage in the store is named, and brokers write again what they still have.</summary>
[Trait("category", "full")]
public sealed class VerificationTests
{
    private const string Often = "moldau.backup.verify.interval.ms=3000";

    [Theory]
    [InlineData("segment", false)]
    [InlineData("segment", true)]
    [InlineData("catalog", false)]
    [InlineData("bundle", false)]
    [InlineData("bundle", true)]
    [InlineData("round", false)]
    [InlineData("round", true)]
    [InlineData("metadata", true)]
    [InlineData("tiered", false)]
    public void A_lost_or_damaged_object_is_named_and_written_again(string kind, bool isFlipped) =>
        Play(
            async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, Often, LongWindow);
                await cluster.CreateAsync("lines", 1, kind == "tiered" ? SavedCluster.Tiered[..2] : []);
                for (int first = 0; first < 65; first += 20)
                {
                    await cluster.ProduceAsync("lines", first, Math.Min(20, 65 - first));
                    await cluster.PointAsync();
                }

                await cluster.PauseAsync(SavedCluster.Age);
                string key = await KeyAsync(kind, store);
                byte[] flipped = [.. store.Memory.Find(key)!];
                flipped[^5] ^= 1;
                await (isFlipped ? store.Inner.PutAsync(key, flipped, default) : store.Inner.DeleteAsync([key], default));
                AuditProblem found = (await AuditAsync(world, store)).Problems.First(static each => each.IsInNewest);
                Assert.Equal(kind is "round" or "metadata", found.Partition is null);

                await cluster.PauseAsync(4 * SavedCluster.Age);
                Assert.DoesNotContain((await AuditAsync(world, store)).Problems, static each => each.IsInNewest);
                Assert.Empty(cluster.Backup.Report().Damaged);
                Assert.InRange(cluster.Backup.Report().VerifiedAgoMs ?? -1, 0, 4000);
                Assert.Equal(Enumerable.Range(0, 65), await NumbersAsync(await SavedCluster.RestoreAsync(world, store, "new", 1)));
                // The restore points move to the new objects, unless they end within a segment of the tier.
                await cluster.PauseAsync(TwoSweeps / 2);
                Assert.Equal(kind == "tiered", (await AuditAsync(world, store)).Problems.Count > 0);
            }
        );

    [Fact]
    public void Events_tell_of_a_verification_of_damage_and_of_an_old_backup() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, Often, LongWindow);
                bool Has(EventKind kind) => cluster.Nodes[0].Running!.Context.Events.Read().Any(each => each.Kind == kind.Name);
                (bool, bool, bool) Seen() =>
                    (Has(EventCatalog.BackupVerified), Has(EventCatalog.BackupDamaged), Has(EventCatalog.BackupBehind));
                await cluster.CreateAsync("lines", 1);
                await cluster.ProduceAsync("lines", 0, 5);
                await cluster.PauseAsync(2 * SavedCluster.Age);
                Assert.Equal((true, false, false), Seen());
                await store.Inner.DeleteAsync([await KeyAsync("bundle", store)], default);
                await cluster.PauseAsync(2 * SavedCluster.Age);
                Assert.Equal((true, true, false), Seen());
                store.IsDown = true;
                await cluster.PauseAsync(2 * SavedCluster.Age);
                Assert.Equal((true, true, true), Seen());
            }
        );

    [Fact]
    public void A_long_catalog_is_continued_instead_of_written_whole_and_its_base_is_kept_and_repaired() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, Often);
                await cluster.CreateAsync("lines", 1);
                await using Client.Producing.Producer producer = cluster.NewProducer();
                for (int number = 0; number < 30; number++, await cluster.SavedAsync())
                    await producer.ProduceAsync(SavedCluster.RecordOf("lines", 0, "k", $"{number}".PadRight(3000)));
                await cluster.PauseAsync(TwoSweeps);
                SavedLog log = (await SavedLogAsync(store)).Log;
                string baseKey = (await new BackupReader(store.Inner).ReadCatalogWithBaseAsync(log, default)).BaseKey!;
                Assert.InRange(store.Memory.Find(log.Catalog!)!.Length, 1, store.Memory.Find(baseKey)!.Length / 2);
                await store.Inner.DeleteAsync([baseKey], default);
                await cluster.PauseAsync(3 * SavedCluster.Age);
                Assert.Equal(Enumerable.Range(0, 30), await NumbersAsync(await SavedCluster.RestoreAsync(world, store, "new", 1)));
            }
        );

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Catalogs_are_whole_again_when_points_end_or_their_topic_is_deleted(bool isDeleted) =>
        Play(
            async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1);
                await cluster.CreateAsync("lines", 1);
                await using Client.Producing.Producer producer = cluster.NewProducer();
                for (int number = 0; number < 20; number++, await cluster.SavedAsync())
                    await producer.ProduceAsync(SavedCluster.RecordOf("lines", 0, "k", $"{number}".PadRight(3000)));
                async Task<string?> BaseKeyAsync() =>
                    (await new BackupReader(store.Inner).ReadCatalogWithBaseAsync((await SavedLogAsync(store)).Log, default)).BaseKey;
                Assert.NotNull(await BaseKeyAsync());

                cluster.Nodes[0].Properties["moldau.backup.window.ms"] = "0";
                await (isDeleted ? cluster.Client.Admin.Topics.DeleteAsync(["lines"]) : cluster.Nodes[0].RestartAsync());
                await cluster.PauseAsync(4 * SavedCluster.Age);

                Assert.Null(await BaseKeyAsync());
                Assert.Equal(20, (await SavedLogAsync(store)).Segments.Length);
            }
        );

    [Fact]
    public void A_verification_reads_a_catalog_once_for_all_points_that_have_it() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, LongWindow);
                await cluster.CreateAsync("lines", 1);
                await cluster.ProduceAsync("lines", 0, 20);
                for (int number = 20; number < 25; number++, await cluster.PointAsync())
                    await cluster.ProduceAsync("lines", number, 1);
                await cluster.LoseAsync();
                (string? catalog, int reads) = ((await SavedLogAsync(store)).Log.Catalog, 0);
                store.BeforeRequest = request => Task.FromResult(reads += request.Key == catalog ? 1 : 0);

                AuditReport report = await new BackupAudit(store, static _ => null!, world.Driver.Scheduler).RunAsync(default);

                Assert.Equal((1, true, 0), (reads, report.Points.Count >= 5, report.Problems.Count));
            }
        );

    [Fact]
    public void Damage_that_only_old_points_have_is_reported_with_its_offsets_and_times_until_the_object_is_put_back() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, Often, LongWindow);
                await cluster.CreateAsync("lines", 1);
                await cluster.ProduceAsync("lines", 0, 5);
                long beforeMs = await cluster.PointAsync();
                string key = await KeyAsync("bundle", store);
                byte[] intact = store.Memory.Find(key)!;
                await cluster.Client.Admin.Partitions.DeleteRecordsAsync(
                    new Dictionary<Protocol.TopicPartition, long> { [new("lines", 0)] = 5 }
                );
                await cluster.PointAsync();
                await store.Inner.DeleteAsync([key], default);
                await cluster.PauseAsync(TwoSweeps / 2);
                AuditProblem problem = Assert.Single((await AuditAsync(world, store)).Problems);
                Assert.Equal((0, 5, false), (problem.From, problem.To, problem.IsInNewest));
                Assert.InRange(problem.Points[^1].TimeMs, 1, beforeMs);
                Assert.Equal(problem.Points.Count, cluster.Backup.Report().DamagedPoints);

                await store.Inner.PutAsync(key, intact, default);
                await cluster.PauseAsync(TwoSweeps);
                Assert.Equal(0, cluster.Backup.Report().DamagedPoints);
                SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 1, options =>
                    options with
                    {
                        AtMs = beforeMs,
                    }
                );
                await AssertWritableAsync(restored, Enumerable.Range(0, 5));
            }
        );

    [Fact]
    public void A_restore_takes_the_last_point_if_the_store_has_lost_a_round() =>
        Play(
            static async (world, store) =>
            {
                await (await SavedLinesAsync(world, store, 5)).LoseAsync();
                await store.Inner.DeleteAsync([await KeyAsync("round", store)], default);
                SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 1);
                await AssertWritableAsync(restored, Enumerable.Range(0, 5));
                Assert.Contains("instead of the newest state", restored.Report.Warnings.Single(), StringComparison.Ordinal);
            }
        );

    [Fact]
    public void A_point_that_cannot_be_read_keeps_what_it_may_need() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, LongWindow);
                await cluster.CreateAsync("lines", 1);
                await cluster.ProduceAsync("lines", 0, 5);
                await cluster.PointAsync();
                (string bundle, PointName point) = (
                    await KeyAsync("bundle", store),
                    (await new BackupReader(store.Inner).ListPointsAsync(default))[^1]
                );
                await HalveAsync(store, point.Key);
                await cluster.Client.Admin.Partitions.DeleteRecordsAsync(
                    new Dictionary<Protocol.TopicPartition, long> { [new("lines", 0)] = 5 }
                );
                await cluster.PauseAsync(TwoSweeps);
                Assert.NotNull(store.Memory.Find(bundle));
            }
        );

    private static async Task<string> KeyAsync(string kind, SimulatedObjectStore store)
    {
        (SavedLog log, SavedSegment[] segments) = await SavedLogAsync(store);
        BackupState state = await SavedCluster.VerifyAsync(store.Memory);
        return kind switch
        {
            "catalog" => log.Catalog!,
            "bundle" => BackupKeys.Bundle(log.Tail[^1].Bundle),
            "round" => state.Find(log.Partition.TopicId, 0)!.Round.Key,
            "metadata" => state.MetadataKey!,
            _ => KeyOf(segments[0], SegmentKey.LogSuffix),
        };
    }
}
