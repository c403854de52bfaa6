using Moldau.Simulation.Disk;

namespace Moldau.Simulation.Tests.Nodes;

/// <summary>Puts the nodes of every other seed on volumes whose limits the few bytes of a scenario can reach.</summary>
internal static class SeededVolumes
{
    public static void Attach(SimulatedWorld world, params IEnumerable<SimulatedNode> nodes) =>
        Limit(world, world.Seed % 2 == 0 ? nodes : []);

    /// <summary>Attaches such volumes whatever the seed is, for a scenario whose even seeds play other faults than its odd ones.</summary>
    public static void Limit(SimulatedWorld world, IEnumerable<SimulatedNode> nodes)
    {
        var random = new SeededRandom(world.Seed);
        foreach (SimulatedNode node in nodes)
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
