namespace Moldau.Schemas.Avro;

/// <summary>
/// Represents the value of a record of any schema. Its fields have these types: <see langword="null"/>, <see cref="bool"/>, <see cref="int"/>, <see cref="long"/>,
/// <see cref="float"/>, <see cref="double"/>, <see cref="string"/>, <c>byte[]</c>, <see cref="AvroFixed"/>, <see cref="AvroSymbol"/>,
/// <see cref="AvroRecord"/>, <c>List&lt;object?&gt;</c> and <c>Dictionary&lt;string, object?&gt;</c>. A union has the value of one of its types.
/// </summary>
/// <param name="schema">The schema.</param>
public sealed class AvroRecord(AvroRecordSchema schema)
{
    private readonly object?[] values = new object?[schema.Fields.Count];

    /// <summary>Gets the schema.</summary>
    public AvroRecordSchema Schema => schema;

    /// <summary>Gets or sets a field.</summary>
    /// <exception cref="KeyNotFoundException">The record has no such field.</exception>
    public object? this[string field]
    {
        get => values[PositionOf(field)];
        set => values[PositionOf(field)] = value;
    }

    /// <summary>Gets or sets a field by its position.</summary>
    public object? this[int position]
    {
        get => values[position];
        set => values[position] = value;
    }

    /// <summary>Returns a field that has a type.</summary>
    /// <exception cref="KeyNotFoundException">The record has no such field.</exception>
    /// <exception cref="InvalidCastException">The field has another type.</exception>
    public T Get<T>(string field) =>
        this[field] switch
        {
            T value => value,
            null when default(T) is null => default!,
            var other => throw new InvalidCastException(
                $"the field '{field}' of '{schema.Name}' is {other?.GetType().ToString() ?? "null"}, not {typeof(T)}"
            ),
        };

    private int PositionOf(string field) =>
        schema.Find(field)?.Position
        ?? throw new KeyNotFoundException(
            $"'{schema.Name}' has no field '{field}', but {string.Join(", ", schema.Fields.Select(static known => known.Name))}"
        );
}
