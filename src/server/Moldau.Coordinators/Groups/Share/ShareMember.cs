using Moldau.Protocol;

namespace Moldau.Coordinators.Groups.Share;

/// <summary>Represents a member of a share group, as its records describe it. Immutable.</summary>
internal sealed record ShareMember
{
    public string? Rack { get; init; }

    public string ClientId { get; init; } = "";

    public string ClientHost { get; init; } = "";

    /// <summary>Gets the names of the topics that the member subscribes to.</summary>
    public IReadOnlyList<string> Topics { get; init; } = [];

    /// <summary>Gets the member epoch: that of the assignment which the member has.</summary>
    public int Epoch { get; init; }

    /// <summary>Gets the epoch before, which the member still sends if a response was lost.</summary>
    public int FormerEpoch { get; init; } = -1;

    /// <summary>Gets the partitions that the member has.</summary>
    public IReadOnlyDictionary<Uuid, int[]> Current { get; init; } = ShareAssignment.None;

    /// <summary>Gets the partitions that the member gets with its next heartbeat.</summary>
    public IReadOnlyDictionary<Uuid, int[]> Target { get; init; } = ShareAssignment.None;
}
