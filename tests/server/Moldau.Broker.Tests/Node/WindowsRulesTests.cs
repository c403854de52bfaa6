using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Node;

/// <summary>Tests a whole node on a disk that ignores case, forbids some names, and does not rename a folder with an open file.</summary>
public sealed class WindowsRulesTests
{
    [Theory]
    [InlineData("Orders")]
    [InlineData("aux.events")]
    public void A_topic_that_cannot_have_a_folder_is_refused(string name) =>
        Run(async world =>
        {
            await world.CreateTopicAsync("orders");
            var request = new CreateTopicsRequest { TimeoutMs = 10_000 };
            CreateTopicsRequest.CreatableTopic topic = request.Topics.Add();
            topic.Name = name;
            topic.NumPartitions = 1;
            topic.ReplicationFactor = 1;
            RawClient client = await world.ConnectAsync();
            Assert.Equal(ErrorCode.InvalidTopicException, (ErrorCode)(await client.AskAsync(request, 7)).Topics[0].ErrorCode);
        });

    [Theory]
    [InlineData("orders")]
    [InlineData("con")]
    [InlineData("orders.")]
    public void A_topic_survives_a_stop_and_a_power_cut_and_is_created_again(string name) =>
        Run(async world =>
        {
            await world.CreateTopicAsync(name);
            Assert.Equal(["a"], await AppendAndReadAsync(world, name, "a"));
            await world.StopNodeAsync();
            world.Machine.Kill();
            await world.StartNodeAsync();
            Assert.Equal(["a", "b"], await AppendAndReadAsync(world, name, "b"));
            world.Machine.PowerCut();
            await world.StartNodeAsync();
            Assert.Equal(["a", "b", "c"], await AppendAndReadAsync(world, name, "c"));
            RawClient client = await world.ConnectAsync();
            var delete = new DeleteTopicsRequest { TimeoutMs = 10_000, TopicNames = [name] };
            Assert.Equal(ErrorCode.None, (ErrorCode)(await client.AskAsync(delete, 5)).Responses[0].ErrorCode);
            await world.CreateTopicAsync(name);
            Assert.Equal(["d"], await AppendAndReadAsync(world, name, "d"));
        });

    private static void Run(Func<NodeWorld, Task> scenario) =>
        NodeWorld.Prepare(
            async world =>
            {
                await world.StartNodeAsync();
                await scenario(world);
            },
            isWindows: true
        );

    private static async Task<List<string>> AppendAndReadAsync(NodeWorld world, string topic, string value)
    {
        RawClient client = await world.ConnectAsync();
        // As a producer does: the partition may have to wait for its leader, or for the folder of a deleted topic.
        while (true)
        {
            ProduceResponse response = await client.AskAsync(Batches.Produce(topic, 0, Batches.Of(world.Now(), value)), 9);
            if ((ErrorCode)response.Responses[0].PartitionResponses[0].ErrorCode == ErrorCode.None)
                return Batches.Values((await client.AskAsync(Batches.Fetch(topic, 0, 0), 11)).Responses[0].Partitions[0].Records);
            await world.Scheduler.Delay(TimeSpan.FromSeconds(1));
        }
    }
}
