namespace Moldau.Connect.Data;

/// <summary>Relates values to the types of the data model.</summary>
internal static class SchemaCheck
{
    /// <summary>Returns the type of a value without a schema. Decimals and instants have none, because they need a schema.</summary>
    public static DataType? TypeOf(object value) =>
        value switch
        {
            string => DataType.String,
            long => DataType.Int64,
            int => DataType.Int32,
            bool => DataType.Boolean,
            double => DataType.Float64,
            Struct => DataType.Struct,
            short => DataType.Int16,
            float => DataType.Float32,
            sbyte => DataType.Int8,
            byte[] => DataType.Bytes,
            IReadOnlyList<object?> => DataType.Array,
            IReadOnlyDictionary<object, object?> => DataType.Map,
            _ => null,
        };

    /// <summary>Returns whether a value has the .NET type of a schema. What it contains is not examined.</summary>
    public static bool Fits(Schema schema, object value) =>
        schema.Logical switch
        {
            LogicalType.None => TypeOf(value) == schema.Type && (value is not Struct content || content.Schema.HasShapeOf(schema)),
            LogicalType.Decimal => value is BigDecimal,
            _ => value is Instant,
        };

    public static void Validate(Schema schema, object? value, string place)
    {
        if (value is null ? !schema.IsOptional : !Fits(schema, value))
            throw Mismatch(schema, value, place);
        switch (value)
        {
            case Struct content:
                content.Validate();
                break;
            case IReadOnlyList<object?> elements:
                foreach (object? element in elements)
                    Validate(schema.ValueSchema!, element, place);
                break;
            case IReadOnlyDictionary<object, object?> entries:
                foreach ((object key, object? entry) in entries)
                {
                    Validate(schema.KeySchema!, key, place);
                    Validate(schema.ValueSchema!, entry, place);
                }
                break;
        }
    }

    /// <summary>Returns the bytes of a decimal. They lack the scale, which therefore has to be that of the schema.</summary>
    public static byte[] BytesOf(Schema schema, BigDecimal number) =>
        number.Scale == schema.Scale
            ? number.ToBytes()
            : throw new DataException($"a decimal has the scale {number.Scale}, but its schema has {schema.Scale}");

    /// <summary>Describes a value that does not fit. The value itself is left out, because it may be personal data.</summary>
    public static DataException Mismatch(Schema schema, object? value, string place) =>
        new(
            value switch
            {
                null => $"{place} is null, but its schema {schema} is required",
                Struct when schema.Type == DataType.Struct => $"{place} is a struct with other fields than its schema {schema}",
                _ => $"{place} is of the type {value.GetType().Name}, but its schema is {schema}",
            }
        );
}
