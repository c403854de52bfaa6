namespace Moldau.Coordinators.Groups.Streams;

/// <summary>Represents the result of a <see cref="TopologyCheck"/>.</summary>
/// <param name="Status">Whether the group can get tasks.</param>
/// <param name="Detail">What is wrong, and what to do; null if nothing is.</param>
/// <param name="Subtopologies">The subtopologies with their tasks. Empty unless only internal topics are missing.</param>
/// <param name="InternalTopics">The internal topics with the partitions that they need. Empty unless only internal topics are missing.</param>
/// <param name="MissingTopics">The internal topics that have to be created.</param>
internal sealed record CheckedTopology(
    TopologyStatus Status,
    string? Detail,
    IReadOnlyList<SubtopologyTasks> Subtopologies,
    IReadOnlyList<InternalTopic> InternalTopics,
    IReadOnlyList<InternalTopic> MissingTopics
)
{
    private readonly ILookup<string, SubtopologyTasks> byId = Subtopologies.ToLookup(static part => part.Id, StringComparer.Ordinal);

    /// <summary>Returns a subtopology; null if there is none with the id.</summary>
    public SubtopologyTasks? Find(string subtopologyId) => byId[subtopologyId].FirstOrDefault();
}

/// <summary>Represents a topic that the application uses for itself.</summary>
/// <param name="Name">The name.</param>
/// <param name="Partitions">The number of partitions.</param>
/// <param name="ReplicationFactor">The replication factor; -1 for the default of the cluster.</param>
/// <param name="Configs">The configuration.</param>
internal sealed record InternalTopic(
    string Name,
    int Partitions,
    short ReplicationFactor,
    IReadOnlyList<(string Key, string Value)> Configs
);

/// <summary>Defines the results of a check. Those from 0 on are the codes of StreamsGroupHeartbeat.</summary>
public enum TopologyStatus : sbyte
{
    /// <summary>The topology can never work: the error is STREAMS_INVALID_TOPOLOGY.</summary>
    Invalid = -2,

    /// <summary>All topics exist as needed.</summary>
    Ready = -1,
    MissingSourceTopics = 1,
    IncorrectlyPartitionedTopics = 2,
    MissingInternalTopics = 3,
}
