using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Protocol;
using Moldau.Simulation;
using Moldau.Simulation.Disk;

namespace Moldau.Storage.Tests;

/// <summary>Represents a log store on a simulated machine, for work that happens as time passes.</summary>
internal sealed class SimulatedStore
{
    private readonly SimulatedProcess process;

    private SimulatedStore(SimulatedProcess process, LogStore logs, WorldWeather weather)
    {
        this.process = process;
        (Logs, Weather) = (logs, weather);
    }

    public LogStore Logs { get; }

    public Moldau.Runtime.Files.IFileSystem Files => process.Files;

    public WorldWeather Weather { get; }

    public SimulatedDisk Disk => process.Host.Disk;

    public long NowMs => process.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Runs a scenario on an empty disk. The store is open but not started.</summary>
    public static void Run(
        Func<SimulatedStore, Task> scenario,
        FlushPolicy policy = FlushPolicy.Fsync,
        TimeSpan? limit = null,
        Func<LogStoreOptions, LogStoreOptions>? with = null,
        Action<SimulatedDisk>? on = null
    )
    {
        using var world = new SimulatedWorld(1);
        SimulatedHost host = world.AddHost("node");
        world.Run(
            async () =>
            {
                on?.Invoke(host.Disk);
                SimulatedProcess process = host.Start();
                var options = new LogStoreOptions { Directories = ["/data"], FlushPolicy = policy };
                options = with?.Invoke(options) ?? options;
                LogStore logs = await LogStore.OpenAsync(options, process.Files, process.Scheduler, NullLogger.Instance);
                await scenario(new SimulatedStore(process, logs, world.Weather));
                await logs.CloseAsync(clean: true);
            },
            limit
        );
    }

    public PartitionLog Create(string topic, LogConfig? config = null) =>
        Logs.Create(new TopicPartition(topic, 0), new Uuid(1, topic.Length), config ?? LogConfig.Default);

    /// <summary>Moves the time of day. Timers and timestamps are not affected.</summary>
    public void MoveClock(TimeSpan by) => process.Host.MoveClock(by);

    public Task Pass(TimeSpan time) => process.Scheduler.Delay(time);
}
