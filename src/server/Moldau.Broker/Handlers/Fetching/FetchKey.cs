using Moldau.Protocol;

namespace Moldau.Broker.Handlers;

/// <summary>Identifies a partition in a Fetch request by topic name (before v13) or topic id.</summary>
internal readonly record struct FetchKey(string? Topic, Uuid TopicId, int Partition);
