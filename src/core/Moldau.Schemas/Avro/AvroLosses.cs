using System.Buffers;

namespace Moldau.Schemas.Avro;

/// <summary>Finds what a value loses if it is written with another version of its schema.</summary>
internal static class AvroLosses
{
    /// <summary>Returns the field of a record's own schema from which a field of another version gets its value; null if there is none.</summary>
    public static AvroField? SourceOf(AvroField field, AvroRecordSchema own)
    {
        AvroField? source = own.Find(field.Name);
        for (int i = 0; source is null && i < field.Aliases.Count; i++)
            source = own.Find(field.Aliases[i]);
        return source;
    }

    /// <summary>Checks a value. The encoder refuses those that do not have the type of the target at all.</summary>
    /// <exception cref="SchemaDataException">The value loses something.</exception>
    public static void Check(AvroSchema own, AvroSchema target, object? value)
    {
        SchemaLimits.CheckStack();
        if (value is null || own == target)
            return;
        if (own is AvroUnionSchema ownUnion)
            own = ownUnion.Branches[AvroBranches.Find(ownUnion, value)];
        if (target is AvroUnionSchema targetUnion)
            target = targetUnion.Branches[AvroBranches.Find(targetUnion, value)];
        switch (own, target, value)
        {
            case (_, AvroRecordSchema schema, AvroRecord record):
                CheckRecord(record, schema);
                break;
            case (AvroArraySchema from, AvroArraySchema to, IReadOnlyList<object?> items):
                for (int i = 0; i < items.Count; i++)
                    Check(from.Items, to.Items, items[i]);
                break;
            case (AvroArraySchema from, AvroArraySchema to, IEnumerable<object?> items):
                foreach (object? item in items)
                    Check(from.Items, to.Items, item);
                break;
            case (AvroMapSchema from, AvroMapSchema to, IReadOnlyDictionary<string, object?> entries) when from.Values != to.Values:
                foreach (object? entry in entries.Values)
                    Check(from.Values, to.Values, entry);
                break;
            default:
                CheckScalar(own, target, value);
                break;
        }
    }

    private static void CheckRecord(AvroRecord record, AvroRecordSchema target)
    {
        for (int i = 0; i < record.Schema.Fields.Count; i++)
        {
            AvroField field = record.Schema.Fields[i];
            SchemaDataException failure;
            try
            {
                if (TargetOf(field, record.Schema, target) is { } kept)
                    Check(field.Schema, kept.Schema, record[i]);
                else if (record[i] is { } value && !IsDefault(field, value))
                    throw new SchemaDataException(
                        "the field has a value, but is not in the schema with which the record is written: register a version that has it"
                    );
                continue;
            }
            catch (SchemaDataException error)
            {
                failure = error;
            }

            throw AvroBranches.InField(record.Schema, field, failure);
        }
    }

    private static AvroField? TargetOf(AvroField field, AvroRecordSchema own, AvroRecordSchema target)
    {
        AvroField? found = target.Find(field.Name);
        for (int i = 0; found is null && i < target.Fields.Count; i++)
            found = SourceOf(target.Fields[i], own) == field ? target.Fields[i] : null;
        return found;
    }

    // A reader that knows the field gets its default.
    private static bool IsDefault(AvroField field, object value)
    {
        if (field.Default is not { } json)
            return false;
        ArrayBufferWriter<byte> actual = new(),
            usual = new();
        AvroEncoder.Encode(field.Schema, value, actual);
        AvroEncoder.Encode(field.Schema, AvroJson.ReadDefault(field.Schema, json), usual);
        return actual.WrittenSpan.SequenceEqual(usual.WrittenSpan);
    }

    private static void CheckScalar(AvroSchema own, AvroSchema target, object value)
    {
        if (own.LogicalType is { } from && target.LogicalType is { } to && (from.Kind != to.Kind || from.Scale != to.Scale))
            throw new SchemaDataException($"the value is a {NameOf(from)}, and would be read as a {NameOf(to)}");
        bool isRounded =
            own.Type != target.Type
            && (target.Type, value) switch
            {
                (AvroType.Float, double number) => (float)number != number && !double.IsNaN(number),
                (AvroType.Float, int number) => (long)(float)number != number,
                (AvroType.Float, long number) => (Int128)(float)number != number,
                (AvroType.Double, long number) => (Int128)(double)number != number,
                _ => false,
            };
        if (isRounded)
            throw new SchemaDataException($"the {own.FullName} would be rounded to a {target.FullName}");
    }

    private static string NameOf(AvroLogicalType type) =>
        type.Kind == AvroLogicalKind.Decimal ? $"decimal with scale {type.Scale}" : type.Kind.ToString();
}
