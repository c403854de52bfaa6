using System.Globalization;
using Moldau.Broker;
using Moldau.Broker.Backups;
using Moldau.Client.Producing;
using Moldau.Configuration;
using Moldau.Protocol;
using Moldau.Restore;
using Moldau.Tiering.Backups;
using Moldau.Tiering.Objects;
using static Moldau.Simulation.Tests.Backups.BackupTests;

namespace Moldau.Simulation.Tests.Backups;

/// <summary>Backups with damaged or missing objects, and clusters that do not fit their backup.</summary>
[Trait("category", "full")]
public sealed class BackupMishapTests
{
    private const string KeepsGarbage = "moldau.backup.delete.delay.ms=3600000";

    [Fact]
    public void Rounds_that_are_too_short_for_all_partitions_save_them_in_turn() =>
        Play(
            static async (world, store) =>
            {
                const int Partitions = 48;
                world.Weather.FlushMax = TimeSpan.FromMilliseconds(1);
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, KeepsGarbage, "moldau.durability=pagecache");
                await cluster.CreateAsync("lines", Partitions);
                await cluster.SavedAsync();
                // Opening all logs alone takes longer than a round waits.
                cluster.Nodes[0].Host.DiskDelay = TimeSpan.FromMilliseconds(70);
                await using Producer producer = cluster.NewProducer();
                for (int round = 0; round < 12; round++, await cluster.PauseAsync(SavedCluster.Age / 3))
                {
                    foreach (int partition in Enumerable.Range(0, Partitions))
                        await producer.EnqueueAsync(SavedCluster.RecordOf("lines", partition, "k", $"{round}"));
                    await producer.FlushAsync();
                    Coverage cover = cluster.Backup.State.Cover()!;
                    Assert.InRange(cover.NewestAtMs - cover.CompleteAtMs, 0, 4000);
                }
            }
        );

    [Fact]
    public void A_broker_with_another_secret_says_so() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, $"moldau.backup.secret={SavedCluster.Secret}");
                await cluster.Client.Admin.ScramUsers.SetAsync("carol", "her password");
                await cluster.SavedAsync();
                Assert.Null(cluster.Backup.Report().Failure);
                cluster.Nodes[0].Properties["moldau.backup.secret"] = SavedCluster.Secret + "x";
                await cluster.Nodes[0].RestartAsync();
                await cluster.SavedAsync();
                Assert.Contains("another moldau.backup.secret", cluster.Backup.Report().Failure, StringComparison.Ordinal);
            }
        );

    [Fact]
    public void Without_a_damaged_round_a_restore_claims_only_the_time_of_what_it_has() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, KeepsGarbage, "moldau.backup.window.ms=0");
                await cluster.CreateAsync("lines", 2);
                await cluster.SavedAsync();
                long beforeMs = cluster.NowMs;
                await cluster.ProduceAsync("lines", 0, 5);
                await cluster.PauseAsync(2 * SavedCluster.Age);
                await cluster.LoseAsync();
                BackupState state = await SavedCluster.VerifyAsync(store.Memory);
                await store.Inner.PutAsync(state.Logs.Values.First().Round.Key, new byte[40], default);
                BackupException refusal = await Assert.ThrowsAsync<BackupException>(() => SavedCluster.RestoreAsync(world, store, "no", 1));
                Assert.Contains("--salvage", refusal.Message, StringComparison.Ordinal);
                SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 1, Salvage);
                await BackupChecks.AssertWritableAsync(restored, []);
                RestoreReport report = restored.Report;
                Assert.Equal((0L, 0), (report.Topics.Single().Offsets, report.Coverage.UnsavedPartitions));
                Assert.InRange(report.Coverage.CompleteAtMs, 1, beforeMs);
                Assert.Contains("earlier state", report.Warnings.Single(), StringComparison.Ordinal);
            }
        );

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Only_a_salvage_takes_the_metadata_before_lost_or_damaged_ones(bool isLost) =>
        Play(
            async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, KeepsGarbage);
                await cluster.CreateAsync("first", 1);
                await cluster.ProduceAsync("first", 0, 5);
                await cluster.SavedAsync();
                await cluster.CreateAsync("second", 1);
                await cluster.SavedAsync();
                await cluster.LoseAsync();
                string key = (await SavedCluster.VerifyAsync(store.Memory)).MetadataKey!;
                await (isLost ? store.Inner.DeleteAsync([key], default) : store.Inner.PutAsync(key, new byte[40], default));
                string named = (await BackupChecks.AuditAsync(world, store)).Problems.Single().Reason;
                Assert.Contains(OwnObjects.BackupMetadata, named, StringComparison.Ordinal);
                await Assert.ThrowsAsync<BackupException>(() => SavedCluster.RestoreAsync(world, store, "no", 1));
                SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 1, Salvage, before: AssertPlannedAsync);
                await restored.ProduceAsync("first", 5, 1);
                Assert.Equal(6, (await restored.ReadAsync("first")).Count);
                RestoreReport report = restored.Report;
                Assert.Equal([("first", 5L)], report.Topics.Select(static topic => (topic.Name, topic.Offsets)));
                Assert.Contains("latest changes", report.Warnings.Single(), StringComparison.Ordinal);

                async Task AssertPlannedAsync(SavedCluster _, RestoreOptions options)
                {
                    ClusterRestore restore = await ClusterRestore.PlanAsync(options, world.Driver.Scheduler, default);
                    Assert.Contains("latest changes", Assert.Single(restore.Plan.Shortfalls).Text, StringComparison.Ordinal);
                }
            }
        );

    [Fact]
    public void A_take_over_warns_of_a_damaged_last_point_that_would_replace_lost_metadata() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, KeepsGarbage, BackupChecks.LongWindow);
                await cluster.CreateAsync("first", 1);
                await cluster.SavedAsync();
                await cluster.CreateAsync("second", 1);
                await cluster.PointAsync();
                await cluster.LoseAsync();
                // Requests that were on their way arrive meanwhile.
                await cluster.PauseAsync(SavedCluster.Age);
                string point = (await new BackupReader(store.Inner).ListPointsAsync(default))[^1].Key;
                await store.Inner.DeleteAsync([(await SavedCluster.VerifyAsync(store.Memory)).MetadataKey!], default);
                await BackupChecks.HalveAsync(store, point);

                SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 1, TakeOver);

                Assert.Contains(restored.Report.Warnings, warning => warning.Contains(point, StringComparison.Ordinal));

                static RestoreOptions TakeOver(RestoreOptions options) => options with { Salvages = true, TakesOver = true };
            }
        );

    [Theory]
    [InlineData("damaged metadata", false)]
    [InlineData("damaged metadata", true)]
    [InlineData("lost metadata", false)]
    [InlineData("damaged round", true)]
    [InlineData("lost rounds", false)]
    [InlineData("lost rounds", true)]
    public void Without_its_newest_state_a_backup_is_restored_at_the_time_that_the_refusal_names(string mishap, bool takesOver) =>
        Play(
            async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, KeepsGarbage, BackupChecks.LongWindow);
                await cluster.CreateAsync("lines", 1);
                await cluster.CreateAsync("gone", 1);
                await cluster.SavedAsync();
                await cluster.Client.Admin.Topics.DeleteAsync(["gone"]);
                await cluster.ProduceAsync("lines", 0, 10);
                await cluster.PointAsync();
                await cluster.LoseAsync();
                // Requests that were on their way arrive meanwhile.
                await cluster.PauseAsync(SavedCluster.Age);
                BackupState state = await SavedCluster.VerifyAsync(store.Memory);
                await (
                    mishap switch
                    {
                        "damaged metadata" => store.Inner.PutAsync(state.MetadataKey!, new byte[40], default),
                        "lost metadata" => store.Inner.DeleteAsync([state.MetadataKey!], default),
                        "damaged round" => store.Inner.PutAsync(state.Logs.Values.First().Round.Key, new byte[40], default),
                        _ => store.Inner.DeleteAsync([.. state.Rounds.Keys], default),
                    }
                );
                BackupException refusal = await Assert.ThrowsAsync<BackupException>(() => SavedCluster.RestoreAsync(world, store, "no", 1));
                string advice = mishap == "lost rounds" ? "restores its last restore point" : "does not need that object";
                Assert.EndsWith(advice, refusal.Message, StringComparison.Ordinal);
                string advised = refusal.Message.Split("'--at ")[1].Split('\'')[0];
                long advisedMs = DateTimeOffset.Parse(advised, CultureInfo.InvariantCulture).ToUnixTimeMilliseconds();

                SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 1, AsAdvised);

                await BackupChecks.AssertWritableAsync(restored, Enumerable.Range(0, 10));
                if (takesOver)
                {
                    RestorePoint? end = await new BackupReader(store.Memory).ReadEndAsync(state.Metadata!.ClusterId, default);
                    Assert.Equal(state.Metadata.Offset, end?.Metadata.Offset);
                    Assert.Equal(
                        mishap != "lost rounds",
                        end!.Metadata.Topics.Any(static topic => topic is { Name: "gone", DeletedAtMs: > 0 })
                    );
                    await restored.SavedAsync();
                    int[] all = [.. Enumerable.Range(0, 10), 1000, 1001];
                    Assert.Equal(all, await BackupChecks.NumbersAsync(await SavedCluster.RestoreAsync(world, store, "drill", 1)));
                }

                RestoreOptions AsAdvised(RestoreOptions options) => options with { AtMs = advisedMs, TakesOver = takesOver };
            }
        );

    [Fact]
    public void Metadata_that_only_one_listing_lacks_are_not_lost() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, KeepsGarbage);
                await cluster.SavedAsync();
                await cluster.CreateAsync("later", 1);
                await cluster.SavedAsync();
                await cluster.LoseAsync();
                string key = (await SavedCluster.VerifyAsync(store.Memory)).MetadataKey!;
                byte[] content = store.Memory.Find(key)!;
                await store.Inner.DeleteAsync([key], default);
                // Rounds are read after the listing.
                store.BeforeRequest = request =>
                    request.Key.StartsWith(OwnObjects.BackupRounds, StringComparison.Ordinal)
                        ? store.Inner.PutAsync(key, content, default)
                        : Task.CompletedTask;
                Assert.Equal("later", (await SavedCluster.RestoreAsync(world, store, "new", 1)).Report.Topics.Single().Name);
            }
        );

    [Fact]
    public void A_restore_names_the_offsets_whose_oldest_segments_retention_may_have_deleted() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1);
                await cluster.CreateAsync("events", 1, [.. SavedCluster.Tiered, "retention.bytes=12000"]);
                await cluster.ProduceAsync("events", 0, 60);
                await cluster.PauseAsync(SavedCluster.Age);
                await cluster.SavedAsync();
                await cluster.LoseAsync();
                string[] oldest =
                [
                    .. store.Memory.Keys.Where(static key => SegmentKey.TryParse(key, out SegmentKey parsed) && parsed.StartOffset == 0),
                ];
                await store.Inner.DeleteAsync(oldest, default);
                RestoreReport report = (await SavedCluster.RestoreAsync(world, store, "new", 1)).Report;
                Assert.Contains(
                    $"(offsets 0 to {59 - report.Topics.Single().Offsets})",
                    report.Warnings.Single(),
                    StringComparison.Ordinal
                );
            }
        );

    [Fact]
    public void A_topic_whose_name_is_a_path_is_not_restored() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1);
                await cluster.CreateAsync("lines", 1);
                await cluster.SavedAsync();
                await cluster.LoseAsync();
                BackupState state = await SavedCluster.VerifyAsync(store.Memory);
                SavedMetadata wrong = state.Metadata! with { Topics = [state.Metadata.Topics[0] with { Name = "../lines" }] };
                await store.Inner.PutAsync(state.MetadataKey!, BackupCodec.Encode(wrong), default);
                await Assert.ThrowsAsync<BackupException>(() => SavedCluster.RestoreAsync(world, store, "new", 1));
            }
        );

    [Fact]
    public void A_cluster_whose_metadata_log_has_gone_back_does_not_report_a_fresh_backup() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1);
                await cluster.SavedAsync();
                SavedMetadata later = cluster.Backup.State.Metadata! with { Offset = 1_000_000 };
                await store.Inner.PutAsync(BackupKeys.Metadata(later.Offset, cluster.NowMs, 1), BackupCodec.Encode(later), default);
                await cluster.PauseAsync(2 * SavedCluster.Age);
                await cluster.CreateAsync("unsaved", 1);
                await cluster.PauseAsync(2 * SavedCluster.Age);
                Assert.True(cluster.Backup.AgeMs > SavedCluster.Age.TotalMilliseconds);
                await store.Inner.DeleteAsync(
                    [.. store.Memory.Keys.Where(static key => key.StartsWith(OwnObjects.Backup, StringComparison.Ordinal))],
                    default
                );
                await cluster.SavedAsync();
                Assert.Equal("unsaved", cluster.Backup.State.Metadata!.Topics.Single().Name);
            }
        );

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_backup_that_is_ahead_of_the_metadata_log_is_restored_or_given_up(bool isRestored) =>
        Play(
            async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1);
                await cluster.CreateAsync("lines", 1);
                await cluster.ProduceAsync("lines", 0, 10);
                await cluster.SavedAsync();
                SavedMetadata later = cluster.Backup.State.Metadata! with { Offset = 1_000_000 };
                await store.Inner.PutAsync(BackupKeys.Metadata(later.Offset, cluster.NowMs, 1), BackupCodec.Encode(later), default);
                await cluster.PauseAsync(2 * SavedCluster.Age);
                await cluster.CreateAsync("unsaved", 1);
                await cluster.PauseAsync(2 * SavedCluster.Age);
                Assert.Contains("Only to give it up and begin a new one", cluster.Backup.Report().Failure, StringComparison.Ordinal);

                if (isRestored)
                {
                    await cluster.LoseAsync();
                    cluster = await SavedCluster.RestoreAsync(world, store, "new", 1, TakeOver, acceptsLoss: true);
                }
                else
                {
                    await store.Inner.DeleteAsync(
                        [.. store.Memory.Keys.Where(static key => key.StartsWith(OwnObjects.Backup, StringComparison.Ordinal))],
                        default
                    );
                }

                await BackupChecks.AssertWritableAsync(cluster, Enumerable.Range(0, 10));
                await cluster.SavedAsync();
                int[] all = [.. Enumerable.Range(0, 10), 1000, 1001];
                Assert.Equal(all, await BackupChecks.NumbersAsync(await SavedCluster.RestoreAsync(world, store, "drill", 1)));

                static RestoreOptions TakeOver(RestoreOptions options) => options with { TakesOver = true };
            }
        );

    [Fact]
    public void A_damaged_list_of_garbage_does_not_end_the_sweeps() =>
        Play(
            static async (world, store) =>
            {
                string list = BackupKeys.GarbageList(1, 1);
                await store.Inner.PutAsync(list, new byte[40], default);
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1);
                await cluster.PauseAsync(2 * SavedCluster.Age);
                Assert.Null(store.Memory.Find(list));
            }
        );

    [Fact]
    public void The_files_of_a_deleted_topic_are_released_while_the_store_stays_down() =>
        Play(
            static async (world, store) =>
            {
                int givenUp = 0;
                world.Trace.Lines = line => givenUp += line.Contains("deleted topic lines are given up", StringComparison.Ordinal) ? 1 : 0;
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1);
                await cluster.CreateAsync("lines", 2);
                await cluster.SavedAsync();
                store.IsDown = true;
                await cluster.ProduceAsync("lines", 0, 5);
                await cluster.Client.Admin.Topics.DeleteAsync(["lines"]);
                await cluster.PauseAsync(3 * SavedCluster.Age);
                Assert.Equal(1, givenUp);
            }
        );

    [Fact]
    public void A_deleted_compacted_topic_returns_without_its_open_transaction_and_fits_a_single_node() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 3);
                await cluster.CreateAsync("table", 1, [.. SavedCluster.Compacted, "min.insync.replicas=2"]);
                await cluster.ProduceAsync("table", 0, 40);
                Transaction open = await cluster.NewProducer("writer").BeginTransactionAsync();
                await open.ProduceAsync(SavedCluster.RecordOf("table", 0, "k3", "never"));
                await cluster.Client.Admin.Topics.DeleteAsync(["table"]);
                await cluster.PauseAsync(SavedCluster.Age);
                (await RestoreTopicAsync(cluster, "table")).ThrowIfFailed();
                await cluster.ProduceAsync("table", 40, 5);
                await cluster.SavedAsync();
                await cluster.LoseAsync();
                SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 1);
                await restored.ProduceAsync("table", 45, 5);
                Assert.Equal(
                    Enumerable.Range(0, 50).Select(static each => $"{each}"),
                    (await restored.ReadAsync("table")).Select(static each => each.Value)
                );
            }
        );

    [Fact]
    public void A_backup_needs_a_prefix_that_a_restore_can_name()
    {
        static NodeConfiguration Load(string prefix) =>
            NodeConfiguration.Load(
                null,
                [
                    new("log.dirs", "data"),
                    new("moldau.store", "store"),
                    new("moldau.backup.enable", "true"),
                    new("rsm.config.key.prefix", prefix),
                ]
            );
        Load("prod/");
        Assert.Contains("prod-", Assert.Throws<ConfigException>(() => Load("prod-")).Message, StringComparison.Ordinal);
    }

    private static RestoreOptions Salvage(RestoreOptions options) => options with { Salvages = true };
}
