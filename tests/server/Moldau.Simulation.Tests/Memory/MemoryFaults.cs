using Moldau.Broker;
using Moldau.Runtime;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Memory;

/// <summary>
/// Adds the faults of a small heap to those of any scenario: allocations that fail where state grows or a file is used, and a share for
/// state that is full for a while. The scenario keeps its checks. A node may stop, but only with the failed allocation as the cause.
/// </summary>
/// <param name="aimsAtAppends">Whether only the allocations of appends fail.</param>
/// <param name="isUnguarded">Plants a bug: the node does not notice that a change of a log was interrupted.</param>
internal sealed class MemoryFaults(bool aimsAtAppends = false, bool isUnguarded = false)
{
    // A seed is played on one thread.
    [ThreadStatic]
    private static MemoryFaults? current;

    private readonly List<Action> withdrawals = [];
    private SeededRandom? random;

    /// <summary>Gets the faults of the seed that is being played; null if it has none.</summary>
    public static MemoryFaults? Current => current;

    /// <summary>Gets the number of allocations that have failed.</summary>
    public int Failed { get; private set; }

    /// <summary>Gets whether each second process also fails an allocation of its repairs, if it has any.</summary>
    public bool AimsAtRepairs { get; init; }

    /// <summary>Plays a scenario with these faults.</summary>
    public T Play<T>(Func<T> scenario)
    {
        current = this;
        try
        {
            return scenario();
        }
        finally
        {
            current = null;
        }
    }

    /// <summary>Gives one of the nodes its next fault.</summary>
    public void Arm(SimulatedWorld world, IReadOnlyList<SimulatedNode> nodes)
    {
        random ??= world.Random.Fork();
        SimulatedNode node = random.Pick(nodes);
        if (node.Running is not { } running)
            return;
        switch (aimsAtAppends ? 0 : random.Below(5))
        {
            case 0:
                FailGrowth(node, running);
                break;
            case 1:
                FillState(world, node, running.Memory.State);
                break;
            default:
                string part = random.Pick(["", "", "-0/", "checkpoint", "index", "snapshot", "clean"]);
                FailFileUse(node, part, nth: 1 + random.Below(part.Length == 0 ? 60 : 10));
                withdrawals.Add(() => node.Host.Disk.Faults.Allocating = null);
                break;
        }
    }

    /// <summary>Called when a process begins. Its repairs may follow the last of the other faults, so this one is not withdrawn.</summary>
    public void Starting(SimulatedWorld world, SimulatedNode node)
    {
        if (AimsAtRepairs && (random ??= world.Random.Fork()).Chance(500))
            FailFileUse(node, random.Pick([".repair", ".repair", "moldau.quarantine", "moldau.damage"]), nth: 1 + random.Below(10));
    }

    /// <summary>Withdraws the faults that have not struck.</summary>
    public void Disarm()
    {
        withdrawals.ForEach(static withdraw => withdraw());
        withdrawals.Clear();
    }

    private void FailGrowth(SimulatedNode node, BrokerNode running)
    {
        StateMemory state = running.Memory.State;
        StateAccount? aim = aimsAtAppends || random!.Chance(400) ? state.Producers : null;
        Action<string> allocate = FailOnce(node, nth: 1 + random!.Below(aim is null ? 6 : 2));
        state.Growing = account =>
        {
            if (isUnguarded)
                ((GuardedScheduler)running.Scheduler).Watch(new Unguarded());
            if (account == (aim ?? account))
                allocate(account.Name);
        };
        withdrawals.Add(() => state.Growing = null);
    }

    private void FailFileUse(SimulatedNode node, string pathContains, int nth)
    {
        Action<string> allocate = FailOnce(node, nth);
        node.Host.Disk.Faults.Allocating = operation =>
        {
            if (operation.Path.Contains(pathContains, StringComparison.Ordinal))
                allocate($"{operation.Kind} {operation.Path}");
        };
    }

    // Checks read the disk of the node too, outside of its process.
    private Action<string> FailOnce(SimulatedNode node, int nth)
    {
        SimulatedProcess process = node.Host.Process!;
        process.ExitsWithoutMemory = true;
        return what =>
        {
            if (!process.IsCurrent || --nth != 0)
                return;
            Failed++;
            process.Note($"runs out of memory: {what}");
            throw new OutOfMemoryException();
        };
    }

    private void FillState(SimulatedWorld world, SimulatedNode node, StateMemory state)
    {
        StateAccount account = random!.Pick([state.Producers, .. state.Accounts]);
        long headroom = state.Share.Limit;
        world.Driver.Note($"fills the memory of {node.Host.Name} with {account.Name}");
        account.Add(0, headroom);
        void Empty() => account.Add(0, -Interlocked.Exchange(ref headroom, 0));
        withdrawals.Add(Empty);
        TimeSpan time = random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(3));
        _ = world.Driver.Scheduler.Start("empty the memory", async () =>
        {
            await world.Driver.Scheduler.Delay(time);
            Empty();
        });
    }

    private sealed class Unguarded : IGuardedState
    {
        public bool IsInterruptedBy(Exception failure) => false;

        public bool Freeze(Exception cause) => false;
    }
}
