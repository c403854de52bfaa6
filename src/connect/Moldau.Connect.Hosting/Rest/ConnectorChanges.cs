using System.Text.Json;
using Moldau.Client.Producing;
using Moldau.Connect.Configuration;
using Moldau.Connect.Hosting.Configuration;
using Moldau.Connect.Hosting.Running;
using Moldau.Connect.Hosting.Storage;
using Moldau.Web;

namespace Moldau.Connect.Hosting.Rest;

/// <summary>Answers the requests that change connectors. Any worker does, because each change is decided on the whole config topic.</summary>
internal sealed class ConnectorChanges(Herder herder, ConnectorViews views, PluginRoutes plugins, Forwarding forwarding)
{
    private Worker Worker => herder.Worker;

    private ConfigLog Records => Worker.ConfigRecords;

    public async Task<RestReply> CreateAsync(RestCall call)
    {
        JsonElement body = call.Json();
        string name = body.Field("name") is { ValueKind: JsonValueKind.String } text ? text.GetString()!.Trim() : throw Missing("name");
        Dictionary<string, string> config = Named(
            name,
            RestCall.WithoutNull(RestCall.ReadConfig(body.Field("config") ?? throw Missing("config")))
        );
        TargetState target = body.Field("initial_state")?.ToString().Trim().ToUpperInvariant() switch
        {
            null or "RUNNING" => TargetState.Started,
            "PAUSED" => TargetState.Paused,
            "STOPPED" => TargetState.Stopped,
            var other => throw new PageException(400, $"initial_state is '{other}', but must be RUNNING, PAUSED or STOPPED."),
        };
        PageException exists = new(409, $"Connector {name} already exists");
        if ((await Worker.Configs.ReadAsync(call.Cancellation)).Find(name) is not null)
            throw exists;
        string[] warnings = await CheckAsync(config, call);
        ConfigState before = await ChangeAsync(
            state => state.Find(name) is null ? [Records.Target(name, target), Records.Connector(name, config)] : [],
            call
        );
        return before.Find(name) is null ? Written(name, config, null, warnings) : throw exists;

        static PageException Missing(string field) =>
            new(400, $"The field '{field}' is missing. The body is {{\"name\": \"…\", \"config\": {{…}}}}.");
    }

    public async Task<RestReply> PutAsync(string name, RestCall call)
    {
        name = name.Trim();
        Dictionary<string, string> config = Named(name, RestCall.WithoutNull(RestCall.ReadConfig(call.Json())));
        string[] warnings = await CheckAsync(config, call);
        // A worker of Java's may have left the state of an earlier connector with this name.
        ConfigState before = await ChangeAsync(
            state =>
                state.Find(name) is { } entry
                    ? [Replace(entry, config)]
                    : [Records.Target(name, TargetState.Started), Records.Connector(name, config)],
            call
        );
        return Written(name, config, before.Find(name), warnings);
    }

    public async Task<RestReply> PatchAsync(string name, RestCall call)
    {
        Dictionary<string, string?> patch = RestCall.ReadConfig(call.Json());
        while (true)
        {
            ConnectorEntry entry = ConnectorViews.Require(await Worker.Configs.ReadAsync(call.Cancellation), name);
            Dictionary<string, string> config = Named(
                name,
                entry
                    .Config!.Where(pair => !patch.ContainsKey(pair.Key))
                    .Concat(
                        patch.Where(static pair => pair.Value is not null).Select(static pair => KeyValuePair.Create(pair.Key, pair.Value!))
                    )
                    .ToDictionary()
            );
            string[] warnings = await CheckAsync(config, call);
            if (IsSame(await ChangeAsync(state => IsSame(state) ? [Replace(entry, config)] : [], call)))
                return Written(name, config, entry, warnings);

            bool IsSame(ConfigState state) => state.Find(name)?.Revision == entry.Revision;
        }
    }

    public async Task<RestReply> DeleteAsync(string name, RestCall call)
    {
        await ChangeAsync(name, Records.Deletion, call);
        return RestReply.Empty(204);
    }

    public async Task<RestReply> SetTargetAsync(string name, TargetState target, RestCall call)
    {
        await ChangeAsync(name, entry => entry.Target == target ? [] : [Records.Target(name, target)], call);
        return RestReply.Empty(target == TargetState.Stopped ? 204 : 202);
    }

    public async Task<RestReply> RestartAsync(string name, RestCall call)
    {
        RestartKind kind = new(call.Flag("includeTasks"), call.Flag("onlyFailed"));
        StatusState stored = await Worker.Statuses.ReadAsync(call.Cancellation);
        RestReply plan = RestReply.Of(views.Status(await views.FindAsync(name, call), stored, kind), 202);
        await ChangeAsync(name, _ => [Records.Restart(name, kind)], call);
        return kind == default ? RestReply.Empty(204) : plan;
    }

    public async Task<RestReply> RestartTaskAsync(string name, string task, RestCall call)
    {
        JobId job = ConnectorViews.RequireTask(await views.FindAsync(name, call), task);
        if (await forwarding.ToOwnerAsync(job, call) is { } forwarded)
            return forwarded;
        herder.Restart(job);
        return RestReply.Empty(204);
    }

    public async Task<RestReply> ResetTopicsAsync(string name, RestCall call)
    {
        if (!Worker.Config.TracksTopics)
            throw new PageException(403, "Topic tracking is disabled.");
        if (!Worker.Config.AllowsTopicsReset)
            throw new PageException(403, "Topic tracking reset is disabled.");
        IEnumerable<ActiveTopic> used = (await Worker.Statuses.ReadAsync(call.Cancellation)).Topics.Where(active =>
            active.Connector == name
        );
        await Worker.Producer.ProduceAllAsync(used.Select(Worker.StatusRecords.Forget), call.Cancellation);
        return RestReply.Empty(202);
    }

    private static Dictionary<string, string> Named(string name, Dictionary<string, string> config)
    {
        if (config.GetValueOrDefault("name", name).Trim() is var own && own != name)
            throw new PageException(400, $"The configuration has the name '{own}', but the request is for '{name}'.");
        config["name"] = name;
        return config;
    }

    // As in Kafka, the same configuration restarts the connector, but not its tasks. A task with an incomplete table may be waiting for the
    // configuration to be confirmed, so it gets a new revision.
    private ProducerRecord Replace(ConnectorEntry entry, Properties config)
    {
        bool isAwaited = herder.Statuses.StatusOf(new JobId(entry.Name, 0), Worker.Statuses.State).HasIncompleteTable;
        return ConnectorEntry.AreEqual(entry.Config!, config) && !isAwaited
            ? Records.Restart(entry.Name, default)
            : Records.Connector(entry.Name, config);
    }

    // Returns the warnings.
    private async Task<string[]> CheckAsync(Properties config, RestCall call)
    {
        IReadOnlyList<ConfigProblem> problems = (await plugins.CheckAsync(config, call.Cancellation)).Problems;
        return problems.Where(static problem => !problem.IsWarning).Select(Secrets.Describe).ToArray() is [_, ..] errors
            ? throw new PageException(
                400,
                $"Connector configuration is invalid and contains the following {errors.Length} error(s):\n{string.Join('\n', errors)}"
            )
            : [.. problems.Select(Secrets.Describe)];
    }

    private RestReply Written(string name, Properties config, ConnectorEntry? before, string[] warnings) =>
        (
            RestReply.Of(views.Info((before ?? new ConnectorEntry(name)) with { Config = config }), before is null ? 201 : 200) with
            {
                Headers = before is null ? [$"Location: /connectors/{Uri.EscapeDataString(name)}"] : [],
            }
        ).WithWarnings(warnings);

    private async Task ChangeAsync(string name, Func<ConnectorEntry, IReadOnlyList<ProducerRecord>> decide, RestCall call) =>
        ConnectorViews.Require(await ChangeAsync(state => state.Find(name) is { } entry ? decide(entry) : [], call), name);

    private Task<ConfigState> ChangeAsync(Func<ConfigState, IReadOnlyList<ProducerRecord>> decide, RestCall call) =>
        herder.Assignment is null
            ? throw new PageException(409, "The worker has lost contact with its group, and changes nothing until it is back. Try again.")
            : Worker.ChangeAsync(decide, call.Cancellation);
}
