using System.Globalization;
using System.Text;
using System.Text.Json;
using Moldau.Schemas.Text;

namespace Moldau.Schemas.Avro;

/// <summary>Reads values from JSON.</summary>
/// <param name="stepsMax">The limit of the work. Defaults can contain defaults, and similar records in unions take exponential time.</param>
/// <param name="style">How strings for decimals and other logical types of bytes are meant.</param>
internal sealed class AvroJsonReader(long stepsMax, AvroJsonStyle style = AvroJsonStyle.Readable)
{
    // A type of a union that does not fit can end in an exception, which takes as long as many values.
    private const int FailureSteps = 200;

    private const int WarningsMax = 100,
        ReasonCharsMax = 300,
        WorstFit = 2;

    private readonly List<string> warnings = [];
    private readonly SchemaBudget steps = new(stepsMax, "finding the types in unions and adding the defaults takes", "steps");
    private AvroLogicalReader? logical;
    private (AvroRecordSchema Record, AvroField Field)? place;
    private bool isDefault;

    /// <summary>Gets what is doubtful about the values that were read. The texts name fields, but no values.</summary>
    public IReadOnlyList<string> Warnings => warnings;

    /// <summary>Reads the default of a field, in which no value of a union names its type.</summary>
    /// <exception cref="SchemaDataException">The schema has no such value.</exception>
    public object? ReadDefault(AvroSchema schema, JsonElement value)
    {
        bool before = isDefault;
        isDefault = true;
        try
        {
            return Read(schema, value);
        }
        finally
        {
            isDefault = before;
        }
    }

    /// <exception cref="SchemaDataException">The schema has no such value.</exception>
    public object? Read(AvroSchema schema, JsonElement value)
    {
        SchemaLimits.CheckStack();
        steps.Spend(value.ValueKind is JsonValueKind.String or JsonValueKind.Number ? 1 + (JsonText.SizeOf(value) / 16) : 1);
        if (!isDefault && schema.LogicalType is not null && (logical ??= new(style, Warn)).TryRead(schema, value, out object? meant))
            return meant;
        return (schema, value.ValueKind) switch
        {
            (AvroUnionSchema union, _) => ReadUnion(union, value),
            (AvroRecordSchema record, JsonValueKind.Object) => ReadRecord(record, value),
            (AvroMapSchema map, JsonValueKind.Object) => ReadMap(map, value),
            (AvroArraySchema array, JsonValueKind.Array) => ReadArray(array, value),
            (AvroEnumSchema choice, JsonValueKind.String) => choice.Values[AvroBranches.IndexOf(choice, value.GetString())],
            (AvroFixedSchema bytes, JsonValueKind.String) => new AvroFixed(bytes, ReadBytes(value)),
            _ => ReadScalar(schema, value),
        };
    }

    private object? ReadUnion(AvroUnionSchema union, JsonElement value)
    {
        SchemaDataException? failure = null;
        if (
            !isDefault
            && FindNamed(union, value) is { } named
            && TryRead(named, value.EnumerateObject().First().Value, ref failure, out object? result)
        )
            return result;
        // An optional field has nothing to choose from.
        bool hasChoice = union.Branches is not ([_] or [{ Type: AvroType.Null }, _] or [_, { Type: AvroType.Null }]);
        for (int fit = 0; fit <= (hasChoice ? WorstFit : 0); fit++)
        {
            foreach (AvroSchema branch in union.Branches)
            {
                if ((!hasChoice || FitOf(branch, value) == fit) && TryRead(branch, value, ref failure, out result))
                    return result;
            }
        }

        if (!hasChoice && failure is not null)
            throw failure;
        string types = AvroBranches.List(union.Branches.Select(static branch => branch.FullName)),
            reason = failure is { Message.Length: <= ReasonCharsMax } ? $". {failure.Message}" : "";
        throw new SchemaDataException($"{JsonText.Shorten(value)} has none of the types of the union: {types}{reason}");
    }

    // {"string":"x"}; a record can also be named without its namespace.
    private static AvroSchema? FindNamed(AvroUnionSchema union, JsonElement value)
    {
        if (value.ValueKind != JsonValueKind.Object || value.GetPropertyCount() != 1)
            return null;
        string name = value.EnumerateObject().First().Name;
        IEnumerable<int> found = union.Index.Find(name) is { } index
            ? [index]
            : union.Index.Unnamed.Where(each => union.Branches[each].FullName == name).Concat(union.Index.FindName(name));
        return found.Select(each => union.Branches[each]).FirstOrDefault();
    }

    // The types of a union that would change a value come last: a float that rounds it, and a decimal for a string, which may be text.
    private int FitOf(AvroSchema schema, JsonElement value) =>
        (schema.Type, value.ValueKind) switch
        {
            _ when isDefault => 0,
            (AvroType.Float, JsonValueKind.Number) when !IsExact(value, value.GetSingle()) => WorstFit,
            (AvroType.Double, JsonValueKind.Number) when !IsExact(value, value.GetDouble()) => 1,
            (_, JsonValueKind.String) when AvroLogicalReader.IsDecimal(schema) => 1,
            _ => 0,
        };

    private static bool IsExact(JsonElement value, IFormattable stored) =>
        TypedDecimal.TryParse(value.GetRawText(), out TypedDecimal typed)
        && TypedDecimal.TryParse(stored.ToString(null, CultureInfo.InvariantCulture), out TypedDecimal shown)
        && typed.Rescale(shown.Scale) == shown.Unscaled;

    private void Warn(string text)
    {
        string warning = place is var (record, field) ? $"{record.Name.Name}.{field.Name}: {text}" : text;
        if (warnings.Count < WarningsMax && !warnings.Contains(warning))
            warnings.Add(warning);
    }

    private bool TryRead(AvroSchema schema, JsonElement value, ref SchemaDataException? failure, out object? result)
    {
        result = null;
        if (!MayBe(schema, value))
            return false;
        (int warned, var outer) = (warnings.Count, place);
        try
        {
            result = Read(schema, value);
            return true;
        }
        catch (SchemaDataException error)
        {
            steps.Spend(FailureSteps);
            warnings.RemoveRange(warned, warnings.Count - warned);
            place = outer;
            failure ??= error;
            return false;
        }
    }

    // Most types of a union are excluded without an exception.
    private bool MayBe(AvroSchema schema, JsonElement value)
    {
        steps.Spend(1);
        return (schema.Type, value.ValueKind) switch
        {
            (AvroType.Null, JsonValueKind.Null) or (AvroType.Boolean, JsonValueKind.True or JsonValueKind.False) => true,
            (AvroType.Map, JsonValueKind.Object) or (AvroType.Array, JsonValueKind.Array) => true,
            (AvroType.Record, JsonValueKind.Object) => value
                .EnumerateObject()
                .All(each => ((AvroRecordSchema)schema).Find(NameOf(each)) is not null),
            (_, JsonValueKind.Number or JsonValueKind.String) when schema.LogicalType is not null => true,
            (AvroType.Int, JsonValueKind.Number) => value.TryGetInt32(out _),
            (AvroType.Long, JsonValueKind.Number) => value.TryGetInt64(out _),
            (AvroType.Float or AvroType.Double, JsonValueKind.Number) => true,
            (AvroType.String or AvroType.Bytes or AvroType.Fixed, JsonValueKind.String) => true,
            (AvroType.Float or AvroType.Double, JsonValueKind.String) => IsSpecial(value.GetString()),
            (AvroType.Enum, JsonValueKind.String) => ((AvroEnumSchema)schema).Positions.ContainsKey(Counted(value.GetString()!)),
            _ => false,
        };
    }

    private string NameOf(JsonProperty property) => Counted(property.Name);

    private string Counted(string text)
    {
        steps.Spend(1 + (text.Length / 16));
        return text;
    }

    private AvroRecord ReadRecord(AvroRecordSchema schema, JsonElement value)
    {
        steps.Spend(schema.Fields.Count);
        AvroRecord record = new(schema);
        var contents = new JsonElement?[schema.Fields.Count];
        foreach (JsonProperty property in value.EnumerateObject())
        {
            AvroField field = schema.Find(NameOf(property))
                ?? throw new SchemaDataException($"'{schema.Name}' has no field '{property.Name}'");
            if (contents[field.Position] is not null)
                Warn($"'{field.Name}' of '{schema.Name}' is given twice, and only its last value is stored");
            contents[field.Position] = property.Value;
        }

        var outer = place;
        foreach (AvroField field in schema.Fields)
        {
            SchemaDataException failure;
            place = (schema, field);
            try
            {
                record[field.Position] =
                    contents[field.Position] is { } content ? Read(field.Schema, content)
                    : field.Default is { } standIn ? ReadDefault(field.Schema, standIn)
                    : throw new SchemaDataException("the field is missing and has no default");
                continue;
            }
            catch (SchemaDataException error)
            {
                failure = error;
            }

            steps.Spend(FailureSteps + (failure.Message.Length / 16));
            throw AvroBranches.InField(schema, field, failure);
        }

        place = outer;
        return record;
    }

    private Dictionary<string, object?> ReadMap(AvroMapSchema schema, JsonElement value)
    {
        Dictionary<string, object?> entries = new(StringComparer.Ordinal);
        foreach (JsonProperty property in value.EnumerateObject())
            entries[NameOf(property)] = Read(schema.Values, property.Value);
        if (entries.Count < value.GetPropertyCount())
            Warn("a key of the map is given twice, and only its last value is stored");
        return entries;
    }

    private List<object?> ReadArray(AvroArraySchema schema, JsonElement value) =>
        [.. value.EnumerateArray().Select(item => Read(schema.Items, item))];

    private static object? ReadScalar(AvroSchema schema, JsonElement value)
    {
        switch (schema.Type, value.ValueKind)
        {
            case (AvroType.Null, JsonValueKind.Null):
                return null;
            case (AvroType.Boolean, JsonValueKind.True or JsonValueKind.False):
                return value.GetBoolean();
            case (AvroType.Int, JsonValueKind.Number) when value.TryGetInt32(out int number):
                return number;
            case (AvroType.Long, JsonValueKind.Number) when value.TryGetInt64(out long number):
                return number;
            case (AvroType.Float, JsonValueKind.Number) when value.TryGetSingle(out float number) && float.IsFinite(number):
                return number;
            case (AvroType.Double, JsonValueKind.Number) when value.TryGetDouble(out double number) && double.IsFinite(number):
                return number;
            case (AvroType.Float, JsonValueKind.String) when IsSpecial(value.GetString()):
                return float.Parse(value.GetString()!, CultureInfo.InvariantCulture);
            case (AvroType.Double, JsonValueKind.String) when IsSpecial(value.GetString()):
                return double.Parse(value.GetString()!, CultureInfo.InvariantCulture);
            case (AvroType.String, JsonValueKind.String):
                return value.GetString();
            case (AvroType.Bytes, JsonValueKind.String):
                return ReadBytes(value);
            default:
                throw new SchemaDataException($"expected {schema.FullName} instead of {JsonText.Shorten(value)}");
        }
    }

    private static bool IsSpecial(string? text) => text is "NaN" or "Infinity" or "-Infinity";

    // One character stands for each byte.
    private static byte[] ReadBytes(JsonElement value)
    {
        string text = value.GetString()!;
        return text.AsSpan().IndexOfAnyExceptInRange('\0', '\u00ff') < 0
            ? Encoding.Latin1.GetBytes(text)
            : throw new SchemaDataException("bytes are text with the characters U+0000 to U+00FF, one for each byte");
    }
}
