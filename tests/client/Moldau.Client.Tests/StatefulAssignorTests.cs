using System.Text;
using Moldau.Client.Consuming;
using Moldau.Client.Groups;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol;

namespace Moldau.Client.Tests;

/// <summary>Tests user data in subscriptions and assignments, and requested rebalances, in virtual time.</summary>
public sealed class StatefulAssignorTests
{
    private const string Topic = "orders";

    [Fact]
    public void Only_a_member_of_a_classic_group_can_request_a_rebalance() =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await using var consumer = new Consumer(client, new ConsumerOptions { GroupId = "g", GroupProtocol = GroupProtocol.Consumer });
            Assert.Throws<InvalidOperationException>(() => consumer.RequestRebalance("test"));
            consumer.Subscribe([Topic]);
            Assert.Throws<InvalidOperationException>(() => consumer.RequestRebalance("test"));
        });

    [Theory, InlineData(0), InlineData(1)]
    public void Data_of_all_members_reaches_each_member_after_a_requested_rebalance(int requesting) =>
        SimulatedCluster.Run(async cluster =>
        {
            await using KafkaClient client = cluster.Client();
            await cluster.FillAsync(client, Topic, 2, 2);
            Echo[] assignors = [new("a"), new("b")];
            await using var first = new Consumer(client, new ConsumerOptions { GroupId = "g", Assignors = [assignors[0]] });
            await using var second = new Consumer(client, new ConsumerOptions { GroupId = "g", Assignors = [assignors[1]] });
            Consumer[] consumers = [first, second];
            foreach (Consumer consumer in consumers)
                consumer.Subscribe([Topic]);
            await PollUntilAsync("a,b");
            assignors[requesting].Own += "2";
            consumers[requesting].RequestRebalance("the data has changed");
            await PollUntilAsync(requesting == 0 ? "a2,b" : "a,b2");
            Assert.Equal([new TopicPartition(Topic, 1)], second.Assignment);

            async Task PollUntilAsync(string expected)
            {
                for (int polls = 0; assignors.Any(each => each.Received != expected); polls++)
                {
                    Assert.True(polls < 200, $"the members have received {assignors[0].Received} and {assignors[1].Received}");
                    await consumers[polls % 2].PollAsync(TimeSpan.FromMilliseconds(500));
                }
            }
        });

    /// <summary>Sends the data of all members to each of them, and assigns partitions in the order of the data.</summary>
    private sealed class Echo(string own) : IStatefulAssignor
    {
        public string Own { get; set; } = own;

        public string? Received { get; private set; }

        public string Name => "echo";

        public bool IsCooperative => false;

        public ReadOnlyMemory<byte> GetUserData() => Encoding.ASCII.GetBytes(Own);

        public void OnAssigned(MemberAssignment assignment) => Received = Encoding.ASCII.GetString(assignment.UserData.Span);

        public async ValueTask<IReadOnlyDictionary<string, MemberAssignment>> AssignAsync(
            IReadOnlyDictionary<string, int> partitions,
            IReadOnlyList<GroupMember> members,
            CancellationToken cancellation
        )
        {
            await Task.Yield();
            GroupMember[] sorted = [.. members.OrderBy(TextOf, StringComparer.Ordinal)];
            byte[] all = Encoding.ASCII.GetBytes(string.Join(',', sorted.Select(TextOf)));
            return sorted.Index().ToDictionary(static each => each.Item.Id, each => new MemberAssignment([new(Topic, each.Index)], all));
        }

        private static string TextOf(GroupMember member) => Encoding.ASCII.GetString(member.UserData.Span);
    }
}
