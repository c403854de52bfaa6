using System.Text.Json;
using Moldau.DataFiles;
using Moldau.Schemas;

namespace Moldau.Tables.Decoding;

/// <summary>Enumerates the properties of a JSON object as they are written. It ends early at anything else, which a decoder then refuses.</summary>
internal ref struct JsonParts
{
    private readonly ReadOnlySpan<byte> json;
    private Utf8JsonReader reader;

    public JsonParts(ReadOnlySpan<byte> text)
    {
        json = Trim(text);
        reader = ReaderOf(json);
    }

    public ReadOnlySpan<byte> Name { get; private set; }

    public ReadOnlySpan<byte> Value { get; private set; }

    /// <summary>Gets whether the enumeration has reached the end of an object that nothing follows.</summary>
    public bool IsComplete { get; private set; }

    public static Utf8JsonReader ReaderOf(ReadOnlySpan<byte> json) =>
        new(json, new JsonReaderOptions { MaxDepth = SchemaLimits.DataDepthMax });

    /// <summary>Returns JSON without a byte order mark and surrounding white space.</summary>
    public static ReadOnlySpan<byte> Trim(ReadOnlySpan<byte> json) =>
        json is [(byte)'{', .., (byte)'}'] ? json : (json is [0xEF, 0xBB, 0xBF, .. var rest] ? rest : json).Trim(" \t\r\n"u8);

    /// <summary>Returns the value at which a reader is, and moves it to the value's last token.</summary>
    public static ReadOnlySpan<byte> Take(scoped ref Utf8JsonReader reader, ReadOnlySpan<byte> json)
    {
        int start = (int)reader.TokenStartIndex;
        reader.Skip();
        return json[start..(int)reader.BytesConsumed];
    }

    public static bool IsObject(ReadOnlySpan<byte> json)
    {
        var parts = new JsonParts(json);
        while (parts.MoveNext()) { }
        return parts.IsComplete;
    }

    /// <summary>Returns whether valid JSON has a string, number or boolean. Nulls and empty arrays and objects say nothing about a type.</summary>
    public static bool HasScalar(ReadOnlySpan<byte> json)
    {
        for (Utf8JsonReader reader = ReaderOf(json); reader.Read(); )
        {
            if (reader.TokenType is JsonTokenType.String or JsonTokenType.Number or JsonTokenType.True or JsonTokenType.False)
                return true;
        }
        return false;
    }

    /// <summary>Returns the value of a property; empty if there is none.</summary>
    public static ReadOnlySpan<byte> Find(ReadOnlySpan<byte> json, scoped ReadOnlySpan<byte> name)
    {
        for (var parts = new JsonParts(json); parts.MoveNext(); )
        {
            if (parts.Name.SequenceEqual(name))
                return parts.Value;
        }
        return default;
    }

    /// <summary>Returns the text of the string at which a reader is.</summary>
    /// <exception cref="InvalidOperationException">It is no Unicode.</exception>
    public static ReadOnlySpan<byte> TextOf(scoped ref Utf8JsonReader reader)
    {
        if (!reader.ValueIsEscaped)
            return reader.ValueSpan;
        byte[] text = new byte[reader.ValueSpan.Length];
        return text.AsSpan(0, reader.CopyString(text));
    }

    public bool MoveNext()
    {
        try
        {
            if (json is not [(byte)'{', ..] || (reader.TokenType == JsonTokenType.None && !reader.Read()) || !reader.Read())
                return false;
            if (reader.TokenType == JsonTokenType.EndObject)
            {
                IsComplete = reader.BytesConsumed == json.Length;
                return false;
            }
            Name = reader.ValueSpan;
            reader.Read();
            Value = Take(ref reader, json);
            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }
}
