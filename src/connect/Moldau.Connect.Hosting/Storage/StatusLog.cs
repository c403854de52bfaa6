using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;

namespace Moldau.Connect.Hosting.Storage;

/// <summary>Defines the states of connectors and tasks. A job that retries after a failure is <see cref="Restarting"/>.</summary>
internal enum JobState
{
    Unassigned,
    Running,
    Paused,
    Stopped,
    Restarting,
    Failed,
}

/// <summary>Represents the status of a connector or task.</summary>
/// <param name="State">The state.</param>
/// <param name="WorkerId">The worker that has reported it.</param>
/// <param name="Trace">Why it has failed or retries.</param>
/// <param name="Version">The version of its plug-in.</param>
internal sealed record JobStatus(JobState State, string WorkerId, string? Trace = null, string? Version = null)
{
    /// <summary>Gets the figures that a task has set, as a JSON object; null if there are none. Java's workers skip the field.</summary>
    public string? Gauges { get; init; }

    /// <summary>Gets the states of a source's tables, as a JSON array with the worst first; null if there are none.</summary>
    public string? Tables { get; init; }

    public bool HasIncompleteTable =>
        Tables is not null && JsonNode.Parse(Tables) is JsonArray and [{ } worst, ..] && $"{worst["state"]}" == "INCOMPLETE";

    /// <summary>Gets the state as Kafka spells it.</summary>
    public string StateName => State.ToString().ToUpperInvariant();
}

/// <summary>Represents a topic that a connector has used (KIP-558).</summary>
internal readonly record struct ActiveTopic(string Connector, string Topic);

/// <summary>Represents the content of the status topic.</summary>
internal sealed class StatusState
{
    public ImmutableDictionary<JobId, JobStatus> Jobs { get; set; } = ImmutableDictionary<JobId, JobStatus>.Empty;

    public ImmutableHashSet<ActiveTopic> Topics { get; set; } = [];
}

/// <summary>Reads and makes the records of the status topic, in Kafka's format.</summary>
internal sealed class StatusLog(KafkaClient client, NewTopic topic, ILogger logger)
    : InternalTopic<StatusState>(client, topic, "statuses", isFenced: false, logger)
{
    private const string ConnectorKey = "status-connector-",
        TaskKey = "status-task-",
        TopicKey = "status-topic-",
        TopicSeparator = ":connector-";

    /// <summary>Returns the record that sets a status, or removes it.</summary>
    public ProducerRecord Status(JobId job, JobStatus? status, int generation)
    {
        string key = (job.IsTask ? TaskKey : ConnectorKey) + job.ToKey();
        if (status is null)
            return Record(key, null);
        JsonObject value = new()
        {
            ["state"] = status.StateName,
            ["trace"] = status.Trace,
            ["worker_id"] = status.WorkerId,
            ["generation"] = generation,
            ["version"] = status.Version,
        };
        if (status.Gauges is { } gauges)
            value["gauges"] = JsonNode.Parse(gauges);
        if (status.Tables is { } tables)
            value["tables"] = JsonNode.Parse(tables);
        return Record(key, value);
    }

    /// <summary>Returns the record which says that a task has used a topic.</summary>
    public ProducerRecord Use(ActiveTopic active, int task, DateTimeOffset now) =>
        Record(
            KeyOf(active),
            new()
            {
                ["topic"] = new JsonObject
                {
                    ["name"] = active.Topic,
                    ["connector"] = active.Connector,
                    ["task"] = task,
                    ["discoverTimestamp"] = now.ToUnixTimeMilliseconds(),
                },
            }
        );

    /// <summary>Returns the record that forgets the use of a topic.</summary>
    public ProducerRecord Forget(ActiveTopic active) => Record(KeyOf(active), null);

    /// <inheritdoc/>
    protected override StatusState Empty(StatusState? earlier) => new();

    /// <inheritdoc/>
    protected override StatusState Copy(StatusState state) => new() { Jobs = state.Jobs, Topics = state.Topics };

    /// <inheritdoc/>
    protected override string? Replay(StatusState state, ConsumedRecord record)
    {
        string key = Encoding.UTF8.GetString(record.Key.Span);
        if (key.StartsWith(TopicKey, StringComparison.Ordinal) && key[TopicKey.Length..].Split(TopicSeparator, 2) is [var used, var name])
        {
            state.Topics = record.Value.HasValue ? state.Topics.Add(new(name, used)) : state.Topics.Remove(new(name, used));
            return null;
        }

        JobId? job = null;
        if (key.StartsWith(ConnectorKey, StringComparison.Ordinal))
            job = new JobId(key[ConnectorKey.Length..]);
        else if (key.StartsWith(TaskKey, StringComparison.Ordinal))
            job = JobId.ParseTask(key[TaskKey.Length..]);
        if (job is null)
            return "its key is unknown";
        try
        {
            state.Jobs = record.Value.HasValue
                ? state.Jobs.SetItem(job.Value, Read(JsonText.Parse(record.Value.Span)))
                : state.Jobs.Remove(job.Value);
            return null;
        }
        catch (Exception e) when (JsonText.IsMalformed(e))
        {
            return $"the value of {key} is malformed";
        }
    }

    private static JobStatus Read(JsonElement value) =>
        new(
            Enum.TryParse(value.Required("state").GetString(), ignoreCase: true, out JobState state) ? state : JobState.Unassigned,
            value.Required("worker_id").GetString()!,
            value.Field("trace")?.GetString(),
            value.Field("version")?.GetString()
        )
        {
            Gauges = value.Field("gauges")?.GetRawText(),
            Tables = value.Field("tables") is { } tables ? JsonNode.Parse(tables.GetRawText())?.ToJsonString() : null,
        };

    private static string KeyOf(ActiveTopic active) => TopicKey + active.Topic + TopicSeparator + active.Connector;

    private ProducerRecord Record(string key, JsonObject? value) =>
        new(Subject.Name, Encoding.UTF8.GetBytes(key), value is null ? null : JsonText.ToBytes(value));
}
