using System.Text.Json;
using System.Text.Json.Nodes;

namespace Moldau.Tables.Decoding;

/// <summary>Finds a JSON Schema that fits a sample of JSON objects.</summary>
internal sealed class JsonInference
{
    // An object with more properties is taken for a map.
    private const int PropertiesMax = 300,
        NodesMax = 2000,
        DepthMax = 12;

    private readonly Node root = new();
    private int nodes;

    /// <summary>Adds a value. Returns false if it is no JSON object.</summary>
    public bool TryAdd(ReadOnlyMemory<byte> json)
    {
        ReadOnlySpan<byte> data = JsonRecordDecoder.WithoutByteOrderMark(json.Span);
        try
        {
            var check = new Utf8JsonReader(data);
            if (!check.Read() || check.TokenType != JsonTokenType.StartObject || !check.TrySkip() || check.Read())
                return false;
            var reader = new Utf8JsonReader(data);
            reader.Read();
            Add(ref reader, root);
            return true;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return false;
        }
    }

    public string ToSchema() => SchemaOf(root).ToJsonString();

    private static JsonObject SchemaOf(Node node)
    {
        if (node.Types.Contains("number"))
            node.Types.Remove("integer");
        // Values of several types, and those that were always null, are kept as JSON text.
        if (node.Types.Count != 1 || node.IsTooLarge)
            return [];
        var schema = new JsonObject { ["type"] = node.Types.First() };
        if (node.Formats.Count == 1 && node.Formats.First() is { Length: > 0 } format)
            schema["format"] = format;
        if (node.Items is not null)
            schema["items"] = SchemaOf(node.Items);
        if (node.Properties.Count > PropertiesMax)
            schema["additionalProperties"] = new JsonObject();
        else if (node.Properties.Count > 0)
            schema["properties"] = new JsonObject(
                node.Properties.Select(static p => KeyValuePair.Create(p.Key, (JsonNode?)SchemaOf(p.Value)))
            );
        return schema;
    }

    private static string FormatOf(ref Utf8JsonReader reader) =>
        JsonRecordDecoder.TryGetDate(ref reader, out _) ? "date"
        : JsonRecordDecoder.TryGetTime(ref reader, out _) ? "date-time"
        : "";

    private void Add(ref Utf8JsonReader reader, Node node)
    {
        node.IsTooLarge |= reader.CurrentDepth > DepthMax;
        if (node.IsTooLarge)
        {
            reader.Skip();
            return;
        }
        switch (reader.TokenType)
        {
            case JsonTokenType.StartObject:
                node.Types.Add("object");
                AddProperties(ref reader, node);
                break;
            case JsonTokenType.StartArray:
                node.Types.Add("array");
                while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
                    Add(ref reader, node.Items ??= NewNode());
                break;
            case JsonTokenType.String:
                node.Types.Add("string");
                node.Formats.Add(FormatOf(ref reader));
                break;
            case JsonTokenType.Number:
                node.Types.Add(reader.TryGetInt64(out _) ? "integer" : "number");
                break;
            case JsonTokenType.True or JsonTokenType.False:
                node.Types.Add("boolean");
                break;
        }
    }

    private void AddProperties(ref Utf8JsonReader reader, Node node)
    {
        while (reader.Read() && reader.TokenType != JsonTokenType.EndObject)
        {
            string name = reader.GetString()!;
            reader.Read();
            if (!node.Properties.TryGetValue(name, out Node? child) && node.Properties.Count <= PropertiesMax)
                node.Properties[name] = child = NewNode();
            if (child is null)
                reader.Skip();
            else
                Add(ref reader, child);
        }
    }

    private Node NewNode() => new() { IsTooLarge = ++nodes > NodesMax };

    private sealed class Node
    {
        public HashSet<string> Types { get; } = [];
        public HashSet<string> Formats { get; } = [];
        public OrderedDictionary<string, Node> Properties { get; } = [];
        public Node? Items { get; set; }
        public bool IsTooLarge { get; set; }
    }
}
