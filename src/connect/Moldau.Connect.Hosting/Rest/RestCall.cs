using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Moldau.Http;
using Moldau.Web;

namespace Moldau.Connect.Hosting.Rest;

/// <summary>Represents a request whose body has been read.</summary>
/// <param name="Request">The request.</param>
/// <param name="Body">The body in UTF-8.</param>
/// <param name="Cancellation">Is cancelled when the time for the answer is over.</param>
internal sealed record RestCall(HttpRequest Request, ReadOnlyMemory<byte> Body, CancellationToken Cancellation)
{
    /// <summary>Returns the decoded parts of a path.</summary>
    public static string[] Split(string path) =>
        Array.ConvertAll(path.Split('/', StringSplitOptions.RemoveEmptyEntries), Uri.UnescapeDataString);

    /// <summary>Returns the values of a query parameter.</summary>
    public static IEnumerable<string> Parameters(HttpRequest request, string name) =>
        from pair in request.Query.Split('&')
        let parts = pair.Split('=', 2)
        where parts[0] == name
        select parts.Length > 1 ? Uri.UnescapeDataString(parts[1]).Trim() : "";

    /// <summary>Returns the value of a boolean query parameter.</summary>
    /// <exception cref="PageException">It is no boolean.</exception>
    public bool Flag(string name, bool otherwise = false)
    {
        if (Parameters(Request, name).LastOrDefault() is not { } text)
            return otherwise;
        return bool.TryParse(text, out bool flag) ? flag : throw new PageException(400, $"{name}={text}: expected true or false");
    }

    /// <summary>Returns the body.</summary>
    /// <exception cref="PageException">It is no JSON object.</exception>
    public JsonElement Json()
    {
        try
        {
            return JsonText.Parse(Body.Span) is { ValueKind: JsonValueKind.Object } value
                ? value
                : throw new PageException(400, "The body must be a JSON object.");
        }
        catch (JsonException e)
        {
            // Not the parser's message, which quotes the body.
            throw new PageException(400, $"The body is not JSON: see line {e.LineNumber + 1}, column {e.BytePositionInLine + 1}.");
        }
    }

    /// <summary>Returns the keys of a configuration. Numbers and booleans need no quotes.</summary>
    /// <exception cref="PageException">A value is an object or an array.</exception>
    public static Dictionary<string, string?> ReadConfig(JsonElement config)
    {
        if (config.ValueKind != JsonValueKind.Object)
            throw new PageException(400, "A configuration must be a JSON object.");
        Dictionary<string, string?> values = [];
        try
        {
            foreach (JsonProperty each in config.EnumerateObject())
            {
                values[each.Name] = each.Value.ValueKind switch
                {
                    JsonValueKind.Null => null,
                    JsonValueKind.String => each.Value.GetString(),
                    JsonValueKind.Object or JsonValueKind.Array => throw new PageException(
                        400,
                        each.Name == "config"
                            ? "This path takes the configuration itself. POST /connectors takes it in the field 'config'."
                            : $"The value of '{each.Name}' must be a string. Lists are written with commas."
                    ),
                    _ => each.Value.GetRawText(),
                };
            }
        }
        catch (InvalidOperationException)
        {
            throw new PageException(400, "The configuration has an escape that is half of a surrogate pair.");
        }

        return values;
    }

    /// <summary>Returns a configuration that has a value for each key.</summary>
    /// <exception cref="PageException">A value is null.</exception>
    public static Dictionary<string, string> WithoutNull(Dictionary<string, string?> config) =>
        config.ToDictionary(
            static pair => pair.Key,
            static pair => pair.Value ?? throw new PageException(400, $"The value of '{pair.Key}' is null. Leave the key out instead.")
        );
}

/// <summary>Represents a response.</summary>
internal sealed record RestReply(int Status, byte[] Body)
{
    public string ContentType { get; init; } = "application/json";

    public IReadOnlyList<string> Headers { get; init; } = [];

    /// <summary>Returns a response with JSON.</summary>
    public static RestReply Of(JsonNode body, int status = 200) => new(status, JsonText.ToBytes(body));

    /// <summary>Returns a response without a body.</summary>
    public static RestReply Empty(int status) => new(status, []);

    /// <summary>Returns an error in Connect's form.</summary>
    public static RestReply Error(int status, string message) =>
        Of(new JsonObject { ["error_code"] = status, ["message"] = message }, status);

    /// <summary>Adds a header <c>Warning</c> for each text, as Kubernetes does. A further field in the body would break Java's clients.</summary>
    public RestReply WithWarnings(IEnumerable<string> warnings) =>
        this with
        {
            Headers = [.. Headers, .. warnings.Take(Limits.Names).Select(static text => $"Warning: 299 - \"{Quote(text)}\"")],
        };

    private static string Quote(string text)
    {
        const int LengthMax = 400;
        StringBuilder quoted = new();
        foreach (char letter in text.Take(LengthMax))
            quoted.Append(letter is '"' or '\\' ? "\\" : "").Append(letter is >= ' ' and <= '~' ? letter : '?');
        return quoted.ToString();
    }
}
