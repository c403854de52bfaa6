using System.Runtime.Versioning;
using Moldau.Commands;
using Moldau.KafkaTools;
using Moldau.Runtime;
using Moldau.Starting;

namespace Moldau;

internal static class Program
{
    // The name by which the program was called, which may be that of a link for one of Kafka's tools.
    private static string Name =>
        Path.GetFileName(Environment.GetCommandLineArgs()[0]).Replace(".exe", "", StringComparison.OrdinalIgnoreCase);

    public static Task<int> Main(string[] args)
    {
        if (OperatingSystem.IsWindows())
            return RunOnWindowsAsync(args);
        YoungGeneration.Scale(Name, args);
        // The code of connectors continues after its own sockets, and may block.
        if (args is not ["connect", ..])
            InlineCompletions.Enable();
        return RunAsync(args);
    }

    private static Task<int> RunAsync(string[] args) => ToolCatalog.TryRun(Name, args) ?? MoldauCommands.RunAsync(args);

    // Requests run on the thread pool here, which replaces threads that a disk has caught. The threads that wait for sockets are not replaced.
    [SupportedOSPlatform("windows")]
    private static Task<int> RunOnWindowsAsync(string[] args) =>
        args is ["start", ..] && WindowsService.TryRun(() => MoldauCommands.RunAsync(args)) is { } exitCode
            ? Task.FromResult(exitCode)
            : RunAsync(args);
}
