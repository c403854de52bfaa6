using System.CommandLine;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker;
using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Starting;
using Moldau.Storage.Files;

namespace Moldau.Commands.Storage;

/// <summary>Provides the file system, scheduler and configuration for commands that work on the directories of a stopped node.</summary>
internal static class OfflineNode
{
#pragma warning disable RS0030 // The composition root chooses the clock.
    public static ThreadPoolScheduler Scheduler { get; } =
        new(TimeProvider.System, static (loop, e) => Environment.FailFast($"{loop}: {e.Message}", e));
#pragma warning restore RS0030

    public static IFileSystem Files { get; } = ReopeningFileSystem.Over(new PhysicalFileSystem(), Scheduler, NullLogger.Instance);

    public static Option<string> Config { get; } =
        new("--config", "-c")
        {
            Description = "The node's properties file.",
            HelpName = "FILE",
            Required = true,
        };

    public static NodeOptions Load(string configFile) => new StartSettings(configFile, null, null, []).Load().Options;
}
