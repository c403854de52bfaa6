using System.Net;
using System.Net.Http.Headers;
using System.Text;

namespace Moldau.Cli.Tests.Deployment;

/// <summary>Checks that the web services of a deployment serve a user, and nobody else.</summary>
internal static class WebVisit
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>Registers a schema.</summary>
    public static Task CheckRegistryAsync(HttpClient http, string address, string user, string password) =>
        PostAsync(http, $"{address}/subjects/visit-value/versions", "application/json", """{"schema": "\"long\""}""", user, password);

    /// <summary>Opens the console, and produces a record through it.</summary>
    public static async Task CheckConsoleAsync(HttpClient http, string address, string user, string password, string topic)
    {
        using HttpResponseMessage page = await http.GetAsync(new Uri(address), Cancellation);
        Assert.Contains("type=\"password\"", await page.Content.ReadAsStringAsync(Cancellation), StringComparison.Ordinal);
        const string Records = """{"records": [{"value": 1}]}""";
        string answer = await PostAsync(http, $"{address}/topics/{topic}", "application/vnd.kafka.json.v2+json", Records, user, password);
        Assert.Matches("\"offset\": ?[0-9]", answer);
    }

    private static async Task<string> PostAsync(HttpClient http, string address, string type, string body, string user, string password)
    {
        Assert.True((await SendAsync($"not {password}")).Status is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden);
        (HttpStatusCode status, string answer) = await SendAsync(password);
        Assert.True(status == HttpStatusCode.OK, $"{status}: {answer}");
        return answer;

        async Task<(HttpStatusCode Status, string Answer)> SendAsync(string secret)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, address) { Content = new StringContent(body, null, type) };
            request.Headers.Authorization = new AuthenticationHeaderValue(
                "Basic",
                Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{secret}"))
            );
            using HttpResponseMessage response = await http.SendAsync(request, Cancellation);
            return (response.StatusCode, await response.Content.ReadAsStringAsync(Cancellation));
        }
    }
}
