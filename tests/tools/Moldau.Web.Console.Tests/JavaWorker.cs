using System.Net;
using System.Text.Json.Nodes;
using Moldau.Operations.Connectors;

namespace Moldau.Web.Tests;

/// <summary>Answers as Java's Connect worker does for one sink with one task. <see cref="FailedSink"/> has a real worker.</summary>
internal sealed class JavaWorker : HttpMessageHandler
{
    public const string Name = "shop <1>",
        Password = "hunter2";

    private string own = "RUNNING";

    public string TaskState { get; set; } = "FAILED";

    /// <summary>Gets the states of tables, which Moldau's worker adds to the status of a task.</summary>
    public JsonArray? Tables { get; init; }

    /// <summary>Gets the figures that Moldau's worker adds there.</summary>
    public JsonObject? Gauges { get; init; }

    /// <summary>Gets the requests that have changed something.</summary>
    public List<string> Orders { get; } = [];

    public ConnectApi Open() => new($"user:{Password}@connect.example", TimeSpan.FromMinutes(1), TimeProvider.System, this);

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        string[] path = [.. request.RequestUri!.AbsolutePath.Split('/').Skip(2).Select(Uri.UnescapeDataString)];
        JsonNode? answer = path switch
        {
            [] => new JsonObject
            {
                [Name] = new JsonObject { ["info"] = Info(), ["status"] = Status() },
            },
            [Name] => Info(),
            [Name, "status"] => Status(),
            [Name, var order] => Obey(order),
            _ => null,
        };
        return Task.FromResult(
            new HttpResponseMessage(answer is null ? HttpStatusCode.NotFound : HttpStatusCode.OK)
            {
                Content = new StringContent($"{answer}"),
            }
        );
    }

    private static JsonObject Info() =>
        new()
        {
            ["type"] = "sink",
            ["config"] = new JsonObject
            {
                ["connector.class"] = "io.confluent.connect.jdbc.JdbcSinkConnector",
                ["connection.password"] = Password,
            },
        };

    private JsonObject Status()
    {
        var task = new JsonObject
        {
            ["id"] = 0,
            ["state"] = TaskState,
            ["worker_id"] = "w:8083",
        };
        if (Tables is not null)
            task["tables"] = Tables.DeepClone();
        if (Gauges is not null)
            task["gauges"] = Gauges.DeepClone();
        if (TaskState == "FAILED")
            task["trace"] = $"ConnectException: Exiting\n\tat a\nCaused by: {Password} is refused\n\tat b";
        return new JsonObject
        {
            ["connector"] = new JsonObject { ["state"] = own, ["worker_id"] = "w:8083" },
            ["tasks"] = new JsonArray(task),
        };
    }

    private JsonObject Obey(string order)
    {
        Orders.Add(order);
        own = order == "pause" ? "PAUSED" : "RUNNING";
        TaskState = own;
        return [];
    }
}
