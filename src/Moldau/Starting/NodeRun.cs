using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Moldau.Broker;
using Moldau.Hosting;
using Moldau.Output;
using Moldau.ServiceSupport.Providers;
using Moldau.Starting.Images;

namespace Moldau.Starting;

/// <summary>Runs a node in this process until a signal stops it, or Windows its service.</summary>
internal static class NodeRun
{
    public static async Task<int> RunAsync(
        NodeConfiguration configuration,
        GivenUser[] users,
        LogLevel minimumLevel,
        LogFormat format,
        bool quiet
    )
    {
        foreach (string warning in configuration.Warnings)
            Terminal.Warning(warning);
        using var host = new ServerProcess(minimumLevel, format: format, isDrill: configuration.IsDrill);
        ILogger logger = host.Loggers.CreateLogger("Moldau");
        using var signals = new StopSignals();
        bool isService = OperatingSystem.IsWindows() && WindowsService.IsService;
        using CancellationTokenRegistration serviceStop = OperatingSystem.IsWindows()
            ? WindowsService.StopRequested.Register(signals.Request)
            : default;
        var progress = new RecoveryProgressLine(Terminal.IsInteractive && !quiet ? Console.Error : null, host.Time);
        var nodes = new ClusterNodes(1, _ => host.Nodes.Create(configuration.Options, host.Loggers), host.Services) { Progress = progress };
        try
        {
            await nodes.StartAllAsync(signals.Token);
        }
        catch (OperationCanceledException) when (signals.First.IsCompleted)
        {
            return ExitCode.Success;
        }

        progress.End();
        BrokerNode node = nodes.Find(1)!;
        Report(node, users, logger);
        StartupGarbage.Collect();
        var notice = new SystemdNotifier(Environment.GetEnvironmentVariable("NOTIFY_SOCKET"));
        notice.Ready();
        if (OperatingSystem.IsWindows())
            WindowsService.Ready();
        if (!quiet && !isService && !JournalPriority.IsConnected)
            StartBanner.Write(Console.Out, nodes, SinceProcessStart());
        Task ended = await Task.WhenAny(signals.First, nodes.AllFailed);
        if (ended == signals.First)
        {
            notice.Stopping();
            if (isService)
                logger.ServiceStopRequested();
            else
                logger.StopRequested(signals.First.Result);
        }

        await nodes.StopAllAsync();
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

    private static void Report(BrokerNode node, GivenUser[] users, ILogger logger)
    {
        StoppedBackup.Report(node);
        InternalTopicReport.Write(node, logger);
        GivenUser.Report(users, node);
        var sources = new HostConfigSources();
        if (ImageDefaults.Read(sources).Directory is not null)
            VolumeChecks.Report(node, sources);
        if (ImageDefaults.IsDropIn(sources))
            logger.StartedAsKafka(node.Options.NodeId);
    }
}
