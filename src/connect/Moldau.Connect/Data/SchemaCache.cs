namespace Moldau.Connect.Data;

/// <summary>Remembers what a converter, transformation or sink has derived from each schema. It is bounded, and not thread-safe.</summary>
/// <typeparam name="T">What is derived.</typeparam>
/// <param name="derive">Derives it.</param>
/// <param name="capacity">The number of schemas at which the cache starts again.</param>
public sealed class SchemaCache<T>(Func<Schema, T> derive, int capacity = 1000)
{
    private readonly Dictionary<Schema, T> derived = [];
    private (Schema? Schema, T Derived) last;

    /// <summary>Returns what was derived from a schema, or derives it now.</summary>
    /// <exception cref="DataException">Nothing can be derived from it. The exception blames the schema.</exception>
    public T Get(Schema schema)
    {
        if (ReferenceEquals(last.Schema, schema))
            return last.Derived;
        if (!derived.TryGetValue(schema, out T? result))
        {
            result = Derive(schema);
            if (derived.Count >= capacity)
                derived.Clear();
            derived[schema] = result;
        }
        last = (schema, result);
        return result;
    }

    private T Derive(Schema schema)
    {
        try
        {
            return derive(schema);
        }
        catch (DataException fault) when (!fault.BlamesSchema)
        {
            throw new DataException(fault.Message, fault) { BlamesSchema = true };
        }
    }
}
