namespace Moldau.Operations.Health;

/// <summary>Defines what is wrong with a node, or with the KRaft quorum.</summary>
internal enum NodeFault
{
    /// <summary>The quorum has no leader, or does not answer.</summary>
    NoController,

    /// <summary>The cluster does not describe its quorum to this user, or has none.</summary>
    QuorumUnknown,

    /// <summary>A voter does not follow the leader of the quorum.</summary>
    VoterMissing,

    /// <summary>A broker does not let this user describe it.</summary>
    Forbidden,

    /// <summary>A broker does not run, or hangs.</summary>
    Down,

    /// <summary>A broker runs, but not at the address that it advertises.</summary>
    WrongAddress,

    /// <summary>A broker cannot be used, although it runs or may run.</summary>
    Unusable,
}

/// <summary>Represents a verdict of <see cref="HealthProblems"/> on a node, which <c>cluster status</c> and the doctor both report.</summary>
/// <param name="Fault">What is wrong.</param>
/// <param name="Node">The node id; -1 for the quorum as a whole.</param>
/// <param name="Symptom">What was observed, as a phrase. It is in the JSON of <c>cluster status</c>: do not change it.</param>
/// <param name="Cause">What explains that, as a sentence for the doctor.</param>
internal sealed record NodeProblem(NodeFault Fault, int Node, string Symptom, string Cause)
{
    /// <summary>Gets whether a broker cannot serve its partitions to this client.</summary>
    public bool IsOutage => Fault is NodeFault.Down or NodeFault.WrongAddress or NodeFault.Unusable;
}
