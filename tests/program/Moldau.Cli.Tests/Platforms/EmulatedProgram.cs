using System.Diagnostics;
using Moldau.Processes;

namespace Moldau.Cli.Tests.Platforms;

/// <summary>Represents the program of another platform under an emulator.</summary>
/// <param name="launcher">The emulator, its options and the program.</param>
/// <param name="environment">The variables that the emulator needs.</param>
/// <param name="pathOf">Returns a path of this machine as the program names it.</param>
internal sealed class EmulatedProgram(string[] launcher, IReadOnlyDictionary<string, string> environment, Func<string, string> pathOf)
    : NodeProgram
{
    /// <summary>The limit of every wait. Emulators are slow, and the machine is busy.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    private static readonly string[] LongTimeouts =
    [
        "--timeout",
        "120",
        "-X",
        "socket.connection.setup.timeout.ms=120000",
        "-X",
        "request.timeout.ms=90000",
    ];

    public override string Name => $"moldau under {Path.GetFileName(launcher[0])}";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>Waits until a condition holds.</summary>
    public static async Task UntilAsync(string what, Func<Task<bool>> holds)
    {
        long start = Stopwatch.GetTimestamp();
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        while (!await holds())
        {
            Assert.True(Stopwatch.GetElapsedTime(start) < Patience, $"waited {Patience} until {what}");
            await pace.WaitForNextTickAsync(Cancellation);
        }
    }

    /// <summary>Starts a node and waits until it says that it is ready.</summary>
    public static async Task StartAsync(NodeProcess node)
    {
        bool isReady = false;
        node.Said += line => isReady |= line.StartsWith("Moldau is ready", StringComparison.Ordinal);
        node.Start();
        await UntilAsync("the node is ready", () => Task.FromResult(isReady || !node.IsRunning));
        Assert.True(isReady, node.Log);
    }

    /// <summary>Kills a node. Wine releases the sockets and files of a process a moment after its end.</summary>
    public static async Task KillAsync(NodeProcess node)
    {
        await node.KillAsync();
        await UntilAsync("the port is free", () => Task.FromResult(FreePorts.IsFree(node.Setup.Port)));
    }

    public override Task PrepareAsync(NodeSetup setup, CancellationToken token) => Task.CompletedTask;

    public override ProcessStartInfo Start(NodeSetup setup)
    {
        IEnumerable<string> arguments = new MoldauProgram(launcher[^1])
            .Start(setup)
            .ArgumentList.Select(argument => argument == setup.DataFolder ? pathOf(argument) : argument);
        return ChildProcess.Describe(launcher[0], [.. launcher[1..], .. arguments], environment);
    }

    /// <summary>Runs a command.</summary>
    public Task<Finished> RunAsync(string[] arguments, string? input = null) =>
        ChildProcess.RunAsync(launcher[0], [.. launcher[1..], .. arguments], input, environment, Patience, Cancellation);

    /// <summary>Runs a command against a node, and returns the lines of its output.</summary>
    public async Task<string[]> AskAsync(NodeSetup node, string command, string? input = null)
    {
        string[] arguments = [.. command.Split(' '), "--bootstrap", node.Bootstrap, .. LongTimeouts];
        return [.. (await RunAsync(arguments, input)).Succeeded().Lines.Select(static line => line.TrimEnd('\r'))];
    }

    /// <summary>Returns the values in a topic.</summary>
    public Task<string[]> ConsumeAsync(NodeSetup node, string topic) => AskAsync(node, $"consume {topic} --from beginning --exit-at-end");
}
