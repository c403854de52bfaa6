using System.Text;
using Moldau.DataFiles;
using Moldau.DataFiles.Columns;
using Moldau.Encodings;
using Moldau.Schemas;
using Moldau.Schemas.Protobuf;
using Moldau.Tables.Iceberg;

namespace Moldau.Tables.Decoding;

/// <summary>Represents a Protobuf message or field as a column.</summary>
internal sealed class ProtoShape(ProtoShape.Reading how, TypeKind kind, params ProtoShape[] parts) : Shape(kind, parts)
{
    /// <summary>Specifies how a value is read. The order is that of the wire types: varint, 32 bits, 64 bits, bytes.</summary>
    public enum Reading
    {
        Bool,
        Int32,
        UInt32,
        SInt32,
        Int64,
        UInt64,
        SInt64,
        Enum,
        Fixed32,
        SFixed32,
        Float,
        Fixed64,
        SFixed64,
        Double,
        Text,
        Bytes,
        Message,
        Json,
        Wrapper,
        Timestamp,
        Date,
        TimeOfDay,
        Decimal,
        Repeated,
        Map,
    }

    public Reading How => how;

    public ProtoShape[] Parts { get; } = parts;

    public ProtoWireType Wire { get; } =
        how switch
        {
            <= Reading.Enum => ProtoWireType.Varint,
            <= Reading.Float => ProtoWireType.Fixed32,
            <= Reading.Double => ProtoWireType.Fixed64,
            _ => ProtoWireType.Bytes,
        };

    /// <summary>Gets the position of each field of a message, by its number.</summary>
    public Dictionary<int, int> Positions { get; } = [];

    /// <summary>Gets the names of an enum's constants.</summary>
    public Dictionary<int, byte[]>? Constants { get; private init; }

    /// <summary>Gets the full name of a message that is kept as JSON.</summary>
    public string? MessageName { get; private init; }

    /// <summary>Gets the value of a wrapper such as <c>Int32Value</c>.</summary>
    public ProtoShape? Wrapped { get; private init; }

    /// <summary>Gets whether an absent field has its default, and is not null.</summary>
    public bool HasDefault { get; private set; }

    /// <summary>Gets the positions of the fields of the field's oneof.</summary>
    public int[] OneOf { get; private set; } = [];

    public static ProtoShape Of(ParsedProtoSchema schema, string message) =>
        new Builder(schema.File.IsEdition).MessageOf(
            schema.Types.Get(message) ?? throw new SchemaDataException($"the schema has no message '{message}'"),
            null,
            0
        );

    // Integers, booleans and enums are all varints, and a text or message is encoded as a list of one.
    public override bool IsCompatibleWith(IcebergType type) =>
        how == Reading.Repeated ? Parts[0].Wire == ProtoWireType.Bytes
        : type.Kind == TypeKind.List ? Wire == ProtoWireType.Bytes
        : Wire == ProtoWireType.Varint
            && type.Kind is TypeKind.Boolean or TypeKind.Int or TypeKind.Long or TypeKind.Decimal or TypeKind.String;

    private static ProtoShape ScalarOf(string type) =>
        type switch
        {
            "bool" => new(Reading.Bool, TypeKind.Boolean),
            "int32" => new(Reading.Int32, TypeKind.Int),
            "sint32" => new(Reading.SInt32, TypeKind.Int),
            "sfixed32" => new(Reading.SFixed32, TypeKind.Int),
            "uint32" => new(Reading.UInt32, TypeKind.Long),
            "fixed32" => new(Reading.Fixed32, TypeKind.Long),
            "int64" => new(Reading.Int64, TypeKind.Long),
            "sint64" => new(Reading.SInt64, TypeKind.Long),
            "sfixed64" => new(Reading.SFixed64, TypeKind.Long),
            "uint64" => new(Reading.UInt64, TypeKind.Decimal) { Precision = 20 },
            "fixed64" => new(Reading.Fixed64, TypeKind.Decimal) { Precision = 20 },
            "float" => new(Reading.Float, TypeKind.Float),
            "double" => new(Reading.Double, TypeKind.Double),
            "string" => new(Reading.Text, TypeKind.String),
            "bytes" => new(Reading.Bytes, TypeKind.Binary),
            _ => throw new SchemaDataException($"the schema does not define the type '{type}'"),
        };

    private static ProtoShape? WellKnown(ProtoType type, ProtoField? field) =>
        type.FullName switch
        {
            "google.protobuf.Timestamp" => new(Reading.Timestamp, TypeKind.TimestampTz),
            "google.type.Date" => new(Reading.Date, TypeKind.Date),
            "google.type.TimeOfDay" => new(Reading.TimeOfDay, TypeKind.Long),
            "confluent.type.Decimal" => (Parameter(field, "precision"), Parameter(field, "scale")) switch
            {
                (var digits, { } scale)
                    when (digits ?? IcebergType.PrecisionMax) is > 0 and <= IcebergType.PrecisionMax and var p && scale <= p => new(
                    Reading.Decimal,
                    TypeKind.Decimal
                )
                {
                    Precision = p,
                    Scale = scale,
                },
                _ => new(Reading.Decimal, TypeKind.String),
            },
            "google.protobuf.Struct" or "google.protobuf.Value" or "google.protobuf.ListValue" => JsonOf(type),
            _ when type is { Package: "google.protobuf", Message.Fields: [{ Name: "value" } value] }
                    && type.FullName.EndsWith("Value", StringComparison.Ordinal)
                    && ScalarOf(value.Type) is var inner => new(Reading.Wrapper, inner.Kind)
            {
                Wrapped = inner,
                Precision = inner.Precision,
            },
            _ => null,
        };

    private static ProtoShape JsonOf(ProtoType type) => new(Reading.Json, TypeKind.String) { MessageName = type.FullName, IsJson = true };

    // As in [(confluent.field_meta) = { params: [{ key: "scale", value: "2" }] }].
    private static int? Parameter(ProtoField? field, string name)
    {
        ProtoValue? pair = field
            ?.Options.Where(static option => option.Name.EndsWith("field_meta", StringComparison.Ordinal))
            .SelectMany(static option => option.ValuesOf("params"))
            .FirstOrDefault(each => TextOf(each, "key") == name);
        return byte.TryParse(TextOf(pair, "value"), out byte number) ? number : null;

        static string? TextOf(ProtoValue? map, string key) => map?.Entries.Find(entry => entry.Key == key).Value?.Text;
    }

    private sealed class Builder(bool isEdition)
    {
        private readonly HashSet<ProtoType> open = [];
        private readonly Dictionary<ProtoEnum, Dictionary<int, byte[]>> constants = [];
        private int count;

        public ProtoShape MessageOf(ProtoType type, ProtoField? declared, int depth)
        {
            if (WellKnown(type, declared) is { } known)
                return known;
            if (depth >= DepthMax || !open.Add(type))
                return JsonOf(type);
            ProtoMessage message = type.Message!;
            ProtoField[] fields = [.. message.AllFields.DistinctBy(static each => each.Number).OrderBy(static each => each.Number)];
            var shape = new ProtoShape(
                Reading.Message,
                TypeKind.Struct,
                [.. fields.Select(f => FieldOf(type.FindField(f.Number)!, depth + 1))]
            );
            open.Remove(type);
            foreach ((int position, ProtoField field) in fields.Index())
                (shape.Positions[field.Number], shape.Parts[position].Name) = (position, field.WireName);
            foreach (ProtoOneOf oneOf in message.OneOfs)
            {
                int[] positions = [.. oneOf.Fields.Select(field => shape.Positions[field.Number])];
                foreach (int position in positions)
                    (shape.Parts[position].OneOf, shape.Parts[position].HasDefault) = (positions, false);
            }
            return shape;
        }

        private ProtoShape FieldOf(ProtoMember member, int depth)
        {
            if (member.Type is { MapType: not null } entry)
                return new(Reading.Map, TypeKind.Map, EntryPart(entry, 1, depth), EntryPart(entry, 2, depth)) { HasDefault = true };
            if (member.IsRepeated)
                return new(Reading.Repeated, TypeKind.List, ValueOf(member, depth + 1)) { HasDefault = true };
            ProtoShape shape = ValueOf(member, depth);
            // Only fields of proto3 have no label, apart from those of editions, whose presence is explicit by default.
            shape.HasDefault = member.Field.Label is null && member.Type?.Message is null && !isEdition;
            return shape;
        }

        private ProtoShape EntryPart(ProtoType entry, int number, int depth) =>
            ValueOf(entry.FindField(number) ?? throw new SchemaDataException($"'{entry.FullName}' has no field {number}"), depth + 1);

        private ProtoShape ValueOf(ProtoMember member, int depth)
        {
            Count(ref count);
            if (member.Type?.Enum is not { } choice)
                return member.Type is { } type ? MessageOf(type, member.Field, depth) : ScalarOf(member.Field.Type);
            if (!constants.TryGetValue(choice, out Dictionary<int, byte[]>? names))
                constants[choice] = names = choice
                    .Constants.DistinctBy(static each => each.Number)
                    .ToDictionary(static each => each.Number, static each => Encoding.UTF8.GetBytes(each.Name));
            return new(Reading.Enum, TypeKind.String) { Constants = names };
        }
    }
}
