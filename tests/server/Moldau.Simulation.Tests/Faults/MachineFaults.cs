using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Faults;

/// <summary>Causes the faults of processes, machines and the network. Each method completes when its fault has ended.</summary>
internal sealed class MachineFaults(FaultScenario run)
{
    // Longer than the sessions of brokers.
    private const int SecondsMax = 20;

    public Task KillAsync() => KillAsync(SomeNodes(atLeast: 1));

    public Task StopControllersAsync() => KillAsync(run.Cluster.Cluster.ControllerIds);

    public async Task CutPowerAsync()
    {
        await run.UnderLoadAsync();
        foreach (SimulatedNode node in run.Cluster.Cluster.Nodes)
            node.Host.PowerCut();
    }

    public async Task FreezeAsync()
    {
        SimulatedHost host = (await run.UnderLoadAsync()).Host;
        host.Pause();
        await run.PauseAsync(SecondsMax);
        host.Resume();
    }

    public async Task CutOffAsync()
    {
        SimulatedNode node = await run.UnderLoadAsync();
        (bool isMute, bool isDeaf) = run.Random.Pick([(true, true), (true, false), (false, true)]);
        foreach (SimulatedNode other in run.Cluster.Cluster.Nodes.Except([node]))
        {
            if (isMute)
                run.World.Network.Block(node.Host, other.Host);
            if (isDeaf)
                run.World.Network.Block(other.Host, node.Host);
        }

        await run.PauseAsync(SecondsMax);
        run.World.Network.Heal();
    }

    public async Task MoveClockAsync()
    {
        SimulatedHost host = (await run.UnderLoadAsync()).Host;
        // A leader refuses timestamps that are more than an hour ahead of its clock.
        TimeSpan jump = run.Random.Between(TimeSpan.FromMinutes(-50), TimeSpan.FromMinutes(60));
        host.MoveClock(jump);
        await run.PauseAsync(SecondsMax);
        host.MoveClock(-jump);
    }

    public async Task SwapAddressesAsync()
    {
        await run.UnderLoadAsync();
        int[] moved = SomeNodes(atLeast: 2);
        await (run.Random.Chance(500) ? run.Cluster.KillAsync(moved) : run.Cluster.StopAsync(moved));
        foreach ((int index, int id) in moved.Index())
            run.World.Network.StaleNames[run.Cluster[id].Host.Name] = run.Cluster[moved[(index + 1) % moved.Length]].Host;
        run.Cluster.Launch(moved);
        await run.PauseAsync(SecondsMax);
        run.World.Network.StaleNames.Clear();
        // The .NET client checks only the cluster of a new connection, and would stay with the wrong broker.
        while (run.World.Network.CutOne(run.World.Driver.Host)) { }
    }

    public async Task StopDnsAsync()
    {
        run.World.Network.DnsFailsAfter = TimeSpan.FromSeconds(run.Random.Pick([0, 10]));
        await run.UnderLoadAsync();
        for (int cuts = run.Random.Below(20); cuts > 0; cuts--)
            run.World.Network.CutOne();
        await run.PauseAsync(SecondsMax);
        run.World.Network.DnsFailsAfter = null;
    }

    private int[] SomeNodes(int atLeast) =>
        [.. run.Cluster.Ids.OrderBy(_ => run.Random.Next()).Take(atLeast + run.Random.Below(run.Cluster.Ids.Length - atLeast + 1))];

    private async Task KillAsync(IReadOnlyList<int> ids)
    {
        await run.UnderLoadAsync();
        await run.Cluster.KillAsync(ids);
        await run.PauseAsync(SecondsMax);
        run.Cluster.Launch(ids);
    }
}
