using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Moldau.Broker;
using Moldau.Output;
using Moldau.Starting.Tables;
using Moldau.Storage.Files;

namespace Moldau.Starting;

/// <summary>Runs a node in this process until a signal stops it, or Windows its service.</summary>
internal static class NodeRun
{
    public static async Task<int> RunAsync(NodeConfiguration configuration, LogLevel minimumLevel, LogFormat format, bool quiet)
    {
        foreach (string warning in configuration.Warnings)
            Terminal.Warning(warning);
        using var host = new ServerProcess(minimumLevel, format: format);
        ILogger logger = host.Loggers.CreateLogger("Moldau");
        using var signals = new StopSignals();
        bool isService = OperatingSystem.IsWindows() && WindowsService.IsService;
        using CancellationTokenRegistration serviceStop = OperatingSystem.IsWindows()
            ? WindowsService.StopRequested.Register(signals.Request)
            : default;
        var guard = new CopyGuard(configuration.Options, new PhysicalFileSystem());
        await guard.CheckAsync();
        await using var pages = new NodePages(configuration.Options, host.Time, logger);
        NodeTables? tables = await NodeTables.PrepareAsync(configuration.Options, host.Time, host.Loggers);
        BrokerNode node = host.Nodes.Create(configuration.Options, host.Loggers);
        var progress = new RecoveryProgressLine(Terminal.IsInteractive && !quiet ? Console.Error : null, host.Time);
        try
        {
            await node.StartAsync(signals.Token, progress);
        }
        catch (OperationCanceledException) when (signals.First.IsCompleted)
        {
            return ExitCode.Success;
        }

        progress.End();
        guard.Remember(node.Listeners);
        StartupGarbage.Collect();
        pages.Serve(node, host.Time, logger);
        NodeBalancing.Start(node);
        tables?.Start(node);
        var notice = new SystemdNotifier(Environment.GetEnvironmentVariable("NOTIFY_SOCKET"));
        notice.Ready();
        if (OperatingSystem.IsWindows())
            WindowsService.Ready();
        if (!quiet && !isService)
            StartBanner.Write(Console.Out, node, configuration.Options, SinceProcessStart(), pages);
        Task ended = await Task.WhenAny(signals.First, node.Completion);
        if (ended == signals.First)
        {
            notice.Stopping();
            if (isService)
                logger.ServiceStopRequested();
            else
                logger.StopRequested(signals.First.Result);
            // Their clients would wait for a node that is gone.
            await Task.WhenAll(pages.DisposeAsync().AsTask(), tables?.StopAsync() ?? Task.CompletedTask);
            await node.StopAsync();
        }

        NodeExit exit = await node.Completion;
        if (node.Failure is { } failure)
            Terminal.Error($"the node failed: {failure.Message}");
        return exit == NodeExit.Stopped ? ExitCode.Success : ExitCode.Failure;
    }

    /// <summary>Returns the age of this process.</summary>
    internal static TimeSpan SinceProcessStart()
    {
        using var process = Process.GetCurrentProcess();
#pragma warning disable RS0030 // The process start time is in system time.
        return DateTime.Now - process.StartTime;
#pragma warning restore RS0030
    }
}
