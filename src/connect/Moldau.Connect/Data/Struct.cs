using Moldau.Connect.Java;

namespace Moldau.Connect.Data;

/// <summary>Represents a value with named fields. Do not change a struct after it has been handed to the worker.</summary>
public sealed class Struct : IEquatable<Struct>
{
    private readonly object?[] values;

    /// <summary>Initializes a struct whose fields are all null.</summary>
    public Struct(Schema schema)
        : this(schema, new object?[schema.Fields.Count]) { }

    /// <summary>Initializes a struct that owns an array with the values of its fields. The converter checks them, not this constructor.</summary>
    public Struct(Schema schema, object?[] values)
    {
        if (schema.Type != DataType.Struct)
            throw new DataException($"{schema} is not the schema of a struct");
        ArgumentOutOfRangeException.ThrowIfNotEqual(values.Length, schema.Fields.Count);
        Schema = schema;
        this.values = values;
    }

    /// <summary>Gets the schema.</summary>
    public Schema Schema { get; }

    /// <summary>Gets the values in the order of the fields, without defaults.</summary>
    public ReadOnlySpan<object?> Values => values;

    /// <summary>Returns the value of a field, or its default if the value is null.</summary>
    /// <exception cref="DataException">There is no such field.</exception>
    public object? Get(string name) => Get(Find(name));

    /// <summary>Returns the value of a field of this struct's schema, or its default if the value is null.</summary>
    public object? Get(Field field) => values[field.Index] ?? field.Schema.DefaultValue;

    /// <summary>Returns the value of a field, which may be null although the field has a default.</summary>
    /// <exception cref="DataException">There is no such field.</exception>
    public object? GetWithoutDefault(string name) => values[Find(name).Index];

    /// <summary>Sets a field, and returns this struct.</summary>
    /// <exception cref="DataException">There is no such field, or the value does not fit its schema.</exception>
    public Struct Put(string name, object? value) => Put(Find(name), value);

    /// <summary>Sets a field of this struct's schema, and returns this struct.</summary>
    /// <exception cref="DataException">The value does not fit the field's schema.</exception>
    public Struct Put(Field field, object? value)
    {
        Check(field, value);
        values[field.Index] = value;
        return this;
    }

    /// <summary>Checks that each field has a value that fits its schema, or a default.</summary>
    /// <exception cref="DataException">A field has not.</exception>
    public void Validate()
    {
        foreach (Field field in Schema.FieldSpan)
            Check(field, Get(field));
    }

    /// <inheritdoc/>
    public bool Equals(Struct? other) =>
        other is not null && Schema.HasShapeOf(other.Schema) && values.SequenceEqual(other.values, ValueComparer.Instance);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as Struct);

    /// <inheritdoc/>
    public override int GetHashCode() => ValueComparer.Instance.GetHashCode(values);

    /// <summary>Returns the text that Java's Connect gives a struct, such as <c>Struct{id=1,name=Ann}</c>.</summary>
    public override string ToString() => JavaText.Of(this);

    // The name of the place is only built for values that contain others, or do not fit.
    private static void Check(Field field, object? value)
    {
        if (value is null ? !field.Schema.IsOptional : field.Schema.Type >= DataType.Array || !SchemaCheck.Fits(field.Schema, value))
            SchemaCheck.Validate(field.Schema, value, $"the field '{field.Name}'");
    }

    private Field Find(string name) => Schema.Field(name) ?? throw new DataException($"the struct {Schema} has no field '{name}'");
}
