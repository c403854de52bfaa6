namespace Moldau.Coordinators.Sharing.State;

/// <summary>Represents the settings of the share coordinator, with Kafka's defaults.</summary>
public sealed record ShareStateConfig
{
    /// <summary>Gets <c>share.coordinator.snapshot.update.records.per.snapshot</c>.</summary>
    public int UpdatesPerSnapshot { get; init; } = 500;

    /// <summary>Gets <c>share.coordinator.cold.partition.snapshot.interval.ms</c>.</summary>
    public int ColdSnapshotIntervalMs { get; init; } = 5 * 60 * 1000;

    /// <summary>Gets <c>share.coordinator.state.topic.prune.interval.ms</c>.</summary>
    public int PruneIntervalMs { get; init; } = 5 * 60 * 1000;
}
