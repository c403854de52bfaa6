using System.Globalization;
using System.Text.Json.Nodes;
using Moldau.Client;
using Moldau.Connect.Hosting.Running;
using Moldau.Connect.Hosting.Storage;
using Moldau.Web;

namespace Moldau.Connect.Hosting.Rest;

/// <summary>Answers the requests that read connectors. While Kafka does not answer, it shows what the worker knows.</summary>
internal sealed class ConnectorViews(Herder herder)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private Worker Worker => herder.Worker;

    /// <summary>Returns a connector.</summary>
    /// <exception cref="PageException">There is none with this name.</exception>
    public static ConnectorEntry Require(ConfigState state, string name) =>
        state.Find(name) ?? throw new PageException(404, $"Connector {name} not found");

    /// <summary>Returns a task of a connector.</summary>
    /// <exception cref="PageException">There is none with this number.</exception>
    public static JobId RequireTask(ConnectorEntry entry, string number) =>
        int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out int task)
        && entry.Jobs.Contains(new JobId(entry.Name, task))
            ? new JobId(entry.Name, task)
            : throw new PageException(404, $"Task {entry.Name}-{number} not found");

    public async Task<ConnectorEntry> FindAsync(string name, RestCall call) => Require(await ReadAsync(Worker.Configs, call), name);

    public async Task<RestReply> ListAsync(RestCall call)
    {
        IEnumerable<ConnectorEntry> all = (await ReadAsync(Worker.Configs, call)).Connectors;
        string[] expanded = [.. RestCall.Parameters(call.Request, "expand")];
        if (expanded.Length == 0)
            return RestReply.Of(JsonText.ArrayOf(all.Select(static entry => entry.Name)));
        StatusState stored = await ReadAsync(Worker.Statuses, call);
        JsonObject list = [];
        foreach (ConnectorEntry entry in all)
        {
            JsonObject parts = [];
            list[entry.Name] = parts;
            if (expanded.Contains("status"))
                parts["status"] = Status(entry, stored);
            if (expanded.Contains("info"))
                parts["info"] = Info(entry);
        }

        return RestReply.Of(list);
    }

    public async Task<RestReply> InfoAsync(string name, RestCall call) => RestReply.Of(Info(await FindAsync(name, call)));

    public async Task<RestReply> ConfigAsync(string name, RestCall call) =>
        RestReply.Of(JsonText.ObjectOf((await FindAsync(name, call)).Config!));

    public async Task<RestReply> StatusAsync(string name, RestCall call) =>
        RestReply.Of(Status(await FindAsync(name, call), await ReadAsync(Worker.Statuses, call)));

    public async Task<RestReply> TasksAsync(string name, RestCall call) =>
        RestReply.Of(
            JsonText.ArrayOf(
                (await FindAsync(name, call)).Tasks.Select(
                    (config, task) => new JsonObject { ["id"] = TaskId(name, task), ["config"] = JsonText.ObjectOf(config) }
                )
            )
        );

    public async Task<RestReply> TaskStatusAsync(string name, string task, RestCall call)
    {
        JobId job = RequireTask(await FindAsync(name, call), task);
        return RestReply.Of(State(job, herder.Statuses.StatusOf(job, await ReadAsync(Worker.Statuses, call))));
    }

    public async Task<RestReply> TopicsAsync(string name, RestCall call)
    {
        if (!Worker.Config.TracksTopics)
            throw new PageException(403, "Topic tracking is disabled.");
        IEnumerable<string> topics =
            from active in (await ReadAsync(Worker.Statuses, call)).Topics
            where active.Connector == name
            select active.Topic;
        return RestReply.Of(
            new JsonObject { [name] = new JsonObject { ["topics"] = JsonText.ArrayOf(topics.Order(StringComparer.Ordinal)) } }
        );
    }

    /// <summary>Returns a connector with its configuration.</summary>
    public JsonObject Info(ConnectorEntry entry) =>
        new()
        {
            ["name"] = entry.Name,
            ["config"] = JsonText.ObjectOf(entry.Config!),
            ["tasks"] = JsonText.ArrayOf(entry.Tasks.Select((_, task) => TaskId(entry.Name, task))),
            ["type"] = TypeOf(entry),
        };

    /// <summary>Returns the status of a connector. A task that has been removed is listed until it has stopped.</summary>
    /// <param name="entry">The connector.</param>
    /// <param name="stored">The status topic.</param>
    /// <param name="restart">A request whose jobs are shown as restarting.</param>
    public JsonObject Status(ConnectorEntry entry, StatusState stored, RestartKind? restart = null)
    {
        IEnumerable<JobId> tasks = entry.Jobs.Where(static job => job.IsTask).Union(herder.Statuses.LiveTasksOf(entry.Name, stored));
        return new()
        {
            ["name"] = entry.Name,
            ["connector"] = Of(new JobId(entry.Name)),
            ["tasks"] = JsonText.ArrayOf(tasks.OrderBy(static job => job.Task).Select(Of)),
            ["type"] = TypeOf(entry),
        };

        JsonObject Of(JobId job)
        {
            JobStatus status = herder.Statuses.StatusOf(job, stored);
            // STOPPED promises that the offsets are final, so it ends with the request, not when the owner has seen that.
            bool isResumed = status.State == JobState.Stopped && entry.Target != TargetState.Stopped;
            bool restarts = isResumed || restart?.Covers(job, status.State) == true;
            return State(job, restarts ? status with { State = JobState.Restarting, Trace = null } : status);
        }
    }

    private static JsonObject TaskId(string name, int task) => new() { ["connector"] = name, ["task"] = task };

    private static JsonObject State(JobId job, JobStatus status)
    {
        JsonObject state = job.IsTask ? new() { ["id"] = job.Task } : [];
        state["state"] = status.StateName;
        state["worker_id"] = status.WorkerId;
        state["version"] = status.Version;
        if (status.Trace is { } trace)
            state["trace"] = trace;
        if (status.Gauges is { } gauges)
            state["gauges"] = JsonNode.Parse(gauges);
        if (status.Tables is { } tables)
            state["tables"] = JsonNode.Parse(tables);
        return state;
    }

    private string TypeOf(ConnectorEntry entry) => Worker.PluginOf(entry)?.Kind.ToString().ToLowerInvariant() ?? "unknown";

    private async Task<TState> ReadAsync<TState>(FollowedTopic<TState> topic, RestCall call)
        where TState : class
    {
        try
        {
            TimeSpan left = Patience - topic.Follower.Silence;
            return left > TimeSpan.Zero ? await topic.ReadAsync(call.Cancellation).WaitAsync(left, Worker.Time) : topic.State;
        }
        catch (Exception e) when (e is KafkaException or TimeoutException)
        {
            // The follower has logged it.
            return topic.State;
        }
    }
}
