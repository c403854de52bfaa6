using System.Globalization;
using System.Text;
using System.Text.Json;
using Moldau.Schemas.Text;

namespace Moldau.Schemas.Avro;

/// <summary>
/// Writes the text of schemas as Avro for Java does, since registries compare it: attributes in Java's order, then the properties. The
/// normal form sorts what has no order, so that schemas that mean the same have the same text.
/// </summary>
internal sealed class AvroPrinter
{
    private readonly StringBuilder text = new();
    private readonly HashSet<string> written;
    private readonly AvroDefaults defaults = new();
    private readonly bool isNormal;
    private readonly bool hasDocumentation;

    private AvroPrinter(IEnumerable<string> known, bool isNormal, bool hasDocumentation)
    {
        written = new HashSet<string>(known, StringComparer.Ordinal);
        this.isNormal = isNormal;
        this.hasDocumentation = hasDocumentation;
    }

    /// <summary>Returns the text of a schema.</summary>
    /// <param name="schema">The schema.</param>
    /// <param name="known">The full names of types that another schema defines. Only their names are written.</param>
    /// <param name="isNormal">Whether to write the normal form.</param>
    public static string Print(AvroSchema schema, IEnumerable<string>? known = null, bool isNormal = false)
    {
        var printer = new AvroPrinter(known ?? [], isNormal, hasDocumentation: true);
        printer.Append(schema, null);
        return printer.text.ToString();
    }

    /// <summary>Returns whether two schemas are the same but for documentation and aliases.</summary>
    /// <param name="budget">Counts the characters that are compared, which include all types that the schemas use.</param>
    public static bool AreEqual(AvroSchema one, AvroSchema other, SchemaBudget budget)
    {
        string essence = Essence(one);
        budget.Spend(essence.Length);
        return essence == Essence(other);
    }

    private static string Essence(AvroSchema schema)
    {
        var printer = new AvroPrinter([], isNormal: true, hasDocumentation: false);
        printer.Append(schema, null);
        return printer.text.ToString();
    }

    private void Append(AvroSchema schema, string? around)
    {
        SchemaLimits.CheckStack();
        switch (schema)
        {
            case AvroUnionSchema union:
                AppendList(union.Branches, branch => Append(branch, around));
                return;
            case AvroPrimitiveSchema { Properties.Count: 0 }:
                AppendText(schema.FullName);
                return;
            case AvroNamedSchema named when !written.Add(named.FullName):
                AppendText(named.Name.Within(around));
                return;
        }

        bool isError = schema is AvroRecordSchema { IsError: true };
        text.Append("{\"type\":");
        AppendText(isError ? "error" : AvroTypeNames.NameOf(schema.Type));
        if (schema is AvroNamedSchema header)
            AppendHeader(header, around);
        AppendContent(schema, around);
        AppendProperties(schema.Properties, schema.LogicalType);
        if (schema is AvroNamedSchema { Aliases.Count: > 0 } withAliases)
            AppendAliases(withAliases.Aliases.Select(alias => (alias.FullName, alias.Within(withAliases.Name.Namespace))));
        text.Append('}');
    }

    private void AppendHeader(AvroNamedSchema schema, string? around)
    {
        AppendAttribute("name", schema.Name.Name);
        if (schema.Name.Namespace != around)
            AppendAttribute("namespace", schema.Name.Namespace ?? "");
        if (schema.Doc is { } doc && !(isNormal && doc.Length == 0) && hasDocumentation)
            AppendAttribute("doc", doc);
    }

    private void AppendContent(AvroSchema schema, string? around)
    {
        switch (schema)
        {
            case AvroArraySchema array:
                text.Append(",\"items\":");
                Append(array.Items, around);
                break;
            case AvroMapSchema map:
                text.Append(",\"values\":");
                Append(map.Values, around);
                break;
            case AvroFixedSchema bytes:
                text.Append(CultureInfo.InvariantCulture, $",\"size\":{bytes.Size}");
                break;
            case AvroEnumSchema choice:
                text.Append(",\"symbols\":");
                AppendList(choice.Symbols, AppendText);
                if (choice.Default is { } standIn)
                    AppendAttribute("default", standIn);
                break;
            case AvroRecordSchema record:
                text.Append(",\"fields\":");
                AppendList(record.Fields, field => AppendField(field, record.Name.Namespace));
                break;
        }
    }

    private void AppendField(AvroField field, string? around)
    {
        text.Append("{\"name\":");
        AppendText(field.Name);
        text.Append(",\"type\":");
        Append(field.Schema, around);
        if (field.Doc is { } doc && hasDocumentation)
            AppendAttribute("doc", doc);
        if (field.Default is { } value)
        {
            text.Append(",\"default\":");
            AppendDefault(field.Schema, value);
        }

        if (field.Order != "ascending")
            AppendAttribute("order", field.Order);
        if (field.Aliases.Count > 0)
            AppendAliases(field.Aliases.Select(static name => (name, name)));
        AppendProperties(field.Properties, null);
        text.Append('}');
    }

    // The normal form writes a floating-point number with its fraction: 1 and 1.0 are the same default.
    private void AppendDefault(AvroSchema schema, JsonElement value)
    {
        if (isNormal && schema is AvroUnionSchema union)
            schema = union.Branches.FirstOrDefault(branch => defaults.IsValid(branch, value), schema);
        if (isNormal && schema.Type is AvroType.Float or AvroType.Double && value.ValueKind == JsonValueKind.Number)
            text.Append(JsonText.NumberOf(value.GetDouble()));
        else
            JsonText.Append(text, value, isNormal);
    }

    private void AppendAliases(IEnumerable<(string FullName, string Text)> aliases)
    {
        if (!hasDocumentation)
            return;
        text.Append(",\"aliases\":");
        if (isNormal)
            aliases = aliases.OrderBy(static alias => alias.FullName, StringComparer.Ordinal);
        AppendList([.. aliases.Select(static alias => alias.Text)], AppendText);
    }

    private void AppendProperties(IReadOnlyDictionary<string, JsonElement> properties, AvroLogicalType? logical)
    {
        IEnumerable<string> names = properties.Keys;
        if (isNormal)
            names = names.OrderBy(name => PlaceOf(name, logical)).ThenBy(static name => name, StringComparer.Ordinal);
        foreach (string name in names)
        {
            text.Append(',');
            AppendText(name);
            text.Append(':');
            JsonText.Append(text, properties[name], isNormal);
        }
    }

    // Those of the logical type stand first.
    private static int PlaceOf(string property, AvroLogicalType? logical) =>
        (property, logical?.Kind) switch
        {
            (_, null) => 3,
            ("logicalType", _) => 0,
            ("precision", AvroLogicalKind.Decimal) => 1,
            ("scale", AvroLogicalKind.Decimal) when logical.Scale != 0 => 2,
            _ => 3,
        };

    private void AppendAttribute(string name, string value)
    {
        text.Append(",\"").Append(name).Append("\":");
        AppendText(value);
    }

    private void AppendText(string value) => JsonText.AppendString(text, value);

    private void AppendList<T>(IReadOnlyList<T> items, Action<T> append)
    {
        text.Append('[');
        for (int i = 0; i < items.Count; i++)
        {
            if (i > 0)
                text.Append(',');
            append(items[i]);
        }

        text.Append(']');
    }
}
