using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Http;
using Moldau.Protocol;
using Moldau.Registry;
using Moldau.Registry.Store;
using Moldau.Runtime;
using Moldau.Web.Serving;
using Moldau.Web.Visitors;

namespace Moldau.Web.Schemas;

/// <summary>Serves the schema registry over HTTP, as Confluent's does. Started once and stopped once.</summary>
internal sealed class RegistryServer : IAsyncDisposable
{
    private const string ContentType = "application/vnd.schemaregistry.v1+json",
        ClientId = "moldau-registry";

    // A schema of the largest size, with each of its letters escaped.
    private const int BodyBytes = 2 * 1024 * 1024;

    // The registry refuses the last two itself, with JSON.
    private static readonly string[] Methods = ["GET", "HEAD", "POST", "PUT", "DELETE", "PATCH", "OPTIONS"];

    // Longer than the waits for a cluster that is away, so that the client learns the reason.
    private static readonly TimeSpan AnswerTime = TimeSpan.FromMinutes(3);

    private readonly Lock gate = new();
    private readonly WebServer server;
    private readonly KafkaClient client;
    private readonly SchemaTopic topic;
    private readonly Logins<SubjectPermissions>? logins;
    private readonly WarningLimiter outages;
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
        outages = new WarningLimiter(time, HttpLimits.RepeatedWarning);
        server = new WebServer(address, new WebSite("schema registry", Methods, AnswerTime, AnswerAsync), time, logger);
        client = KafkaClient.Create(options with { ClientId = ClientId }, time);
        topic = new SchemaTopic(client, options.OperationTimeout, new RegistryOptions(), server.Scheduler, logger);
        if (users is not null)
            logins = new Logins<SubjectPermissions>(
                users with
                {
                    ClientId = ClientId,
                },
                (name, own, _) => new SubjectPermissions(name, KafkaClient.Create(own, time), server.Scheduler),
                server.Scheduler,
                server.Stopping
            );
        topic.Start();
        server.Start();
    }

    /// <summary>Gets the address for serializers: <c>schema.registry.url</c>.</summary>
    public string Url => server.Url;

    /// <summary>Answers a request that the console makes for a visitor, with the permissions that the brokers give to his client.</summary>
    /// <param name="request">The request.</param>
    /// <param name="user">The name of the visitor, for refusals.</param>
    /// <param name="own">His client, which stays open.</param>
    /// <exception cref="KafkaException">The cluster does not answer.</exception>
    public Task<RegistryResponse> HandleAsync(RegistryRequest request, string user, KafkaClient own) =>
        HandleAsync(request, new SubjectPermissions(user, own, server.Scheduler), survivesOutage: false);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await server.StopAsync();
        if (logins is not null)
            await logins.DisposeAsync();
        await topic.DisposeAsync();
        await client.DisposeAsync();
    }

    private async Task AnswerAsync(HttpRequest request, RequestBody body, HttpReply reply)
    {
        RegistryResponse response;
        try
        {
            // Browsers add the login that they know to the requests of every page. Where there are no logins, the server refuses them.
            response =
                logins is not null && ForeignRequests.IsFromOtherPage(request)
                    ? Refuse(403, $"Pages of other servers may not send requests to {Url}.")
                    : await HandleAsync(request, body);
            reply.IsForUser = response.Status == 200;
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

        await reply.SendAsync(response.Status, ContentType, Encoding.UTF8.GetBytes(response.Body));
    }

    private async Task<RegistryResponse> HandleAsync(HttpRequest request, RequestBody body)
    {
        SubjectPermissions? user = logins is null ? null : await FindUserAsync(logins, request);
        if (!JsonBody.TryDecode(await body.ReadAsync(BodyBytes), out ReadOnlyMemory<byte> text))
            return Refuse(400, JsonBody.NoUnicode);
        // A body can take minutes.
        if (logins is not null && request.HasBody)
            user = await FindUserAsync(logins, request);
        string target = request.Query.Length > 0 ? $"{request.Path}?{request.Query}" : request.Path;
        RegistryRequest asked = new(request.Method == "HEAD" ? "GET" : request.Method, target, Encoding.UTF8.GetString(text.Span));
        return await (user is null ? topic.HandleAsync(asked, null, server.Stopping) : HandleAsync(asked, user, ReadsById(request)));
    }

    private async Task<RegistryResponse> HandleAsync(RegistryRequest request, SubjectPermissions user, bool survivesOutage)
    {
        if (survivesOutage && user.IsClusterSilent && await ByEarlierPermissionsAsync(request, user) is { } known)
            return known;
        var access = new RequestAccess(user, SubjectPermissions.AgeMax);
        while (true)
        {
            RegistryResponse response = await topic.HandleAsync(request, access, server.Stopping);
            if (!access.HasQuestions)
                return response;
            Task learning = access.LearnAsync(request, server.Stopping);
            ClusterQuestion question = user.Watch(learning);
            if (survivesOutage && await question.IsUnansweredAsync() && await ByEarlierPermissionsAsync(request, user) is { } earlier)
                return earlier;
            await learning;
        }
    }

    // Returns null unless they allow the request: only the brokers refuse, since clients do not repeat what was forbidden.
    private async Task<RegistryResponse?> ByEarlierPermissionsAsync(RegistryRequest request, SubjectPermissions user)
    {
        var access = new RequestAccess(user, ClusterQuestion.OutageTime);
        RegistryResponse response = await topic.HandleAsync(request, access, server.Stopping);
        // A list would lack the subjects that nobody can be asked about, and look complete.
        if (response.Status != 200 || (access.HasQuestions && ListsSubjects(request)))
            return null;
        lock (gate)
        {
            if (outages.ShouldLog(out int times))
                logger.ServedByEarlierPermissions(user.User, times);
        }

        return response;
    }

    private static async Task<SubjectPermissions> FindUserAsync(Logins<SubjectPermissions> known, HttpRequest request) =>
        await known.FindByHeaderAsync(request, survivesOutage: ReadsById(request))
        ?? throw new PageException(
            401,
            "The request needs a user of the cluster: name and password (basic.auth.user.info), or an access token (bearer.auth.token)."
        );

    // What deserializers ask: a schema by its id, and the versions that it refers to. The path may begin with a context.
    private static bool ReadsById(HttpRequest request)
    {
        string[] parts = request.Path.Split('/', StringSplitOptions.RemoveEmptyEntries);
        return request.Method is "GET" or "HEAD"
            && (parts is ["contexts", _, .. var rest] ? rest : parts) switch
            {
                ["schemas", "ids" or "guids", _, ..] => true,
                ["subjects", _, "versions", var version, .. [] or ["schema"]] => version.All(char.IsAsciiDigit),
                _ => false,
            };
    }

    private static bool ListsSubjects(RegistryRequest request) =>
        request.Target.Split('?')[0].Split('/', StringSplitOptions.RemoveEmptyEntries) is [.., "ids" or "guids", _, not "schema"];

    private static RegistryResponse Refuse(int status, string message) =>
        new(status, $$"""{"error_code":{{status}}01,"message":"{{JsonEncodedText.Encode(message)}}"}""");
}
