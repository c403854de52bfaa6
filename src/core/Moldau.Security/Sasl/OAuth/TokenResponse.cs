using System.Text.Json;

namespace Moldau.Security.Sasl.OAuth;

/// <summary>
/// Represents the response of a token endpoint (RFC 6749, section 5). A field that is missing or has another type is null, and so are all
/// fields of a body that is not a JSON object.
/// </summary>
internal sealed class TokenResponse
{
    private readonly JsonElement body;

    private TokenResponse(JsonElement body) => this.body = body;

    public string? AccessToken => Text("access_token");

    public string? IdToken => Text("id_token");

    public long? ExpiresInSeconds =>
        Find("expires_in", JsonValueKind.Number) is { } value && value.TryGetInt64(out long seconds) ? seconds : null;

    public string? Error => Text("error");

    public string? ErrorDescription => Text("error_description");

    public static TokenResponse Parse(string body)
    {
        try
        {
            return new TokenResponse(JsonElement.Parse(body));
        }
        catch (JsonException)
        {
            return new TokenResponse(default);
        }
    }

    private string? Text(string name) => Find(name, JsonValueKind.String)?.GetString();

    private JsonElement? Find(string name, JsonValueKind kind) =>
        body.ValueKind == JsonValueKind.Object && body.TryGetProperty(name, out JsonElement value) && value.ValueKind == kind
            ? value
            : null;
}
