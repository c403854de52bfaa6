using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Storage;

namespace Moldau.Broker.Tests.Partitions;

public sealed class RemovedFilesTests
{
    private static readonly (string, string) Delay = ("log.segment.delete.delay.ms", "300000");

    [Theory]
    [InlineData("300000", null)]
    [InlineData("1000", "300000")]
    public void Segments_removed_before_a_restart_wait_for_the_delay_of_the_node_or_the_topic(string nodeMs, string? topicMs) =>
        NodeWorld.Run(
            async world =>
            {
                await world.CreateTopicAsync("t", 1, topicMs is null ? [] : [("file.delete.delay.ms", topicMs)]);
                await (await world.ConnectAsync()).AskAsync(Batches.Produce("t", 0, Batches.Of(world.Now(), "a")), 9);
                PartitionLog log = world.Node.Services.Store.Find(new TopicPartition("t", 0))!;
                log.Roll();
                Assert.Equal(ErrorCode.None, log.DeleteRecords((Offset)1));
                Assert.Equal(ErrorCode.None, log.PersistLogStart());
                await world.StopNodeAsync();
                await world.StartNodeAsync(("log.segment.delete.delay.ms", nodeMs));
                await world.Scheduler.Delay(TimeSpan.FromMinutes(4));
                Assert.Contains("00000000000000000000.log.deleted", world.Machine.Disk.ListFiles("/data/t-0"));
                await world.Scheduler.Delay(TimeSpan.FromMinutes(2));
                Assert.DoesNotContain("00000000000000000000.log.deleted", world.Machine.Disk.ListFiles("/data/t-0"));
            },
            ("log.segment.delete.delay.ms", nodeMs)
        );

    [Fact]
    public void A_log_deleted_before_a_restart_waits_for_the_delay_of_the_node() =>
        NodeWorld.Run(
            async world =>
            {
                await world.CreateTopicAsync("t");
                Assert.True(world.Node.Services.Store.Delete(new TopicPartition("t", 0)));
                await world.StopNodeAsync();
                await world.StartNodeAsync(Delay);
                await world.Scheduler.Delay(TimeSpan.FromMinutes(4));
                Assert.Contains(world.Machine.Disk.ListDirectories("/data"), static name =>
                    name.EndsWith("-delete", StringComparison.Ordinal)
                );
                await world.Scheduler.Delay(TimeSpan.FromMinutes(2));
                Assert.DoesNotContain(world.Machine.Disk.ListDirectories("/data"), static name =>
                    name.EndsWith("-delete", StringComparison.Ordinal)
                );
            },
            Delay
        );
}
