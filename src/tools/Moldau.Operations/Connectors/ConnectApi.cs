using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Moldau.Client;
using Moldau.Protocol;

namespace Moldau.Operations.Connectors;

/// <summary>Calls the REST API of a Connect cluster, Java's or Moldau's.</summary>
internal sealed class ConnectApi : IDisposable
{
    private const int AnswerBytesMax = 64 << 20;
    private const int ConflictsMax = 20;

    private static readonly TimeSpan ConflictPause = TimeSpan.FromMilliseconds(500);

    private readonly HttpClient http;

    /// <param name="address">The address of a worker, which may contain a login.</param>
    /// <param name="handler">The handler for TLS, or null. It is disposed with this instance.</param>
    /// <exception cref="UsageException">The address is invalid.</exception>
    public ConnectApi(string address, TimeSpan timeout, TimeProvider time, HttpMessageHandler? handler = null)
    {
        address = address.Trim();
        if (
            !Uri.TryCreate(
                address.Contains("://", StringComparison.Ordinal) ? address : "http://" + address,
                UriKind.Absolute,
                out Uri? url
            ) || url.Scheme is not ("http" or "https")
        )
            throw new UsageException(
                "expected the address of a Connect worker, such as http://127.0.0.1:8083 or https://USER:PASSWORD@connect.example"
            );
        Address = $"{url.Scheme}://{url.Authority}{url.AbsolutePath.TrimEnd('/')}";
        Time = time;
        http = new(handler ?? new SocketsHttpHandler { AllowAutoRedirect = false })
        {
            Timeout = timeout,
            MaxResponseContentBufferSize = AnswerBytesMax,
        };
        if (url.UserInfo.Length > 0)
            http.DefaultRequestHeaders.Authorization = new(
                "Basic",
                Convert.ToBase64String(Encoding.UTF8.GetBytes(Uri.UnescapeDataString(url.UserInfo)))
            );
    }

    /// <summary>Gets the address, without its login.</summary>
    public string Address { get; }

    public TimeProvider Time { get; }

    /// <summary>Gets or sets the action that is told each warning with which Moldau's worker accepts a configuration.</summary>
    public Action<string>? Warn { get; set; }

    public static string PathOf(string connector, string part = "") =>
        $"connectors/{Uri.EscapeDataString(connector)}{(part.Length > 0 ? "/" : "")}{part}";

    public static JsonObject ToJson(IEnumerable<KeyValuePair<string, string>> config) =>
        new(config.Select(static entry => KeyValuePair.Create(entry.Key, (JsonNode?)entry.Value)));

    /// <summary>Returns all connectors, by name.</summary>
    public async Task<ConnectorStatus[]> ListAsync(CancellationToken cancellation) =>
        [
            .. (
                (await SendAsync(HttpMethod.Get, "connectors?expand=status&expand=info", null, cancellation)) as JsonObject
                ?? throw NoWorker()
            )
                .Select(static entry => ConnectorStatus.Read(entry.Key, entry.Value?["status"], entry.Value?["info"]))
                .OrderBy(static connector => connector.Name, StringComparer.Ordinal),
        ];

    /// <summary>Returns a connector, or null.</summary>
    public async Task<ConnectorStatus?> FindAsync(string name, CancellationToken cancellation) =>
        await SendAsync(HttpMethod.Get, PathOf(name), null, cancellation, mayBeAbsent: true) is { } info
            ? ConnectorStatus.Read(
                name,
                await SendAsync(HttpMethod.Get, PathOf(name, "status"), null, cancellation, mayBeAbsent: true),
                info
            )
            : null;

    public async Task<JsonArray> OffsetsAsync(string name, CancellationToken cancellation) =>
        (await SendAsync(HttpMethod.Get, PathOf(name, "offsets"), null, cancellation))?["offsets"]?.DeepClone() as JsonArray
        ?? throw NoWorker();

    /// <summary>Has the worker validate a configuration.</summary>
    /// <exception cref="KafkaException">It is invalid.</exception>
    public async Task ValidateAsync(IReadOnlyDictionary<string, string> config, CancellationToken cancellation)
    {
        string plugin = Uri.EscapeDataString(config.GetValueOrDefault("connector.class") ?? "unnamed");
        JsonNode? result = await SendAsync(HttpMethod.Put, $"connector-plugins/{plugin}/config/validate", ToJson(config), cancellation);
        string[] errors =
        [
            .. from entry in result?["configs"] as JsonArray ?? throw NoWorker()
            from error in entry?["value"]?["errors"] as JsonArray ?? []
            select $"{entry!["value"]!["name"]}: {error}",
        ];
        if (errors.Length > 0)
            throw new KafkaException(ErrorCode.InvalidConfig, $"{Address} refuses the configuration: {string.Join("; ", errors)}");
    }

    /// <summary>Sends a request, and repeats it while the cluster rebalances.</summary>
    /// <param name="mayBeAbsent">Whether the status 404 gives null.</param>
    /// <exception cref="KafkaException">The worker refuses the request, or does not answer.</exception>
    public async Task<JsonNode?> SendAsync(
        HttpMethod method,
        string path,
        JsonNode? body,
        CancellationToken cancellation,
        bool mayBeAbsent = false
    )
    {
        for (int conflicts = 0; ; conflicts++)
        {
            (HttpStatusCode status, JsonNode? answer) = await SendOnceAsync(method, path, body, cancellation);
            if ((int)status < 300 || (status == HttpStatusCode.NotFound && mayBeAbsent))
                return status == HttpStatusCode.NotFound ? null : answer;
            if (status != HttpStatusCode.Conflict || conflicts == ConflictsMax)
            {
                string reason = $"{(answer as JsonObject)?["message"] ?? status.ToString()}";
                throw new KafkaException(
                    (int)status < 500 ? ErrorCode.InvalidRequest : ErrorCode.NetworkException,
                    $"{Address} answers {(int)status} to {method} /{path}: {reason}"
                );
            }
            await Task.Delay(ConflictPause, Time, cancellation);
        }
    }

    public void Dispose() => http.Dispose();

    private async Task<(HttpStatusCode, JsonNode?)> SendOnceAsync(
        HttpMethod method,
        string path,
        JsonNode? body,
        CancellationToken cancellation
    )
    {
        using HttpRequestMessage request = new(method, $"{Address}/{path}");
        request.Content = body is null ? null : new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json");
        try
        {
            using HttpResponseMessage response = await http.SendAsync(request, cancellation);
            foreach (
                WarningHeaderValue warning in response.Headers.Warning.Where(_ => path.EndsWith("/validate", StringComparison.Ordinal))
            )
                Warn?.Invoke(warning.Text.Trim('"'));
            string text = await response.Content.ReadAsStringAsync(cancellation);
            return (response.StatusCode, text is ['{' or '[', ..] ? JsonNode.Parse(text) : null);
        }
        catch (Exception failure)
            when (failure is HttpRequestException or JsonException
                || (failure is OperationCanceledException && !cancellation.IsCancellationRequested)
            )
        {
            throw new KafkaException(
                ErrorCode.NetworkException,
                $"Connect at {Address} does not answer: {failure.GetBaseException().Message}",
                failure
            );
        }
    }

    private KafkaException NoWorker() => new(ErrorCode.InvalidRequest, $"{Address} does not answer as a Connect worker does");
}
