using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Moldau.Operations.Connectors;

/// <summary>Represents the status of a connector's own instance, or of one of its tasks.</summary>
/// <param name="Task">The number of the task; null for the connector.</param>
/// <param name="Cause">The first line of the trace, and that of its root cause; empty if there is none.</param>
/// <param name="Gauges">The figures of a task on Moldau's worker.</param>
internal sealed record JobStatus(int? Task, string State, string Worker, string Cause, IReadOnlyDictionary<string, long> Gauges)
{
    public string Name => Task is { } number ? $"task {number}" : "connector";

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
        );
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

    public string Class => Config.GetValueOrDefault("connector.class") ?? "";

    /// <summary>Gets the consumer group of a sink; null for a source.</summary>
    public string? Group => Type == "sink" ? Config.GetValueOrDefault("consumer.override.group.id", $"connect-{Name}") : null;

    public IEnumerable<JobStatus> Jobs => Tasks.Prepend(Own);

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

    /// <summary>Returns a value as it may be shown. A reference to a config provider is no secret.</summary>
    public static string Shown(string key, string value) =>
        value.Length == 0 || Reference().IsMatch(value) || !(SecretKey().IsMatch(key) || SecretInAddress().IsMatch(value)) ? value : Hidden;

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
