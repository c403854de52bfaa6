namespace Moldau.Simulation.Tests.Demoting;

/// <summary>Represents a machine that is slow until this is disposed. Called from the driver.</summary>
internal sealed class Slowness : IDisposable
{
    private readonly SimulatedHost host;
    private bool isOver;

    private Slowness(SimulatedHost host) => this.host = host;

    /// <summary>Lets the process of a machine run for 100 ms at a time, with pauses between.</summary>
    public static Slowness OfProcess(SimulatedWorld world, SimulatedHost host, int pauseMs = 400)
    {
        var slowness = new Slowness(host);
        _ = world.Driver.Scheduler.Start("stutter", () => slowness.StutterAsync(world, pauseMs));
        return slowness;
    }

    /// <summary>Lets the flushes of a machine take longer, or those of one log directory.</summary>
    public static Slowness OfDisk(SimulatedWorld world, SimulatedHost host, int flushMs = 200, string? directory = null)
    {
        world.Driver.Note($"delays the flushes of {host.Name} in {directory ?? "all directories"} by {flushMs} ms");
        (host.DiskDelay, host.SlowDirectory) = (TimeSpan.FromMilliseconds(flushMs), directory);
        return new Slowness(host);
    }

    /// <summary>Stops all flushes of a machine for a time, or those of one log directory.</summary>
    public static Slowness OfStall(SimulatedWorld world, SimulatedHost host, double seconds, string? directory = null)
    {
        world.Driver.Note($"stalls {directory ?? "all directories"} of {host.Name} for {seconds} s");
        var slowness = new Slowness(host);
        (host.DiskDelay, host.SlowDirectory) = (TimeSpan.FromSeconds(seconds), directory);
        _ = world.Driver.Scheduler.Start("stall", () => slowness.CountDownAsync(world));
        return slowness;
    }

    public void Dispose()
    {
        if (!isOver)
            (host.DiskDelay, host.SlowDirectory, isOver) = (TimeSpan.Zero, null, true);
    }

    // All work that begins during the stall ends with it.
    private async Task CountDownAsync(SimulatedWorld world)
    {
        for (
            long end = world.NowTicks + host.DiskDelay.Ticks;
            !isOver && world.NowTicks < end;
            await world.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(20))
        )
            host.DiskDelay = TimeSpan.FromTicks(end - world.NowTicks);
        Dispose();
    }

    private async Task StutterAsync(SimulatedWorld world, int pauseMs)
    {
        while (!isOver)
        {
            host.Pause();
            await world.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(pauseMs));
            host.Resume();
            await world.Driver.Scheduler.Delay(TimeSpan.FromMilliseconds(100));
        }
    }
}
