using Moldau.Client.Schemas.Registry;
using Moldau.Schemas;

namespace Moldau.Client.Schemas;

/// <summary>Represents a schema of a registry.</summary>
/// <param name="Id">The id, which records contain.</param>
/// <param name="Schema">The schema, with those that it uses.</param>
/// <param name="References">The schemas that it uses.</param>
public sealed record RegisteredSchema(int Id, ParsedSchema Schema, IReadOnlyList<SchemaReference> References)
{
    /// <summary>Gets the subjects of all schemas that it uses, also through others.</summary>
    public IReadOnlyList<string> UsedSubjects { get; init; } = [];

    /// <summary>Gets the rules of the schema.</summary>
    internal DataContract Contract { get; init; } = DataContract.None;
}
