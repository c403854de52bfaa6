using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Tests.Clusters;
using Moldau.Protocol;

namespace Moldau.Client.Tests.Guarantee;

/// <summary>Tests that a static member gets the partitions of its new subscription, also from a coordinator that ignores it.</summary>
public sealed class StaticMemberTests(Peers peers)
{
    [Theory, MemberData(nameof(Peers.Timed), MemberType = typeof(Peers))]
    public Task A_static_member_does_not_keep_an_assignment_that_does_not_fit(string cluster) =>
        peers.RunAsync(cluster, static async client =>
        {
            string first = Names.New("first"),
                second = Names.New("second");
            await client.Admin.Topics.CreateAsync([new NewTopic(first, 1), new NewTopic(second, 1)]);
            var options = new ConsumerOptions { GroupId = Names.New("group"), GroupInstanceId = "one" };

            Assert.Equal([new(first, 0)], await AssignmentAsync(first));
            Assert.Equal([new(first, 0), new(second, 0)], await AssignmentAsync(first, second));
            Assert.Equal([new(second, 0)], await AssignmentAsync(second));
            await client.Admin.Topics.AddPartitionsAsync(second, 2);
            await client.Cluster.PartitionAsync(second, 1, TimeSpan.FromMinutes(1), CancellationToken.None);
            Assert.Equal([new(second, 0), new(second, 1)], await AssignmentAsync(second));

            async Task<TopicPartition[]> AssignmentAsync(params string[] topics)
            {
                await using var consumer = new Consumer(client, options);
                consumer.Subscribe(topics);
                while (consumer.Assignment.Count == 0)
                    await consumer.PollAsync(TimeSpan.FromMilliseconds(50));
                return
                [
                    .. consumer.Assignment.OrderBy(static each => each.Topic, StringComparer.Ordinal).ThenBy(static each => each.Partition),
                ];
            }
        });
}
