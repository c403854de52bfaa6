using System.Text.Json;
using Moldau.DataFiles;
using Moldau.DataFiles.Columns;
using Moldau.Tables.Iceberg;

namespace Moldau.Tables.Decoding;

/// <summary>Finds the columns that fit some JSON objects. A field with values of several types is text, which holds them all.</summary>
internal sealed class JsonInference
{
    /// <summary>The number of fields, at any depth, up to which a table gets new ones.</summary>
    public const int FieldsMax = 1000;

    /// <summary>The most fields of a nested struct. A new object with more is taken for a map.</summary>
    public const int PropertiesMax = 300;

    public const int NameLettersMax = 255;

    private const int NodesMax = 50_000,
        DepthMax = 12;

    private readonly Node root = new();
    private int nodes;
    private int room;

    /// <summary>Adds a value. Returns false if it is no JSON object.</summary>
    public bool TryAdd(ReadOnlySpan<byte> json)
    {
        if (!JsonParts.IsObject(json))
            return false;
        try
        {
            Utf8JsonReader reader = JsonParts.ReaderOf(JsonParts.Trim(json));
            reader.Read();
            Add(ref reader, root);
            return true;
        }
        catch (InvalidOperationException)
        {
            // A string is no Unicode.
            return false;
        }
    }

    /// <summary>Returns a struct with the fields of another one, and those of the objects that it lacks, as far as there is room.</summary>
    public JsonShape Extend(JsonShape known)
    {
        room = FieldsMax - known.Size;
        return Extend(known, root, 0);
    }

    private JsonShape Extend(JsonShape known, Node? node, int depth)
    {
        if (node is null || known.Kind < TypeKind.Struct || known.IsUnion)
            return known;
        if (known.Kind == TypeKind.List)
            return known.With([Extend(known.Parts[0], node.Items, depth + 1)]);
        if (known.Kind == TypeKind.Map)
            return known.With([
                known.Parts[0],
                node.Properties.Values.Aggregate(known.Parts[1], (value, each) => Extend(value, each, depth + 1)),
            ]);
        List<JsonShape> parts = [.. known.Parts.Select(part => Extend(part, node.Properties.GetValueOrDefault(part.Name), depth + 1))];
        foreach ((string name, Node child) in node.Properties)
        {
            // A new struct needs a field, even beyond the limit.
            bool hasRoom = (room > 0 || parts.Count == 0) && (depth == 0 || parts.Count < PropertiesMax) && !known.IsClosed;
            if (hasRoom && child.Type != JsonTokenType.None && known.Find(name) is null)
                parts.Add(Create(child, depth + 1).Named(name));
        }
        return known.With(parts);
    }

    private JsonShape Create(Node node, int depth)
    {
        room--;
        return node.Type switch
        {
            _ when node.IsMixed => new(TypeKind.String),
            JsonTokenType.True => new(TypeKind.Boolean),
            JsonTokenType.String => new(node.TextKind!.Value),
            JsonTokenType.Number when JsonNumber.Types[int.TrailingZeroCount(node.NumberTypes)] is var type => new(type.Kind)
            {
                Precision = type.Precision,
                Scale = type.Scale,
            },
            _ when depth > DepthMax => JsonShape.Any(),
            JsonTokenType.StartArray => new(TypeKind.List, Create(node.Items!, depth + 1)),
            _ when node.Properties.Count > PropertiesMax => new(TypeKind.Map, new(TypeKind.String), CreateValue(node, depth + 1)),
            _ => Extend(new JsonShape(TypeKind.Struct), node, depth),
        };
    }

    private JsonShape CreateValue(Node map, int depth)
    {
        var all = new Node();
        foreach (Node value in map.Properties.Values)
            all.Include(value);
        return Create(all, depth);
    }

    // Returns whether the value has a string, number or boolean.
    private bool Add(ref Utf8JsonReader reader, Node node)
    {
        JsonTokenType type = reader.TokenType == JsonTokenType.False ? JsonTokenType.True : reader.TokenType;
        bool isReal = type is not (JsonTokenType.Null or JsonTokenType.StartArray or JsonTokenType.StartObject);
        if (type == JsonTokenType.String)
            node.IncludeText(KindOf(JsonParts.TextOf(ref reader)));
        else if (type == JsonTokenType.Number)
            node.IncludeNumber(TypesOf(JsonNumber.Parse(reader.ValueSpan)));
        else if (type == JsonTokenType.StartObject)
            isReal = AddProperties(ref reader, node);
        while (type == JsonTokenType.StartArray && reader.Read() && reader.TokenType != JsonTokenType.EndArray)
            isReal |= Add(ref reader, node.Items ??= new Node());
        if (isReal)
            node.IncludeType(type);
        return isReal;
    }

    private bool AddProperties(ref Utf8JsonReader reader, Node node)
    {
        bool isReal = false;
        while (reader.Read() && reader.TokenType != JsonTokenType.EndObject)
        {
            string name = reader.GetString()!;
            reader.Read();
            if (!node.Properties.TryGetValue(name, out Node? child) && name.Length <= NameLettersMax && ++nodes <= NodesMax)
                node.Properties[name] = child = new Node();
            if (child is null)
                reader.Skip();
            else
                isReal |= Add(ref reader, child);
        }
        return isReal;
    }

    private static TypeKind KindOf(ReadOnlySpan<byte> text) =>
        TimeText.TryReadDate(text, out _) ? TypeKind.Date
        : TimeText.TryReadTime(text, out _, out _) ? TypeKind.TimestampTz
        : TypeKind.String;

    // Returns a bit for each of the types of numbers. One that is written as 1.0 announces fractions.
    private static int TypesOf(JsonNumber number) =>
        JsonNumber
            .Types.Index()
            .Sum(each =>
                number.Suits(each.Item) && (number.IsInteger || each.Item.Kind == TypeKind.Double || each.Item.Scale > 0)
                    ? 1 << each.Index
                    : 0
            );

    private sealed class Node
    {
        public JsonTokenType Type { get; private set; }
        public bool IsMixed { get; private set; }
        public TypeKind? TextKind { get; private set; }
        public int NumberTypes { get; private set; } = (1 << JsonNumber.Types.Length) - 1;
        public OrderedDictionary<string, Node> Properties { get; } = [];
        public Node? Items { get; set; }

        public void IncludeText(TypeKind? kind) =>
            TextKind = TextKind is null || kind is null || TextKind == kind ? TextKind ?? kind : TypeKind.String;

        public void IncludeNumber(int types) => IsMixed |= (NumberTypes &= types) == 0;

        public void IncludeType(JsonTokenType type)
        {
            IsMixed |= Type != JsonTokenType.None && type != JsonTokenType.None && type != Type;
            Type = Type == JsonTokenType.None ? type : Type;
        }

        public void Include(Node other)
        {
            IncludeType(other.Type);
            IsMixed |= other.IsMixed;
            IncludeText(other.TextKind);
            IncludeNumber(other.NumberTypes);
            if (other.Items is not null)
                (Items ??= new Node()).Include(other.Items);
            foreach ((string name, Node child) in other.Properties)
                (Properties.GetValueOrDefault(name) ?? (Properties[name] = new Node())).Include(child);
        }
    }
}
