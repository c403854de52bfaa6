using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json.Nodes;
using Moldau.DataFiles;
using Moldau.ObjectStores;
using Moldau.Runtime;
using Moldau.Security.Sasl.OAuth;

namespace Moldau.Tables.Catalogs;

/// <summary>Represents the answer of a catalog.</summary>
/// <param name="Status">The HTTP status; 0 if there was no answer.</param>
/// <param name="Problem">What to report if the status is not the expected one.</param>
internal sealed record RestAnswer(int Status, byte[] Body, string Problem)
{
    public bool IsSuccess => Status is >= 200 and < 300;

    /// <summary>Gets whether the request may have taken effect, and may succeed when it is repeated.</summary>
    public bool IsUncertain => Status is 0 or 408 or 429 or >= 500;

    /// <exception cref="TableException">The request has failed.</exception>
    public JsonObject ToJson()
    {
        try
        {
            return IsSuccess ? JsonAccess.ParseObject(Body) : throw new TableException(TableFailure.Catalog, Problem);
        }
        catch (InvalidDataException)
        {
            throw new TableException(TableFailure.Catalog, $"{Problem}, but no JSON: check the address of the catalog");
        }
    }
}

/// <summary>
/// Sends requests to an Iceberg REST catalog, and logs in. It follows no redirect, and takes no address or credential from the catalog, so that
/// the worker reaches only what the operator has named. Thread-safe.
/// </summary>
internal sealed class RestClient : IDisposable
{
    private readonly string name;
    private readonly TimeProvider time;
    private readonly HttpClient http;
    private readonly IRequestSigner? signer;
    private readonly string?[] secrets;
    private volatile string? prefix;
    private volatile Tuple<string, DateTimeOffset>? token;

    /// <exception cref="TableException">An option is not valid.</exception>
    public RestClient(string name, TableCatalogOptions options, IScheduler scheduler, IEnumerable<IStoreProvider> providers)
    {
        (this.name, Options, time) = (name, options, scheduler.Time);
        if (FindProblem(options) is { } problem)
            throw new TableException(TableFailure.Invalid, $"the catalog '{name}' is not valid: {problem}");
        if (options.SigningRegion is not null)
            signer = providers.FirstOrDefault(static provider => provider.Kind == StoreKind.S3)?.CreateSigner(SigningOf(options), scheduler)
                ?? throw new TableException(
                    TableFailure.Invalid,
                    $"the catalog '{name}' needs the AWS SDK: add an S3StoreProvider to StoreProviders"
                );
        secrets = [options.Token?.Trim(), options.Credential?.Trim().Split(':', 2)[^1], options.SecretAccessKey?.Trim()];
        HttpMessageHandler handler = options.Handler
            ?? new SocketsHttpHandler { AllowAutoRedirect = false, PooledConnectionLifetime = TimeSpan.FromMinutes(5) };
        http = new HttpClient(handler, options.Handler is null)
        {
            Timeout = TimeSpan.FromSeconds(30),
            MaxResponseContentBufferSize = 256 << 20,
        };
    }

    public TableCatalogOptions Options { get; }

    /// <summary>Sends a POST with a body, or a GET, to a path below the catalog's prefix.</summary>
    /// <exception cref="TableException">The login or the catalog's configuration cannot be had.</exception>
    public async Task<RestAnswer> SendAsync(string path, JsonObject? body, CancellationToken cancellation)
    {
        if (prefix is null)
        {
            string query = Options.Warehouse is null ? "" : "?warehouse=" + Uri.EscapeDataString(Options.Warehouse);
            JsonObject config = (await SendSignedAsync("config" + query, null, cancellation)).ToJson();
            string given = config["overrides"].FindText("prefix") ?? Options.Prefix ?? config["defaults"].FindText("prefix") ?? "";
            IEnumerable<string> parts = given.Split('/', StringSplitOptions.RemoveEmptyEntries).Select(Uri.UnescapeDataString);
            prefix = string.Concat(parts.Where(static part => part != "..").Select(static part => Uri.EscapeDataString(part) + "/"));
        }
        return await SendSignedAsync(prefix + path, body?.ToUtf8(), cancellation);
    }

    public void Dispose() => http.Dispose();

    private static string? FindProblem(TableCatalogOptions options) =>
        options switch
        {
            _ when !IsAddress(options.Uri) || options.Uri.Query.Length > 0 || (options.TokenUri is { } other && !IsAddress(other)) =>
                "an address begins with http:// or https://, and has no user or query",
            _ when new[] { options.Token, options.Credential, options.SigningRegion }.Count(static way => way is not null) > 1 =>
                "give only one of a token, an OAuth credential and a signing region",
            { Credential: null } and not { TokenUri: null, Scope: null } => "a token address and a scope need an OAuth credential",
            { SigningRegion: null } and not { SigningName: null, AccessKeyId: null } => "a signing name and a key need a signing region",
            { AccessKeyId: null } and not { SecretAccessKey: null, SessionToken: null } =>
                "a secret and a session token need the id of their key",
            { AccessKeyId: not null, SecretAccessKey: null } => "the id of a key needs its secret",
            { Token: { } text } when text.Trim().Any(static letter => letter is < '!' or > '~') =>
                "the token has characters that no token has",
            { Location: { } folder } when Places.Location.Find(folder) is null => "its location is no folder or URL of an object store",
            _ => null,
        };

    private static SigningOptions SigningOf(TableCatalogOptions options) =>
        new()
        {
            Region = options.SigningRegion!,
            Service = options.SigningName ?? "execute-api",
            AccessKeyId = options.AccessKeyId?.Trim(),
            SecretAccessKey = options.SecretAccessKey?.Trim(),
            SessionToken = options.SessionToken?.Trim(),
        };

    private static bool IsAddress(Uri uri) => uri is { IsAbsoluteUri: true, Scheme: "http" or "https", UserInfo: "" };

    private Uri UriOf(string path) => new($"{Options.Uri.AbsoluteUri.TrimEnd('/')}/v1/{path}");

    private async Task<RestAnswer> SendSignedAsync(string path, byte[]? body, CancellationToken cancellation)
    {
        for (bool isFirst = true; ; isFirst = false)
        {
            using var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, UriOf(path));
            if (body is not null)
                request.Content = new ByteArrayContent(body) { Headers = { ContentType = new MediaTypeHeaderValue("application/json") } };
            if ((Options.Credential is null ? Options.Token?.Trim() : await LogInAsync(cancellation)) is { } bearer)
                request.Headers.TryAddWithoutValidation("Authorization", "Bearer " + bearer);
            await SignAsync(request, body ?? [], cancellation);
            RestAnswer answer = await ExchangeAsync(request, cancellation);
            // The specification has 419 for a token that has expired.
            if (!isFirst || Options.Credential is null || answer.Status is not (401 or 419))
                return answer;
            token = null;
        }
    }

    private async Task SignAsync(HttpRequestMessage request, byte[] body, CancellationToken cancellation)
    {
        try
        {
            await (signer?.SignAsync(request, body, cancellation) ?? Task.CompletedTask);
        }
        catch (ObjectStoreException e)
        {
            throw new TableException(TableFailure.Catalog, $"cannot sign a request to the catalog '{name}': {e.Message}");
        }
    }

    private async Task<string> LogInAsync(CancellationToken cancellation)
    {
        if (token is { } known && time.GetUtcNow() < known.Item2)
            return known.Item1;
        string[] credential = Options.Credential!.Trim().Split(':', 2);
        var grant = new ClientCredentialsGrant(credential.Length > 1 ? credential[0] : null, credential[^1], Options.Scope ?? "catalog");
        using HttpRequestMessage request = grant.CreateWithFormFields(Options.TokenUri ?? UriOf("oauth/tokens"));
        RestAnswer answer = await ExchangeAsync(request, cancellation);
        if (!answer.IsSuccess)
            throw new TableException(TableFailure.Catalog, answer.Problem);
        TokenResponse granted = TokenResponse.Parse(Encoding.UTF8.GetString(answer.Body).TrimStart('\uFEFF'));
        if (granted.AccessToken is not { } issued || issued.Any(char.IsControl))
            throw new TableException(TableFailure.Catalog, $"{answer.Problem}, but no access token: check the address of the login");
        token = Tuple.Create(issued, time.GetUtcNow().AddSeconds(Math.Clamp(granted.ExpiresInSeconds ?? 3600, 1, 86_400) * 0.8));
        return issued;
    }

    private async Task<RestAnswer> ExchangeAsync(HttpRequestMessage request, CancellationToken cancellation)
    {
        string what = $"{request.Method} {request.RequestUri!.GetLeftPart(UriPartial.Path)} of the catalog '{name}'";
        try
        {
            using HttpResponseMessage response = await http.SendAsync(request, cancellation);
            byte[] body = await response.Content.ReadAsByteArrayAsync(cancellation);
            string advice = response.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden
                ? ". Check the login and its rights"
                : "";
            string reason = response.IsSuccessStatusCode ? "" : ReasonOf(request, body);
            return new RestAnswer((int)response.StatusCode, body, $"{what} gives the status {(int)response.StatusCode}{reason}{advice}");
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            return new RestAnswer(0, [], $"{what} gets no answer: {e.GetBaseException().Message}");
        }
    }

    private string ReasonOf(HttpRequestMessage request, byte[] body)
    {
        // AWS quotes the signed headers when it refuses a signature.
        string? session = request.Headers.TryGetValues("X-Amz-Security-Token", out IEnumerable<string>? values) ? values.First() : null;
        try
        {
            JsonObject json = JsonAccess.ParseObject(body);
            string text = json["error"].FindText("message") ?? json.FindText("message") ?? json.FindText("error") ?? "";
            foreach (
                string secret in secrets.Append(token?.Item1).Append(session).OfType<string>().Where(static secret => secret.Length > 0)
            )
                text = text.Replace(secret, "[hidden]", StringComparison.Ordinal);
            return text.Length == 0 ? "" : ": " + string.Concat(text.EnumerateRunes().Take(300)).ReplaceLineEndings(" ");
        }
        catch (InvalidDataException)
        {
            return "";
        }
    }
}
