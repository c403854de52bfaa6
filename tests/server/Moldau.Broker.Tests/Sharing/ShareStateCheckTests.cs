using Moldau.Broker.Partitions;
using Moldau.Broker.Sharing;
using Moldau.Broker.Tests.Node;
using Moldau.Coordinators.Sharing;
using Moldau.Coordinators.Sharing.State;
using Moldau.Protocol;

namespace Moldau.Broker.Tests.Sharing;

/// <summary>Tests a leader whose share coordinator is Apache Kafka, which shows epoch 0 from a reset until the leader changes.</summary>
public sealed class ShareStateCheckTests
{
    [Theory]
    [InlineData(true, 3, false)]
    [InlineData(false, 3, false)]
    [InlineData(true, 9, true)]
    public void A_group_that_was_reset_goes_back_only_if_it_is_beyond_the_log(bool remembersEpoch, long start, bool goesBack) =>
        ShareWorld.Run(
            async (world, topic) =>
            {
                await world.ProduceAsync("a");
                await world.StopNodeAsync();
                await world.StartNodeAsync([.. ShareWorld.NodeSettings]);
                await world.ProduceAsync("b", "c", "d", "e", "f");
                Assert.True(world.Node.Services.Partitions.TryGet(topic, 0, out HostedPartition? log));
                LeaderEpoch epoch = log.Leadership.Epoch;
                var state = new ShareState { StartOffset = start, Batches = [new(start + 1, start + 1, DeliveryState.Acknowledged, 1)] };
                List<long> resets = [];

                var check = new ShareStateCheck(AskAsync, new LoggedLines());
                Assert.Equal(ErrorCode.None, await check.RunAsync(new SharePartitionKey("g", topic, 0), log, epoch));
                Assert.Equal(goesBack ? [1] : [], resets);

                Task<ShareStateAnswer> AskAsync(ShareStateRequest request)
                {
                    if (request is InitializeShareState reset)
                        resets.Add(reset.StartOffset);
                    bool isFenced = remembersEpoch && request is ReadShareState read && read.LeaderEpoch < epoch;
                    return Task.FromResult(isFenced ? new ShareStateAnswer(ErrorCode.FencedLeaderEpoch) : new(ErrorCode.None, state));
                }
            }
        );
}
