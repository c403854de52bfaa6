using Moldau.Protocol;

namespace Moldau.Connect.Sinks;

/// <summary>Describes a topic that a sink reads.</summary>
/// <param name="Id">
/// The topic id. A topic that is created again has another id, and so has a topic with its name in another cluster.
/// </param>
/// <param name="Partitions">The number of partitions.</param>
public sealed record SinkTopic(Uuid Id, int Partitions);

/// <summary>Represents a committed offset of a sink.</summary>
/// <param name="Offset">The offset of the next record to read.</param>
/// <param name="Note">
/// What a task has stored with <see cref="ISinkTaskContext.SetNote"/>. It is null if something else has made the commit, such as an
/// operator's reset of the offsets.
/// </param>
public sealed record SinkCommit(long Offset, string? Note);

/// <summary>Describes a partition at the time when it was assigned to a task.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="FirstPartitions">The number of partitions at the sink's first commit in this topic, or its first after a reset.</param>
/// <param name="Commit">The committed offset, or null if there is none.</param>
public sealed record SinkAssignment(SinkTopic Topic, int FirstPartitions, SinkCommit? Commit);
