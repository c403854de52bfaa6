using System.Text.Json;
using Moldau.Schemas.Text;

namespace Moldau.Schemas.Avro;

/// <summary>Reads the text of schemas. One parser reads a schema after those whose types it uses.</summary>
/// <param name="strict">
/// Whether to check names, namespaces and defaults as for a new schema. Registries contain older ones that would not pass.
/// </param>
internal sealed class AvroParser(bool strict)
{
    private const string NotDefined = "is not defined: define it in the schema, or add a reference to the schema that does";

    private readonly Dictionary<string, Definition> known = new(StringComparer.Ordinal);
    private readonly AvroLocation location = new();
    private readonly AvroDefaults defaults = new();
    private readonly SchemaBudget names = SchemaBudget.ForNames();
    private AvroDefinitionIndex? index;
    private JsonElement root;

    /// <exception cref="SchemaException">The schema is invalid.</exception>
    public AvroSchema Parse(string text)
    {
        root = JsonText.Parse(text);
        index = null;
        location.Clear();
        return ParseSchema(root, null);
    }

    private AvroSchema ParseAt(string segment, JsonElement element, string? around)
    {
        location.Enter(segment);
        AvroSchema schema = ParseSchema(element, around);
        location.Leave();
        return schema;
    }

    private AvroSchema ParseSchema(JsonElement element, string? around)
    {
        SchemaLimits.CheckStack();
        return element.ValueKind switch
        {
            JsonValueKind.String => Find(element.GetString()!, around),
            JsonValueKind.Array => ParseUnion(element, around),
            JsonValueKind.Object => ParseObject(element, around),
            _ => throw Error($"expected a schema, which is text, an object or an array, instead of {element.GetRawText()}"),
        };
    }

    private AvroSchema ParseObject(JsonElement element, string? around)
    {
        string type = RequiredText(element, "type");
        if (AvroTypeNames.TryGetPrimitive(type, out AvroType primitive))
            return new AvroPrimitiveSchema(primitive, PropertiesOf(element, AvroReserved.Schema));
        return type switch
        {
            "array" => new AvroArraySchema(
                ParseAt("items", Required(element, "items"), around),
                PropertiesOf(element, AvroReserved.Schema)
            ),
            "map" => new AvroMapSchema(ParseAt("values", Required(element, "values"), around), PropertiesOf(element, AvroReserved.Schema)),
            "record" or "error" or "enum" or "fixed" => ParseNamed(element, type, around),
            // As in Java, the other properties of such a reference are ignored.
            _ => TryFind(type, around) ?? throw Error($"the type '{type}' is none of Avro's, and {NotDefined}"),
        };
    }

    private AvroUnionSchema ParseUnion(JsonElement element, string? around)
    {
        List<AvroSchema> branches = new(element.GetArrayLength());
        HashSet<string> seen = new(StringComparer.Ordinal);
        foreach (JsonElement branch in element.EnumerateArray())
        {
            AvroSchema schema = ParseAt($"{branches.Count}", branch, around);
            if (schema.Type == AvroType.Union)
                throw Error("a union contains another union");
            if (!seen.Add(schema.FullName))
                throw Error($"the union contains '{schema.FullName}' twice");
            branches.Add(schema);
        }

        return new AvroUnionSchema(branches);
    }

    private AvroNamedSchema ParseNamed(JsonElement element, string type, string? around)
    {
        AvroHeader header = ParseHeader(element, around, type == "enum" ? AvroReserved.Enum : AvroReserved.Schema);
        string fullName = header.Name.FullName;
        if (known.TryGetValue(fullName, out Definition? earlier) && earlier.IsText(element, around))
            return earlier.Schema;
        AvroNamedSchema schema = type switch
        {
            "enum" => ParseEnum(element, header),
            "fixed" => ParseFixed(element, header),
            _ => ParseRecord(element, header, type == "error", around),
        };
        if (earlier is null)
        {
            known.TryAdd(fullName, new Definition(schema, element, around));
            return schema;
        }

        // Two references may bring the same type.
        return AvroPrinter.AreEqual(earlier.Schema, schema, names)
            ? earlier.Schema
            : throw Error($"'{fullName}' is defined twice, in different ways");
    }

    private AvroHeader ParseHeader(JsonElement element, string? around, HashSet<string> reserved)
    {
        string text = RequiredText(element, "name");
        AvroName name = Resolve(text, element.FindText("namespace") ?? around);
        CheckName(name.Name);
        if (strict)
        {
            foreach (string part in name.Namespace?.Split('.') ?? [])
                CheckName(part);
        }

        if (AvroTypeNames.TryGetPrimitive(name.FullName, out _))
            throw Error($"'{name}' is the name of a type of Avro");
        AvroName[] aliases = [.. AliasesOf(element).Select(alias => Resolve(alias, name.Namespace))];
        return new AvroHeader(name, aliases, element.FindText("doc"), PropertiesOf(element, reserved));
    }

    private AvroRecordSchema ParseRecord(JsonElement element, AvroHeader header, bool isError, string? around)
    {
        AvroRecordSchema record = new(header, isError);
        if (!element.TryGetProperty("fields", out JsonElement items) || items.ValueKind != JsonValueKind.Array)
            throw Error($"the record '{header.Name}' needs 'fields', an array");
        // The fields can have the type of the record.
        known.TryAdd(header.Name.FullName, new Definition(record, element, around));
        List<AvroField> fields = new(items.GetArrayLength());
        HashSet<string> seen = new(StringComparer.Ordinal);
        foreach (JsonElement item in items.EnumerateArray())
        {
            location.Enter("fields").Enter($"{fields.Count}");
            AvroField field = ParseField(item, fields.Count, header.Name.Namespace);
            if (!seen.Add(field.Name))
                throw Error($"the record '{header.Name}' has the field '{field.Name}' twice");
            fields.Add(field);
            location.Leave().Leave();
        }

        record.Complete(fields);
        if (strict)
            CheckDefaults(record);
        return record;
    }

    private AvroField ParseField(JsonElement element, int position, string? around)
    {
        if (element.ValueKind != JsonValueKind.Object)
            throw Error("expected a field, which is an object");
        string name = RequiredText(element, "name");
        CheckName(name);
        AvroSchema schema = ParseAt("type", Required(element, "type"), around);
        string order = element.FindText("order")?.ToLowerInvariant() ?? "ascending";
        if (order is not ("ascending" or "descending" or "ignore"))
            throw Error($"the order '{order}' is not one of ascending, descending and ignore");
        return new AvroField(position, name, schema)
        {
            Doc = element.FindText("doc"),
            Default = element.TryGetProperty("default", out JsonElement value) ? AvroDefaults.Normalize(schema, value) : null,
            Order = order,
            Aliases = AliasesOf(element),
            Properties = PropertiesOf(element, AvroReserved.Field),
        };
    }

    private AvroEnumSchema ParseEnum(JsonElement element, AvroHeader header)
    {
        if (!element.TryGetProperty("symbols", out JsonElement items) || items.ValueKind != JsonValueKind.Array)
            throw Error($"the enum '{header.Name}' needs 'symbols', an array");
        List<string> symbols = new(items.GetArrayLength());
        HashSet<string> seen = new(StringComparer.Ordinal);
        foreach (JsonElement item in items.EnumerateArray())
        {
            string symbol = item.ValueKind == JsonValueKind.String ? item.GetString()! : throw Error("a symbol of an enum must be text");
            CheckName(symbol);
            if (!seen.Add(symbol))
                throw Error($"the enum '{header.Name}' has the symbol '{symbol}' twice");
            symbols.Add(symbol);
        }

        string? standIn = element.FindText("default");
        if (standIn is not null && !seen.Contains(standIn))
            throw Error($"the default '{standIn}' of the enum '{header.Name}' is none of its symbols");
        return new AvroEnumSchema(header, symbols, standIn);
    }

    private AvroFixedSchema ParseFixed(JsonElement element, AvroHeader header) =>
        element.FindInt("size") is >= 0 and int size
            ? new AvroFixedSchema(header, size)
            : throw Error($"the fixed type '{header.Name}' needs 'size', an integer from 0 to {int.MaxValue}");

    private AvroName Resolve(string text, string? around)
    {
        AvroName name = AvroName.Resolve(text, around);
        names.Spend(SchemaLimits.CheckName(name.FullName).Length);
        return name;
    }

    private AvroSchema Find(string name, string? around) =>
        TryFind(name, around) ?? throw Error($"the type '{Resolve(name, around)}' {NotDefined}");

    private AvroSchema? TryFind(string name, string? around)
    {
        if (AvroTypeNames.TryGetPrimitive(name, out AvroType primitive))
            return AvroPrimitiveSchema.Of(primitive);
        string fullName = Resolve(name, around).FullName;
        if (known.TryGetValue(fullName, out Definition? definition) || known.TryGetValue(name, out definition))
            return definition.Schema;
        // A type can be used before the place where it is defined.
        index ??= new AvroDefinitionIndex(root, Resolve);
        return index.TryGet(fullName, out JsonElement element, out string? space) || index.TryGet(name, out element, out space)
            ? ParseSchema(element, space)
            : null;
    }

    private void CheckDefaults(AvroRecordSchema record)
    {
        foreach (AvroField field in record.Fields)
        {
            if (field.Default is { } value && !defaults.IsValid(field.Schema, value))
                throw Error($"the default {value.GetRawText()} of the field '{field.Name}' is no value of its type, {field.Schema}");
        }
    }

    private void CheckName(string name)
    {
        if (name.Length == 0)
            throw Error("a name is empty");
        for (int i = 0; i < name.Length; i++)
        {
            char character = name[i];
            bool isLetter = strict ? char.IsAsciiLetter(character) : char.IsLetter(character);
            bool isDigit = strict ? char.IsAsciiDigit(character) : char.IsDigit(character);
            if (!isLetter && character != '_' && (i == 0 || !isDigit))
                throw Error(
                    $"the name '{name}' has an illegal character at position {i + 1}: use letters, digits and _, and no digit first"
                );
        }
    }

    private string[] AliasesOf(JsonElement element)
    {
        if (!element.TryGetProperty("aliases", out JsonElement aliases))
            return [];
        return
            aliases.ValueKind == JsonValueKind.Array
            && aliases.EnumerateArray().All(static alias => alias.ValueKind == JsonValueKind.String)
            ? [.. aliases.EnumerateArray().Select(static alias => alias.GetString()!).Distinct(StringComparer.Ordinal)]
            : throw Error("'aliases' must be an array of names");
    }

    private JsonElement Required(JsonElement element, string property) =>
        element.TryGetProperty(property, out JsonElement value) ? value : throw Error($"'{property}' is missing in {Shorten(element)}");

    private string RequiredText(JsonElement element, string property) =>
        element.FindText(property) ?? throw Error($"'{property}' is missing in {Shorten(element)}, or is not text");

    private static string Shorten(JsonElement element) => JsonText.Shorten(element, 100);

    private static OrderedDictionary<string, JsonElement> PropertiesOf(JsonElement element, HashSet<string> reserved)
    {
        OrderedDictionary<string, JsonElement> properties = JsonText.PropertiesOf(element);
        foreach (string name in reserved)
            properties.Remove(name);
        return properties;
    }

    private SchemaException Error(string message) => new($"{location}: {message}");

    /// <summary>Represents a named type and the text that defines it.</summary>
    private sealed record Definition(AvroNamedSchema Schema, JsonElement Text, string? Around)
    {
        public bool IsText(JsonElement other, string? around) => Around == around && JsonElement.DeepEquals(Text, other);
    }
}
