namespace Moldau.Tables;

/// <summary>Represents the formats that fit a sample of a topic.</summary>
/// <param name="Definition">The definition with these formats, and with a JSON Schema for JSON without a registry.</param>
/// <param name="Sampled">The number of records in the sample.</param>
/// <param name="Columns">The columns of the table. Those of a registry's schemas are missing if the admin has no registry.</param>
public sealed record TableProposal(TableDefinition Definition, int Sampled, IReadOnlyList<TableColumn> Columns);
