using Moldau.Simulation;

namespace Moldau.Fuzz;

/// <summary>
/// Code that processes external data, with the properties that must hold for any input. An execution depends only on its random numbers.
/// </summary>
internal abstract class FuzzTarget
{
    /// <summary>Gets the name in reports and on the command line.</summary>
    public abstract string Name { get; }

    /// <summary>Gets the number of executions in a test run: high for targets that take only microseconds.</summary>
    public abstract int ExecutionsInCi { get; }

    /// <summary>Creates one input and processes it. Every exception is a finding.</summary>
    public abstract void Execute(SeededRandom random);
}

/// <summary>Thrown when a required property does not hold.</summary>
internal sealed class FuzzFindingException(string what) : Exception(what);
