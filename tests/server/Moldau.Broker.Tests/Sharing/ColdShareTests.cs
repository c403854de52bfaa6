using Moldau.Broker.Tests.Node;
using Moldau.Broker.Tests.Partitions;
using Moldau.Coordinators.Sharing.State;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Storage.Indexes;

namespace Moldau.Broker.Tests.Sharing;

/// <summary>Tests share groups on records that only the tier has.</summary>
public sealed class ColdShareTests
{
    [Theory]
    [InlineData("earliest")]
    [InlineData("by_duration:PT1H")]
    public void A_tier_that_fails_is_an_error_that_members_expect(string reset) =>
        Run([("share.auto.offset.reset", reset)], async (world, topic) =>
        {
            await world.ProduceAsync("a");
            FakeTier tier = FakeTier.Take(world);
            tier.Error = ErrorCode.ReplicaNotAvailable;
            ShareMember member = await ShareMember.ConnectAsync(world, "one");
            Assert.Equal(
                ErrorCode.KafkaStorageError,
                (ErrorCode)(await member.FetchAsync(topic, 5000)).Responses[0].Partitions[0].ErrorCode
            );
            tier.Error = ErrorCode.None;
            Assert.Equal("0-0 x1", ShareMember.Acquired(await member.FetchAsync(topic, 5000)));
        });

    [Theory]
    [InlineData("earliest", "0-1 x1")]
    [InlineData("by_duration:PT1H", "1-1 x1")]
    public void A_group_begins_in_the_tier_and_continues_on_the_disk(string reset, string acquired) =>
        Run([("share.auto.offset.reset", reset)], async (world, topic) =>
        {
            await world.ProduceAsync(0, Batches.Of(world.Now() - 7_200_000, "a"));
            await world.ProduceAsync("b");
            FakeTier tier = FakeTier.Take(world);
            tier.Latency = TimeSpan.FromMilliseconds(200);
            await world.ProduceAsync("c");
            ShareMember member = await ShareMember.ConnectAsync(world, "one");
            ShareFetchRequest request = member.Request(5000);
            request.MinBytes = 100_000;
            request.Topics.Add(new() { TopicId = topic, Partitions = [new()] });
            Assert.Equal(acquired, ShareMember.Acquired(await member.AskAsync(request)));
            Assert.Equal("2-2 x1", ShareMember.Acquired(await member.FetchAsync(topic, 5000)));
            Assert.Equal((1, 0), (tier.Reads, tier.OpenRegions));
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_late_read_delays_no_other_partition_and_is_kept_until_the_group_leaves(bool leaves) =>
        Run(
            [("share.auto.offset.reset", "earliest"), ("share.record.lock.duration.ms", "15000")],
            partitions: 2,
            scenario: async (world, topic) =>
            {
                await world.ProduceAsync("a", "b");
                await world.ProduceAsync(1, Batches.Of(world.Now(), "c"));
                FakeTier tier = FakeTier.Take(world);
                tier.Latency = TimeSpan.FromSeconds(3);
                ShareMember member = await ShareMember.ConnectAsync(world, "one");
                Assert.Equal("0-0 x1", ShareMember.Acquired(await member.FetchAsync(topic, 5000, partitions: 2)));
                Assert.Equal("", ShareMember.Acquired(await member.FetchAsync(topic, 500)));
                await world.Scheduler.Delay(tier.Latency);
                Assert.Equal(1, tier.OpenRegions);
                if (leaves)
                    await member.CloseAsync();
                else
                    Assert.Equal("0-1 x1", ShareMember.Acquired(await member.FetchAsync(topic, 500)));
                await world.Scheduler.Delay(TimeSpan.FromSeconds(1));
                Assert.Equal((1, 0), (tier.Reads, tier.OpenRegions));
            }
        );

    [Fact]
    public void A_read_committed_group_passes_over_aborted_records_in_the_tier() =>
        Run([("share.auto.offset.reset", "earliest"), ("share.isolation.level", "read_committed")], async (world, topic) =>
        {
            var options = new RecordBatchOptions
            {
                ProducerId = (ProducerId)1,
                ProducerEpoch = 0,
                BaseSequence = 0,
                IsTransactional = true,
            };
            byte[] batch = Batches.Of(options, world.Now(), "a");
            Assert.Equal(
                ErrorCode.None,
                world.Node.Services.Partitions.Of(new TopicPartition("t", 0))!.Writer.Append(batch, AppendOrigin.Client, 9).Error
            );
            await world.AppendMarkerAsync(topic);
            await world.ProduceAsync("b");
            FakeTier.Take(world).Aborted.Add(new AbortedTransaction((ProducerId)1, 0, 1, 2));
            ShareMember member = await ShareMember.ConnectAsync(world, "one");
            Assert.Equal("2-2 x1", ShareMember.Acquired(await member.FetchAsync(topic, 5000)));
        });

    private static void Run((string, string)[] group, Func<NodeWorld, Uuid, Task> scenario, int partitions = 1) =>
        NodeWorld.Run(
            async world =>
            {
                Uuid topic = await world.CreateTopicAsync("t", partitions);
                await world.ConfigureAsync(group);
                await ShareMember.InitializeAsync(world, topic, ShareState.NotBegun, partitions);
                await scenario(world, topic);
            },
            [.. ShareWorld.NodeSettings]
        );
}
