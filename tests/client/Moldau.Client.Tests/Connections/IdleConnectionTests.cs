using Moldau.Client.Tests.Scripted;
using Moldau.Simulation;

namespace Moldau.Client.Tests.Connections;

public sealed class IdleConnectionTests
{
    [Fact]
    public void An_idle_connection_is_closed_and_opened_again_with_the_next_request()
    {
        using SimulatedWorld world = new(1);
        var cluster = new ScriptedCluster(world);
        cluster.Add("t");
        world.Run(async () =>
        {
            await using KafkaClient client = cluster.Client(world, static options =>
                options with
                {
                    ConnectionIdleMax = TimeSpan.FromMinutes(3),
                }
            );
            for (int i = 0; i < 3; i++)
            {
                await client.Admin.Topics.DescribeAsync(["t"]);
                await world.Driver.Scheduler.Delay(TimeSpan.FromMinutes(2));
                Assert.NotEqual(0, cluster.Brokers[0].Connections);
            }

            await world.Driver.Scheduler.Delay(TimeSpan.FromMinutes(2));
            Assert.Equal(0, cluster.Brokers[0].Connections);
            Assert.Single(await client.Admin.Topics.DescribeAsync(["t"]));
        });
    }
}
