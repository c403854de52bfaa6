using Moldau.Protocol;

namespace Moldau.Client.Groups.Heartbeats;

/// <summary>Represents a partition as coordinators name it.</summary>
internal readonly record struct TopicIdPartition(Uuid TopicId, int Partition);
