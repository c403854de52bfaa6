namespace Moldau.Connect.Sources;

/// <summary>Represents what would become of a record, once the connector's transformations have chosen its topic.</summary>
public sealed class RecordDestination
{
    /// <summary>Gets why the record would not reach its topic, or null if it would.</summary>
    public string? Obstacle { get; init; }

    /// <summary>Gets the number of the topic's partitions, of which the record reaches one.</summary>
    public int Partitions { get; init; } = 1;
}
