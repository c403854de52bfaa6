namespace Moldau.Simulation.Tests.Faults;

/// <summary>Specifies what Moldau promises for a fault.</summary>
internal enum Promise
{
    /// <summary>No acknowledged record is lost, and the cluster serves without an operator within <see cref="Availability.Limit"/>.</summary>
    Tolerated,

    /// <summary>What is at stake is refused or reported, and an operator decides.</summary>
    Detected,

    /// <summary>Nothing.</summary>
    Outside,
}

/// <summary>Represents a row of docs/reference/fault-model.md.</summary>
/// <param name="Promise">What is promised.</param>
/// <param name="Description">What goes wrong.</param>
/// <param name="Outcome">What happens then, in Markdown.</param>
internal sealed record Fault(Promise Promise, string Description, string Outcome)
{
    /// <summary>Gets what causes the fault in a <see cref="FaultScenario"/> and ends it, with the remedy if it is only detected.</summary>
    public Func<FaultScenario, Task>? Play { get; init; }

    /// <summary>Gets whether <see cref="Play"/> needs a quorum of three.</summary>
    public bool NeedsThreeVoters { get; init; }

    /// <summary>Gets the tests that cause the fault in a cluster of their own.</summary>
    public Type? Tests { get; init; }
}
