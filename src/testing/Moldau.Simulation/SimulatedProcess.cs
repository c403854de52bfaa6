using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Simulation.Network;

namespace Moldau.Simulation;

/// <summary>
/// One life of a program on a host: what a node or client is given to run on. Once it has ended, none of its continuations, timers and
/// connections ever does anything again.
/// </summary>
public sealed class SimulatedProcess
{
    private readonly TaskCompletionSource ended = new();
    private readonly List<Action> held = [];

    internal SimulatedProcess(SimulatedWorld world, SimulatedHost host)
    {
        World = world;
        Host = host;
        Context = new ProcessContext(this);
        Random = world.Random.Fork();
        Time = new SimulatedTime(this);
        Scheduler = new SimulatedScheduler(this);
        Transport = world.Network.Seam(new SimulatedTransport(this));
    }

    /// <summary>Where it runs.</summary>
    public SimulatedHost Host { get; }

    /// <summary>Its scheduler.</summary>
    public SimulatedScheduler Scheduler { get; }

    /// <summary>Its network.</summary>
    public ITransport Transport { get; }

    /// <summary>The host's disk.</summary>
    public IFileSystem Files => Host.Disk;

    /// <summary>For what the program itself draws.</summary>
    public SeededRandom Random { get; }

    /// <summary>Completes when it has been killed or lost its power.</summary>
    public Task Ended => ended.Task;

    /// <summary>
    /// Gets or sets whether an <see cref="OutOfMemoryException"/> that escapes a loop or a callback ends the process, as it ends the
    /// <c>moldau</c> binary. Otherwise it fails the run, as every other exception does.
    /// </summary>
    public bool ExitsWithoutMemory { get; set; }

    /// <summary>Gets whether the code that runs now belongs to this process.</summary>
    public bool IsCurrent => SynchronizationContext.Current == Context;

    internal SimulatedWorld World { get; }

    internal SynchronizationContext Context { get; }

    internal SimulatedTime Time { get; }

    internal bool HasEnded { get; private set; }

    internal bool IsPaused { get; private set; }

    /// <summary>Puts something that the program did into the trace.</summary>
    public void Note(string what) => World.Note(TraceEvent.Note, $"{Host.Name} {what}");

    /// <summary>Unwinds code that still runs in a process that has ended under it.</summary>
    internal void CheckAlive()
    {
        if (HasEnded)
            throw new PowerCutException($"the process on {Host.Name} has ended");
    }

    /// <summary>Stops the process from doing anything. The system still takes in what arrives for it, and time goes on.</summary>
    internal void Pause() => IsPaused = true;

    /// <summary>Ends the process from within: it does nothing more, and is killed by the next event.</summary>
    internal void Exit(string reason)
    {
        Note($"exits: {reason}");
        Pause();
        World.After(TimeSpan.Zero, null, () =>
        {
            if (!HasEnded)
                Host.Kill();
        });
    }

    /// <summary>Keeps something that became ready in a paused process.</summary>
    internal void Hold(Action makeReady) => held.Add(makeReady);

    /// <summary>Lets the process go on with everything that became ready in the meantime, in order.</summary>
    internal void Resume()
    {
        IsPaused = false;
        foreach (Action makeReady in held)
            makeReady();
        held.Clear();
    }

    internal void End()
    {
        HasEnded = true;
        held.Clear();
        // In an event of its own: who waits for the end continues after the caller.
        World.After(TimeSpan.Zero, null, () => ended.TrySetResult());
    }

    /// <summary>Carries everything that is awaited in the process back to the world's list.</summary>
    private sealed class ProcessContext(SimulatedProcess process) : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state) => process.World.Post(process, d, state);

        public override void Send(SendOrPostCallback d, object? state) =>
            throw new NotSupportedException("a process of the simulated world never blocks on another");

        public override SynchronizationContext CreateCopy() => this;
    }
}
