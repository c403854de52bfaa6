using Moldau.Connect.Data;
using Moldau.Connect.Java;
using Moldau.Schemas.Avro;

namespace Moldau.Connect.Avro;

/// <summary>Translates values between Connect's data model and Avro's. Each method takes a pair of schemas of which one was made from the other.</summary>
internal sealed class AvroValues(AvroOptions options)
{
    /// <exception cref="DataException">The value does not fit its schema.</exception>
    public object? ToAvro(Schema schema, AvroSchema avro, object? value, string? field = null)
    {
        value ??= schema.IsOptional ? null : schema.DefaultValue;
        if (value is null ? !schema.IsOptional : !SchemaCheck.Fits(schema, value))
            throw SchemaCheck.Mismatch(schema, value, field is null ? "the value" : $"the field '{field}'");
        if (value is Struct choice && schema.Name == AvroOptions.Union)
        {
            return schema.Fields.FirstOrDefault(branch => choice.Values[branch.Index] is not null) is { } chosen
                ? ToAvro(chosen.Schema, Branches(avro).ElementAt(chosen.Index), choice.Values[chosen.Index], field)
                : null;
        }
        avro = Required(avro);
        return value switch
        {
            sbyte or short => Convert.ToInt32(value, null),
            float.NaN => JavaCast.WithJavaBits((float)value),
            double.NaN => JavaCast.WithJavaBits((double)value),
            string symbol when avro is AvroEnumSchema symbols => symbols.Symbols.Contains(symbol)
                ? new AvroSymbol(symbols, symbol)
                : throw new DataException($"a string is no symbol of the enum {symbols.FullName}"),
            byte[] bytes when avro is AvroFixedSchema size => new AvroFixed(size, bytes),
            Instant instant when schema.Type == DataType.Int32 => (int)instant.ToNumber(schema.Logical),
            Instant instant => instant.UnixMs,
            BigDecimal number => SchemaCheck.BytesOf(schema, number),
            Struct content => ToRecord((AvroRecordSchema)avro, schema.FieldSpan, content.Values),
            IReadOnlyList<object?> elements => elements
                .Select(element => ToAvro(schema.ValueSchema!, ((AvroArraySchema)avro).Items, element, field))
                .ToList(),
            IReadOnlyDictionary<object, object?> map => ToMap(schema, avro, map, field),
            _ => value,
        };
    }

    /// <summary>Translates a value that the caller owns: its lists are changed and reused.</summary>
    public object? ToConnect(Schema schema, AvroSchema avro, object? value) =>
        value is string or long or double or bool && schema is { Type: not DataType.Struct, Logical: LogicalType.None }
            ? value
            : Translate(schema, avro, value);

    private object? Translate(Schema schema, AvroSchema avro, object? value)
    {
        if (value is null)
            return options.KeepsNull ? null : schema.DefaultValue;
        if (avro is AvroUnionSchema union && schema.Name == AvroOptions.Union)
        {
            AvroSchema branch = union.Branches[AvroBranches.Find(union, value)];
            Field chosen = schema.Fields[Branches(union).ToList().IndexOf(branch)];
            return new Struct(schema).Put(chosen, ToConnect(chosen.Schema, branch, value));
        }
        avro = Required(avro);
        return value switch
        {
            AvroRecord record => FromRecord(schema, record),
            int or long when schema.Logical != LogicalType.None => Instant.FromNumber(schema.Logical, Convert.ToInt64(value, null)),
            int number when schema.Type != DataType.Int32 => JavaCast.ToNumber(number, schema.Type),
            AvroSymbol symbol => symbol.Name,
            AvroFixed bytes => ToConnect(schema, avro, bytes.Bytes),
            List<object?> entries when schema.Type == DataType.Map => FromEntries(schema, entries),
            List<object?> elements => FromArray(schema.ValueSchema!, ((AvroArraySchema)avro).Items, elements),
            byte[] bytes when schema.Logical == LogicalType.Decimal => BigDecimal.FromBytes(bytes, schema.Scale),
            Dictionary<string, object?> map => FromMap(schema.ValueSchema!, ((AvroMapSchema)avro).Values, map),
            _ => value,
        };
    }

    private Struct FromRecord(Schema schema, AvroRecord record)
    {
        ReadOnlySpan<Field> fields = schema.FieldSpan;
        object?[] values = new object?[fields.Length];
        for (int i = 0; i < values.Length; i++)
            values[i] = ToConnect(fields[i].Schema, record.Schema.Fields[i].Schema, record[i]);
        return new(schema, values);
    }

    private List<object?> FromArray(Schema schema, AvroSchema avro, List<object?> elements)
    {
        for (int i = 0; i < elements.Count; i++)
            elements[i] = ToConnect(schema, avro, elements[i]);
        return elements;
    }

    // Separate method, so that other values allocate no closure.
    private OrderedDictionary<object, object?> FromMap(Schema schema, AvroSchema avro, Dictionary<string, object?> map) =>
        FromMap(map.Select(entry => ((object?)entry.Key, ToConnect(schema, avro, entry.Value))));

    private AvroRecord ToRecord(AvroRecordSchema avro, ReadOnlySpan<Field> fields, ReadOnlySpan<object?> values)
    {
        AvroRecord record = new(avro);
        foreach (Field field in fields)
        {
            object? value = values[field.Index] ?? (options.KeepsNull ? null : field.Schema.DefaultValue);
            record[field.Index] = ToAvro(field.Schema, avro.Fields[field.Index].Schema, value, field.Name);
        }
        return record;
    }

    private object ToMap(Schema schema, AvroSchema avro, IReadOnlyDictionary<object, object?> map, string? field)
    {
        if (avro is AvroMapSchema plain)
        {
            // Java copies the entries into a HashMap of its own.
            return JavaMap
                .Hashed(new(map))
                .ToDictionary(
                    static entry => JavaText.Of(entry.Key),
                    entry => ToAvro(schema.ValueSchema!, plain.Values, entry.Value, field)
                );
        }
        AvroRecordSchema pair = (AvroRecordSchema)((AvroArraySchema)avro).Items;
        return map.Select(
                object? (entry) =>
                    new AvroRecord(pair)
                    {
                        [0] = ToAvro(schema.KeySchema!, pair.Fields[0].Schema, entry.Key, field),
                        [1] = ToAvro(schema.ValueSchema!, pair.Fields[1].Schema, entry.Value, field),
                    }
            )
            .ToList();
    }

    private OrderedDictionary<object, object?> FromEntries(Schema schema, List<object?> entries) =>
        FromMap(
            entries
                .Cast<AvroRecord>()
                .Select(entry =>
                    (
                        ToConnect(schema.KeySchema!, entry.Schema.Fields[0].Schema, entry[0]),
                        ToConnect(schema.ValueSchema!, entry.Schema.Fields[1].Schema, entry[1])
                    )
                )
        );

    private static OrderedDictionary<object, object?> FromMap(IEnumerable<(object? Key, object? Value)> entries)
    {
        OrderedDictionary<object, object?> map = JavaMap.Linked();
        foreach ((object? key, object? value) in entries)
            map[key ?? throw new DataException("the key of a map is null")] = value;
        return JavaMap.Hashed(map, map.Count);
    }

    private static IEnumerable<AvroSchema> Branches(AvroSchema union) =>
        ((AvroUnionSchema)union).Branches.Where(static branch => branch.Type != AvroType.Null);

    private static AvroSchema Required(AvroSchema avro) =>
        avro switch
        {
            AvroUnionSchema { Branches: [{ Type: AvroType.Null }, var second] } => second,
            AvroUnionSchema { Branches: [var first, _] } => first,
            _ => avro,
        };
}
