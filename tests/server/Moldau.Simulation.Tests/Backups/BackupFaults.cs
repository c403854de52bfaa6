using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Backups;

/// <summary>Lets the nodes of a cluster with a backup crash, pause and be cut off, and lets their store fail.</summary>
internal sealed class BackupFaults(SimulatedWorld world, SavedCluster old, SimulatedObjectStore store, SeededRandom random)
{
    public async Task StrikeAsync()
    {
        SimulatedNode node = random.Pick(old.Nodes);
        switch (random.Below(8))
        {
            case 0:
                node.Host.Kill();
                break;
            case 1:
                node.Host.PowerCut();
                break;
            case 2:
                node.Stop();
                break;
            case 3:
                node.Host.Pause();
                await PauseAsync(15);
                node.Host.Resume();
                break;
            case 4:
                // It still reaches the store, and takes itself for a leader.
                foreach (SimulatedNode other in old.Nodes.Where(other => other != node))
                {
                    world.Network.Block(node.Host, other.Host);
                    world.Network.Block(other.Host, node.Host);
                }

                await PauseAsync(15);
                world.Network.Heal();
                break;
            case 5:
                store.IsDown = true;
                await PauseAsync(8);
                store.IsDown = false;
                break;
            default:
                (store.FailurePermille, store.LostAnswerPermille) = (random.Pick([0, 30, 100]), random.Pick([0, 30, 100]));
                break;
        }
    }

    private Task PauseAsync(double secondsMax) => old.PauseAsync(random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(secondsMax)));
}
