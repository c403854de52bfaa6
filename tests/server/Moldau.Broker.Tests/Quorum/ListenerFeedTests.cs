using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Quorum;
using Moldau.Broker.Quorum.Healing;
using Moldau.Broker.Quorum.Snapshots;
using Moldau.Raft;
using Moldau.Runtime;
using Moldau.Simulation;
using Moldau.Storage;

namespace Moldau.Broker.Tests.Quorum;

public sealed class ListenerFeedTests
{
    private static readonly LeaderTransition Gained = new(1, 1, 3, IsGained: true),
        Lost = new(2, 2, 4, IsGained: false),
        Regained = new(1, 3, 6, IsGained: true);

    /// <summary>Feeds a log of control records at 0 to 2 and topics at 3, 4 and 5 to a listener, in one step.</summary>
    private static void Feed(OffsetAndEpoch? snapshot, LeaderTransition[] changes, string[] expected)
    {
        using var world = new SimulatedWorld(3);
        world.Run(async () =>
        {
            var host = new QuorumHost(world.Driver.Files, world.Driver.Scheduler, "/data");
            await host.StartAsync();
            foreach (string topic in (string[])["a", "b", "c"])
                await host.Listener.CommittedAsync(host.Raft.Append(1, [RaftNodeTests.Topic(topic)]));
            if (snapshot is { } id)
                await host.Raft.CreateSnapshotAsync(id, 0, [RaftNodeTests.Topic("a")]);
            await host.StopAsync();

            LogStore store = await LogStore.OpenAsync(
                new LogStoreOptions { Directories = ["/data"] },
                world.Driver.Files,
                world.Driver.Scheduler,
                NullLogger.Instance
            );
            var snapshots = new SnapshotStore(world.Driver.Files, host.MetadataFolder);
            snapshots.Load();
            var listener = new RecordingListener();
            ListenerFeed feed = FeedOf(listener, new RaftLog(store.Find(RaftNode.Partition)!), snapshots, world);
            feed.Advance(6, snapshot, changes);
            await world.Driver.Scheduler.Delay(TimeSpan.FromSeconds(1));
            await feed.StopAsync();
            await store.CloseAsync(true);
            Assert.Equal(expected, listener.Events);
        });
    }

    [Fact]
    public void A_listener_behind_the_log_start_waits_until_the_snapshot_is_reported()
    {
        using var world = new SimulatedWorld(3);
        world.Run(async () =>
        {
            var host = new QuorumHost(world.Driver.Files, world.Driver.Scheduler, "/data");
            await host.StartAsync();
            foreach (string topic in (string[])["a", "b", "c"])
                await host.Listener.CommittedAsync(host.Raft.Append(1, [RaftNodeTests.Topic(topic)]));
            var id = new OffsetAndEpoch(5, 1);
            await host.Raft.CreateSnapshotAsync(id, 0, [RaftNodeTests.Topic("a")]);
            await host.StopAsync();

            LogStore store = await LogStore.OpenAsync(
                new LogStoreOptions { Directories = ["/data"] },
                world.Driver.Files,
                world.Driver.Scheduler,
                NullLogger.Instance
            );
            var log = new RaftLog(store.Find(RaftNode.Partition)!);
            log.SetHighWatermark(6);
            log.DeleteBefore(5);
            var listener = new RecordingListener();
            ListenerFeed feed = FeedOf(listener, log, new SnapshotStore(world.Driver.Files, host.MetadataFolder), world);
            feed.Advance(6, null, []);
            await feed.Idle;
            Assert.Empty(listener.Events);
            feed.Advance(6, id, []);
            await listener.CommittedAsync(5);
            Assert.Equal(["snapshot 5", "commit 5-5"], listener.Events);
            await feed.StopAsync();
            await store.CloseAsync(true);
        });
    }

    [Fact]
    public void Leader_changes_are_delivered_in_order_and_in_their_place_between_the_commits() =>
        Feed(
            null,
            [Gained, Lost, Regained],
            ["commit 0-2", "leader 1 in 1", "commit 3-3", "leader 2 in 2", "commit 4-4", "commit 5-5", "leader 1 in 3"]
        );

    [Fact]
    public void A_leadership_whose_start_was_truncated_does_not_hold_up_the_next_one() =>
        Feed(
            null,
            [Gained with { Offset = 10 }, Lost, Regained],
            ["commit 0-2", "commit 3-3", "leader 2 in 2", "commit 4-4", "commit 5-5", "leader 1 in 3"]
        );

    [Fact]
    public void A_loss_of_leadership_is_delivered_before_the_snapshot_that_covers_it() =>
        Feed(new OffsetAndEpoch(5, 1), [Lost, Regained], ["leader 2 in 2", "snapshot 5", "commit 5-5", "leader 1 in 3"]);

    [Fact]
    public void Leadership_is_gained_only_after_the_snapshot_that_covers_its_place() =>
        Feed(
            new OffsetAndEpoch(5, 1),
            [Gained, Lost, Regained],
            ["snapshot 5", "leader 1 in 1", "leader 2 in 2", "commit 5-5", "leader 1 in 3"]
        );

    private static ListenerFeed FeedOf(RecordingListener listener, RaftLog log, SnapshotStore snapshots, SimulatedWorld world) =>
        new(
            listener,
            log,
            snapshots,
            new DamageSuspicions(new Signal(world.Driver.Scheduler.Time)),
            static failure => throw failure,
            world.Driver.Scheduler
        );
}
