using Moldau.Simulation.Disk;
using Moldau.Simulation.Tests.Lies;

namespace Moldau.Simulation.Tests.Nodes;

/// <summary>Puts the nodes of every other seed on volumes whose limits the few bytes of a scenario can reach.</summary>
internal static class SeededVolumes
{
    public const string JournalKey = "moldau.journal.dir",
        JournalFolder = "/journal";

    /// <summary>Gives the nodes of every third seed a volume for their journals. Planted bugs keep the layout of their kept seeds.</summary>
    public static void AttachForJournals(SimulatedWorld world, Lie lie, params IEnumerable<SimulatedNode> nodes)
    {
        foreach (SimulatedNode node in world.Seed % 3 == 0 && lie == Lie.None ? nodes : [])
            MountForJournal(node);
    }

    /// <summary>Gives a node that does not run a volume for its journal, which is empty unless it has one.</summary>
    public static void MountForJournal(SimulatedNode node)
    {
        node.Host.Disk.CreateDirectory(JournalFolder);
        node.Host.Disk.FlushDirectory("/");
        node.Properties[JournalKey] = JournalFolder;
    }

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
