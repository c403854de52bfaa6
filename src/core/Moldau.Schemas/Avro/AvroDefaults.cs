using System.Globalization;
using System.Text.Json;

namespace Moldau.Schemas.Avro;

/// <summary>Checks the defaults of the fields of a schema.</summary>
internal sealed class AvroDefaults
{
    private readonly SchemaBudget steps = new(SchemaLimits.ComparisonStepsMax, "finding the types of the schema's defaults takes", "steps");

    /// <summary>Returns a default as a schema contains it. Numbers such as NaN, which JSON does not have, are written as text.</summary>
    public static JsonElement Normalize(AvroSchema schema, JsonElement value) =>
        schema.Type is AvroType.Float or AvroType.Double
        && value.ValueKind == JsonValueKind.String
        && double.TryParse(value.GetString(), CultureInfo.InvariantCulture, out double number)
        && double.IsFinite(number)
            ? JsonElement.Parse(Text.JsonText.NumberOf(number))
            : value;

    /// <summary>Returns whether JSON is a value of a type. The default of a union may have any of its types.</summary>
    /// <exception cref="SchemaException">The defaults are too large, or have too many possible types.</exception>
    public bool IsValid(AvroSchema schema, JsonElement value)
    {
        SchemaLimits.CheckStack();
        // Unions of similar records inside each other would take exponential time.
        steps.Spend(SchemaLimits.PairSteps);
        return schema switch
        {
            AvroArraySchema array => value.ValueKind == JsonValueKind.Array
                && value.EnumerateArray().All(item => IsValid(array.Items, item)),
            AvroMapSchema map => value.ValueKind == JsonValueKind.Object
                && value.EnumerateObject().All(property => IsValid(map.Values, property.Value)),
            AvroUnionSchema union => union.Branches.Any(branch => IsValid(branch, value)),
            AvroRecordSchema record => value.ValueKind == JsonValueKind.Object && HasFields(record, value),
            _ => IsValidScalar(schema.Type, value),
        };
    }

    private bool HasFields(AvroRecordSchema record, JsonElement value)
    {
        OrderedDictionary<string, JsonElement> properties = Text.JsonText.PropertiesOf(value);
        steps.Spend(value.GetPropertyCount() + properties.Keys.Sum(static name => name.Length / 16));
        foreach (AvroField field in record.Fields)
        {
            steps.Spend(1 + (field.Name.Length / 16));
            // The default of a field was checked with the field.
            bool isValid = properties.TryGetValue(field.Name, out JsonElement content)
                ? IsValid(field.Schema, content)
                : field.Default is not null;
            if (!isValid)
                return false;
        }

        return true;
    }

    private static bool IsValidScalar(AvroType type, JsonElement value) =>
        type switch
        {
            AvroType.Null => value.ValueKind == JsonValueKind.Null,
            AvroType.Boolean => value.ValueKind is JsonValueKind.True or JsonValueKind.False,
            AvroType.Int => value.ValueKind == JsonValueKind.Number && value.TryGetInt32(out _),
            AvroType.Long => value.ValueKind == JsonValueKind.Number && value.TryGetInt64(out _),
            AvroType.Float or AvroType.Double => value.ValueKind == JsonValueKind.Number || IsSpecialNumber(value),
            _ => value.ValueKind == JsonValueKind.String,
        };

    private static bool IsSpecialNumber(JsonElement value) =>
        value.ValueKind == JsonValueKind.String
        && (value.ValueEquals("NaN") || value.ValueEquals("Infinity") || value.ValueEquals("-Infinity"));
}
