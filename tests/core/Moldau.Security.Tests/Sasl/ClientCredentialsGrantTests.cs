using System.Text;
using Moldau.Security.Sasl.OAuth;

namespace Moldau.Security.Tests.Sasl;

public sealed class ClientCredentialsGrantTests
{
    private static readonly Uri Endpoint = new("https://login.example/token");

    [Theory]
    [InlineData("")]
    [InlineData("<html>")]
    [InlineData("[1]")]
    [InlineData("""{"access_token":1,"expires_in":"soon","error":{}}""")]
    public void A_malformed_response_has_no_fields(string body)
    {
        TokenResponse response = TokenResponse.Parse(body);
        Assert.Null(response.AccessToken);
        Assert.Null(response.ExpiresInSeconds);
        Assert.Null(response.Error);
    }

    [Fact]
    public void A_response_has_its_tokens_or_its_error()
    {
        TokenResponse granted = TokenResponse.Parse("""{"access_token":"a","id_token":"i","expires_in":60}"""),
            refused = TokenResponse.Parse("""{"error":"invalid_client","error_description":"unknown"}""");
        Assert.Equal("a i 60", $"{granted.AccessToken} {granted.IdToken} {granted.ExpiresInSeconds}");
        Assert.Equal("invalid_client unknown", $"{refused.Error} {refused.ErrorDescription}");
    }

    [Theory]
    [InlineData(null, "grant_type=client_credentials")]
    [InlineData("read a/b", "grant_type=client_credentials&scope=read+a%2Fb")]
    public async Task A_basic_header_has_the_credentials_as_they_are(string? scope, string form)
    {
        using HttpRequestMessage request = new ClientCredentialsGrant("id", "s&t", scope).CreateWithBasicHeader(Endpoint);
        Assert.Equal("id:s&t", Encoding.UTF8.GetString(Convert.FromBase64String(request.Headers.Authorization!.Parameter!)));
        Assert.Equal(form, await request.Content!.ReadAsStringAsync());
    }

    [Theory]
    [InlineData(null, "grant_type=client_credentials&client_secret=s%26t&scope=catalog")]
    [InlineData("id", "grant_type=client_credentials&client_secret=s%26t&scope=catalog&client_id=id")]
    public async Task Form_fields_have_the_encoded_credentials(string? id, string form)
    {
        using HttpRequestMessage request = new ClientCredentialsGrant(id, "s&t", "catalog").CreateWithFormFields(Endpoint);
        Assert.Null(request.Headers.Authorization);
        Assert.Equal(form, await request.Content!.ReadAsStringAsync());
    }
}
