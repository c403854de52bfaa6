using System.Diagnostics;
using Moldau.Processes;

namespace Moldau.Cli.Tests;

/// <summary>Runs <c>moldau dev</c>.</summary>
internal static class DevCluster
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>Starts a cluster, uses it and stops it with SIGTERM.</summary>
    public static async Task RunAsync(string[] command, Func<Process, Task> use)
    {
        using Process process = Process.Start(ChildProcess.Describe(MoldauCli.Executable, command))!;
        try
        {
            await ReadUntilAsync(process, "Stop with Ctrl+C.");
            await use(process);
            UnixSignal.Terminate(process);
            await process.WaitForExitAsync(Cancellation);
            Assert.Equal(0, process.ExitCode);
        }
        finally
        {
            if (!process.HasExited)
                process.Kill();
        }
    }

    /// <summary>Reads the output up to a line.</summary>
    public static Task ReadUntilAsync(Process process, string expected) => ReadUntilAsync(process, line => line == expected);

    /// <inheritdoc cref="ReadUntilAsync(Process, string)"/>
    public static async Task ReadUntilAsync(Process process, Predicate<string> isExpected)
    {
        while (await process.StandardOutput.ReadLineAsync(Cancellation) is { } line)
        {
            if (isExpected(line))
                return;
        }

        Assert.Fail($"the program ended before the expected line: {await process.StandardError.ReadToEndAsync(Cancellation)}");
    }
}
