using System.Text;
using System.Text.Json;
using Moldau.DataFiles;
using Moldau.DataFiles.Columns;
using Moldau.Schemas.Avro;
using Moldau.Tables.Iceberg;

namespace Moldau.Tables.Decoding;

/// <summary>Represents a part of an Avro schema as a column.</summary>
internal sealed class AvroShape(AvroShape.Reading how, TypeKind kind, params AvroShape[] parts) : Shape(kind, parts)
{
    /// <summary>Specifies how a value is read.</summary>
    public enum Reading
    {
        Null,
        Boolean,
        Int,
        Long,
        Float,
        Double,
        Bytes,
        Text,
        Enum,
        Time,
        TimeText,
        Decimal,
        DecimalText,
        BigDecimal,
        VariableDecimal,
        Uuid,
        Duration,
        Record,
        Union,
        Array,
        Map,
        Json,
    }

    public Reading How => how;

    public AvroShape[] Parts { get; } = parts;

    /// <summary>Gets the size of a fixed type; -1 if a length precedes the bytes.</summary>
    public int Size { get; private init; } = -1;

    /// <summary>Gets the scale of a decimal that is kept as text.</summary>
    public int TextScale { get; private init; }

    public TimeUnit Unit { get; private init; }

    public byte[][] Symbols { get; private init; } = [];

    /// <summary>Gets the schema and the reader of a value that is kept as JSON.</summary>
    public (AvroSchema Schema, AvroReadStep Step) Generic { get; private init; }

    /// <summary>Gets for each branch of the union that the value is in its part, 0 without parts, or -1 for null. Null without a union.</summary>
    public int[]? Branches { get; private set; }

    public static AvroShape Of(AvroSchema schema, bool mapsConnectTypes) => new Builder(mapsConnectTypes).Build(schema, 0);

    private static AvroShape TimeOf(TypeKind kind, TimeUnit unit) => new(Reading.Time, kind) { Unit = unit };

    // Converters write the name of a logical type that Avro lacks into a property.
    private static AvroShape? ConnectOf(AvroSchema schema)
    {
        string? name =
            schema.LogicalType is null && schema.Properties.TryGetValue("connect.name", out JsonElement text) ? text.ToString() : null;
        if (schema is AvroRecordSchema { Fields: [{ Schema.Type: AvroType.Int }, { Schema.Type: AvroType.Bytes }] })
            return (name ?? schema.FullName) == ConnectType.VariableScaleDecimal ? new(Reading.VariableDecimal, TypeKind.String) : null;
        return (ConnectType.Find(name), schema.Type) switch
        {
            ({ IsText: true } type, AvroType.String) => new(Reading.TimeText, type.Kind),
            ({ Unit: { } unit } type, AvroType.Int or AvroType.Long) => new(Reading.Time, type.Kind)
            {
                Unit = unit,
                IsLogical = type.IsTimeOfDay,
            },
            ({ Kind: TypeKind.Date }, AvroType.Int) => new(Reading.Int, TypeKind.Date),
            _ => null,
        };
    }

    private static AvroShape LeafOf(AvroSchema schema)
    {
        int size = (schema as AvroFixedSchema)?.Size ?? -1;
        return schema.LogicalType switch
        {
            { Kind: AvroLogicalKind.Decimal, Precision: <= IcebergType.PrecisionMax } type => new(Reading.Decimal, TypeKind.Decimal)
            {
                Size = size,
                Precision = type.Precision,
                Scale = type.Scale,
            },
            { Kind: AvroLogicalKind.Decimal } type => new(Reading.DecimalText, TypeKind.String) { Size = size, TextScale = type.Scale },
            { Kind: AvroLogicalKind.BigDecimal } => new(Reading.BigDecimal, TypeKind.String),
            { Kind: AvroLogicalKind.Uuid } when size > 0 => new(Reading.Uuid, TypeKind.String),
            { Kind: AvroLogicalKind.Duration } => new(Reading.Duration, TypeKind.Struct, Part("months"), Part("days"), Part("millis")),
            { Kind: AvroLogicalKind.Date } => new(Reading.Int, TypeKind.Date),
            // Not Iceberg's time: Spark refuses a whole table that has such a column.
            { Kind: AvroLogicalKind.TimeMillis } => TimeOf(TypeKind.Long, TimeUnit.Millis),
            { Kind: AvroLogicalKind.TimestampMillis } => TimeOf(TypeKind.TimestampTz, TimeUnit.Millis),
            { Kind: AvroLogicalKind.TimestampMicros } => new(Reading.Long, TypeKind.TimestampTz),
            { Kind: AvroLogicalKind.TimestampNanos } => TimeOf(TypeKind.TimestampTz, TimeUnit.Nanos),
            { Kind: AvroLogicalKind.LocalTimestampMillis } => TimeOf(TypeKind.Timestamp, TimeUnit.Millis),
            { Kind: AvroLogicalKind.LocalTimestampMicros } => new(Reading.Long, TypeKind.Timestamp),
            { Kind: AvroLogicalKind.LocalTimestampNanos } => TimeOf(TypeKind.Timestamp, TimeUnit.Nanos),
            _ => PlainOf(schema, size),
        };

        static AvroShape Part(string name) => new(Reading.Long, TypeKind.Long) { Name = name };
    }

    private static AvroShape PlainOf(AvroSchema schema, int size) =>
        schema.Type switch
        {
            AvroType.Null => new(Reading.Null, TypeKind.String) { IsNull = true },
            AvroType.Boolean => new(Reading.Boolean, TypeKind.Boolean),
            AvroType.Int => new(Reading.Int, TypeKind.Int),
            AvroType.Long => new(Reading.Long, TypeKind.Long),
            AvroType.Float => new(Reading.Float, TypeKind.Float),
            AvroType.Double => new(Reading.Double, TypeKind.Double),
            AvroType.String => new(Reading.Text, TypeKind.String),
            _ => new(Reading.Bytes, TypeKind.Binary) { Size = size },
        };

    private sealed class Builder(bool mapsConnectTypes)
    {
        private readonly HashSet<AvroSchema> open = [];
        private readonly Dictionary<AvroSchema, byte[][]> symbols = [];
        private readonly AvroResolver resolver = new();
        private int count;

        public AvroShape Build(AvroSchema schema, int depth)
        {
            Count(ref count);
            if (open.Contains(schema) || (depth >= DepthMax && schema.Type is AvroType.Record or AvroType.Array or AvroType.Map))
                return new(Reading.Json, TypeKind.String) { IsJson = true, Generic = (schema, resolver.Resolve(schema, schema)) };
            return schema switch
            {
                _ when mapsConnectTypes && ConnectOf(schema) is { } logical => logical,
                AvroRecordSchema record => RecordOf(record, depth),
                AvroUnionSchema union => UnionOf(union, depth),
                AvroArraySchema array => new(Reading.Array, TypeKind.List, Build(array.Items, depth + 1)),
                AvroMapSchema map => new(Reading.Map, TypeKind.Map, new(Reading.Text, TypeKind.String), Build(map.Values, depth + 1)),
                AvroEnumSchema choice => new(Reading.Enum, TypeKind.String)
                {
                    Symbols = symbols.GetValueOrDefault(choice) ?? (symbols[choice] = [.. choice.Symbols.Select(Encoding.UTF8.GetBytes)]),
                },
                _ => LeafOf(schema),
            };
        }

        private AvroShape RecordOf(AvroRecordSchema record, int depth)
        {
            open.Add(record);
            AvroShape[] fields = [.. record.Fields.Select(field => Build(field.Schema, depth + 1))];
            open.Remove(record);
            foreach (AvroField field in record.Fields)
                (fields[field.Position].Name, fields[field.Position].Aliases) = (field.Name, field.Aliases);
            return new(Reading.Record, TypeKind.Struct, fields);
        }

        private AvroShape UnionOf(AvroUnionSchema union, int depth)
        {
            AvroSchema[] types = [.. union.Branches.Where(static branch => branch.Type != AvroType.Null)];
            AvroShape[] members = [.. types.Select(type => Build(type, types.Length > 1 ? depth + 1 : depth))];
            HashSet<string> names = [];
            foreach ((AvroSchema type, AvroShape member) in types.Zip(members))
            {
                string name = (type as AvroNamedSchema)?.Name.Name ?? member.TypeName;
                member.Name = names.Add(name) ? name : $"{name}_{type.FullName}";
            }
            AvroShape shape = members switch
            {
                [] => new(Reading.Null, TypeKind.String) { IsNull = true },
                [var only] => only,
                _ => new(Reading.Union, TypeKind.Struct, members) { IsUnion = true },
            };
            shape.Branches = [.. union.Branches.Select(branch => Array.IndexOf(types, branch))];
            return shape;
        }
    }
}
