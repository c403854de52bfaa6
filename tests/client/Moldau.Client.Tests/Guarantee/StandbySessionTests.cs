using Moldau.Client.Consuming;
using Moldau.Client.Groups;
using Moldau.Client.Groups.Heartbeats;
using Moldau.Client.Tests.Simulated;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Tests.Guarantee;

public sealed class StandbySessionTests
{
    [Fact]
    public void Standby_heartbeats_do_not_repeat_a_denied_look_up_of_the_session() =>
        SimulatedCluster.Run(async cluster =>
        {
            var denial = new DescribeConfigsResponse();
            denial.Results.Add().ErrorCode = (short)ErrorCode.GroupAuthorizationFailed;
            cluster.Relay.Answer = api => api == ApiKey.DescribeConfigs ? denial : null;
            await using KafkaClient client = cluster.Client(),
                standby = cluster.Client();
            var options = new ConsumerOptions { GroupId = "billing", SessionTimeout = TimeSpan.FromSeconds(40) };
            var regular = new ConsumerHeartbeat(client.Cluster, new GroupConnection(client.Cluster, "billing", owner: 0), options);
            var report = new MemberReport("one", 0, new Subscription(new HashSet<string> { "orders" }), new HashSet<TopicIdPartition>());

            HeartbeatAnswer first = await regular.SendAsync(report, last: null, default);
            HeartbeatAnswer second = await regular.Through(standby.Cluster).SendAsync(report, last: null, default);

            Assert.Equal(1, cluster.Relay.Seen(ApiKey.DescribeConfigs));
            Assert.Equal(first.Session, second.Session);
        });
}
