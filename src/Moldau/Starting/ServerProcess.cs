using Microsoft.Extensions.Logging;
using Moldau.Commands.Stores;
using Moldau.Hosting;
using Moldau.Hosting.Services;

namespace Moldau.Starting;

/// <summary>
/// Holds what the nodes of this process share: its clock, log and telemetry, and how it uses memory. The composition root of the server.
/// </summary>
internal sealed class ServerProcess : IDisposable
{
    private readonly NativeMemoryTrimmer memory;
    private readonly LineLogger loggers;
    private readonly OutOfMemoryExit outOfMemory = new();
    private readonly TelemetryExport? telemetry;

    /// <summary>Initializes the process.</summary>
    /// <param name="minimumLevel">The minimum level to log.</param>
    /// <param name="nodes">The number of nodes in this process.</param>
    /// <param name="format">How the log is written.</param>
    /// <param name="isDrill">Whether the nodes belong to a drill, whose telemetry would mix with that of its origin.</param>
    public ServerProcess(LogLevel minimumLevel, int nodes = 1, LogFormat format = LogFormat.Text, bool isDrill = false)
    {
#pragma warning disable RS0030 // The composition root chooses the clock.
        Time = TimeProvider.System;
#pragma warning restore RS0030
        loggers = new LineLogger(minimumLevel, Time, Console.Error, format);
        Nodes = new NodeHost(Time, nodes, minimumLevel)
        {
            StoreProviders = ProgramStores.Providers,
            SupplementOf = static topic => SchemaIdSupplement.For(topic, laterHistories: 0),
            // Fail fast: this process has nothing but nodes.
            LoopFailed = (node, loop, e) =>
            {
                outOfMemory.Check(node, e);
                Environment.FailFast($"{loop}: {e.Message}", e);
            },
            Created = node => outOfMemory.Node = node,
        };
        memory = new NativeMemoryTrimmer(Time);
        telemetry = TelemetryExport.IsWanted && !isDrill ? new TelemetryExport() : null;
    }

    /// <summary>Gets the clock.</summary>
    public TimeProvider Time { get; }

    /// <summary>Gets the log.</summary>
    public ILoggerFactory Loggers => loggers;

    /// <summary>Gets what creates the nodes.</summary>
    public NodeHost Nodes { get; }

    /// <summary>Gets the built-in services.</summary>
    public ServiceCatalog Services => new(Time, loggers, ProgramServices.All);

    public void Dispose()
    {
        memory.Dispose();
        outOfMemory.Dispose();
        telemetry?.Dispose();
        loggers.Dispose();
    }
}
