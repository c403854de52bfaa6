using Moldau.Client.Consuming;
using Moldau.Client.Sharing;
using Moldau.Client.Tests.Simulated;

namespace Moldau.Client.Tests.Heartbeats;

/// <summary>Tests in virtual time that members follow the interval of each response, against a node with the default intervals.</summary>
public sealed class RebalanceTimeTests
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(5);

    private static readonly ConsumerOptions Options = new() { GroupId = "g", GroupProtocol = GroupProtocol.Consumer };

    [Fact]
    public void Partitions_move_within_a_second_when_a_consumer_joins_or_leaves() =>
        SimulatedCluster.Run(async cluster =>
        {
            cluster.RemoveDelays();
            await using KafkaClient one = cluster.Client(),
                other = cluster.Client();
            await cluster.FillAsync(one, "a", partitions: 2, records: 1);
            await using Consumer first = new(one, Options),
                second = new(other, Options);
            first.Subscribe(["a"]);
            await PollUntilAsync(cluster, () => first.Assignment.Count == 2, first);

            second.Subscribe(["a"]);
            Assert.InRange(await PollUntilAsync(cluster, () => first.Assignment.Count == 1, first, second), 0, 600);
            Assert.InRange(await PollUntilAsync(cluster, () => second.Assignment.Count == 1, first, second), 0, 150);

            await second.CloseAsync();
            Assert.InRange(await PollUntilAsync(cluster, () => first.Assignment.Count == 2, first), 0, 600);
        });

    [Fact]
    public void The_first_member_of_a_share_group_has_its_partitions_within_a_second() =>
        SimulatedCluster.Run(async cluster =>
        {
            cluster.RemoveDelays();
            await using KafkaClient client = cluster.Client();
            await cluster.FillAsync(client, "a", partitions: 2, records: 1);
            // The first group waits for the topics of the coordinators.
            await JoinAsync("first");
            Assert.InRange(await JoinAsync("second"), 0, 200);

            async Task<double> JoinAsync(string group)
            {
                long began = cluster.Time.GetTimestamp();
                await using var consumer = new ShareConsumer(client, new ShareConsumerOptions { GroupId = group });
                consumer.Subscribe(["a"]);
                while (consumer.Assignment.Count < 2)
                    await consumer.PollAsync(Step);
                return cluster.Time.GetElapsedTime(began).TotalMilliseconds;
            }
        });

    /// <summary>Returns the milliseconds until a condition holds.</summary>
    private static async Task<double> PollUntilAsync(SimulatedCluster cluster, Func<bool> condition, params Consumer[] consumers)
    {
        long began = cluster.Time.GetTimestamp();
        while (!condition())
        {
            foreach (Consumer consumer in consumers)
                await consumer.PollAsync(Step);
        }

        return cluster.Time.GetElapsedTime(began).TotalMilliseconds;
    }
}
