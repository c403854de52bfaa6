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

/// <summary>Reads and makes the records of the config topic, in Kafka's format.</summary>
internal sealed class ConfigLog(KafkaClient client, NewTopic topic, ILogger logger)
    : InternalTopic<ConfigState>(client, topic, "connector configurations", isFenced: true, logger)
{
    private const string ConnectorKey = "connector-",
        TaskKey = "task-",
        CommitKey = "commit-",
        FencingKey = "tasks-fencing-",
        TargetKey = "target-state-",
        RestartKey = "restart-connector-";

    private static readonly string[] Prefixes = [ConnectorKey, TaskKey, CommitKey, FencingKey, TargetKey, RestartKey];

    /// <summary>Returns the record that sets the configuration of a connector.</summary>
    public ProducerRecord Connector(string name, Properties config) => Record(ConnectorKey + name, PropertiesOf(config));

    /// <summary>Returns the record that pauses, stops or resumes a connector. Workers before Kafka 3.5 read only the first field.</summary>
    public ProducerRecord Target(string name, TargetState target) =>
        Record(
            TargetKey + name,
            new() { ["state"] = target == TargetState.Started ? "STARTED" : "PAUSED", ["state.v2"] = target.ToString().ToUpperInvariant() }
        );

    /// <summary>Returns the record that asks for a restart.</summary>
    public ProducerRecord Restart(string name, RestartKind kind) =>
        Record(RestartKey + name, new() { ["include-tasks"] = kind.IncludesTasks, ["only-failed"] = kind.IsOnlyForFailed });

    /// <summary>Returns the record which says that all earlier tasks are fenced.</summary>
    public ProducerRecord Fencing(ConnectorEntry entry) => Record(FencingKey + entry.Name, new() { ["task-count"] = entry.Tasks.Count });

    /// <summary>Returns the records that replace the tasks of a connector.</summary>
    public IReadOnlyList<ProducerRecord> Tasks(ConnectorEntry entry, IReadOnlyList<Properties> tasks) =>
        [
            .. Enumerable
                .Range(0, Math.Max(tasks.Count, entry.Tasks.Count))
                .Select(task =>
                    Record(TaskKey + new JobId(entry.Name, task).ToKey(), task < tasks.Count ? PropertiesOf(tasks[task]) : null)
                ),
            Record(CommitKey + entry.Name, new() { ["tasks"] = tasks.Count }),
        ];

    /// <summary>Returns the records that delete a connector. Its tasks get tombstones too, because they have its passwords.</summary>
    public IReadOnlyList<ProducerRecord> Deletion(ConnectorEntry entry) =>
        [
            .. ((string[])[ConnectorKey, TargetKey, CommitKey, RestartKey]).Select(prefix => Record(prefix + entry.Name, null)),
            .. Enumerable.Range(0, entry.Tasks.Count).Select(task => Record(TaskKey + new JobId(entry.Name, task).ToKey(), null)),
        ];

    /// <summary>Applies a record to a state. Returns why it is ignored; null if it is not.</summary>
    public static string? Apply(ConfigState state, ConsumedRecord record)
    {
        state.Revision = record.Offset;
        string key = Encoding.UTF8.GetString(record.Key.Span);
        if (Array.Find(Prefixes, each => key.StartsWith(each, StringComparison.Ordinal)) is not { } prefix)
            return key == "session-key" || key.StartsWith("logger-cluster-", StringComparison.Ordinal) ? null : "its key is unknown";
        if ((prefix == TaskKey ? JobId.ParseTask(key[prefix.Length..]) : new JobId(key[prefix.Length..])) is not { } job)
            return "its key names no task";
        try
        {
            ConnectorEntry entry = state.Entries.GetValueOrDefault(job.Connector) ?? new ConnectorEntry(job.Connector);
            entry = record.Value.HasValue
                ? Set(entry, prefix, job.Task, JsonText.Parse(record.Value.Span), record.Offset)
                : Remove(entry, prefix, job.Task);
            bool isEmpty = entry is { Config: null, Target: TargetState.Started, ProducerCount: 0, Uncommitted.IsEmpty: true };
            state.Entries = isEmpty ? state.Entries.Remove(entry.Name) : state.Entries.SetItem(entry.Name, entry);
            return null;
        }
        catch (Exception e) when (JsonText.IsMalformed(e))
        {
            // Not the parser's message, which quotes the value.
            return $"the value of {key} is malformed";
        }
    }

    /// <inheritdoc/>
    protected override ConfigState Empty(ConfigState? earlier) => new();

    /// <inheritdoc/>
    protected override ConfigState Copy(ConfigState state) => new() { Entries = state.Entries, Revision = state.Revision };

    /// <inheritdoc/>
    protected override string? Replay(ConfigState state, ConsumedRecord record) => Apply(state, record);

    private static ConnectorEntry Set(ConnectorEntry entry, string prefix, int task, JsonElement value, long offset) =>
        prefix switch
        {
            ConnectorKey => entry with { Config = ReadProperties(value), Revision = offset },
            TaskKey => entry with { Uncommitted = entry.Uncommitted.SetItem(task, ReadProperties(value)) },
            CommitKey => Commit(entry, value.Required("tasks").GetInt32(), offset),
            FencingKey => entry with { ProducerCount = value.Required("task-count").GetInt32(), FencingRevision = offset },
            TargetKey => entry with { Target = ReadTarget(value.Field("state.v2") ?? value.Required("state")) },
            _ => entry with
            {
                Restarts = entry.Restarts.SetItem(
                    new RestartKind(value.Field("include-tasks")?.GetBoolean() == true, value.Field("only-failed")?.GetBoolean() == true),
                    offset
                ),
            },
        };

    private static ConnectorEntry Remove(ConnectorEntry entry, string prefix, int task) =>
        prefix switch
        {
            ConnectorKey => new ConnectorEntry(entry.Name) { ProducerCount = entry.ProducerCount, Target = entry.Target },
            TaskKey => entry with { Uncommitted = entry.Uncommitted.Remove(task) },
            TargetKey => entry with { Target = TargetState.Started },
            _ => entry,
        };

    // Compaction can leave a commit without its connector or without some of its tasks. The connector's owner then writes them again.
    private static ConnectorEntry Commit(ConnectorEntry entry, int count, long offset)
    {
        bool isWhole = entry.Config is not null && count >= 0 && Enumerable.Range(0, count).All(entry.Uncommitted.ContainsKey);
        return entry with
        {
            Tasks = isWhole ? [.. Enumerable.Range(0, count).Select(task => entry.Uncommitted[task])] : [],
            Applied = isWhole ? entry.Config : null,
            TasksRevision = offset,
            Uncommitted = ImmutableDictionary<int, Properties>.Empty,
        };
    }

    private static TargetState ReadTarget(JsonElement name) =>
        name.GetString() switch
        {
            "STARTED" => TargetState.Started,
            "PAUSED" => TargetState.Paused,
            "STOPPED" => TargetState.Stopped,
            _ => throw new JsonException("unknown state"),
        };

    private static Dictionary<string, string> ReadProperties(JsonElement value)
    {
        Dictionary<string, string> properties = new(StringComparer.Ordinal);
        foreach (JsonProperty each in value.Required("properties").EnumerateObject())
        {
            if (each.Value.GetString() is { } text)
                properties[each.Name] = text;
        }

        return properties;
    }

    private static JsonObject PropertiesOf(Properties properties) => new() { ["properties"] = JsonText.ObjectOf(properties) };

    private ProducerRecord Record(string key, JsonObject? value) =>
        new(Subject.Name, Encoding.UTF8.GetBytes(key), value is null ? null : JsonText.ToBytes(value));
}
