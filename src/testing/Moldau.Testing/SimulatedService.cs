using Microsoft.Extensions.Hosting;
using Moldau.Client;
using Moldau.Simulation;
using Moldau.Testing.Simulated;

namespace Moldau.Testing;

/// <summary>
/// Represents a process of the code under test, on a machine of its own, see <see cref="SimulatedKafka.StartService"/>. Nothing of it runs on
/// after its end.
/// </summary>
public sealed class SimulatedService
{
    private readonly SimulatedProcess process;
    private readonly IReadOnlyList<string> servers;
    private readonly Machines machines;

    internal SimulatedService(SimulatedProcess process, IReadOnlyList<string> servers, Machines machines)
    {
        (this.process, this.servers, this.machines) = (process, servers, machines);
        Random = NewRandom(process.Random);
    }

    /// <summary>Gets the name.</summary>
    public string Name => process.Host.Name;

    /// <summary>Gets the clock, whose timers end with the process.</summary>
    public TimeProvider Time => process.Scheduler.Time;

    /// <summary>Gets random numbers that the seed decides.</summary>
    public Random Random { get; }

    /// <summary>Gets a task that completes when the service has ended, by itself or by a fault.</summary>
    public Task Ended => process.Ended;

    /// <summary>Creates a client of the cluster that runs in this process.</summary>
    /// <param name="options">The options; their servers are replaced by those of the simulation.</param>
    public KafkaClient CreateClient(ClientOptions? options = null) => CreateClient(process, servers, options);

    /// <summary>
    /// Runs the hosted services of an application, such as the workers of <c>AddWorker</c>, in this process. Completes when they have stopped.
    /// Do not start the host itself: it leaves the simulation.
    /// </summary>
    /// <param name="host">The host, whose client is that of <see cref="CreateClient(ClientOptions?)"/>.</param>
    /// <param name="stopping">Stops the services in order; a service that is killed needs none.</param>
    public Task RunHostAsync(IHost host, CancellationToken stopping = default) => new HostedServices(host.Services).RunAsync(stopping);

    /// <summary>Ends the process at once, as <c>kill -9</c> does. Call it from the test, not from the service itself.</summary>
    public void Kill()
    {
        if (process.Host.Process == process)
            process.Host.Kill();
    }

    /// <summary>Suspends the process, as a long garbage collection does, until <see cref="Resume"/>.</summary>
    public void Pause()
    {
        if (process.Host.Process == process)
            process.Host.Pause();
    }

    /// <summary>Ends the pause.</summary>
    public void Resume()
    {
        if (process.Host.Process == process)
            process.Host.Resume();
    }

    /// <summary>
    /// Cuts the machine of the service off from all others, until <see cref="Reconnect"/>, also for a later service with its name.
    /// Connections stay open, and are silent.
    /// </summary>
    public void Cut() => machines.Cut(process.Host);

    /// <summary>Connects the machine again.</summary>
    public void Reconnect() => machines.Reconnect(process.Host);

    internal static KafkaClient CreateClient(SimulatedProcess process, IReadOnlyList<string> servers, ClientOptions? options) =>
        new(
            (options ?? new ClientOptions { BootstrapServers = servers, ClientId = process.Host.Name }) with
            {
                BootstrapServers = servers,
            },
            process.Transport,
            process.Scheduler
        );

#pragma warning disable CA5394 // The numbers have to repeat with the seed.
    internal static Random NewRandom(SeededRandom seeds) => new((int)seeds.Below((long)int.MaxValue));
#pragma warning restore CA5394
}
