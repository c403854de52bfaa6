using System.Diagnostics;

namespace Moldau.Processes;

/// <summary>Represents a server beside the brokers, such as a console or a Connect worker, whose folder needs no preparation.</summary>
public sealed class CommandProgram(string name, Func<NodeSetup, ProcessStartInfo> describe) : NodeProgram
{
    public override string Name => name;

    public override Task PrepareAsync(NodeSetup setup, CancellationToken token) => Task.CompletedTask;

    public override ProcessStartInfo Start(NodeSetup setup) => describe(setup);
}
