using Moldau.Client.Admin;
using Moldau.Protocol;

namespace Moldau.Broker.Node.Monitoring.Lag;

/// <summary>Represents how far a group is behind in a partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Offset">The committed offset.</param>
/// <param name="Records">The number of offsets after it, by <see cref="LagRule"/>; null if it lies beyond the end.</param>
/// <param name="Seconds">The age of the first of these records, 0 if there is none; null if it is not known.</param>
internal sealed record PartitionLag(TopicPartition Partition, long Offset, long? Records, double? Seconds);

/// <summary>Represents how far a group is behind.</summary>
/// <param name="Group">The group id.</param>
/// <param name="Type">The type, as in ListGroups.</param>
/// <param name="State">The state, as in ListGroups.</param>
/// <param name="Partitions">The partitions with a committed offset whose end is known.</param>
/// <param name="Total">The lag in all its partitions; null if the end of none is known.</param>
internal sealed record GroupLag(string Group, string Type, string State, IReadOnlyList<PartitionLag> Partitions, LagSum? Total);
