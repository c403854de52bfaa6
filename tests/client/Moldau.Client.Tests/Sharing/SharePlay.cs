using Microsoft.Extensions.Logging;
using Moldau.Client.Sharing;
using Moldau.Client.Tests.Scripted;
using Moldau.Simulation;

namespace Moldau.Client.Tests.Sharing;

/// <summary>Runs scenarios with a share consumer of the topic <c>a</c> on scripted brokers, in virtual time.</summary>
internal static class SharePlay
{
    public static ShareConsumer Member(KafkaClient client, ShareConsumerOptions options)
    {
        var consumer = new ShareConsumer(client, options);
        consumer.Subscribe(["a"]);
        return consumer;
    }

    public static void Run(
        Func<ScriptedCluster, ScriptedShares, Func<TimeSpan, Task>, KafkaClient, Task> scenario,
        ILoggerFactory? log = null
    )
    {
        using SimulatedWorld world = new(1);
        var cluster = new ScriptedCluster(world, brokers: 2);
        cluster.Add("a", partitions: 2);
        var shares = new ScriptedShares(cluster, world.Driver.Scheduler.Time);
        cluster.Special = shares.Answer;
        world.Run(
            async () =>
            {
                await using KafkaClient client = cluster.Client(world, options =>
                    options with
                    {
                        LoggerFactory = log ?? options.LoggerFactory,
                    }
                );
                await scenario(cluster, shares, time => world.Driver.Scheduler.Delay(time), client);
            },
            TimeSpan.FromHours(1)
        );
    }
}
