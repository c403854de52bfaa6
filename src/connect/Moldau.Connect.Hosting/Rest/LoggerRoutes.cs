using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging;
using Moldau.Connect.Hosting.Running;
using Moldau.Web;

namespace Moldau.Connect.Hosting.Rest;

/// <summary>Answers the requests below <c>/admin/loggers</c>.</summary>
internal sealed class LoggerRoutes(Worker worker, Forwarding forwarding)
{
    // Log4j's names, in the order of LogLevel.
    private static readonly string[] Levels = ["TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL", "OFF"];

    public RestReply List() =>
        RestReply.Of(new JsonObject(worker.Loggers.All.Select(static each => KeyValuePair.Create(each.Key, (JsonNode?)Of(each.Value)))));

    public RestReply Get(string name) =>
        RestReply.Of(
            Of(
                worker.Loggers.All.FirstOrDefault(each => each.Key == name).Value
                    ?? throw new PageException(404, $"Logger {name} not found.")
            )
        );

    public async Task<RestReply> SetAsync(string name, RestCall call)
    {
        int level = Array.IndexOf(Levels, call.Json().Field("level")?.ToString().Trim().ToUpperInvariant());
        if (level < 0)
            throw new PageException(400, $"The field 'level' must be one of {string.Join(", ", Levels)}.");
        List<string> changed = worker.Loggers.Set(name, (LogLevel)level, worker.Time.GetUtcNow())
            ?? throw new PageException(400, $"More than {Limits.Names} loggers have a level. GET /admin/loggers lists them.");
        if (!RestCall.Parameters(call.Request, "scope").Contains("cluster", StringComparer.OrdinalIgnoreCase))
            return RestReply.Of(JsonText.ArrayOf(changed));
        RestReply[] replies = await Task.WhenAll(forwarding.Others.Select(other => forwarding.SendAsync(other, "scope=worker", call)));
        return Array.Find(replies, static reply => reply.Status != 200) ?? RestReply.Empty(204);
    }

    private static JsonObject Of(LevelSetting setting) =>
        new() { ["level"] = Levels[(int)setting.Level], ["last_modified"] = setting.ModifiedAt?.ToUnixTimeMilliseconds() };
}
