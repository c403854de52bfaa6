using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using Moldau.Broker.Http;
using Moldau.Client;
using Moldau.Protocol;
using Moldau.Protocol.Transport;
using Moldau.Registry;
using Moldau.Registry.Hosting;
using Moldau.Starting;
using Moldau.Web.Visitors;

namespace Moldau.Web.Schemas;

/// <summary>Serves the schema registry over HTTP, as Confluent's does. Started once and stopped once.</summary>
internal sealed class RegistryServer : IAsyncDisposable
{
    private const string ContentType = "application/vnd.schemaregistry.v1+json",
        ClientId = "moldau-registry";

    private static readonly HttpLimits Limits = new()
    {
        // The registry refuses the last two itself, with JSON.
        Methods = ["GET", "HEAD", "POST", "PUT", "DELETE", "PATCH", "OPTIONS"],
        // Services keep theirs, of which the idle ones can be closed. Strangers can send bodies before they log in.
        Connections = 100,
        // A schema of the largest size, with each of its letters escaped.
        BodyBytes = 2 * 1024 * 1024,
    };

    private readonly WebServer server;
    private readonly SchemaTopic topic;
    private readonly Logins? logins;
    private readonly string[] challenges;
    private readonly ConditionalWeakTable<Visitor, SubjectPermissions> permissions = [];
    private readonly ILogger logger;

    /// <summary>Initializes the registry and begins to serve it.</summary>
    /// <param name="address">Where it is reached. The registry disposes the listener.</param>
    /// <param name="options">How the registry connects to the cluster, to keep its topic there.</param>
    /// <param name="time">The clock.</param>
    /// <param name="logger">The log.</param>
    /// <param name="users">How to connect as a user, without his login; null if there are no logins.</param>
    public RegistryServer(WebAddress address, ClientOptions options, TimeProvider time, ILogger logger, ClientOptions? users = null)
    {
        Invariant.That((address.Logins is null) == (users is null));
        this.logger = logger;
        server = new WebServer(address, options with { ClientId = ClientId }, time, logger, Limits, AnswerAsync);
        topic = new SchemaTopic(server.Cluster.Client, server.Cluster.Timeout, new RegistryOptions(), server.Scheduler, logger);
        if (users is not null)
            logins = new Logins(users with { ClientId = ClientId }, ClientId, server.Scheduler, server.Cluster.Cancellation);
        challenges = [$"WWW-Authenticate: {(address.Logins is { TakesPasswords: false } ? "Bearer" : "Basic")} realm=\"schema registry\""];
        topic.Start();
        server.Start();
    }

    /// <summary>Gets the address for serializers: <c>schema.registry.url</c>.</summary>
    public string Url => server.Url;

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await server.StopAsync();
        if (logins is not null)
            await logins.DisposeAsync();
        await topic.DisposeAsync();
        await server.DisposeAsync();
    }

    private async Task AnswerAsync(HttpRequest request, HttpReply reply)
    {
        RegistryResponse response;
        try
        {
            // Browsers add the login that they know to the requests of every page. Where there are no logins, the server refuses them.
            response =
                logins is not null && ForeignRequests.IsFromOtherPage(request)
                    ? Refuse(403, $"Pages of other servers may not send requests to {Url}.")
                    : await HandleAsync(request, logins is null ? null : await AccessOfAsync(logins, request));
        }
        catch (PageException e)
        {
            // Whoever is refused is unknown here, and may try another login.
            response = Refuse(e.Status == 403 ? 401 : e.Status, e.Message);
        }
        catch (KafkaException e)
        {
            // Confluent's code for a store that does not answer.
            logger.SchemasUnavailable(e.Message);
            response = new RegistryResponse(
                500,
                """{"error_code":50001,"message":"Error in the backend data store. The log of the registry has the reason."}"""
            );
        }

        await reply.SendAsync(
            response.Status,
            ContentType,
            Encoding.UTF8.GetBytes(response.Body),
            response.Status == 401 ? challenges : []
        );
    }

    private async Task<RegistryResponse> HandleAsync(HttpRequest request, RequestAccess? access)
    {
        string target = request.Query.Length > 0 ? $"{request.Path}?{request.Query}" : request.Path;
        RegistryRequest asked = new(request.Method == "HEAD" ? "GET" : request.Method, target, Encoding.UTF8.GetString(request.Body.Span));
        while (true)
        {
            RegistryResponse response = await topic.HandleAsync(asked, access, server.Cluster.Cancellation);
            if (access is null || !await LearnAsync(access))
                return response;
        }
    }

    private async Task<bool> LearnAsync(RequestAccess access)
    {
        try
        {
            return await access.LearnAsync(server.Cluster.Cancellation);
        }
        catch (KafkaException e) when (e.Code == ErrorCode.SaslAuthenticationFailed)
        {
            throw new PageException(401, $"This login has ended: {e.Message}");
        }
    }

    private async Task<RequestAccess> AccessOfAsync(Logins known, HttpRequest request)
    {
        Visitor visitor = await known.FindByHeaderAsync(request)
            ?? throw new PageException(
                401,
                "The request needs a user of the cluster: name and password (basic.auth.user.info), or an access token (bearer.auth.token)."
            );
        return new RequestAccess(permissions.GetValue(visitor, static each => new SubjectPermissions(each.User!, each.Cluster)));
    }

    private static RegistryResponse Refuse(int status, string message) =>
        new(status, $$"""{"error_code":{{status}}01,"message":"{{JsonEncodedText.Encode(message)}}"}""");
}
