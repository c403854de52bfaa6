using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Publishing;
using Moldau.Broker.Quorum.Snapshots;
using Moldau.Broker.Tests.Quorum;
using Moldau.Metadata.Image;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Publishing;

public sealed class SnapshotTakerTests
{
    [Fact]
    public void A_snapshot_is_skipped_while_the_quorum_is_busy()
    {
        // With some of these seeds the snapshot starts before the quorum runs its commands.
        for (ulong seed = 1; seed <= 8; seed++)
        {
            using var world = new SimulatedWorld(seed);
            world.Run(async () =>
            {
                var host = new QuorumHost(world.Driver.Files, world.Driver.Scheduler, "/data");
                await host.StartAsync();
                await host.Listener.LeadsAsync();
                long last = host.Raft.Append(1, [RaftNodeTests.Topic("a")]);
                await host.Listener.CommittedAsync(last);
                var policy = new SnapshotPolicy(1, 0);
                var taker = new SnapshotTaker(host.Raft, policy, world.Driver.Scheduler, NullLogger.Instance);
                taker.Committed(host.Listener.Batches[^1]);
                taker.Published(MetadataImage.Empty with { Provenance = new MetadataProvenance(last, 1, 0) });
                List<Task> others = [];
                for (int i = 0; i < Raft.Limits.PendingCommands; i++)
                    others.Add(host.Raft.DescribeAsync());
                foreach (Task other in others)
                    await other;
                await host.StopAsync();
            });
        }
    }
}
