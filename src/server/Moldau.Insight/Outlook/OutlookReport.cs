namespace Moldau.Insight;

/// <summary>Represents what a node is running out of, and which of its background work is blocked or fails. All lists are bounded.</summary>
public sealed record OutlookReport
{
    /// <summary>Gets or sets the release of the node.</summary>
    public string Version { get; set; } = "";

    /// <summary>Gets or sets the use of its bounded resources.</summary>
    public IReadOnlyList<ResourceUse> Resources { get; set; } = [];

    /// <summary>Gets or sets what keeps retention and compaction from its logs, the largest logs first.</summary>
    public IReadOnlyList<LogObstacle> Obstacles { get; set; } = [];

    /// <summary>Gets or sets the last failure of each kind.</summary>
    public IReadOnlyList<WorkFailure> Failures { get; set; } = [];

    /// <summary>Gets or sets the share groups whose dead letter topics cannot be written.</summary>
    public IReadOnlyList<DeadLetterProblem> DeadLetters { get; set; } = [];

    /// <summary>Gets or sets the stray folders by topic, the largest first.</summary>
    public IReadOnlyList<StrayLogs> Strays { get; set; } = [];
}
