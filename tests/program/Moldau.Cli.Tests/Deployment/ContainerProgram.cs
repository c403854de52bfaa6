using System.Diagnostics;
using Moldau.Broker;
using Moldau.Processes;

namespace Moldau.Cli.Tests.Deployment;

/// <summary>Runs the program of a container as a process on loopback.</summary>
/// <param name="container">The name of the container.</param>
/// <param name="arguments">The arguments of the program in the container.</param>
/// <param name="network">The network of the container.</param>
/// <param name="volumes">The folders that stand for volumes, by their path in the container.</param>
internal sealed class ContainerProgram(
    string container,
    IReadOnlyList<string> arguments,
    LoopbackNetwork network,
    IReadOnlyDictionary<string, string> volumes
) : NodeProgram
{
    public override string Name => container;

    /// <summary>Gets the variables of the container, each as <c>NAME=VALUE</c>.</summary>
    public IReadOnlyList<string> Variables { get; init; } = [];

    public override Task PrepareAsync(NodeSetup setup, CancellationToken token) => Task.CompletedTask;

    public override ProcessStartInfo Start(NodeSetup setup) =>
        ChildProcess.Describe(
            MoldauCli.Executable,
            arguments.Select(Translate),
            Variables.Select(Translate).Select(NodeConfiguration.ParseSet).ToDictionary()
        );

    private string Translate(string argument) =>
        volumes.Aggregate(network.Translate(container, argument), static (text, volume) =>
            text.Replace($"={volume.Key}", $"={volume.Value}", StringComparison.Ordinal)
        );
}
