namespace Moldau.Insight;

/// <summary>
/// Represents what a broker knows about all partitions of the cluster, so that commands need not infer it from the topics that their user
/// may describe (docs/design/services.md#guards).
/// </summary>
public sealed record SurveyReport
{
    /// <summary>Gets or sets the number of topics that the reader may not describe.</summary>
    public int HiddenTopics { get; set; }

    /// <summary>Gets or sets how many of them have a partition that is offline or under-replicated.</summary>
    public int UnhealthyHiddenTopics { get; set; }

    /// <summary>Gets or sets whether the broker moves replicas automatically, and so would fill a drained broker again.</summary>
    public bool Balances { get; set; }

    /// <summary>Gets or sets whether the controller gives the broker replicas of mirror topics. The plans of 0.3.0 read it.</summary>
    public bool ServesMirrors { get; set; }

    /// <summary>Gets or sets the brokers that cannot stop until another replica has caught up.</summary>
    public IReadOnlyList<NeededBroker> Needed { get; set; } = [];
}

/// <summary>Represents a broker without which partitions would be below <c>min.insync.replicas</c>.</summary>
/// <param name="Broker">The id of the broker.</param>
/// <param name="Partitions">The number of partitions.</param>
/// <param name="Example">One of them.</param>
/// <param name="Lagging">
/// The broker whose demoted replicas would stand in if they kept up. Only the leader of a partition reports that. Null for partitions
/// without such a replica, which every broker reports.
/// </param>
public sealed record NeededBroker(int Broker = 0, int Partitions = 0, string Example = "", int? Lagging = null);
