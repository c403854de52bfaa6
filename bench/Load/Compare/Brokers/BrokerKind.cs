namespace Moldau.Load.Compare.Brokers;

/// <summary>Specifies the broker that a cell needs. Cells with equal kinds share one.</summary>
/// <param name="Tier">When a write counts.</param>
/// <param name="Nodes">The number of nodes.</param>
/// <param name="IsEncrypted">Whether the nodes use TLS.</param>
/// <param name="IsOnOneCore">Whether the broker has one core, and the driver the others.</param>
/// <param name="Owner">The cell that has the broker to itself, because it leaves topics there; null if the broker is shared.</param>
internal sealed record BrokerKind(FlushTier Tier, int Nodes, bool IsEncrypted, bool IsOnOneCore, string? Owner)
{
    public override string ToString() => $"{Tier.Describe()}, {Nodes} node{(Nodes == 1 ? "" : "s")}{(IsOnOneCore ? " on one core" : "")}";
}
