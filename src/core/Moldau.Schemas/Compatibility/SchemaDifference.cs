namespace Moldau.Schemas.Compatibility;

/// <summary>Represents a reason why a schema cannot read the data of another one.</summary>
/// <param name="Kind">The kind of the difference, as Confluent's registry names it, such as <c>TYPE_MISMATCH</c>.</param>
/// <param name="Path">The place in the schema.</param>
/// <param name="Describe">Returns the message, given what to call the schema that reads, and the one that wrote: "new" and "old".</param>
public sealed record SchemaDifference(string Kind, string Path, Func<string, string, string> Describe);
