using System.Globalization;
using System.IO.Compression;
using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Moldau.Connect.Sinks.Elasticsearch;

/// <summary>Represents an answer of the cluster, or one item of a bulk request's answer.</summary>
/// <param name="Body">The JSON, or nothing if the answer has none.</param>
internal readonly partial record struct SearchAnswer(int Status, JsonElement Body)
{
    public bool IsSuccess => Status is >= 200 and < 300;

    public string? ErrorType => ErrorMember("type");

    public string Error => $"{Status} {ErrorType} {ErrorMember("reason")}".TrimEnd() is var text && text.Length > 500 ? text[..500] : text;

    /// <summary>Gets the version of the document that has caused a conflict, or -1 if the answer does not say.</summary>
    public long ConflictingVersion =>
        long.TryParse(CurrentVersion().Match(ErrorMember("reason") ?? "").ValueSpan, CultureInfo.InvariantCulture, out long version)
            ? version
            : -1;

    /// <summary>Returns the answer in an item of a bulk request's answer, whose one member is named after its action.</summary>
    public static SearchAnswer OfItem(JsonElement item)
    {
        JsonElement result = item.EnumerateObject().First().Value;
        return new(result.GetProperty("status").GetInt32(), result);
    }

    public JsonElement Member(string name) =>
        Body.ValueKind == JsonValueKind.Object && Body.TryGetProperty(name, out JsonElement member) ? member : default;

    // The reason begins with the id, which may contain anything.
    [GeneratedRegex(@"(?<=current version \[)[0-9]+", RegexOptions.RightToLeft)]
    private static partial Regex CurrentVersion();

    private string? ErrorMember(string name) =>
        new SearchAnswer(0, Member("error")).Member(name) is { ValueKind: JsonValueKind.String } text ? text.GetString() : null;
}

/// <summary>Sends requests to the first node that answers. It uses only what Elasticsearch 7 to 9 and OpenSearch have in common.</summary>
internal sealed class SearchClient : IDisposable
{
    private const int AnswerBytesMax = 64 << 20;

    private readonly HttpClient http;
    private readonly string[] nodes;
    private readonly bool compresses;
    private int current;

    public SearchClient(ConnectionSettings settings, IConnectorContext context)
    {
        nodes = [.. settings.Nodes];
        compresses = settings.Compresses;
        SocketsHttpHandler handler = new() { ConnectTimeout = settings.ConnectTimeout, AllowAutoRedirect = false };
        if (settings.Truststore is { Length: > 0 } path)
            handler.SslOptions.CertificateChainPolicy = Trusting(context.AllowedPath(path));
        http = new(handler) { Timeout = settings.RequestTimeout, MaxResponseContentBufferSize = AnswerBytesMax };
        if (settings.User is { Length: > 0 } user)
            http.DefaultRequestHeaders.Authorization = new(
                "Basic",
                Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{settings.Password}"))
            );
    }

    /// <exception cref="RetriableException">No node answers.</exception>
    public async Task<SearchAnswer> SendAsync(HttpMethod method, string path, ReadOnlyMemory<byte> body, CancellationToken cancellation)
    {
        ReadOnlyMemory<byte> encoded = compresses && !body.IsEmpty ? Compress(body.Span) : body;
        SearchAnswer? answer = await SendToAnyNodeAsync(method, path, Content, cancellation);
        return answer!.Value;

        HttpContent? Content() => body.IsEmpty ? null : Typed(new ReadOnlyMemoryContent(encoded), "json");
    }

    /// <summary>Sends a bulk request. Returns null if the lease has ended before its last byte, so that the cluster has not taken it.</summary>
    /// <exception cref="RetriableException">No node answers.</exception>
    public Task<SearchAnswer?> SendBulkAsync(string path, ReadOnlyMemory<byte> body, Lease lease, CancellationToken cancellation)
    {
        ReadOnlyMemory<byte> encoded = compresses ? Compress(body.Span) : body;
        return SendToAnyNodeAsync(HttpMethod.Post, path, () => Typed(new LeasedContent(encoded, lease), "x-ndjson"), cancellation);
    }

    public void Dispose() => http.Dispose();

    private async Task<SearchAnswer?> SendToAnyNodeAsync(
        HttpMethod method,
        string path,
        Func<HttpContent?> content,
        CancellationToken cancellation
    )
    {
        for (int attempt = 1; ; attempt++)
        {
            using HttpRequestMessage request = new(method, nodes[current] + path) { Content = content() };
            try
            {
                using HttpResponseMessage response = await http.SendAsync(request, cancellation);
                if (response.StatusCode is not (HttpStatusCode.BadGateway or HttpStatusCode.ServiceUnavailable) || attempt == nodes.Length)
                    return new SearchAnswer((int)response.StatusCode, Parse(await response.Content.ReadAsByteArrayAsync(cancellation)));
            }
            catch (HttpRequestException) when (request.Content is LeasedContent { IsWithheld: true })
            {
                return null;
            }
            catch (Exception failure)
                when (failure is HttpRequestException || (failure is OperationCanceledException && !cancellation.IsCancellationRequested))
            {
                if (attempt == nodes.Length)
                    throw new RetriableException(
                        $"Elasticsearch at {nodes[current]} does not answer: {failure.GetBaseException().Message}",
                        failure
                    );
            }
            current = (current + 1) % nodes.Length;
        }
    }

    private HttpContent Typed(HttpContent content, string subtype)
    {
        content.Headers.ContentType = new MediaTypeHeaderValue("application/" + subtype);
        if (compresses)
            content.Headers.ContentEncoding.Add("gzip");
        return content;
    }

    private static byte[] Compress(ReadOnlySpan<byte> body)
    {
        using MemoryStream compressed = new();
        using (GZipStream gzip = new(compressed, CompressionLevel.Fastest, leaveOpen: true))
            gzip.Write(body);
        return compressed.ToArray();
    }

    // A proxy may answer with a page.
    private static JsonElement Parse(byte[] body)
    {
        try
        {
            return JsonElement.Parse(body);
        }
        catch (JsonException)
        {
            return default;
        }
    }

    private static X509ChainPolicy Trusting(string path)
    {
        X509ChainPolicy policy = new() { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        try
        {
            policy.CustomTrustStore.ImportFromPemFile(path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new ConfigException(ConnectionSettings.TruststoreKey, failure.Message);
        }
        return policy.CustomTrustStore.Count > 0
            ? policy
            : throw new ConfigException(
                ConnectionSettings.TruststoreKey,
                "the file has no certificate in PEM; keytool -list -rfc converts a Java truststore"
            );
    }
}
