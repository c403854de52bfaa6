using System.Text.Json.Nodes;

namespace Moldau.Schemas.Tests.Avro;

/// <summary>Writes random schemas, and changes them as people do from version to version. The seed decides.</summary>
internal sealed class SchemaGenerator(int seed)
{
    private static readonly string[] Primitives = ["null", "boolean", "int", "long", "float", "double", "bytes", "string"];

    private readonly Random random = new(seed);
    private readonly List<string> records = [];
    private int names;

    /// <summary>Returns a record, whose fields have any types, also its own.</summary>
    public JsonNode Record(int depth = 3)
    {
        string name = $"R{names++}";
        string space = random.Next(3) == 0 ? "shop" : "shop.orders";
        records.Add($"{space}.{name}");
        JsonArray fields = [];
        int count = random.Next(1, 5);
        for (int i = 0; i < count; i++)
            fields.Add(Field($"f{i}", Type(depth - 1)));
        return new JsonObject
        {
            ["type"] = "record",
            ["name"] = name,
            ["namespace"] = space,
            ["fields"] = fields,
        };
    }

    /// <summary>Returns a schema with a few changes.</summary>
    public JsonNode Change(JsonNode schema)
    {
        JsonNode changed = schema.DeepClone();
        List<JsonNode> types = [];
        Collect(changed, types);
        for (int i = random.Next(1, 4); i > 0; i--)
            ChangeOne(types[random.Next(types.Count)]);
        return changed;
    }

    private JsonNode Type(int depth)
    {
        int choice = random.Next(depth > 0 ? 15 : 9);
        return choice switch
        {
            < 8 => Primitives[choice],
            8 => records.Count > 0 ? new JsonArray("null", records[random.Next(records.Count)]) : "int",
            9 => new JsonObject { ["type"] = "array", ["items"] = Type(depth - 1) },
            10 => new JsonObject { ["type"] = "map", ["values"] = Type(depth - 1) },
            11 => Enum(),
            12 => new JsonObject
            {
                ["type"] = "fixed",
                ["name"] = $"F{names++}",
                ["size"] = random.Next(1, 20),
            },
            13 => Record(depth),
            _ => Union(depth),
        };
    }

    private JsonObject Enum() =>
        new()
        {
            ["type"] = "enum",
            ["name"] = $"E{names++}",
            ["symbols"] = new JsonArray([.. Enumerable.Range(0, random.Next(1, 5)).Select(static i => (JsonNode)$"S{i}")]),
        };

    private JsonArray Union(int depth)
    {
        JsonArray union = [];
        foreach (string name in Primitives.Where(_ => random.Next(3) == 0))
            union.Add(name);
        if (random.Next(2) == 0)
            union.Add(Enum());
        if (random.Next(3) == 0 || union.Count == 0)
            union.Add(Record(depth - 1));
        return union;
    }

    private JsonObject Field(string name, JsonNode type)
    {
        JsonObject field = new() { ["name"] = name, ["type"] = type };
        if (type is JsonValue value && random.Next(2) == 0)
            SetDefault(field, value.GetValue<string>());
        return field;
    }

    private static void SetDefault(JsonObject field, string type)
    {
        JsonNode? value = type switch
        {
            "boolean" => true,
            "int" or "long" => 7,
            "float" or "double" => 0.5,
            "bytes" or "string" => "\u00e4x",
            _ => null,
        };
        if (value is not null || type == "null")
            field["default"] = value;
    }

    private void ChangeOne(JsonNode type)
    {
        if (type is not JsonObject schema)
            return;
        if (schema["symbols"] is JsonArray symbols)
            ChangeSymbols(schema, symbols);
        else if (schema["fields"] is JsonArray fields)
            ChangeFields(fields);
    }

    private void ChangeSymbols(JsonObject schema, JsonArray symbols)
    {
        if (random.Next(2) == 0 && symbols.Count > 1)
            symbols.RemoveAt(random.Next(symbols.Count));
        else
            symbols.Insert(0, $"New{names++}");
        if (random.Next(2) == 0)
            schema["default"] = symbols[0]!.GetValue<string>();
    }

    private void ChangeFields(JsonArray fields)
    {
        int place = random.Next(fields.Count + 1);
        JsonObject? field = place < fields.Count ? (JsonObject)fields[place]! : null;
        switch (random.Next(6))
        {
            case 0 when field is not null && fields.Count > 1:
                fields.RemoveAt(place);
                break;
            case 1 when field is not null:
                // Renamed; sometimes two fields have the same source.
                JsonNode old = field["name"]!.DeepClone();
                field["name"] = $"renamed{names++}";
                field["aliases"] = new JsonArray(old);
                break;
            case 2 when field is not null && field["type"] is JsonValue value:
                field["type"] = Widen(value.GetValue<string>());
                field.Remove("default");
                break;
            case 3
                when field is not null
                    && field["type"] is JsonValue value
                    && value.GetValue<string>() is { } name
                    && Primitives.Contains(name)
                    && name != "null":
                field["type"] = new JsonArray("null", value.DeepClone());
                field.Remove("default");
                break;
            case 4 when field is not null:
                JsonObject copy = Field($"copy{names++}", "string");
                copy["default"] = "";
                copy["aliases"] = new JsonArray(field["name"]!.DeepClone());
                fields.Insert(0, copy);
                break;
            default:
                fields.Insert(place, Field($"added{names++}", Primitives[random.Next(Primitives.Length)]));
                break;
        }
    }

    private static string Widen(string type) =>
        type switch
        {
            "int" => "long",
            "long" or "float" => "double",
            "string" => "bytes",
            "bytes" => "string",
            _ => type,
        };

    private static void Collect(JsonNode? node, List<JsonNode> types)
    {
        if (node is JsonArray array)
        {
            foreach (JsonNode? item in array)
                Collect(item, types);
        }
        else if (node is JsonObject schema)
        {
            if (schema.ContainsKey("symbols") || schema.ContainsKey("fields"))
                types.Add(schema);
            foreach (string part in (string[])["type", "items", "values", "fields"])
                Collect(schema[part], types);
        }
    }
}
