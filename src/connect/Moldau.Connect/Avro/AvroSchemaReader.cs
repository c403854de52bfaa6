using System.Globalization;
using System.Text.Json;
using Moldau.Connect.Data;
using Moldau.Schemas;
using Moldau.Schemas.Avro;

namespace Moldau.Connect.Avro;

/// <summary>Translates a schema of Avro into Connect's data model as Confluent's converter does. It is the inverse of <see cref="AvroSchemaWriter"/>.</summary>
internal sealed class AvroSchemaReader(AvroOptions options)
{
    // A record that is used many times is translated each time, so a small schema can stand for a huge one.
    private const int TypesMax = 100_000;

    private readonly HashSet<AvroSchema> enclosing = [];
    private int types;

    /// <exception cref="DataException">Connect's data model has no such schema.</exception>
    public Schema Translate(AvroSchema avro, JsonElement? fieldDefault = null)
    {
        if (++types > TypesMax)
            throw new DataException($"the Avro schema has more than {TypesMax} types when its names are expanded");
        if (avro is AvroUnionSchema union)
            return TranslateUnion(union);
        if (!enclosing.Add(avro))
            throw new DataException($"the Avro type {avro.FullName} contains itself, which Connect's data model cannot express");
        Schema schema = WithMetadata(ShapeOf(avro), avro);
        enclosing.Remove(avro);
        JsonElement? ownDefault = avro.Properties.TryGetValue("connect.default", out JsonElement own) ? own : null;
        if (fieldDefault is not null && ownDefault is null && options.HasMetadata)
            schema = schema.WithParameter(AvroOptions.FieldDefault, "true");
        return (fieldDefault ?? ownDefault) is { } given ? schema with { DefaultValue = ReadDefault(schema, avro, given) } : schema;
    }

    private Schema TranslateUnion(AvroUnionSchema union)
    {
        AvroSchema[] branches = [.. union.Branches.Where(static branch => branch.Type != AvroType.Null)];
        if (branches is [var only] && union.Branches.Count == 2)
            return Translate(only).Optional();
        return Schema.Struct(branches.Select(branch => (BranchName(branch), Translate(branch).Optional()))) with
        {
            Name = AvroOptions.Union,
            IsOptional = branches.Length < union.Branches.Count,
        };
    }

    private string BranchName(AvroSchema branch) =>
        branch is AvroNamedSchema named && !options.IsEnhanced ? named.Name.Name : branch.FullName;

    private Schema ShapeOf(AvroSchema avro) =>
        avro switch
        {
            { LogicalType: { Kind: AvroLogicalKind.Decimal } number } => WithSize(DecimalOf(number), avro),
            { LogicalType.Kind: AvroLogicalKind.Date } => Schema.Date,
            { LogicalType.Kind: AvroLogicalKind.TimeMillis } => Schema.Time,
            { LogicalType.Kind: AvroLogicalKind.TimestampMillis } => Schema.Timestamp,
            AvroRecordSchema record => RecordOf(record),
            AvroEnumSchema choice => choice.Symbols.Aggregate(
                Schema.String.WithParameter(AvroOptions.Enum, choice.FullName),
                static (schema, symbol) => schema.WithParameter($"{AvroOptions.Enum}.{symbol}", symbol)
            ),
            AvroArraySchema { Items: AvroRecordSchema { Fields: [{ Name: "key" } key, { Name: "value" } value] } entry }
                when IsMapEntry(entry) => Schema.Map(Translate(key.Schema), Translate(value.Schema)),
            AvroArraySchema array => Schema.Array(Translate(array.Items)),
            AvroMapSchema map => Schema.Map(Schema.String, Translate(map.Values)),
            _ => avro.Type switch
            {
                AvroType.Boolean => Schema.Boolean,
                AvroType.Int => Text(avro, "connect.type") switch
                {
                    "int8" => Schema.Int8,
                    "int16" => Schema.Int16,
                    _ => Schema.Int32,
                },
                AvroType.Long => Schema.Int64,
                AvroType.Float => Schema.Float32,
                AvroType.Double => Schema.Float64,
                AvroType.String => Schema.String,
                AvroType.Bytes or AvroType.Fixed => WithSize(Schema.Bytes, avro),
                _ => throw new DataException("the Avro type null is only supported as a branch of a union"),
            },
        };

    private static bool IsMapEntry(AvroRecordSchema entry) =>
        entry.FullName == $"{AvroOptions.Package}.{AvroOptions.MapEntry}" || Text(entry, "connect.internal.type") == AvroOptions.MapEntry;

    private static Schema DecimalOf(AvroLogicalType number) =>
        number.Precision == AvroOptions.DefaultPrecision
            ? Schema.Decimal(number.Scale)
            : Schema.Decimal(number.Scale).WithParameter(AvroOptions.Precision, number.Precision.ToString(CultureInfo.InvariantCulture));

    private static Schema WithSize(Schema schema, AvroSchema avro) =>
        avro is AvroFixedSchema { LogicalType: null } bytes
            ? schema.WithParameter(AvroOptions.FixedSize, bytes.Size.ToString(CultureInfo.InvariantCulture))
            : schema;

    private Schema RecordOf(AvroRecordSchema record)
    {
        Schema schema = Schema.Struct(record.Fields.Select(field => (field.Name, Translate(field.Schema, field.Default))));
        IEnumerable<(string Key, string? Doc)> docs = record
            .Fields.Select(static field => (AvroOptions.FieldDoc + field.Name, field.Doc))
            .Prepend((AvroOptions.RecordDoc, record.Doc));
        return schema with
        {
            Parameters =
            [
                .. from entry in docs where entry.Doc is not null && options.HasMetadata select KeyValuePair.Create(entry.Key, entry.Doc!),
            ],
        };
    }

    private Schema WithMetadata(Schema schema, AvroSchema avro)
    {
        if (
            options.HasMetadata && avro.Properties.GetValueOrDefault("connect.parameters") is { ValueKind: JsonValueKind.Object } parameters
        )
            schema = parameters
                .EnumerateObject()
                .Aggregate(schema, static (result, entry) => result.WithParameter(entry.Name, entry.Value.ToString()));
        string? name = schema.Name ?? Text(avro, "connect.name") ?? (avro as AvroNamedSchema)?.FullName;
        return schema with
        {
            Name = name?.StartsWith(AvroOptions.UnnamedRecord, StringComparison.Ordinal) == true ? null : name,
            Doc = options.HasMetadata ? Text(avro, "connect.doc") : null,
            Version =
                avro.Properties.GetValueOrDefault("connect.version") is { ValueKind: JsonValueKind.Number } version
                && version.TryGetInt32(out int number)
                    ? number
                    : schema.Version,
        };
    }

    // Old schemas have defaults that do not fit their types. Avro's readers ignore those, and so does Confluent's converter.
    private object? ReadDefault(Schema schema, AvroSchema avro, JsonElement given)
    {
        try
        {
            return new AvroValues(options).ToConnect(schema, avro, AvroJson.ReadDefault(avro, given));
        }
        catch (SchemaDataException)
        {
            return null;
        }
    }

    private static string? Text(AvroSchema avro, string property) =>
        avro.Properties.GetValueOrDefault(property) is { ValueKind: JsonValueKind.String } text ? text.GetString() : null;
}
