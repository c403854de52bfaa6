using System.Buffers.Text;
using System.Text;
using System.Text.Json;

namespace Moldau.Security.Sasl.OAuth;

/// <summary>Reads and writes the claims of JSON Web Tokens, without signatures.</summary>
public static class TokenClaims
{
    private const string UnsecuredHeader = """{"alg":"none"}""";

    /// <summary>Returns an unsecured token with claims, for tests and development.</summary>
    public static string WriteUnsecured(IReadOnlyDictionary<string, object> claims)
    {
        using var payload = new MemoryStream();
        using (var json = new Utf8JsonWriter(payload))
        {
            json.WriteStartObject();
            foreach ((string name, object value) in claims)
            {
                switch (value)
                {
                    case double number:
                        json.WriteNumber(name, number);
                        break;
                    case IEnumerable<string> list:
                        WriteList(json, name, list);
                        break;
                    default:
                        json.WriteString(name, value.ToString());
                        break;
                }
            }

            json.WriteEndObject();
        }

        return $"{Base64Url.EncodeToString(Encoding.UTF8.GetBytes(UnsecuredHeader))}.{Base64Url.EncodeToString(payload.ToArray())}.";
    }

    /// <summary>Returns when a token expires, in milliseconds since the Unix epoch; null if it does not tell.</summary>
    public static long? ExpiryOf(string token)
    {
        using JsonDocument? claims = token.Split('.') is [_, var payload, ..] ? Parse(payload) : null;
        return claims is null ? null : Time(claims.RootElement, "exp");
    }

    /// <summary>Returns a claim of a token that is a text; null if it has none. Nobody has checked whether it is true.</summary>
    public static string? TextOf(string token, string name)
    {
        using JsonDocument? claims = token.Split('.') is [_, var payload, ..] ? Parse(payload) : null;
        return
            claims is not null && claims.RootElement.TryGetProperty(name, out JsonElement value) && value.ValueKind == JsonValueKind.String
            ? value.GetString()
            : null;
    }

    /// <summary>Returns a part of a token as JSON; null if it is malformed or not an object.</summary>
    internal static JsonDocument? Parse(string part)
    {
        try
        {
            JsonDocument document = JsonDocument.Parse(Base64Url.DecodeFromChars(part));
            if (document.RootElement.ValueKind == JsonValueKind.Object)
                return document;
            document.Dispose();
        }
        catch (Exception malformed) when (malformed is FormatException or JsonException) { }

        return null;
    }

    /// <summary>Returns a claim in seconds as milliseconds; null if it is missing or no number.</summary>
    internal static long? Time(JsonElement claims, string name) =>
        claims.TryGetProperty(name, out JsonElement value)
        && value.ValueKind == JsonValueKind.Number
        && value.TryGetDouble(out double seconds)
        && Math.Abs(seconds) < long.MaxValue / 1000.0
            ? (long)(seconds * 1000)
            : null;

    private static void WriteList(Utf8JsonWriter json, string name, IEnumerable<string> list)
    {
        json.WriteStartArray(name);
        foreach (string item in list)
            json.WriteStringValue(item);
        json.WriteEndArray();
    }
}
