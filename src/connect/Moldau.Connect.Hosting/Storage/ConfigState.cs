using System.Collections.Immutable;

namespace Moldau.Connect.Hosting.Storage;

/// <summary>Defines what the user wants a connector to do.</summary>
internal enum TargetState
{
    Started,
    Paused,
    Stopped,
}

/// <summary>Represents a request to restart a connector (KIP-745).</summary>
internal readonly record struct RestartKind(bool IncludesTasks, bool IsOnlyForFailed)
{
    /// <summary>Returns whether the request applies to a job in a state.</summary>
    public bool Covers(JobId job, JobState state) => (IncludesTasks || !job.IsTask) && (!IsOnlyForFailed || state == JobState.Failed);
}

/// <summary>Represents what the config topic says about one name. Revisions are offsets in that topic.</summary>
internal sealed record ConnectorEntry(string Name)
{
    /// <summary>Gets the configuration with its placeholders; null if there is no such connector.</summary>
    public Properties? Config { get; init; }

    public long Revision { get; init; } = -1;

    public TargetState Target { get; init; }

    /// <summary>Gets the committed configurations of the tasks.</summary>
    public IReadOnlyList<Properties> Tasks { get; init; } = [];

    /// <summary>Gets the connector's configuration at the time of that commit, which has the tasks' converters and transformations.</summary>
    public Properties? Applied { get; init; }

    public long TasksRevision { get; init; } = -1;

    /// <summary>Gets the task configurations that wait for their commit.</summary>
    public ImmutableDictionary<int, Properties> Uncommitted { get; init; } = ImmutableDictionary<int, Properties>.Empty;

    /// <summary>Gets how many tasks may have a transactional id. It outlives the connector, as its zombie tasks may.</summary>
    public int ProducerCount { get; init; }

    public long FencingRevision { get; init; } = -1;

    /// <summary>Gets the revision of the last request of each kind.</summary>
    public ImmutableDictionary<RestartKind, long> Restarts { get; init; } = ImmutableDictionary<RestartKind, long>.Empty;

    /// <summary>Gets whether all tasks before the committed ones were fenced.</summary>
    public bool IsFenced => FencingRevision >= TasksRevision;

    /// <summary>Gets the connector and the tasks that should run.</summary>
    public IEnumerable<JobId> Jobs =>
        Enumerable.Range(-1, 1 + (Target == TargetState.Stopped ? 0 : Tasks.Count)).Select(task => new JobId(Name, task));

    /// <summary>Returns whether two configurations have the same keys and values.</summary>
    public static bool AreEqual(Properties one, Properties other) => one.Count == other.Count && one.All(other.Contains);
}

/// <summary>Represents the content of the config topic. Only <see cref="ConfigLog"/> changes it, before others see it.</summary>
internal sealed class ConfigState
{
    private HashSet<JobId>? jobs;

    /// <summary>Gets or sets the entries, including those of names without a connector.</summary>
    public ImmutableDictionary<string, ConnectorEntry> Entries { get; set; } = ImmutableDictionary<string, ConnectorEntry>.Empty;

    /// <summary>Gets or sets the offset of the last record.</summary>
    public long Revision { get; set; } = -1;

    /// <summary>Gets the connectors by name.</summary>
    public IEnumerable<ConnectorEntry> Connectors =>
        Entries.Values.Where(static entry => entry.Config is not null).OrderBy(static entry => entry.Name, StringComparer.Ordinal);

    /// <summary>Gets all that should run.</summary>
    public IReadOnlySet<JobId> Jobs => jobs ??= [.. Connectors.SelectMany(static entry => entry.Jobs)];

    /// <summary>Returns a connector; null if there is none.</summary>
    public ConnectorEntry? Find(string name) => Entries.GetValueOrDefault(name) is { Config: not null } found ? found : null;
}
