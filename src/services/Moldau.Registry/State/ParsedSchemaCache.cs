using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Moldau.Schemas;

namespace Moldau.Registry.State;

/// <summary>Keeps parsed schemas, since every registration compares with earlier versions. Thread-safe.</summary>
internal sealed class ParsedSchemaCache
{
    private const int CountMax = 1000,
        CharactersMax = 8_000_000;

    // Not by content: the same text can be in two languages, and after a deletion its references can mean other schemas.
    private readonly ConcurrentDictionary<SchemaEntry, ParsedSchema> schemas = new(ReferenceEqualityComparer.Instance);

    // Small enough to live as long as their versions.
    private readonly ConditionalWeakTable<SchemaEntry, string> fingerprints = [];
    private long characters;

    /// <summary>Returns a schema that is in the registry.</summary>
    /// <param name="entry">The version that has it.</param>
    /// <param name="size">The number of its characters, with the schemas that it uses.</param>
    /// <param name="parse">Parses it if it is not in the cache.</param>
    public ParsedSchema Get(SchemaEntry entry, long size, Func<ParsedSchema> parse)
    {
        if (schemas.TryGetValue(entry, out ParsedSchema? schema))
            return schema;
        schema = parse();
        if (Interlocked.Add(ref characters, size) > CharactersMax || schemas.Count >= CountMax)
        {
            schemas.Clear();
            Interlocked.Exchange(ref characters, size);
        }

        return schemas[entry] = schema;
    }

    /// <summary>Returns the fingerprint of a version, which is computed once.</summary>
    public string FingerprintOf(SchemaEntry entry, Func<SchemaEntry, string> compute) => fingerprints.GetOrAdd(entry, compute);
}
