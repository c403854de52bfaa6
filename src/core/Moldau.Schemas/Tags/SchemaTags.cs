namespace Moldau.Schemas.Tags;

/// <summary>Represents tags of a record or a field within a schema, such as <c>PII</c>.</summary>
/// <param name="Path">
/// The place: <c>com.acme.Order.number</c> in Avro, <c>object.address.object.city</c> in JSON Schema, and <c>.Order.number</c>, without the package, in
/// Protobuf.
/// </param>
/// <param name="IsField">Whether the path leads to a field.</param>
/// <param name="Tags">The tags.</param>
public sealed record SchemaTags(string Path, bool IsField, IReadOnlyList<string> Tags)
{
    /// <summary>Returns tags after a change.</summary>
    internal static string[] Change(IEnumerable<string> tags, IEnumerable<string> added, IEnumerable<string> removed) =>
        [.. tags.Union(added, StringComparer.Ordinal).Except(removed, StringComparer.Ordinal)];

    internal SchemaException NotFound() => new($"No matching path '{Path}' found in the schema");
}
