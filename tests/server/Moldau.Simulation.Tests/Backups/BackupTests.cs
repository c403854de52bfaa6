using System.Text;
using Moldau.Broker.Node.Parts;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Sharing;
using Moldau.Metadata.Image;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Restore;
using Moldau.Security;
using Moldau.Simulation.Tests.Nodes;
using Moldau.Storage.Tiers;
using Moldau.Tiering.Backups;
using static Moldau.Simulation.Tests.Backups.BackupChecks;

namespace Moldau.Simulation.Tests.Backups;

/// <summary>Clusters keep a backup, and are restored from it.</summary>
public sealed class BackupTests
{
    [Fact]
    public void A_cluster_that_is_lost_under_faults_is_restored_with_everything_up_to_the_time_of_its_backup()
    {
        SortedDictionary<ulong, Exception> failures = Seeds.PlayAll(1, Math.Max(2, NodeTests.SeedCount / 25), static seed =>
            BackupScenario.Play(seed)
        );
        Assert.Empty(failures.Select(static each => $"{each.Value.Message}: {Replay.Command(each.Key, "backup")}"));
    }

    [Fact]
    public void The_scenario_notices_a_store_that_acknowledges_a_bundle_and_drops_it()
    {
        static void Lie(SimulatedObjectStore store) =>
            store.AfterRequest = request =>
                request.Key.Contains("/tails/", StringComparison.Ordinal)
                    ? store.Inner.DeleteAsync([request.Key], default)
                    : Task.CompletedTask;
        Assert.Contains(
            "is missing",
            Assert.ThrowsAny<SimulationException>(() => BackupScenario.Play(1, Lie, null)).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Idle_partitions_cost_no_request_and_no_bytes() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, "moldau.backup.delete.delay.ms=3600000");
                await cluster.CreateAsync("idle", 40);
                for (int partition = 0; partition < 40; partition++)
                    await cluster.ProduceAsync("idle", 0, 1, partition);
                await cluster.SavedAsync();
                await cluster.PauseAsync(SavedCluster.Age);
                (long puts, long bytes, long reads) = (
                    store.RequestsOf(StoreRequestKind.Put),
                    store.BytesOf(StoreRequestKind.Put),
                    store.RequestsOf(StoreRequestKind.Get)
                );
                await cluster.PauseAsync(TimeSpan.FromSeconds(10));
                Assert.InRange(store.RequestsOf(StoreRequestKind.Put) - puts, 9, 11);
                Assert.InRange(store.BytesOf(StoreRequestKind.Put) - bytes, 1, 11 * 40);
                Assert.InRange(store.RequestsOf(StoreRequestKind.Get) - reads, 0, 1);
                Assert.InRange(cluster.Backup.AgeMs, 0, SavedCluster.Age.TotalMilliseconds);
            }
        );

    [Fact]
    public void Small_tails_share_bundles_and_the_number_of_objects_stays_bounded() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, "moldau.backup.segment.bytes=1000000");
                await cluster.CreateAsync("slow", 100);
                // Each round has a partition that never gets another record.
                for (int round = 0; round < 100; round++, await cluster.PauseAsync(SavedCluster.Age / 3))
                    await cluster.ProduceAsync("slow", round, 1, round);
                await cluster.PauseAsync(TwoSweeps + SavedCluster.Age);
                Assert.InRange(store.Memory.Keys.Count, 3, 90);
                SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 1);
                Assert.Equal(100, restored.Report.Topics.Single().Offsets);
            }
        );

    [Fact]
    public void The_age_grows_while_the_store_is_down_and_falls_when_it_is_back() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1);
                await cluster.CreateAsync("lines", 1);
                await cluster.SavedAsync();
                store.IsDown = true;
                await cluster.ProduceAsync("lines", 0, 5);
                await cluster.PauseAsync(TimeSpan.FromSeconds(20));
                Assert.InRange(cluster.Backup.AgeMs, 20_000, 25_000);
                store.IsDown = false;
                await cluster.PauseAsync(SavedCluster.Age);
                Assert.InRange(cluster.Backup.AgeMs, 0, SavedCluster.Age.TotalMilliseconds);
            }
        );

    [Fact]
    public void A_key_stays_deleted_if_the_cleaner_has_removed_its_tombstone_while_the_store_was_down() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1);
                await cluster.CreateAsync("table", 1, SavedCluster.Compacted);
                // Enough for a segment of the backup, which is not written again with the tail.
                await cluster.ProduceAsync("table", 0, 40);
                await cluster.SavedAsync();
                store.IsDown = true;
                await using (Producer producer = cluster.NewProducer())
                    await producer.ProduceAsync(SavedCluster.RecordOf("table", 0, "k3", null));
                for (
                    int first = 100;
                    (await cluster.ReadAsync("table")).Exists(static each => each.Key == "k3");
                    first += 10, await cluster.PauseAsync(TimeSpan.FromSeconds(2))
                )
                    await cluster.ProduceAsync("table", first, 10);
                store.IsDown = false;
                await cluster.SavedAsync();
                SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 1);
                Assert.Equal(await cluster.ReadAsync("table"), await restored.ReadAsync("table"));
            }
        );

    [Fact]
    public void The_backup_follows_an_unclean_election() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 3);
                var topic = new NewTopic("lines", -1, -1)
                {
                    Assignment =
                    [
                        [2, 3],
                    ],
                    Configs = new Dictionary<string, string> { ["unclean.leader.election.enable"] = "true" },
                };
                (await cluster.Client.Admin.Topics.CreateAsync([topic]))[0].ThrowIfFailed();
                await cluster.ProduceAsync("lines", 0, 30);
                await cluster.Nodes[2].StopForGoodAsync();
                await cluster.ProduceAsync("lines", 100, 30);
                await cluster.SavedAsync();
                cluster.Nodes[1].IsSupervised = false;
                cluster.Nodes[1].Host.Kill();
                cluster.Nodes[2].IsSupervised = true;
                _ = cluster.Nodes[2].SuperviseAsync();
                await cluster.ProduceAsync("lines", 200, 40);
                await cluster.SavedAsync();
                SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 1);
                Assert.Equal(
                    Enumerable.Range(0, 30).Concat(Enumerable.Range(200, 40)).Select(static each => $"{each}"),
                    (await restored.ReadAsync("lines")).Select(static each => each.Value)
                );
            }
        );

    [Fact]
    public void An_open_transaction_that_began_in_the_store_is_aborted_and_offsets_beyond_the_end_are_clamped() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 3);
                await cluster.CreateAsync("lines", 1);
                Transaction open = await cluster.NewProducer("writer").BeginTransactionAsync();
                await open.ProduceAsync(SavedCluster.RecordOf("lines", 0, "open", "never"));
                await cluster.ProduceAsync("lines", 0, 40);
                await cluster.Client.Admin.Groups.AlterOffsetsAsync("ahead", [new CommittedOffset(new TopicPartition("lines", 0), 500)]);
                await cluster.SavedAsync();
                await cluster.LoseAsync();
                SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 3, static options =>
                    options with
                    {
                        DownloadBytes = 0,
                    }
                );
                RestoredTopic lines = restored.Report.Topics.Single(static topic => topic.Name == "lines");
                Assert.Equal((1, 1, true), (lines.AbortedTransactions, restored.Report.ClampedOffsets, lines.StoreBytes > 0));
                Assert.Contains(restored.Report.Warnings, static warning => warning.Contains("tiered now", StringComparison.Ordinal));
                Assert.Equal(
                    Enumerable.Range(0, 40).Select(static each => $"{each}"),
                    (await restored.ReadAsync("lines")).Select(static each => each.Value)
                );
                Assert.All(restored.Nodes, static node =>
                    Assert.Single(new LocalPart(node.Running!.Part<StoragePart>().Store.Find(new("lines", 0))!).AbortedFrom(41, 42, out _))
                );
                Assert.Equal(41, (await restored.Client.Admin.Groups.OffsetsAsync("ahead"))[0].Offset);
                Assert.Equal(0, await restored.OffsetAsync("lines", 0, OffsetSpec.At(DateTimeOffset.UnixEpoch)));
                Assert.True(ImageOf(restored).NextProducerId > 1L << 32);
            }
        );

    [Fact]
    public void A_share_group_goes_on_after_the_records_that_it_has_accepted() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1);
                await cluster.CreateAsync("jobs", 1);
                await cluster.Client.Admin.Configs.AlterAsync(
                    new ConfigResource(ConfigResourceType.Group, "workers"),
                    [new ConfigChange("share.auto.offset.reset", ConfigOperation.Set, "earliest")]
                );
                await cluster.ProduceAsync("jobs", 0, 5);
                await cluster.SavedAsync();
                // The backup gets the state of the group, and not the last records that it has accepted.
                store.BeforeRequest = static request =>
                    request.Key.StartsWith("jobs-", StringComparison.Ordinal)
                        ? throw new ObjectStoreException(ObjectStoreFailure.Unavailable, "down")
                        : Task.CompletedTask;
                await using (Producer producer = cluster.NewProducer())
                    await producer.ProduceAsync(SavedCluster.RecordOf("jobs", 0, "large", new string('x', 5000)));
                Assert.Equal(6, (await TakeAsync(cluster, 6)).Count);
                await cluster.PauseAsync(SavedCluster.Age);
                await cluster.LoseAsync();
                store.BeforeRequest = null;
                SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 1);
                await restored.ProduceAsync("jobs", 100, 1);
                Assert.Equal([5], await TakeAsync(restored, 1));
                Assert.Equal(1, restored.Report.ClampedOffsets);
            }
        );

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Settings_permissions_and_quotas_return_and_users_only_with_the_secret(bool hasSecret) =>
        Play(
            async (world, store) =>
            {
                string[] settings =
                [
                    "log.retention.hours=-1",
                    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                    "super.users=User:ANONYMOUS",
                ];
                SavedCluster cluster = await SavedCluster.StartAsync(
                    world,
                    store,
                    1,
                    hasSecret ? [.. settings, $"moldau.backup.secret={SavedCluster.Secret}"] : settings
                );
                await cluster.CreateAsync("lines", 2, "max.message.bytes=5000");
                await cluster.Client.Admin.ScramUsers.SetAsync("carol-the-user", "her password");
                await cluster.Client.Admin.Acls.CreateAsync([new AclEntry(ResourceType.Topic, "lines", "User:bob", AclOperation.Read)]);
                await cluster.Client.Admin.Quotas.AlterAsync(
                    [new QuotaEntityPart(QuotaEntityType.User, "bob")],
                    new Dictionary<string, double?> { ["producer_byte_rate"] = 1000 }
                );
                await cluster.SavedAsync();
                Assert.DoesNotContain(store.Memory.Keys, key =>
                    Encoding.Latin1.GetString(store.Memory.Find(key)!).Contains("carol-the-user", StringComparison.Ordinal)
                );
                if (hasSecret)
                    await Assert.ThrowsAsync<BackupException>(() =>
                        SavedCluster.RestoreAsync(world, store, "wrong", 1, static options => options with { Secret = "another" })
                    );
                SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 1, static options =>
                    options with
                    {
                        Secret = SavedCluster.Secret,
                    }
                );
                (MetadataImage before, MetadataImage after) = (ImageOf(cluster), ImageOf(restored));
                Assert.Equal(before.Topics.Ids["lines"], after.Topics.Ids["lines"]);
                Assert.Equal("5000", after.Configs.Of(Metadata.ConfigResource.Topic("lines"))["max.message.bytes"]);
                Assert.Equal("-1", after.Configs.Of(Metadata.ConfigResource.ClusterDefault)["log.retention.ms"]);
                Assert.Equal(before.Acls.Entries, after.Acls.Entries);
                Assert.Equal(1000, after.ClientQuotas.Entities.Single().Value["producer_byte_rate"]);
                Assert.Equal(hasSecret ? 1 : 0, after.Scram.Credentials.Count);
                Assert.Equal(
                    !hasSecret,
                    restored.Report.Warnings.Any(static warning => warning.Contains("moldau.backup.secret", StringComparison.Ordinal))
                );
            }
        );

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_drill_neither_writes_to_its_origin_nor_deletes_from_it(bool hasOwnStore) =>
        Play(
            async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1);
                await cluster.CreateAsync("events", 1, SavedCluster.Tiered);
                await cluster.ProduceAsync("events", 0, 60);
                await cluster.PauseAsync(SavedCluster.Age);
                await cluster.SavedAsync();
                var origin = new SimulatedObjectStore(world.Driver.Scheduler, inner: store.Inner);
                var own = new MemoryObjectStore(world.Driver.Scheduler.Time);
                SavedCluster drill = await SavedCluster.RestoreAsync(world, origin, "drill", 1, own: hasOwnStore ? own : null);
                await drill.ProduceAsync("events", 60, 60);
                await drill.PauseAsync(SavedCluster.Age);
                Assert.Equal(120, (await drill.ReadAsync("events")).Count);
                if (hasOwnStore)
                {
                    await drill.SavedAsync();
                    SavedCluster second = await SavedCluster.RestoreAsync(world, own, "second", 1, options =>
                        options with
                        {
                            OpenOrigin = _ => origin,
                        }
                    );
                    Assert.Equal(("origin,origin", 120), (second.Report.Settings.Single().Value, second.Report.Topics.Single().Offsets));
                }

                await drill.Client.Admin.Partitions.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new("events", 0)] = 30 });
                await drill.PauseAsync(SavedCluster.Age);
                await drill.Client.Admin.Topics.DeleteAsync(["events"]);
                await drill.PauseAsync(TwoSweeps);
                Assert.Equal(
                    origin.Requests,
                    origin.RequestsOf(StoreRequestKind.Get)
                        + origin.RequestsOf(StoreRequestKind.Read)
                        + origin.RequestsOf(StoreRequestKind.List)
                );
                Assert.Equal(60, (await cluster.ReadAsync("events")).Count);
            }
        );

    [Fact]
    public void After_a_take_over_the_old_cluster_stops_writing_and_does_not_spoil_the_backup() =>
        Play(
            static async (world, store) =>
            {
                var ofOld = new SimulatedObjectStore(world.Driver.Scheduler, inner: store.Inner);
                SavedCluster cluster = await SavedCluster.StartAsync(world, ofOld, 1);
                await cluster.CreateAsync("events", 1, SavedCluster.Tiered);
                await cluster.ProduceAsync("events", 0, 40);
                await cluster.SavedAsync();
                SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 1, static options =>
                    options with
                    {
                        TakesOver = true,
                        IsForced = true,
                    }
                );
                await cluster.ProduceAsync("events", 100, 40);
                await restored.ProduceAsync("events", 40, 40);
                await restored.PauseAsync(TimeSpan.FromSeconds(35));
                long changes = ofOld.RequestsOf(StoreRequestKind.Put) + ofOld.RequestsOf(StoreRequestKind.Delete);
                await cluster.ProduceAsync("events", 200, 40);
                await restored.PauseAsync(SavedCluster.Age);
                Assert.Equal(changes, ofOld.RequestsOf(StoreRequestKind.Put) + ofOld.RequestsOf(StoreRequestKind.Delete));
                Assert.Contains(
                    $"belongs to the cluster {restored.Report.ClusterId}",
                    cluster.Backup.Report().LostStore,
                    StringComparison.Ordinal
                );
                SavedCluster again = await SavedCluster.RestoreAsync(world, store, "again", 1);
                Assert.Equal(
                    Enumerable.Range(0, 80).Select(static each => $"{each}"),
                    (await again.ReadAsync("events")).Select(static each => each.Value)
                );
            }
        );

    [Fact]
    public void A_damaged_backup_is_refused_and_leaves_nothing_that_starts_unless_it_is_salvaged() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1);
                await cluster.CreateAsync("lines", 1);
                await cluster.ProduceAsync("lines", 0, 40);
                await cluster.SavedAsync();
                await cluster.ProduceAsync("lines", 40, 2);
                await cluster.Nodes[0].StopForGoodAsync();
                SavedLog log = (await SavedCluster.VerifyAsync(store.Memory)).Logs.Values.Single().Log;
                Assert.Equal(42, log.EndOffset);
                await store.Inner.PutAsync(BackupKeys.Bundle(log.Tail[0].Bundle), new byte[10_000], default);
                RestoreOptions? used = null;
                BackupException refusal = await Assert.ThrowsAsync<BackupException>(() =>
                    SavedCluster.RestoreAsync(world, store, "failed", 1, options => used = options)
                );
                Assert.Contains("--salvage", refusal.Message, StringComparison.Ordinal);
                IReadOnlyList<string> left = used!.Nodes[0].Files.ListFiles(SavedCluster.Data);
                Assert.Equal((true, false), (left.Contains("restore-is-unfinished"), left.Contains("meta.properties")));
                await SavedCluster.RunAsync(world, used with { Salvages = true });
                refusal = await Assert.ThrowsAsync<BackupException>(() => SavedCluster.RunAsync(world, used));
                Assert.Contains("is not empty", refusal.Message, StringComparison.Ordinal);
                SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 1, static options =>
                    options with
                    {
                        Salvages = true,
                    }
                );
                await BackupChecks.AssertWritableAsync(
                    restored,
                    Enumerable.Range(0, 42).Where(each => each < log.Tail[0].StartOffset || each >= log.Tail[0].EndOffset)
                );
            }
        );

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_deleted_topic_returns_with_the_records_of_its_last_moment(bool isTiered) =>
        Play(
            async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 3, isTiered ? [] : ["moldau.backup.age.ms=300000"]);
                await cluster.CreateAsync("lines", 2, isTiered ? SavedCluster.Tiered : ["max.message.bytes=5000"]);
                await cluster.ProduceAsync("lines", 0, 60);
                await cluster.PauseAsync(SavedCluster.Age);
                await cluster.ProduceAsync("lines", 60, 3);
                await cluster.Client.Admin.Topics.DeleteAsync(["lines"]);
                if (isTiered)
                    await cluster.PauseAsync(TwoSweeps);
                // Its leader crashes while it fills the log.
                store.BeforeRequest = request =>
                {
                    if (request.Kind == StoreRequestKind.Read && ImageOf(cluster).Topics.Find("lines") is { } topic)
                    {
                        store.BeforeRequest = null;
                        _ = world.Driver.Scheduler.Start("crash", () => CrashAsync(cluster.Nodes[topic.Partition(0)!.Leader - 1]));
                    }

                    return Task.CompletedTask;
                };
                (await RestoreTopicAsync(cluster, "lines")).ThrowIfFailed();
                await cluster.ProduceAsync("lines", 63, 3);
                Assert.Equal(
                    Enumerable.Range(0, 66).Select(static each => $"{each}"),
                    (await cluster.ReadAsync("lines")).Select(static each => each.Value)
                );
                await cluster.UntilAsync(() =>
                    cluster.Nodes.All(static node => node.IsServing)
                    && ImageOf(cluster).Topics.Find("lines")!.Partitions.Values.All(static each => each.Isr.Length == 3)
                );
                Assert.DoesNotContain(
                    Metadata.RestoredTopicId.Key,
                    ImageOf(cluster).Configs.Of(Metadata.ConfigResource.Topic("lines")).Keys
                );
                Assert.Equal(ErrorCode.TopicAlreadyExists, (await RestoreTopicAsync(cluster, "lines")).Error);
            }
        );

    [Fact]
    public void After_the_grace_period_a_deleted_topic_is_gone_from_the_store() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, "moldau.backup.deleted.topic.ms=5000");
                await cluster.CreateAsync("lines", 1, SavedCluster.Tiered);
                await cluster.ProduceAsync("lines", 0, 60);
                await cluster.SavedAsync();
                await cluster.Client.Admin.Topics.DeleteAsync(["lines"]);
                await cluster.CreateAsync("lines", 1);
                await cluster.PauseAsync(TwoSweeps + TimeSpan.FromSeconds(15));
                Assert.DoesNotContain(store.Memory.Keys, static key =>
                    key.StartsWith("lines-", StringComparison.Ordinal) || key.Contains("/tails/", StringComparison.Ordinal)
                );
                Assert.Empty(await (await SavedCluster.RestoreAsync(world, store, "new", 1)).ReadAsync("lines"));
                await cluster.Client.Admin.Topics.DeleteAsync(["lines"]);
                await cluster.PauseAsync(TimeSpan.FromSeconds(6));
                Assert.Equal(ErrorCode.UnknownTopicOrPartition, (await RestoreTopicAsync(cluster, "lines")).Error);
            }
        );

    internal static Task CrashAsync(SimulatedNode node)
    {
        node.Host.PowerCut();
        return Task.CompletedTask;
    }

    private static MetadataImage ImageOf(SavedCluster cluster) =>
        cluster.Nodes.First(static node => node.IsServing && node.Running is not null).Running!.Context.Metadata.Image;

    internal static Task<TopicCreation> RestoreTopicAsync(SavedCluster cluster, string name) => cluster.RestoreTopicAsync(name, "");

    private static async Task<List<long>> TakeAsync(SavedCluster cluster, int count)
    {
        await using var consumer = new ShareConsumer(cluster.Client, new ShareConsumerOptions { GroupId = "workers" });
        consumer.Subscribe(["jobs"]);
        List<long> offsets = [];
        while (offsets.Count < count)
            offsets.AddRange((await consumer.PollAsync(TimeSpan.FromSeconds(1))).Select(static record => record.Offset));
        await consumer.CommitAsync();
        return offsets;
    }

    internal static void Play(Func<SimulatedWorld, SimulatedObjectStore, Task> scenario)
    {
        using SimulatedWorld world = new(seed: 1);
        world.Weather.PacketBytesMax = Math.Max(world.Weather.PacketBytesMax, 1460);
        if (Environment.GetEnvironmentVariable("MOLDAU_TRACES") is not null)
            world.Trace.Lines = Console.WriteLine;
        world.Run(
            () => scenario(world, new SimulatedObjectStore(world.Driver.Scheduler) { Latency = TimeSpan.FromMilliseconds(5) }),
            TimeSpan.FromMinutes(10)
        );
    }
}
