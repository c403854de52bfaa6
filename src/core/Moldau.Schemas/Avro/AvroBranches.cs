namespace Moldau.Schemas.Avro;

/// <summary>Tells which type a value has.</summary>
internal static class AvroBranches
{
    /// <summary>Returns the position of the type of a union that a value has.</summary>
    /// <exception cref="SchemaDataException">The value has none of them.</exception>
    public static int Find(AvroUnionSchema union, object? value)
    {
        IReadOnlyList<AvroSchema> branches = union.Branches;
        // First the type itself, then one to which the value can be converted.
        AvroSchema? named = (value as AvroRecord)?.Schema ?? (value as AvroFixed)?.Schema ?? (AvroSchema?)(value as AvroSymbol)?.Schema;
        if (named is not null && union.Index.Find(named.FullName) is { } index && branches[index].Type == named.Type)
            return index;
        foreach (int i in union.Index.Unnamed)
        {
            if (IsExact(branches[i], value))
                return i;
        }

        foreach (int i in value is string or byte[] ? Enumerable.Range(0, branches.Count) : union.Index.Unnamed)
        {
            if (CanConvert(branches[i], value))
                return i;
        }

        throw new SchemaDataException(
            $"{Describe(value)} has none of the types of the union: {List(branches.Select(static branch => branch.FullName))}"
        );
    }

    /// <summary>Returns a value of a type without parts, converted to the type of the schema.</summary>
    /// <exception cref="SchemaDataException">The schema has no such value.</exception>
    public static object? Convert(AvroSchema schema, object? value) =>
        (schema.Type, value) switch
        {
            (AvroType.Null, null) => null,
            (AvroType.Boolean, bool) or (AvroType.String, string) or (AvroType.Bytes, byte[]) => value,
            (AvroType.Int, int) or (AvroType.Long, long) or (AvroType.Float, float) or (AvroType.Double, double) => value,
            (AvroType.Int, long number) when number is >= int.MinValue and <= int.MaxValue => (int)number,
            (AvroType.Long, int number) => (long)number,
            (AvroType.Float, int number) => (float)number,
            (AvroType.Float, long number) => (float)number,
            (AvroType.Float, double number) => (float)number,
            (AvroType.Double, int number) => (double)number,
            (AvroType.Double, long number) => (double)number,
            (AvroType.Double, float number) => (double)number,
            _ => throw Unexpected(schema, value),
        };

    public static int IndexOf(AvroEnumSchema schema, object? value)
    {
        string? name = value as string ?? (value as AvroSymbol)?.Name;
        return name is not null && schema.Positions.TryGetValue(name, out int index)
            ? index
            : throw new SchemaDataException($"{Describe(value)} is no symbol of '{schema.Name}', which has {List(schema.Symbols)}");
    }

    /// <summary>Returns the first names, for a message.</summary>
    public static string List(IEnumerable<string> names)
    {
        const int ShownMax = 50;
        IEnumerable<string> shown = names
            .Take(ShownMax + 1)
            .Select(static (name, index) => index < ShownMax ? name[..Math.Min(name.Length, 200)] : "…");
        return string.Join(", ", shown);
    }

    /// <summary>
    /// Returns an error with the field in which it occurred. Throw it after the catch block: that runs on top of the stack of the first
    /// exception, so that one throw from it for each level of a deep value overflows the stack.
    /// </summary>
    public static SchemaDataException InField(AvroRecordSchema schema, AvroField field, SchemaDataException error)
    {
        // Each level copies the message.
        const int CharsMax = 2000;
        return error.Message.Length <= CharsMax ? new SchemaDataException($"{schema.Name.Name}.{field.Name}: {error.Message}", error)
            : error.Message.StartsWith('…') ? error
            : new SchemaDataException($"…: {error.Message}", error);
    }

    public static T Expect<T>(AvroSchema schema, object? value) => value is T expected ? expected : throw Unexpected(schema, value);

    private static bool IsExact(AvroSchema schema, object? value) =>
        (schema, value) switch
        {
            (AvroMapSchema, IReadOnlyDictionary<string, object?>) => true,
            (AvroArraySchema, IReadOnlyCollection<object?>) => value is not IReadOnlyDictionary<string, object?>,
            _ => (schema.Type, value)
                is
                    (AvroType.Null, null)
                    or
                    (AvroType.Boolean, bool)
                    or
                    (AvroType.Int, int)
                    or
                    (AvroType.Long, long)
                    or
                    (AvroType.Float, float)
                    or
                    (AvroType.Double, double)
                    or
                    (AvroType.String, string)
                    or
                    (AvroType.Bytes, byte[]),
        };

    private static bool CanConvert(AvroSchema schema, object? value) =>
        (schema.Type, value) switch
        {
            (AvroType.Int, long number) => number is >= int.MinValue and <= int.MaxValue,
            (AvroType.Long or AvroType.Float or AvroType.Double, int) => true,
            (AvroType.Float or AvroType.Double, long) => true,
            (AvroType.Double, float) or (AvroType.Float, double) => true,
            (AvroType.Enum, string name) => ((AvroEnumSchema)schema).Positions.ContainsKey(name),
            (AvroType.Fixed, byte[] bytes) => ((AvroFixedSchema)schema).Size == bytes.Length,
            _ => false,
        };

    private static SchemaDataException Unexpected(AvroSchema schema, object? value) =>
        new($"expected {(schema is AvroNamedSchema ? $"'{schema.FullName}'" : schema.FullName)} instead of {Describe(value)}");

    private static string Describe(object? value) =>
        value switch
        {
            null => "null",
            string { Length: <= 40 } text => $"the text '{text}'",
            string => "text",
            AvroRecord record => $"the record '{record.Schema.Name}'",
            AvroSymbol symbol => $"the symbol '{symbol.Name}' of '{symbol.Schema.Name}'",
            AvroFixed bytes => $"a value of '{bytes.Schema.Name}'",
            bool or int or long or float or double => $"the value {value}",
            _ => $"a value of type {value.GetType()}",
        };
}
