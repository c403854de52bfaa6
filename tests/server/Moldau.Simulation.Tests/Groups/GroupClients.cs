using Moldau.Runtime;
using Moldau.Simulation.Tests.Groups.Watching;

namespace Moldau.Simulation.Tests.Groups;

/// <summary>
/// The machines with the members of groups. Members come, crash, return under another id, and stop for so long that others get their work while
/// they believe to have it.
/// </summary>
internal sealed class GroupClients(SimulatedWorld world, GroupsWatch watch, Func<ITransport, ITransport> network)
{
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(5),
        LongestStop = TimeSpan.FromSeconds(12),
        Slice = TimeSpan.FromMilliseconds(500);

    private readonly SeededRandom random = world.Random.Fork();
    private readonly List<(SimulatedHost Host, Action<SimulatedProcess> Live)> all = [];

    /// <summary>Gets the machines.</summary>
    public IReadOnlyList<SimulatedHost> Hosts => [.. all.Select(static each => each.Host)];

    /// <summary>Adds a machine. Some members come later.</summary>
    /// <param name="name">The name.</param>
    /// <param name="live">Starts the client in a new process.</param>
    public void Add(string name, Action<SimulatedProcess> live)
    {
        all.Add((world.AddHost(name), live));
        if (random.Chance(700))
            Start(all.Count - 1);
    }

    /// <summary>Lets members come and go until it is quiet. Then all of them are there.</summary>
    public async Task RunAsync(Func<bool> isQuiet)
    {
        while (!isQuiet())
        {
            await PauseAsync(LongestPause, isQuiet);
            int index = random.Below(all.Count);
            SimulatedHost host = all[index].Host;
            if (host.Process is null)
                Start(index);
            else if (random.Chance(500))
            {
                host.Kill();
                watch.Ended(host.Name);
            }
            else
                await StopAsync(host, isQuiet);
        }

        for (int i = 0; i < all.Count; i++)
        {
            if (all[i].Host.Process is null)
                Start(i);
        }
    }

    private async Task StopAsync(SimulatedHost host, Func<bool> isQuiet)
    {
        host.Pause();
        await PauseAsync(LongestStop, isQuiet);
        host.Resume();
    }

    private async Task PauseAsync(TimeSpan most, Func<bool> isQuiet)
    {
        TimeSpan left = random.Between(TimeSpan.Zero, most);
        for (; left > TimeSpan.Zero && !isQuiet(); left -= Slice)
            await world.Driver.Scheduler.Delay(left < Slice ? left : Slice);
    }

    private void Start(int index)
    {
        (SimulatedHost host, Action<SimulatedProcess> live) = all[index];
        Func<ITransport, ITransport> before = world.Network.Seam;
        world.Network.Seam = transport => new WatchedTransport(network(transport), host.Name, watch);
        SimulatedProcess process = host.Start();
        world.Network.Seam = before;
        live(process);
    }
}
