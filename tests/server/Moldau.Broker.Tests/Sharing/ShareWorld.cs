using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Sharing;

/// <summary>Runs a node with topic <c>t</c> of one partition, whose state share group <c>g</c> has begun.</summary>
internal static class ShareWorld
{
    private const sbyte GroupResource = 32;

    private static readonly (string, string)[] Settings =
    [
        ("group.share.record.lock.duration.ms", "1000"),
        ("group.share.min.record.lock.duration.ms", "1000"),
        ("share.coordinator.state.topic.num.partitions", "2"),
        ("share.coordinator.state.topic.replication.factor", "1"),
        ("share.coordinator.state.topic.min.isr", "1"),
    ];

    /// <summary>Gets the settings of a node whose share coordinator does without other nodes.</summary>
    public static IReadOnlyList<(string Key, string Value)> NodeSettings => Settings;

    /// <summary>Runs a scenario.</summary>
    /// <param name="scenario">Gets the world, and the id of the topic.</param>
    /// <param name="settings">Further settings of the node.</param>
    public static void Run(Func<NodeWorld, Uuid, Task> scenario, params (string Key, string Value)[] settings) =>
        Run(NullLoggerFactory.Instance, scenario, settings);

    /// <summary>Runs a scenario on a node with a log.</summary>
    public static void Run(ILoggerFactory log, Func<NodeWorld, Uuid, Task> scenario, params (string Key, string Value)[] settings) =>
        NodeWorld.Prepare(async world =>
        {
            world.Loggers = log;
            await world.StartNodeAsync([.. Settings, .. settings]);
            Uuid topic = await world.CreateTopicAsync("t");
            await ShareMember.InitializeAsync(world, topic);
            await scenario(world, topic);
        });

    /// <summary>Sets the configuration of group <c>g</c>.</summary>
    public static async Task ConfigureAsync(this NodeWorld world, params (string Name, string Value)[] settings)
    {
        var alter = new IncrementalAlterConfigsRequest { Resources = [new() { ResourceType = GroupResource, ResourceName = "g" }] };
        foreach ((string name, string value) in settings)
            alter.Resources[0].Configs.Add(new() { Name = name, Value = value });
        RawClient client = await world.ConnectAsync();
        Assert.Equal(0, (await client.AskAsync(alter, 1)).Responses[0].ErrorCode);
    }

    /// <summary>Appends a batch to a partition of topic <c>t</c>.</summary>
    public static Task ProduceAsync(this NodeWorld world, params string[] values) =>
        ProduceAsync(world, 0, Batches.Of(world.Now(), values));

    /// <inheritdoc cref="ProduceAsync(NodeWorld, string[])"/>
    public static async Task ProduceAsync(this NodeWorld world, int partition, byte[] batch)
    {
        RawClient client = await world.ConnectAsync();
        ProduceResponse response = await client.AskAsync(Batches.Produce("t", partition, batch), 9);
        Assert.Equal(0, response.Responses[0].PartitionResponses[0].ErrorCode);
    }
}
