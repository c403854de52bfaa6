using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Groups;

namespace Moldau.Load.Compare.Cells;

/// <summary>
/// Measures how long partitions have no reader while stock consumers join, leave and restart. Each client has a group and a topic of its own.
/// Both run at the same time, because they do little but wait for their next heartbeat. Without Apache Kafka's tools, Java's figures are missing.
/// </summary>
/// <param name="name">The name of the cell.</param>
/// <param name="width">The partitions that a member which completes the group gets from each of the others.</param>
internal sealed class RebalanceCell(string name, int width)
    : LifeCell(
        name,
        $"10 stock consumers with the consumer protocol and {90 * width} partitions",
        [.. RebalancePlay.FiguresOf("librdkafka"), .. RebalancePlay.FiguresOf("Java")]
    )
{
    public override bool IsDefault => false;

    public override bool HasStockClients => true;

    public override FlushTier Tier => FlushTier.Defaults;

    public override async Task<double[]> MeasureAsync(Contender contender, CellScale scale)
    {
        await using BrokerUnderTest broker = await BrokerUnderTest.StartAsync(contender, Tier);
        List<Task<double[]>> plays = [PlayAsync("librdkafka", static (topic, watch) => new LibrdkafkaMembers(topic, watch))];
        if (scale.Tools is { } tools)
            plays.Add(PlayAsync("java", (topic, watch) => new JavaMembers(tools, topic, watch)));
        return [.. (await Task.WhenAll(plays)).SelectMany(static values => values)];

        async Task<double[]> PlayAsync(string client, Func<TestTopic, GroupWatch, IStockMembers> create)
        {
            await using TestTopic topic = await TestTopic.CreateAsync(
                broker,
                $"{Name}-{client}",
                width * RebalancePlay.PartitionsFor(scale.GroupMembers)
            );
            var watch = new GroupWatch(topic.Partitions, TimeProvider.System);
            await using IStockMembers members = create(topic, watch);
            return await new RebalancePlay(members, watch, scale.GroupMembers, topic.Partitions).RunAsync();
        }
    }
}
