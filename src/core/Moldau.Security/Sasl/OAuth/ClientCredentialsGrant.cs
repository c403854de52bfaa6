using System.Net.Http.Headers;
using System.Text;

namespace Moldau.Security.Sasl.OAuth;

/// <summary>Creates the token requests of OAuth's client credentials grant (RFC 6749, section 4.4). The caller sends them.</summary>
/// <param name="clientId">The client id; null if the secret alone identifies the client.</param>
/// <param name="secret">The client secret.</param>
/// <param name="scope">The scope; null for none.</param>
internal sealed class ClientCredentialsGrant(string? clientId, string secret, string? scope)
{
    /// <summary>Creates a request with the credentials in a Basic header. They are not URL-encoded, as in Kafka's clients.</summary>
    public HttpRequestMessage CreateWithBasicHeader(Uri endpoint)
    {
        HttpRequestMessage request = Create(endpoint, ("scope", scope));
        request.Headers.Authorization = new AuthenticationHeaderValue(
            "Basic",
            Convert.ToBase64String(Encoding.UTF8.GetBytes($"{clientId}:{secret}"))
        );
        return request;
    }

    /// <summary>Creates a request with the credentials in the form, as Iceberg's clients send them.</summary>
    public HttpRequestMessage CreateWithFormFields(Uri endpoint) =>
        Create(endpoint, ("client_secret", secret), ("scope", scope), ("client_id", clientId));

    private static HttpRequestMessage Create(Uri endpoint, params ReadOnlySpan<(string Name, string? Value)> fields)
    {
        List<KeyValuePair<string, string>> form = [new("grant_type", "client_credentials")];
        foreach ((string name, string? value) in fields)
        {
            if (value is not null)
                form.Add(new(name, value));
        }

        return new HttpRequestMessage(HttpMethod.Post, endpoint)
        {
            Headers = { Accept = { new MediaTypeWithQualityHeaderValue("application/json") } },
            Content = new FormUrlEncodedContent(form),
        };
    }
}
