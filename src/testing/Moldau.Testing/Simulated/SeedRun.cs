using System.Globalization;
using Moldau.Simulation;

namespace Moldau.Testing.Simulated;

/// <summary>Plays a test with one seed, on the thread that calls it.</summary>
internal sealed class SeedRun(int seed, Func<SimulatedKafka, Task> test, SimulatedKafkaOptions options)
{
    private const string Rules =
        "The code of a simulated test stays on the thread of the simulation: await Task.Delay(time, kafka.Time) instead of Task.Delay(time), and use neither Task.Run nor ConfigureAwait(false), ContinueWith, files or sockets.";

    private Task running = Task.CompletedTask;

    /// <summary>Plays seeds one after the other, on a thread of their own.</summary>
    /// <exception cref="SeedFailedException">A seed has failed. Those after it were not played.</exception>
    public static Task PlayAllAsync(int first, int count, Func<SimulatedKafka, Task> test, SimulatedKafkaOptions options)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        new Thread(PlayAll) { IsBackground = true, Name = "simulation" }.Start();
        return done.Task;

        void PlayAll()
        {
            try
            {
                for (int i = 0; i < count; i++)
                    new SeedRun(first + i, test, options).PlayOneOf(count);
                done.SetResult();
            }
            catch (Exception e)
            {
                done.SetException(e);
            }
        }
    }

    /// <summary>Plays the seed, and returns the hash of everything that has happened.</summary>
    /// <param name="lines">Receives a line for each event; null for none.</param>
    /// <exception cref="SeedFailedException">The test has failed.</exception>
    public ulong Play(Action<string>? lines)
    {
        using var world = new SimulatedWorld((ulong)seed);
        world.Trace.Lines = lines;
        using var watch = new PoolWatch(method => world.Fail(new LeftSimulationException(method ?? Waiting())));
        var kafka = new SimulatedKafka(seed, world, options);
        try
        {
            world.Run(() => kafka.RunAsync(started => running = test(started)), options.TimeLimit);
            return world.Trace.Hash;
        }
        catch (SimulationException e)
        {
            string time = TimeSpan.FromTicks(world.NowTicks).ToString(@"d\.hh\:mm\:ss\.fff", CultureInfo.InvariantCulture);
            throw new SeedFailedException(seed, $"simulated time {time}: {Describe(e)}", e.InnerException);
        }
    }

    private void PlayOneOf(int count)
    {
        ulong hash;
        try
        {
            hash = Play(options.Trace);
        }
        // Code that leaves the simulation is reported at another moment each time.
        catch (SeedFailedException e) when (count > 1 && e.InnerException is not (LeftSimulationException or LeftSchedulerException))
        {
            throw new SeedFailedException(seed, e.Reason + HowToRepeat(e), e.InnerException);
        }

        if (options.PlaysTwice && Play(options.Trace) != hash)
            throw RunComparison.Compare(this, seed);
    }

    private string HowToRepeat(SeedFailedException first)
    {
        try
        {
            Play(null);
        }
        catch (SeedFailedException second) when (second.Message == first.Message)
        {
            return $"{Environment.NewLine}SimulatedKafka.RunAsync(seed: {seed}, …) repeats it.";
        }
        catch (SeedFailedException)
        {
            // Another failure is another run.
        }

        return $"{Environment.NewLine}A second run of this seed went otherwise: the option PlaysTwice shows where.";
    }

    // The test has no task before the nodes are ready.
    private string Waiting() => AsyncCalls.Of(running) is { Length: > 0 } methods ? methods : "the test";

    private string Describe(SimulationException found) =>
        found.InnerException switch
        {
            // Nobody has thrown: the time limit has passed, or nothing can happen any more.
            null => $"deadlock: {Waiting()} waits for something that has not come, and the TimeLimit is {options.TimeLimit}. {Rules}",
            LeftSimulationException left => $"{left.Method} runs on the thread pool. {Rules}",
            LeftSchedulerException => $"{Waiting()} waits for another thread. {Rules}",
            var thrown => thrown.Message,
        };

    /// <summary>Code of the test runs on the thread pool.</summary>
    private sealed class LeftSimulationException(string method) : Exception($"{method} runs on the thread pool")
    {
        public string Method => method;
    }
}
