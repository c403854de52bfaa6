using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Moldau.Operations.Connectors;

/// <summary>Represents the state of a table that a source on Moldau's worker captures.</summary>
/// <param name="State"><c>STREAMING</c>, <c>READING</c> or <c>INCOMPLETE</c>.</param>
/// <param name="Cause">Why it is incomplete or waits, and what to do; empty if there is nothing to say.</param>
internal sealed record TableState(string Name, string State, string Cause)
{
    public const string Streaming = "STREAMING",
        Incomplete = "INCOMPLETE";
}

/// <summary>Represents the status of a connector's own instance, or of one of its tasks.</summary>
/// <param name="Task">The number of the task; null for the connector.</param>
/// <param name="Cause">The first line of the trace, and that of its root cause; empty if there is none.</param>
/// <param name="Gauges">The figures of a task on Moldau's worker.</param>
internal sealed record JobStatus(int? Task, string State, string Worker, string Cause, IReadOnlyDictionary<string, long> Gauges)
{
    public string Name => Task is { } number ? $"task {number}" : "connector";

    /// <summary>Gets the tables of a source's task, the worst first.</summary>
    public IReadOnlyList<TableState> Tables { get; init; } = [];

    /// <summary>Gets whether the job is between two states, as for a moment after each change. One that retries has a cause.</summary>
    public bool IsChanging => State == "UNASSIGNED" || (State == "RESTARTING" && Cause.Length == 0);

    public static JobStatus Read(JsonNode? json)
    {
        string[] lines = $"{json?["trace"]}".Split('\n', StringSplitOptions.TrimEntries);
        return new(
            (int?)json?["id"],
            (string?)json?["state"] ?? "UNASSIGNED",
            $"{json?["worker_id"]}",
            $"{lines[0]} {lines.LastOrDefault(static line => line.StartsWith("Caused by:", StringComparison.Ordinal))}".TrimEnd(),
            (json?["gauges"] as JsonObject ?? []).ToDictionary(static gauge => gauge.Key, static gauge => (long)gauge.Value!)
        )
        {
            Tables =
            [
                .. from table in json?["tables"] as JsonArray ?? []
                select new TableState($"{table?["name"]}", $"{table?["state"]}", $"{table?["cause"]}"),
            ],
        };
    }
}

/// <summary>Represents a connector with its configuration and the status of its tasks.</summary>
/// <param name="Type"><c>source</c> or <c>sink</c>.</param>
/// <param name="Config">The configuration, with its secrets.</param>
internal sealed partial record ConnectorStatus(
    string Name,
    string Type,
    IReadOnlyDictionary<string, string> Config,
    JobStatus Own,
    IReadOnlyList<JobStatus> Tasks
)
{
    public const string Hidden = "[hidden]";

    /// <summary>What stands before the salt in the key of a mask.</summary>
    public const string BeforeSalt = ".with.salt.";

    public string Class => Config.GetValueOrDefault("connector.class") ?? "";

    /// <summary>Gets the consumer group of a sink; null for a source.</summary>
    public string? Group => Type == "sink" ? Config.GetValueOrDefault("consumer.override.group.id", $"connect-{Name}") : null;

    public IEnumerable<JobStatus> Jobs => Tasks.Prepend(Own);

    public IEnumerable<TableState> Tables => Tasks.SelectMany(static task => task.Tables);

    public bool IsStopped => Own.State == "STOPPED" && Tasks.Count == 0;

    /// <summary>Gets the job that says most about the connector. Connect calls a connector running although all its tasks have failed.</summary>
    public JobStatus Worst => Jobs.MaxBy(static job => Array.IndexOf(["UNASSIGNED", "RESTARTING", "FAILED"], job.State))!;

    /// <summary>Reads the answers of a worker. The causes lose the secrets that they quote.</summary>
    public static ConnectorStatus Read(string name, JsonNode? status, JsonNode? info)
    {
        Dictionary<string, string> config = (info?["config"] as JsonObject ?? [])
            .Where(static entry => entry.Value is not null)
            .ToDictionary(static entry => entry.Key, static entry => $"{entry.Value}");
        new ConnectorSecrets(config).HideIn(status);
        return new(
            name,
            $"{info?["type"] ?? status?["type"]}",
            config,
            JobStatus.Read(status?["connector"]),
            [.. (status?["tasks"] as JsonArray ?? []).Select(JobStatus.Read)]
        );
    }

    /// <summary>Returns a key as it may be shown. That of a hashing mask ends with the salt, which would let a reader try values.</summary>
    public static string ShownKey(string key) => key.Split(BeforeSalt, 2) is [var mask, _] ? mask + BeforeSalt + Hidden : key;

    /// <summary>Returns a value as it may be shown. A reference to a config provider is no secret.</summary>
    public static string Shown(string key, string value) =>
        value.Length == 0 || Reference().IsMatch(value) || !(SecretKey().IsMatch(ShownKey(key)) || SecretInAddress().IsMatch(value))
            ? value
            : Hidden;

    [GeneratedRegex(@"^\$\{[^{}]+:[^{}]+\}$")]
    private static partial Regex Reference();

    [GeneratedRegex(
        @"pass(w|phrase)|pwd|secret|token|credential|jaas|user\.info|license|(api|access|account|private|customer|keystore)[._]?key$",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant
    )]
    private static partial Regex SecretKey();

    [GeneratedRegex(@"://[^/@\s]*:[^@\s]*@|(password|pwd|secret|token|sig)=", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex SecretInAddress();
}
