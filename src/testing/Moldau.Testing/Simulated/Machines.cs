using Moldau.Simulation;

namespace Moldau.Testing.Simulated;

/// <summary>Holds the machines of a simulation, and knows which of them the others cannot reach.</summary>
internal sealed class Machines(SimulatedWorld world)
{
    private readonly SortedDictionary<string, SimulatedHost> hosts = new(StringComparer.Ordinal)
    {
        [world.Driver.Host.Name] = world.Driver.Host,
    };
    private readonly HashSet<SimulatedHost> cutOff = [];

    /// <summary>Returns the machine of a name, which stays the same for several processes.</summary>
    public SimulatedHost Of(string name)
    {
        if (hosts.TryGetValue(name, out SimulatedHost? known))
            return known;
        SimulatedHost added = world.AddHost(name);
        foreach (SimulatedHost cut in hosts.Values.Where(cutOff.Contains))
            SetBlocked(cut, added, true);
        hosts.Add(name, added);
        return added;
    }

    /// <summary>Lets nothing pass between a machine and the others.</summary>
    public void Cut(SimulatedHost host)
    {
        if (!cutOff.Add(host))
            return;
        foreach (SimulatedHost other in hosts.Values.Where(other => other != host))
            SetBlocked(host, other, true);
    }

    /// <summary>Ends <see cref="Cut"/>.</summary>
    public void Reconnect(SimulatedHost host)
    {
        if (!cutOff.Remove(host))
            return;
        foreach (SimulatedHost other in hosts.Values.Where(other => other != host && !cutOff.Contains(other)))
            SetBlocked(host, other, false);
    }

    private void SetBlocked(SimulatedHost one, SimulatedHost other, bool isBlocked)
    {
        Action<SimulatedHost, SimulatedHost> set = isBlocked ? world.Network.Block : world.Network.Unblock;
        set(one, other);
        set(other, one);
    }
}
