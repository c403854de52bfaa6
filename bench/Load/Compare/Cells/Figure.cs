namespace Moldau.Load.Compare.Cells;

/// <summary>Represents a number that a cell measures.</summary>
/// <param name="Name">The quantity and its unit.</param>
internal sealed record Figure(string Name)
{
    /// <summary>Gets the cell and figure of Apache Kafka to compare with, if they differ from this one.</summary>
    public (string Cell, string Figure)? Against { get; init; }

    /// <summary>Gets the cell and figure of Moldau to compare with instead of Apache Kafka.</summary>
    public (string Cell, string Figure)? AgainstOurs { get; init; }
}
