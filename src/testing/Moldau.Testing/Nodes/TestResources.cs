using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Declarative;
using Moldau.Hosting;
using Moldau.Protocol;

namespace Moldau.Testing.Nodes;

/// <summary>Applies <see cref="TestKafkaOptions.Resources"/>. Tests without them do not load the YAML parser.</summary>
internal static class TestResources
{
    /// <summary>Reads the files, starts the nodes and applies the files.</summary>
    /// <exception cref="InvalidDataException">A file is missing or invalid, or does not fit the cluster.</exception>
    public static async Task StartAsync(TestKafkaOptions options, TestNodes nodes, KafkaClient client)
    {
        ILogger logger = options.LoggerFactory.CreateLogger("Moldau.Hosting");
        Action<string> warn = warning => logger.ConfigurationWarning(warning);
        try
        {
            var resources = new DevelopmentStart(options.Resources, tables: null, warn);
            await nodes.StartAllAsync();
            using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { Timeout = options.Timeout };
            await resources.ApplyAsync(
                new ResourceTarget(client, CancellationToken.None)
                {
                    Registry = nodes.RegistryUrl is { } url ? (method, path, body) => SendAsync(http, method, $"{url}/{path}", body) : null,
                    Warn = warn,
                }
            );
        }
        catch (ResourceException invalid)
        {
            throw new InvalidDataException(invalid.Message);
        }
    }

    private static async Task<JsonElement?> SendAsync(HttpClient http, HttpMethod method, string url, JsonObject? body)
    {
        using var request = new HttpRequestMessage(method, url);
        if (body is not null)
            request.Content = new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json");
        using HttpResponseMessage response = await http.SendAsync(request);
        string text = await response.Content.ReadAsStringAsync();
        return response.IsSuccessStatusCode ? JsonElement.Parse(text)
            : response.StatusCode == HttpStatusCode.NotFound ? null
            : throw new KafkaException(ErrorCode.InvalidRequest, $"the schema registry refuses {method} {url}: {text}");
    }
}
