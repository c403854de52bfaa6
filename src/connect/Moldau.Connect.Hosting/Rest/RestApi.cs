using System.Reflection;
using System.Text;
using System.Text.Json.Nodes;
using Moldau.Client;
using Moldau.Connect.Configuration;
using Moldau.Connect.Hosting.Running;
using Moldau.Connect.Hosting.Storage;
using Moldau.Http;
using Moldau.Security;
using Moldau.ServiceSupport.Metrics;
using Moldau.Web;
using Moldau.Web.Serving;

namespace Moldau.Connect.Hosting.Rest;

/// <summary>Serves Connect's REST API. Started once and disposed once.</summary>
internal sealed class RestApi : IAsyncDisposable
{
    /// <summary>The version of Kafka whose API this is. Tools enable their commands by it.</summary>
    public const string KafkaVersion = "4.4.0";

    private static readonly string[] Methods = ["GET", "HEAD", "POST", "PUT", "DELETE", "PATCH"];
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(10);

    private readonly Herder herder;
    private readonly WebServer server;
    private readonly RestAccess? access;
    private readonly ConnectorChanges changes;
    private readonly ConnectorViews views;
    private readonly OffsetRoutes offsets;
    private readonly SnapshotRoute snapshots;
    private readonly PluginRoutes plugins;
    private readonly LoggerRoutes loggers;
    private readonly WorkerMetrics metrics;

    /// <summary>Begins to serve.</summary>
    public RestApi(Herder herder, WebAddress address)
    {
        this.herder = herder;
        server = new WebServer(
            address,
            new WebSite("Kafka Connect", Methods, 2 * Limits.RequestTime, AnswerAsync),
            Worker.Time,
            Worker.Logger
        );
        access = address.Logins is null ? null : new RestAccess(Worker, server);
        Forwarding forwarding = new(herder);
        views = new(herder);
        plugins = new(Worker);
        metrics = new(herder);
        changes = new(herder, views, plugins, forwarding);
        offsets = new(herder, views, forwarding);
        snapshots = new(herder, views, forwarding);
        loggers = new(Worker, forwarding);
        server.Start();
    }

    private Worker Worker => herder.Worker;

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await server.StopAsync();
        await (access?.DisposeAsync() ?? default);
        metrics.Dispose();
    }

    // Configurations have passwords, so they need what a consumer of the config topic needs.
    private static AclOperation Needs(HttpRequest request, string[] path)
    {
        if (request.Method is not ("GET" or "HEAD"))
            return AclOperation.Write;
        bool showsConfigs =
            path is ["connectors", _] or ["connectors", _, "config" or "tasks" or "offsets"]
            || RestCall.Parameters(request, "expand").Contains("info");
        return showsConfigs ? AclOperation.Read : AclOperation.Describe;
    }

    private async Task AnswerAsync(HttpRequest request, RequestBody body, HttpReply reply)
    {
        using var over = new CancellationTokenSource(Limits.RequestTime, Worker.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(over.Token, server.Stopping);
        RestReply answer;
        try
        {
            answer = await HandleAsync(request, body, either.Token);
        }
        catch (Exception e) when (e is PageException or ConnectException or KafkaException)
        {
            answer = RestReply.Error(
                (e as PageException)?.Status ?? (e is ConfigException ? 400 : 500),
                Worker.Config.Secrets.Hide(e.Message)
            );
        }
        catch (OperationCanceledException) when (over.IsCancellationRequested)
        {
            answer = RestReply.Error(
                500,
                "Request timed out. A change may still take effect. GET /health says whether the worker reaches Kafka."
            );
        }

        reply.IsForUser = answer.Status == 200;
        await reply.SendAsync(answer.Status, answer.ContentType, answer.Body, [.. answer.Headers]);
    }

    private async Task<RestReply> HandleAsync(HttpRequest request, RequestBody body, CancellationToken cancellation)
    {
        string[] path = RestCall.Split(request.Path);
        string method = request.Method == "HEAD" ? "GET" : request.Method;
        // Probes have no credentials.
        if ((method, path) is ("GET", ["health"]))
            return Health();
        string user = access is null ? "an anonymous user" : await access.CheckAsync(request, Needs(request, path), cancellation);
        if (!JsonBody.TryDecode(await body.ReadAsync(Limits.BodyBytes), out ReadOnlyMemory<byte> text))
            throw new PageException(400, JsonBody.NoUnicode);
        await herder.Joined.WaitAsync(cancellation);
        RestCall call = new(request, text, cancellation);
        RestReply reply = await (
            Route(method, path, call)?.Invoke()
            ?? throw (
                Array.Exists(Methods, other => Route(other, path, call) is not null)
                    ? new PageException(405, "HTTP 405 Method Not Allowed")
                    : new PageException(404, "HTTP 404 Not Found")
            )
        );
        if (method != "GET" && path is not ["connector-plugins", ..] && reply.Status < 300)
            Worker.Logger.Changed(method, request.Path, user);
        return reply;
    }

    private Func<Task<RestReply>>? Route(string method, string[] path, RestCall call) =>
        (method, path) switch
        {
            ("GET", []) => () => Task.FromResult(About()),
            ("GET", ["metrics"]) => () => Task.FromResult(Metrics()),
            ("GET", ["connectors"]) => () => views.ListAsync(call),
            ("POST", ["connectors"]) => () => changes.CreateAsync(call),
            (_, ["connectors", var name, .. var rest]) => RouteConnector(method, name, rest, call),
            ("GET", ["connector-plugins"]) => () => Task.FromResult(plugins.List(call)),
            ("GET", ["connector-plugins", var name, "config"]) => () => Task.FromResult(plugins.Describe(name)),
            ("PUT", ["connector-plugins", var name, "config", "validate"]) => () => plugins.ValidateAsync(name, call),
            ("GET", ["admin", "loggers"]) => () => Task.FromResult(loggers.List()),
            ("GET", ["admin", "loggers", var name]) => () => Task.FromResult(loggers.Get(name)),
            ("PUT", ["admin", "loggers", var name]) => () => loggers.SetAsync(name, call),
            _ => null,
        };

    private Func<Task<RestReply>>? RouteConnector(string method, string name, string[] path, RestCall call) =>
        (method, path) switch
        {
            ("GET", []) => () => views.InfoAsync(name, call),
            ("DELETE", []) => () => changes.DeleteAsync(name, call),
            ("GET", ["config"]) => () => views.ConfigAsync(name, call),
            ("PUT", ["config"]) => () => changes.PutAsync(name, call),
            ("PATCH", ["config"]) => () => changes.PatchAsync(name, call),
            ("GET", ["status"]) => () => views.StatusAsync(name, call),
            ("PUT", ["pause"]) => () => changes.SetTargetAsync(name, TargetState.Paused, call),
            ("PUT", ["resume"]) => () => changes.SetTargetAsync(name, TargetState.Started, call),
            ("PUT", ["stop"]) => () => changes.SetTargetAsync(name, TargetState.Stopped, call),
            ("POST", ["restart"]) => () => changes.RestartAsync(name, call),
            ("POST", ["snapshot"]) => () => snapshots.RequestAsync(name, call),
            ("GET", ["tasks"]) => () => views.TasksAsync(name, call),
            ("GET", ["tasks", var task, "status"]) => () => views.TaskStatusAsync(name, task, call),
            ("POST", ["tasks", var task, "restart"]) => () => changes.RestartTaskAsync(name, task, call),
            ("GET", ["topics"]) => () => views.TopicsAsync(name, call),
            ("PUT", ["topics", "reset"]) => () => changes.ResetTopicsAsync(name, call),
            ("GET", ["offsets"]) => () => offsets.GetAsync(name, call),
            ("PATCH", ["offsets"]) => () => offsets.ChangeAsync(name, OffsetRequest.Read(call.Body.Span), call),
            ("DELETE", ["offsets"]) => () => offsets.ChangeAsync(name, null, call),
            _ => null,
        };

    private RestReply About() =>
        RestReply.Of(
            new JsonObject
            {
                ["version"] = KafkaVersion,
                ["commit"] =
                    $"moldau-{typeof(RestApi).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion}",
                ["kafka_cluster_id"] = Worker.Client.Snapshot.ClusterId,
            }
        );

    private RestReply Metrics() => new(200, Encoding.UTF8.GetBytes(metrics.ToText())) { ContentType = PrometheusWriter.ContentType };

    private RestReply Health()
    {
        if (!herder.Joined.IsCompletedSuccessfully)
            return Reply(503, "starting", "Worker is still starting up. It has not joined its group yet.");
        if (herder.Assignment is null)
            return Reply(500, "unhealthy", "Worker has lost contact with its group, and has stopped its tasks.");
        if (Worker.Configs.Follower.Silence > SilenceMax)
            return Reply(500, "unhealthy", "Worker cannot read its config topic.");
        return Reply(200, "healthy", "Worker has completed startup and is ready to handle requests.");

        static RestReply Reply(int code, string status, string message) =>
            RestReply.Of(new JsonObject { ["status"] = status, ["message"] = message }, code);
    }
}
