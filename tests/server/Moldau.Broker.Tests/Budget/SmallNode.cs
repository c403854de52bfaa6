using Moldau.Broker.Tests.Node;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Budget;

/// <summary>Runs scenarios against a node with the smallest memory budget, on a fast network whose sockets hold 32 KiB.</summary>
internal static class SmallNode
{
    public const int Shortage = 9100,
        OutOfMemory = 9101,
        Closed = 9102;

    /// <summary>Runs a scenario, and checks that all leases of clients end with their connections.</summary>
    public static void Run(Func<NodeWorld, LoggedLines, Task> scenario, params (string Key, string Value)[] settings) =>
        NodeWorld.Prepare(async world =>
        {
            var lines = new LoggedLines();
            world.Loggers = lines;
            Simulation.WorldWeather weather = world.World.Weather;
            (weather.WindowBytes, weather.PacketBytesMax, weather.SpikePermille) = (32 * 1024, 32 * 1024, 0);
            weather.LatencyMax = weather.FlushMax = TimeSpan.FromMicroseconds(200);
            await world.StartNodeAsync([("moldau.memory.bytes", $"{32 << 20}"), .. settings]);
            await scenario(world, lines);
            await world.StopNodeAsync();
            await world.PassAsync(1);
            Assert.Empty(
                from share in world.Node.Memory.Shares
                let leased = share.Used - (share.Measure?.Invoke() ?? 0)
                where (leased, share.Waiting) != (0, 0)
                select share.Name
            );
        });

    public static Task PassAsync(this NodeWorld world, double seconds) => world.Scheduler.Delay(TimeSpan.FromSeconds(seconds));

    /// <summary>Connects a client, which begins with ApiVersions as real ones do.</summary>
    public static async Task<RawClient> ClientAsync(NodeWorld world, string id)
    {
        RawClient client = await world.ConnectAsync();
        await client.AskAsync(new ApiVersionsRequest(), 0, id);
        return client;
    }

    /// <summary>Returns how long something takes, in simulated seconds.</summary>
    public static async Task<double> SecondsOfAsync(this NodeWorld world, Func<Task> work)
    {
        long start = world.Time.GetTimestamp();
        await work();
        return world.Time.GetElapsedTime(start).TotalSeconds;
    }

    /// <summary>Produces a batch, which must be accepted.</summary>
    public static async Task WriteAsync(this RawClient client, string topic, int partition, byte[] batch, string id = "test") =>
        Assert.Equal(
            0,
            (await client.AskAsync(Batches.Produce(topic, partition, batch), 9, id)).Responses[0].PartitionResponses[0].ErrorCode
        );
}
