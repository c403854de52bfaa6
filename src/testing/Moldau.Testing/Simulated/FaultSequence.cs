using Moldau.Simulation;

namespace Moldau.Testing.Simulated;

/// <summary>Lets one thing after the other happen to the nodes, as the seed decides. The cluster recovers before the next one.</summary>
internal sealed class FaultSequence(SimulatedKafka kafka, SimulatedNodes nodes, SeededRandom random, Poll poll)
{
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(20),
        OutageMax = TimeSpan.FromMinutes(1);

    /// <summary>Lets so many things happen.</summary>
    /// <exception cref="TimeoutException">The cluster does not recover in time.</exception>
    public async Task RunAsync(int count, TimeSpan recovery)
    {
        for (int i = 0; i < count; i++)
        {
            await poll.DelayAsync(random.Between(TimeSpan.Zero, PauseMax));
            await NextAsync(1 + random.Below(nodes.Count));
            if (!await poll.UntilAsync(nodes.AreReady, recovery))
                throw new TimeoutException($"a partition has no leader {recovery.TotalSeconds:0.#} s after the last fault");
        }
    }

    private async Task NextAsync(int node)
    {
        switch (random.Below(5))
        {
            case 0:
                kafka.Kill(node);
                break;
            case 1:
                kafka.CutPower(node);
                break;
            case 2:
                await kafka.StopNodeAsync(node);
                break;
            case 3:
                kafka.Pause(node);
                await OutageAsync();
                kafka.Resume(node);
                return;
            default:
                kafka.Cut(node);
                await OutageAsync();
                kafka.Reconnect(node);
                return;
        }

        await OutageAsync();
        await kafka.StartNodeAsync(node);
    }

    private Task OutageAsync() => poll.DelayAsync(random.Between(TimeSpan.Zero, OutageMax));
}
