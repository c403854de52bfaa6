using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Moldau.Client.Security;
using Moldau.Client.Waiting;
using Moldau.Runtime;

namespace Moldau.Client.Schemas.Registry;

/// <summary>Sends requests to the addresses of a registry, one after the other until one of them answers. Thread-safe.</summary>
internal sealed class RegistryHttp : IDisposable
{
    private const string ContentType = "application/vnd.schemaregistry.v1+json";
    private const int SentenceCharsMax = 1000;

    private readonly SchemaRegistryOptions options;
    private readonly TimeProvider time;
    private readonly HttpClient client;

    // The address that answered last.
    private int current;

    public RegistryHttp(SchemaRegistryOptions options)
    {
        if (options.Addresses.Count == 0)
            throw new ArgumentException("the schema registry needs an address, such as http://localhost:8081", nameof(options));
        if (options is { PasswordProvider: not null, User: null })
            throw new ArgumentException("PasswordProvider needs a User", nameof(options));
        this.options = options;
#pragma warning disable RS0030 // Programs without a clock of their own have that of the system.
        time = options.Time ?? TimeProvider.System;
#pragma warning restore RS0030
        client = DirectHttp.CreateClient(
            options.Handler ?? HandlerOf(options),
            options.RequestTimeout,
            Limits.ResponseBytes,
            ownsHandler: options.Handler is null
        );
    }

    /// <summary>Sends a request and returns what the response contains.</summary>
    /// <param name="read">Reads the body of the response.</param>
    /// <param name="body">The body; null if there is none.</param>
    /// <param name="mustExist">Whether the status 404 is retried too.</param>
    /// <exception cref="SchemaRegistryException">The registry refuses the request, or none answers.</exception>
    public async Task<T> SendAsync<T>(
        HttpMethod method,
        string path,
        Func<JsonElement, T> read,
        byte[]? body = null,
        bool mustExist = false,
        CancellationToken cancellation = default
    )
    {
        for (int attempt = 0; ; attempt++)
        {
            SchemaRegistryException? failure = null;
            for (int i = 0; i < options.Addresses.Count; i++)
            {
                int index = (Volatile.Read(ref current) + i) % options.Addresses.Count;
                try
                {
                    T result = await SendAsync(options.Addresses[index], method, path, read, body, cancellation);
                    Volatile.Write(ref current, index);
                    return result;
                }
                catch (SchemaRegistryException error) when (error.IsRetriable || (mustExist && error.Status == 404))
                {
                    // An address that only limits the rate is worth waiting for, whatever is wrong with the others.
                    failure = failure?.Status == 429 ? failure : error;
                }
            }

            if (attempt >= options.Retries)
                throw failure!;
            await Task.Delay(Backoff.WithoutJitter(options.RetryPause, TimeLimit.Longest, attempt), time, cancellation);
        }
    }

    public void Dispose() => client.Dispose();

    private static HttpMessageHandler HandlerOf(SchemaRegistryOptions options)
    {
        if (options.Tls is null || options.Addresses.All(static address => address.Scheme != Uri.UriSchemeHttps))
            return new DirectHttp();
        try
        {
#pragma warning disable RS0030 // Certificates are valid by the clock of the system.
            return new RegistryTls(options.Tls, TimeProvider.System);
#pragma warning restore RS0030
        }
        catch (FormatException unreadable)
        {
            throw new FormatException(
                $"the certificates for the schema registry (schema.registry.ssl.…): {unreadable.Message}",
                unreadable
            );
        }
    }

    private async Task<T> SendAsync<T>(
        Uri address,
        HttpMethod method,
        string path,
        Func<JsonElement, T> read,
        byte[]? body,
        CancellationToken cancellation
    )
    {
        // Addresses can have a path of their own.
        using HttpRequestMessage request = new(method, $"{address.AbsoluteUri.TrimEnd('/')}/{path}");
        request.Headers.Accept.ParseAdd($"{ContentType}, application/json");
        request.Headers.Authorization = await AuthorizeAsync(address);
        if (body is not null)
            request.Content = new ByteArrayContent(body) { Headers = { ContentType = new MediaTypeHeaderValue(ContentType) } };
        string place = options.Origin ?? $"{method} {address.Scheme}://{address.Authority}/{path}";
        try
        {
            using HttpResponseMessage response = await client.SendAsync(request, cancellation);
            string text = await response.Content.ReadAsStringAsync(cancellation);
            return response.IsSuccessStatusCode ? read(JsonElement.Parse(text)) : throw Refusal((int)response.StatusCode, text, place);
        }
        catch (Exception error) when (error is HttpRequestException or TaskCanceledException && !cancellation.IsCancellationRequested)
        {
            string reason =
                error is TaskCanceledException ? $"no answer within {options.RequestTimeout.TotalSeconds:0.#} s" : error.Message;
            throw new SchemaRegistryException(null, 0, $"the schema registry cannot be reached: {place}: {reason}", error);
        }
        catch (Exception error) when (error is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            throw new SchemaRegistryException(200, 0, $"{place}: the response is not that of a schema registry: {error.Message}", error);
        }
    }

    private async ValueTask<AuthenticationHeaderValue?> AuthorizeAsync(Uri address)
    {
        string? password = options.Password;
        try
        {
            if (options.Token is { } token)
                return new AuthenticationHeaderValue("Bearer", await token(CancellationToken.None));
            if (options.PasswordProvider is { } provider)
                password = await provider(CancellationToken.None);
        }
        catch (Exception error)
        {
            // Otherwise it would count as a fault of the record that needs the schema.
            string missing = options.Token is null ? "password" : "token";
            throw new SchemaRegistryException(null, 0, $"there is no {missing} for the schema registry: {error.Message}", error);
        }

        string? login = options.User is { } user ? $"{user}:{password}" : null;
        if (login is null && address.UserInfo.Length > 0)
            login = Uri.UnescapeDataString(address.UserInfo);
        return login is null ? null : new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(login)));
    }

    private static SchemaRegistryException Refusal(int status, string text, string place)
    {
        int code = 0;
        string? message = null;
        try
        {
            JsonElement body = JsonElement.Parse(text);
            if (body.ValueKind == JsonValueKind.Object)
            {
                message = body.TryGetProperty("message", out JsonElement reason) ? reason.ToString() : null;
                _ = body.TryGetProperty("error_code", out JsonElement number) && number.TryGetInt32(out code);
            }
        }
        catch (JsonException)
        {
            // Proxies answer with pages of their own. A server that refuses a request before the registry sees it answers with a sentence.
            if (text.Trim() is { Length: <= SentenceCharsMax } and [not '<', .., '.'] sentence && !sentence.Any(char.IsControl))
                message = sentence;
        }

        // A registry that names the missing permission knows the login.
        string access =
            status == 401 || (status == 403 && message is null)
                ? ". Check the login: User and Password (basic.auth.user.info), or Token (bearer.auth.token)"
                : "";
        return new SchemaRegistryException(status, code, $"{place}: {message ?? "refused"} (HTTP {status}){access}");
    }
}
