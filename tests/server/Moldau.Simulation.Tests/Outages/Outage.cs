using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Outages;

/// <summary>Specifies which part of a cluster fails. Clients always reach the brokers that run.</summary>
internal enum OutageKind
{
    /// <summary>All controllers crash, freeze or stop; those on brokers lose their listener, which does not stop a sole one.</summary>
    NoControllers,

    /// <summary>The leader of the KRaft quorum cannot connect to the voters, which still fetch from it.</summary>
    MuteQuorumLeader,

    /// <summary>A broker, or two of five, lose the controllers, and mostly the other brokers too.</summary>
    CutOffBrokers,

    /// <summary>A broker's listener for brokers is closed to the others.</summary>
    ClosedListener,

    /// <summary>Some links fail in one direction, or for one listener.</summary>
    Links,

    /// <summary>Both <see cref="NoControllers"/> and <see cref="Links"/>, one soon after the other.</summary>
    LinksAndControllers,
}

/// <summary>Represents a partial failure that lasts until the scenario ends it.</summary>
/// <param name="Kind">What has failed.</param>
/// <param name="MustServe">Whether clients have to work, whatever the status of the cluster says.</param>
internal sealed record Outage(OutageKind Kind, bool MustServe)
{
    /// <summary>Gets the brokers that the others replace without their knowledge.</summary>
    public IReadOnlyList<SimulatedNode> CutOff { get; init; } = [];

    /// <summary>Gets whether the controller fences all brokers but its own, whose partitions have to take writes.</summary>
    public bool LeavesOneBroker { get; init; }
}
