using System.Diagnostics;
using Moldau.Processes;

namespace Moldau.Cli.Tests.Deployment.Charts;

/// <summary>Represents a program whose command line is complete, for the lifecycle and the log of a <see cref="NodeProcess"/>.</summary>
internal sealed class DescribedProgram(string name, ProcessStartInfo start) : NodeProgram
{
    public override string Name => name;

    /// <summary>Starts a program, and passes each line of its output to a callback.</summary>
    public static NodeProcess Run(string name, ProcessStartInfo start, Action<string>? said = null)
    {
        var process = new NodeProcess(new DescribedProgram(name, start), new NodeSetup("", 0));
        process.Said += said;
        process.Start();
        return process;
    }

    public override Task PrepareAsync(NodeSetup setup, CancellationToken token) => Task.CompletedTask;

    public override ProcessStartInfo Start(NodeSetup setup) => start;
}
