using System.Buffers;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Moldau.DataFiles;
using Moldau.Schemas;
using Moldau.Schemas.Avro;

namespace Moldau.Tables.Decoding;

/// <summary>
/// Builds the bytes by which keys are compared. They depend on the values of a key, and not on the id of its schema, the width of a number,
/// the order of fields, fields that are null, or white space. Tables store them, so the form must never change.
/// </summary>
/// <param name="isDatabaseKey">Whether all keys are those of one database table, so that neither names of records nor 1 and "1" differ.</param>
internal sealed class KeyIdentity(bool isDatabaseKey)
{
    // UTF-8 has neither of these bytes.
    private const byte NameEnd = 0xFE,
        ValueEnd = 0xFF;

    private readonly ArrayBufferWriter<byte> bytes = new();

    public ReadOnlySpan<byte> Bytes => bytes.WrittenSpan;

    /// <summary>Returns the identity of the key of a database row in JSON.</summary>
    public static ReadOnlySpan<byte> OfDatabaseKey(ReadOnlySpan<byte> json)
    {
        var identity = new KeyIdentity(isDatabaseKey: true);
        if (!identity.TrySetJson(json))
            identity.SetBytes(json);
        return identity.Bytes;
    }

    /// <summary>Sets the identity of a key of a schema, or of JSON if that is null. Returns false if the key is none.</summary>
    public bool TrySet(RecordDecoder? decoder, ReadOnlySpan<byte> key)
    {
        bytes.ResetWrittenCount();
        try
        {
            if (decoder is null)
                AddJson(key);
            else
                decoder.Identify(key, this);
            return true;
        }
        catch (FormatException)
        {
            return false;
        }
    }

    public bool TrySetJson(ReadOnlySpan<byte> key) => TrySet(null, key);

    public void SetBytes(ReadOnlySpan<byte> key)
    {
        bytes.ResetWrittenCount();
        AddBytes(key);
    }

    /// <summary>Adds a key that is compared by its bytes.</summary>
    public void AddBytes(ReadOnlySpan<byte> key)
    {
        bytes.Write("#"u8);
        bytes.Write(key);
    }

    /// <summary>Adds the name of a record or message, without its namespace. One topic can have keys of several types.</summary>
    public void AddTypeName(string? fullName)
    {
        if (!isDatabaseKey && fullName is not null)
            AddName(fullName[(fullName.LastIndexOf('.') + 1)..]);
    }

    /// <exception cref="SchemaDataException">The key is no JSON.</exception>
    public void AddJson(ReadOnlySpan<byte> key)
    {
        ConnectJson.TryUnwrap(ref key, out _);
        try
        {
            Add(JsonElement.Parse(JsonParts.Trim(key)));
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw new SchemaDataException($"expected JSON: {e.Message}");
        }
    }

    /// <summary>Adds a value of Avro as it would be in Kafka Connect's JSON.</summary>
    public void AddAvro(object? value)
    {
        switch (value)
        {
            case AvroRecord record:
                AddFields(record.Schema.Fields.Select(field => (field.Name, record[field.Position])), AddAvro);
                break;
            case Dictionary<string, object?> map:
                AddFields(map.Select(static pair => (pair.Key, pair.Value)), AddAvro);
                break;
            case List<object?> items:
                AddItems(items, AddAvro);
                break;
            case byte[] or AvroFixed:
                AddText(Convert.ToBase64String(value as byte[] ?? ((AvroFixed)value).Bytes));
                break;
            case int or long:
            case float or double when double.IsFinite(Convert.ToDouble(value, CultureInfo.InvariantCulture)):
                AddNumber(Encoding.ASCII.GetBytes(Convert.ToString(value, CultureInfo.InvariantCulture)!));
                break;
            case null or bool:
                AddScalar(
                    "w"u8,
                    value is null ? "null"u8
                        : value is true ? "true"u8
                        : "false"u8
                );
                break;
            default:
                AddText(Convert.ToString(value, CultureInfo.InvariantCulture)!);
                break;
        }
    }

    private void Add(JsonElement value)
    {
        if (value.ValueKind == JsonValueKind.Object)
            AddFields(
                value.EnumerateObject().Where(static p => p.Value.ValueKind != JsonValueKind.Null).Select(static p => (p.Name, p.Value)),
                Add
            );
        else if (value.ValueKind == JsonValueKind.Array)
            AddItems(value.EnumerateArray(), Add);
        else if (value.ValueKind == JsonValueKind.String)
            AddText(value.GetString()!);
        else if (value.ValueKind == JsonValueKind.Number)
            AddNumber(JsonMarshal.GetRawUtf8Value(value));
        else
            AddScalar("w"u8, JsonMarshal.GetRawUtf8Value(value));
    }

    private void AddFields<T>(IEnumerable<(string Name, T Value)> fields, Action<T> add)
    {
        bytes.Write("{"u8);
        foreach (
            (string name, T value) in fields
                .Where(static each => each.Value is not null)
                .OrderBy(static each => each.Name, StringComparer.Ordinal)
        )
        {
            AddName(name);
            add(value);
        }
        bytes.Write([ValueEnd]);
    }

    private void AddItems<T>(IEnumerable<T> items, Action<T> add)
    {
        bytes.Write("["u8);
        foreach (T item in items)
            add(item);
        bytes.Write([ValueEnd]);
    }

    private void AddName(string name)
    {
        Encoding.UTF8.GetBytes(name, bytes);
        bytes.Write([NameEnd]);
    }

    private void AddText(string text) => AddScalar("s"u8, Encoding.UTF8.GetBytes(text));

    private void AddNumber(ReadOnlySpan<byte> text)
    {
        if (text.ContainsAny(".eE"u8) && JsonNumber.Parse(text) is { IsCut: false } number)
        {
            bool isWhole = number.TryScale(0, out Int128 whole, out bool isExact) && isExact;
            text = Encoding.ASCII.GetBytes(isWhole ? whole.ToString(CultureInfo.InvariantCulture) : number.ToString());
        }
        AddScalar(isDatabaseKey ? "s"u8 : "n"u8, text);
    }

    private void AddScalar(ReadOnlySpan<byte> tag, ReadOnlySpan<byte> text)
    {
        bytes.Write(tag);
        bytes.Write(text);
        bytes.Write([ValueEnd]);
    }
}
