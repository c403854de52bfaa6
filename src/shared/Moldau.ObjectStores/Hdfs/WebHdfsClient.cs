using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;

namespace Moldau.ObjectStores.Hdfs;

/// <summary>The exception for an answer of WebHDFS with an error status.</summary>
/// <param name="status">The status.</param>
/// <param name="kind">The name of the Java exception, without its package; empty if the answer has none.</param>
/// <param name="message">The message of the Java exception.</param>
internal sealed class WebHdfsException(HttpStatusCode status, string kind, string message) : Exception(message)
{
    public HttpStatusCode Status => status;

    // A NameNode that checks permissions reports a file among the folders of a path as a lack of permission.
    public string Kind =>
        kind == "AccessControlException" && Message.Contains("is not a directory", StringComparison.Ordinal)
            ? "ParentNotDirectoryException"
            : kind;

    /// <summary>Gets whether nothing has the path.</summary>
    public bool IsMissing => Kind is "FileNotFoundException" or "ParentNotDirectoryException";
}

/// <summary>Sends the requests of WebHDFS: to the active NameNode, and on to the DataNode that it names. Thread-safe.</summary>
/// <param name="nameNodes">The addresses of the NameNodes.</param>
/// <param name="login">The parameter of the query that says who asks.</param>
internal sealed class WebHdfsClient(Uri[] nameNodes, string login) : IDisposable
{
    // A page of a listing has 1,000 entries of about 400 bytes.
    private const int JsonBytesMax = 16 * 1024 * 1024;

    /// <summary>How long a NameNode may take to answer before the next one is asked.</summary>
    public static readonly TimeSpan AnswerTime = TimeSpan.FromSeconds(5);

    // Redirects are followed in TransferAsync, which checks where they lead.
    private readonly HttpClient http = new(new SocketsHttpHandler { AllowAutoRedirect = false, ConnectTimeout = TimeSpan.FromSeconds(5) })
    {
        Timeout = Timeout.InfiniteTimeSpan,
        MaxResponseContentBufferSize = JsonBytesMax,
    };
    private volatile int active;

    /// <summary>Gets the clock.</summary>
    public required TimeProvider Time { get; init; }

    /// <summary>Sends a request that a NameNode answers. An empty answer is <see cref="JsonValueKind.Undefined"/>.</summary>
    public async Task<JsonElement> AskAsync(HttpMethod method, string path, string operation, CancellationToken cancellation)
    {
        using HttpResponseMessage response = await SendToNameNodeAsync(method, path, operation, method == HttpMethod.Get, cancellation);
        return response.IsSuccessStatusCode ? await ReadJsonAsync(response, cancellation) : throw Unexpected(response);
    }

    /// <summary>Sends a request that reads or writes data. The caller disposes the response.</summary>
    public async Task<HttpResponseMessage> TransferAsync(
        HttpMethod method,
        string path,
        string operation,
        HttpContent? content,
        CancellationToken cancellation
    )
    {
        // Nothing changes before the DataNode is asked.
        HttpResponseMessage first = await SendToNameNodeAsync(method, path, operation, isRepeatable: true, cancellation);
        // A gateway, such as HttpFS, answers a read itself.
        if (first.IsSuccessStatusCode && content is null)
            return first;
        using (first)
        {
            if (first is not { StatusCode: HttpStatusCode.TemporaryRedirect, Headers.Location: { IsAbsoluteUri: true } dataNode })
                throw Unexpected(first);
            if (dataNode.Scheme != Uri.UriSchemeHttps && dataNode.Scheme != first.RequestMessage!.RequestUri!.Scheme)
                throw new StoreRefusal(ObjectStoreFailure.Invalid, $"the NameNode sends data to {dataNode.Authority} without TLS");
            HttpResponseMessage second = await SendAsync(method, dataNode, content, cancellation);
            if (second.IsSuccessStatusCode)
                return second;
            using (second)
                throw Unexpected(second);
        }
    }

    public void Dispose() => http.Dispose();

    private static WebHdfsException Unexpected(HttpResponseMessage response) => new(response.StatusCode, "", "no answer of WebHDFS");

    private static async Task<JsonElement> ReadJsonAsync(HttpResponseMessage response, CancellationToken cancellation)
    {
        Stream body = await response.Content.ReadAsStreamAsync(cancellation);
        byte[] json = await HttpBodies.ReadWholeAsync(body, response.Content.Headers.ContentLength ?? -1, JsonBytesMax, cancellation);
        return json.Length == 0 ? default : JsonElement.Parse(json);
    }

    private static async Task<WebHdfsException> ReadErrorAsync(HttpResponseMessage response, CancellationToken cancellation)
    {
        if (response.Content.Headers.ContentType?.MediaType != "application/json")
            return Unexpected(response);
        JsonElement answer = await ReadJsonAsync(response, cancellation);
        return answer.ValueKind == JsonValueKind.Object && answer.TryGetProperty("RemoteException", out JsonElement remote)
            ? new WebHdfsException(response.StatusCode, $"{remote.GetProperty("exception")}", $"{remote.GetProperty("message")}")
            : Unexpected(response);
    }

    private static bool HadNoEffect(Exception failure) =>
        failure
            is WebHdfsException
                or HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError };

    // Tries the next NameNode only if the request has surely had no effect. If none answers in time, the active one may just be slow: a
    // second pass waits for as long as the call may take.
    private async Task<HttpResponseMessage> SendToNameNodeAsync(
        HttpMethod method,
        string path,
        string operation,
        bool isRepeatable,
        CancellationToken cancellation
    )
    {
        string target = $"/webhdfs/v1{string.Join('/', path.Split('/').Select(Uri.EscapeDataString))}?op={operation}&{login}";
        for (int first = active, attempt = 0, passes = 1; ; attempt++)
        {
            int index = (first + attempt) % nameNodes.Length;
            bool isLimited = isRepeatable && nameNodes.Length > 1 && attempt < nameNodes.Length;
            using var late = new CancellationTokenSource(isLimited ? AnswerTime : Timeout.InfiniteTimeSpan, Time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellation);
            try
            {
                return await SendAsync(method, new Uri(nameNodes[index].AbsoluteUri.TrimEnd('/') + target), null, either.Token);
            }
            catch (Exception failure)
                when (failure is HttpRequestException or OperationCanceledException or WebHdfsException { Kind: "StandbyException" })
            {
                // Also at the end of a call, so that the next one does not wait for a NameNode that hangs.
                active = (index + 1) % nameNodes.Length;
                passes = late.IsCancellationRequested ? 2 : passes;
                if (
                    cancellation.IsCancellationRequested
                    || !(isRepeatable || HadNoEffect(failure))
                    || attempt == passes * nameNodes.Length - 1
                )
                    throw;
            }
        }
    }

    private async Task<HttpResponseMessage> SendAsync(HttpMethod method, Uri url, HttpContent? content, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(method, url) { Content = content };
        // Needed where dfs.webhdfs.rest-csrf.enabled is set.
        request.Headers.Add("X-XSRF-HEADER", "moldau");
        content?.Headers.ContentType = new MediaTypeHeaderValue("application/octet-stream");
        HttpResponseMessage response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation);
        if (response.StatusCode < HttpStatusCode.BadRequest)
            return response;
        using (response)
            throw await ReadErrorAsync(response, cancellation);
    }
}
