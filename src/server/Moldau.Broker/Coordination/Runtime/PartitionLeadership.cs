namespace Moldau.Broker.Coordination.Runtime;

/// <summary>Represents a partition of a coordinator's topic that this node leads.</summary>
internal sealed record PartitionLeadership(int Partition, int LeaderEpoch, ICoordinatorLog Log);
