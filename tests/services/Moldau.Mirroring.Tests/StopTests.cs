using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Client.Security;
using Moldau.Insight;
using Moldau.Protocol.Messages;
using Moldau.Runtime.Files;
using Moldau.Simulation;
using Moldau.Simulation.Disk;
using Moldau.Storage.Checkpoints;

namespace Moldau.Mirroring.Tests;

public sealed class StopTests
{
    [Fact]
    public void A_partition_that_retention_has_overtaken_stops_and_continues_with_a_listed_gap() =>
        TwoSites.Run(static async sites =>
        {
            await sites.Source.CreateAsync("t");
            await sites.CreateAsync(sites.Definition with { Trims = false });
            await sites.Source.WriteAsync("t", 0, "a");
            await using var producer = new Producer(sites.Source.Client, new ProducerOptions { TransactionalId = "x" });
            Transaction aborted = await producer.BeginTransactionAsync();
            await aborted.ProduceAsync(Site.Record("t", 0, "aborted"));
            await sites.CopiedAsync("t");
            await sites.PauseAsync();
            await aborted.AbortAsync();
            Transaction committed = await producer.BeginTransactionAsync();
            await committed.ProduceAsync(Site.Record("t", 0, "b"));
            await committed.CommitAsync();
            await sites.Source.TrimAsync("t", 0, 3);
            await sites.PauseAsync(false);

            CopyStop stop = (await sites.UntilAsync("t", 0, static each => each.Stop is not null)).Stop!;
            Assert.Equal((StopKind.Overtaken, 2), (stop.Kind, stop.Offset));
            Assert.Contains(sites.Here.Events, static each => each.Is(EventCatalog.MirrorStopped));
            await Assert.ThrowsAsync<MirrorException>(() =>
                sites.PlanAsync(new MirrorOrder(MirrorAction.Continue, []) { Consent = "other" })
            );
            PlannedTopic planned = Assert.Single((await sites.OrderAsync(MirrorAction.Continue)).Topics);
            Assert.Equal((TopicStep.Continue, 1), (planned.Step, Assert.Single(planned.Open).Transaction.FirstOffset));
            PartitionStatus status = await sites.CopiedAsync("t");
            Assert.Equal([new LostRange(2, 3)], status.Gaps);
            await sites.Source.WriteAsync("t", 0, "c");
            await sites.CopiedAsync("t");
            Assert.Equal(["0:a", "3:b", "5:c"], await sites.Here.ReadAsync("t"));
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_new_leader_without_any_copied_offset_needs_consent_unless_the_mirror_saw_them_deleted(bool isAway) =>
        TwoSites.Run(async sites =>
        {
            await sites.Source.CreateAsync("t");
            await sites.Source.WriteAsync("t", 0, "a");
            await sites.CreateAsync();
            await sites.CopiedAsync("t");
            await sites.PauseAsync(isAway);
            await sites.Source.TrimAsync("t", 0, 1);
            await sites.WaitAsync(2);
            sites.Source.Hosts[0].Kill();
            await sites.Source.StartAsync();
            await sites.Source.WriteAsync("t", 0, "b");
            await sites.PauseAsync(false);
            if (isAway)
            {
                await sites.UntilAsync("t", 0, static each => each.Stop?.Kind == StopKind.Overtaken);
                await sites.OrderAsync(MirrorAction.Continue);
            }

            PartitionStatus status = await sites.CopiedAsync("t");
            Assert.Equal((isAway ? 1 : 0, 0), (status.UnconfirmedTo, status.Gaps.Count));
        });

    [Fact]
    public void A_recreated_topic_is_not_mixed_with_its_copy() =>
        TwoSites.Run(static async sites =>
        {
            await sites.Source.CreateAsync("t");
            await sites.Source.WriteAsync("t", 0, "old");
            await sites.CreateAsync();
            await sites.CopiedAsync("t");
            await sites.Source.Admin.Topics.DeleteAsync(["t"]);
            await sites.Source.CreateAsync("t");
            await sites.Source.WriteAsync("t", 0, "new", "newer");

            await sites.UntilAsync("t", 0, static each => each.Stop?.Kind == StopKind.Recreated);
            Assert.Equal(["0:old"], await sites.Here.ReadAsync("t"));
            Assert.Equal(TopicStep.CopyAgain, (await sites.OrderAsync(MirrorAction.Continue)).Topics[0].Step);
            await sites.CopiedAsync("t");
            Assert.Equal(["0:new", "1:newer"], await sites.Here.ReadAsync("t"));
        });

    [Fact]
    public void A_copy_is_not_deleted_while_the_source_cannot_replace_it() =>
        TwoSites.Run(static async sites =>
        {
            await sites.Source.CreateAsync("t");
            await sites.Source.WriteAsync("t", 0, "old");
            await sites.CreateAsync();
            await sites.CopiedAsync("t");
            await sites.Source.Admin.Topics.DeleteAsync(["t"]);
            await sites.Source.CreateAsync("t");
            await sites.UntilAsync("t", 0, static each => each.Stop?.Kind == StopKind.Recreated);
            var order = new MirrorOrder(MirrorAction.Continue, []);
            order = order with { Consent = (await sites.PlanAsync(order)).Consent };

            sites.Source.Hosts[0].Kill();

            MirrorException refusal = await Assert.ThrowsAsync<MirrorException>(() => sites.PlanAsync(order));
            Assert.Contains("t would be deleted here, and cannot be copied again", refusal.Message, StringComparison.Ordinal);
            Assert.Equal(["0:old"], await sites.Here.ReadAsync("t"));
        });

    [Fact]
    public void A_truncated_source_is_noticed_after_it_has_grown_again_and_this_cluster_has_restarted() =>
        TwoSites.Run(
            static async sites =>
            {
                Dictionary<string, string> unclean = new() { ["unclean.leader.election.enable"] = "true", ["min.insync.replicas"] = "1" };
                await sites.Source.Admin.Topics.CreateAsync([
                    new NewTopic("t")
                    {
                        Assignment =
                        [
                            [1, 2],
                        ],
                        Configs = unclean,
                    },
                ]);
                await sites.CreateAsync();
                await sites.Source.WriteAsync("t", 0, "both");
                sites.Source.Hosts[1].Kill();
                await sites.Source.WriteAsync("t", 0, "lost");
                await sites.CopiedAsync("t");
                sites.Here.Hosts[0].Kill();
                sites.Source.Hosts[0].Kill();
                await sites.Source.StartAsync(except: 1);
                await sites.Source.WriteAsync("t", 0, "other", "more");
                await sites.Here.StartAsync();

                await sites.UntilAsync("t", 0, static each => each.Stop?.Kind == StopKind.Truncated);
                Assert.Equal(["0:both", "1:lost"], await sites.Here.ReadAsync("t"));

                await sites.OrderAsync(MirrorAction.Continue);
                await sites.Source.WriteAsync("t", 0, "new");
                await sites.CopiedAsync("t");
                Assert.Equal(["0:both", "1:other", "2:more", "3:new"], await sites.Here.ReadAsync("t"));
            },
            nodesAtSource: 3
        );

    [Fact]
    public void A_restored_source_is_noticed_although_it_has_grown_again_in_the_same_leader_epoch() =>
        TwoSites.Run(static async sites =>
        {
            await sites.Source.CreateAsync("t", 3);
            await sites.Source.WriteAsync("t", 1, "kept");
            await sites.Source.WriteAsync("t", 2, "trimmed");
            await sites.CreateAsync();
            sites.Source.Hosts[0].Kill();
            SimulatedDisk backup = sites.Source.Hosts[0].Disk.Clone(seed: 1);
            await sites.Source.StartAsync();
            await sites.Source.WriteAsync("t", 0, "lost");
            for (int partition = 0; partition < 3; partition++)
                await sites.CopiedAsync("t", partition);
            await sites.PauseAsync();
            sites.Source.Hosts[0].Kill();
            Restore(backup, sites.Source.Hosts[0].Disk, "/kafka");
            await sites.Source.StartAsync();
            await sites.Source.TrimAsync("t", 2, 1);
            for (int partition = 0; partition < 3; partition++)
                await sites.Source.WriteAsync("t", partition, "other", "more");
            await sites.PauseAsync(false);

            CopyStop stop = (await sites.UntilAsync("t", 0, static each => each.Stop is not null)).Stop!;
            Assert.Contains("another record", stop.Reason, StringComparison.Ordinal);
            Assert.Equal(["0:lost"], await sites.Here.ReadAsync("t"));
            await sites.CopiedAsync("t", 1);
            await sites.UntilAsync("t", 2, static each => each.Stop?.Kind == StopKind.Overtaken);
        });

    [Fact]
    public void A_restored_source_with_earlier_leader_epochs_is_copied_as_far_as_it_has_lost_nothing() =>
        TwoSites.Run(static async sites =>
        {
            await sites.Source.CreateAsync("t", 2);
            await sites.Source.WriteAsync("t", 1, "kept");
            await sites.CreateAsync();
            sites.Source.Hosts[0].Kill();
            SimulatedDisk backup = sites.Source.Hosts[0].Disk.Clone(seed: 1);
            await sites.Source.StartAsync();
            sites.Source.Hosts[0].Kill();
            await sites.Source.StartAsync();
            await sites.Source.WriteAsync("t", 0, "lost");
            await sites.CopiedAsync("t");
            sites.Source.Hosts[0].Kill();
            Restore(backup, sites.Source.Hosts[0].Disk, "/kafka");
            await sites.Source.StartAsync();
            await using KafkaClient restarted = sites.Source.Connect(new ClientSecurity());
            await using var producer = new Producer(restarted);
            await producer.ProduceAsync(Site.Record("t", 1, "new"));

            await sites.UntilAsync("t", 1, static each => each.CopiedEnd == 2);
            await sites.UntilAsync("t", 0, static each => each.Problem?.Contains("restored", StringComparison.Ordinal) == true);

            // The source has other records at these offsets by the time that it reaches the epoch of the copied one.
            await producer.ProduceAsync(Site.Record("t", 0, "other"));
            await producer.ProduceAsync(Site.Record("t", 0, "more"));
            sites.Source.Hosts[0].Kill();
            await sites.Source.StartAsync();
            await sites.UntilAsync("t", 0, static each => each.Stop?.Kind == StopKind.Truncated);
            Assert.Equal(["0:lost"], await sites.Here.ReadAsync("t"));
        });

    [Fact]
    public void A_restored_source_that_has_lost_nothing_can_be_promoted_from_its_earlier_leaders() =>
        TwoSites.Run(
            static async sites =>
            {
                SimulatedHost[] hosts = [.. sites.Source.Hosts];
                await sites.Source.CreateAsync("t", 3);
                await sites.Source.WriteAsync("t", 0, "kept");
                await sites.CreateAsync();
                await sites.WaitAsync(5);
                Array.ForEach(hosts, static each => each.Kill());
                SimulatedDisk[] backups = Array.ConvertAll(hosts, static each => each.Disk.Clone(seed: 1));
                await sites.Source.StartAsync();
                foreach (SimulatedHost host in hosts.Concat(hosts).Concat(hosts))
                {
                    await sites.WaitAsync(5);
                    host.Kill();
                    await sites.WaitAsync(5);
                    await sites.Source.StartAsync();
                }

                await sites.PlanAsync(new MirrorOrder(MirrorAction.Promote, []));
                Array.ForEach(hosts, static each => each.Kill());
                foreach ((SimulatedDisk backup, SimulatedHost host) in backups.Zip(hosts))
                    Restore(backup, host.Disk, "/kafka");
                await sites.Source.StartAsync();

                MirrorPlan plan = await sites.OrderAsync(new MirrorOrder(MirrorAction.Promote, []), seconds: 120);

                Assert.True(plan.IsComplete, string.Join('\n', plan.Waits));
            },
            nodesAtSource: 3
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_compacted_partition_that_may_have_missed_a_tombstone_stops(bool keepsCopy) =>
        TwoSites.Run(async sites =>
        {
            await sites.Source.CreateAsync(
                "t",
                1,
                ("cleanup.policy", "compact"),
                ("segment.ms", "100"),
                ("min.cleanable.dirty.ratio", "0")
            );
            await sites.Source.WriteAsync("t", 0, "gone=1");
            await sites.CreateAsync();
            await sites.CopiedAsync("t");
            await sites.PauseAsync();
            await sites.Source.SetAsync("t", "delete.retention.ms", "1000");
            await sites.Source.WriteAsync("t", 0, "gone=");
            for (int i = 0; (await sites.Source.ReadAsync("t")).Exists(static each => each.Contains("gone", StringComparison.Ordinal)); i++)
            {
                await sites.WaitAsync(2);
                await sites.Source.WriteAsync("t", 0, $"k{i}=1");
            }

            await sites.PauseAsync(false);
            await sites.UntilAsync("t", 0, static each => each.Stop?.Kind == StopKind.Compacted);
            await sites.OrderAsync(new MirrorOrder(MirrorAction.Continue, []) { KeepsCopy = keepsCopy });
            Assert.Equal(keepsCopy, (await sites.CopiedAsync("t")).MayHaveDeletedKeys);
            Assert.Equal(
                [.. keepsCopy ? ["0:gone=1"] : Array.Empty<string>(), .. await sites.Source.ReadAsync("t")],
                await sites.Here.ReadAsync("t")
            );
        });

    [Fact]
    public void A_purge_needs_no_consent_if_all_groups_are_past_it() =>
        TwoSites.Run(static async sites =>
        {
            await sites.Source.CreateAsync("app-repartition");
            await sites.Source.WriteAsync("app-repartition", 0, "a");
            await sites.CreateAsync();
            await sites.CopiedAsync("app-repartition");
            sites.Here.Hosts[0].Kill();
            await sites.Source.WriteAsync("app-repartition", 0, "b", "c", "d");
            await sites.Source.CommitAsync("app", "app-repartition", 3);
            await sites.Source.CommitAsync("slow", "app-repartition", 2);
            await sites.Source.TrimAsync("app-repartition", 0, 3);
            await sites.Here.StartAsync();
            await sites.WaitAsync(10);
            await sites.UntilAsync(static status => status.Point!.Holds is [{ Reason: "the copy has stopped" }]);

            await sites.Source.CommitAsync("slow", "app-repartition", 3);
            Assert.Equal([new LostRange(1, 3)], (await sites.CopiedAsync("app-repartition")).Gaps);
        });

    [Fact]
    public void A_client_does_not_create_the_topic_that_is_copied_again() =>
        TwoSites.Run(
            static async sites =>
            {
                await sites.Source.CreateAsync("t");
                await sites.CreateAsync();
                await sites.CopiedAsync("t");
                await sites.Source.Admin.Topics.DeleteAsync(["t"]);
                await sites.Source.CreateAsync("t");
                await sites.Source.WriteAsync("t", 0, "new");
                await sites.UntilAsync("t", 0, static each => each.Stop is not null);
                await sites.PauseAsync();
                await using var connection = await sites.Here.OpenAsync();

                Task order = sites.OrderAsync(MirrorAction.Continue);
                while (!order.IsCompleted)
                    await connection.SendAsync(new MetadataRequest { AllowAutoTopicCreation = true, Topics = [new() { Name = "t" }] });
                await order;
                await sites.WaitAsync(1);

                Assert.Equal("mirror", await sites.Here.ConfigAsync("t", "moldau.write.mode"));
                await sites.PauseAsync(false);
                await sites.CopiedAsync("t");
            },
            here: [("auto.create.topics.enable", "true")]
        );

    [Fact]
    public void A_first_copy_that_outlasts_the_tombstones_is_continued_and_ends() =>
        TwoSites.Run(static async sites =>
        {
            await sites.Source.CreateAsync(
                "t",
                1,
                ("cleanup.policy", "compact"),
                ("segment.ms", "100"),
                ("min.cleanable.dirty.ratio", "0"),
                ("delete.retention.ms", "1000")
            );
            await sites.Source.WriteAsync("t", 0, Enumerable.Range(0, 20).Select(static i => $"k{i / 2}={new string('x', 1000)}"));
            await sites.WaitAsync(1);
            await sites.Source.WriteAsync("t", 0, "last=1");
            await sites.WaitAsync(5);
            await sites.CreateAsync(sites.Definition with { BytesPerSecond = 1024 });
            await sites.UntilAsync("t", 0, static each => each.Stop?.Kind == StopKind.Compacted);

            Assert.Equal(TopicStep.Continue, (await sites.OrderAsync(MirrorAction.Continue)).Topics[0].Step);
            Assert.True((await sites.CopiedAsync("t")).MayHaveDeletedKeys);
        });

    private static void Restore(SimulatedDisk backup, SimulatedDisk disk, string directory)
    {
        disk.CreateDirectory(directory);
        foreach (string name in disk.ListFiles(directory))
            disk.DeleteFile(Path.Combine(directory, name));
        foreach (string path in backup.ListFiles(directory).Select(name => Path.Combine(directory, name)))
        {
            using IFile from = backup.Open(path, FileOpen.Read),
                to = disk.Open(path, FileOpen.CreateEmpty);
            to.Write(0, AtomicFile.ReadAll(from, path, int.MaxValue));
        }

        foreach (string name in backup.ListDirectories(directory))
            Restore(backup, disk, Path.Combine(directory, name));
    }
}
