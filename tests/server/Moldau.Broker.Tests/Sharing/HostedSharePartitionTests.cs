using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Coordination.Sharing;
using Moldau.Broker.Partitions;
using Moldau.Broker.Scheduling;
using Moldau.Broker.Sharing;
using Moldau.Broker.Tests.Node;
using Moldau.Coordinators.Sharing;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker.Tests.Sharing;

public sealed class HostedSharePartitionTests
{
    private static readonly ShareFetchDemand Demand = new("one", 10, false, 10);

    [Fact]
    public void A_share_partition_that_ends_during_its_load_stays_so() =>
        Run(
            async (share, threads) =>
            {
                Task loading = share.LoadAsync();
                share.End();
                await loading;
                Assert.True(share.HasEnded);
                Assert.Empty((await share.ReadAsync(Demand, 1000, threads)).Acquired);
            }
        );

    [Fact]
    public void A_share_partition_that_has_ended_gives_out_no_record() =>
        Run(
            async (share, threads) =>
            {
                await share.LoadAsync();
                ShareRead read = await share.ReadAsync(Demand with { Records = 1, IsExact = true }, 1000, threads);
                Assert.Equal(0, Assert.Single(read.Acquired).Last);
                read.Records.Region?.File.Release();
                share.End();
                Assert.Empty((await share.ReadAsync(Demand, 1000, threads)).Acquired);
            }
        );

    private static void Run(Func<HostedSharePartition, DirectoryThreads, Task> scenario) =>
        ShareWorld.Run(
            async (world, topic) =>
            {
                await world.ProduceAsync("a", "b");
                IScheduler scheduler = world.Machine.Process!.Scheduler;
                Assert.True(world.Node.Services.Partitions.TryGet(topic, 0, out HostedPartition? log));
                ShareStateClient states = world.Node.Services.Coordinators.ShareStates;
                var settings = new ShareGroupSettings(world.Node.Context.DynamicConfig, world.Node.Services.Metadata);
                var loader = new SharePartitionLoader(
                    states,
                    settings,
                    new ShareStatistics(scheduler.Time),
                    scheduler,
                    NullLogger.Instance
                );
                // There are no dead letters.
                var share = new HostedSharePartition(
                    new SharePartitionKey("g", topic, 0),
                    log,
                    loader,
                    states,
                    settings,
                    null!,
                    new ShareLossLog(world.Node.Context.Events, new ShareStatistics(scheduler.Time)),
                    scheduler
                );
                await scheduler.Start("test", () => scenario(share, new DirectoryThreads(scheduler)));
            }
        );
}
