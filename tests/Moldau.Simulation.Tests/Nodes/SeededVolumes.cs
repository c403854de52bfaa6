using Moldau.Simulation.Disk;

namespace Moldau.Simulation.Tests.Nodes;

/// <summary>Puts the nodes of every other seed on volumes whose limits the few bytes of a scenario can reach.</summary>
internal static class SeededVolumes
{
    public static void Attach(SimulatedWorld world, params IEnumerable<SimulatedNode> nodes)
    {
        var random = new SeededRandom(world.Seed);
        foreach (SimulatedNode node in world.Seed % 2 == 0 ? nodes : [])
        {
            node.Host.Disk.Volume = new SimulatedVolume
            {
                Latency = TimeSpan.FromMicroseconds(random.Pick([100, 1000, 3000])),
                Iops = random.Pick([600, 3000]),
                BytesPerSecond = random.Pick([4e6, 125e6]),
            };
        }
    }
}
