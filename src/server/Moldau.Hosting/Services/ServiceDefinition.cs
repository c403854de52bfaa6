using Moldau.Broker.Backups.Restoring;
using Moldau.Broker.Configuration;
using Moldau.Metadata.Configuration;

namespace Moldau.Hosting.Services;

/// <summary>
/// Declares all that nodes, hosts and commands know of a built-in service. Only <see cref="PrepareAsync"/> refers to its code, so that one
/// that is off loads no assembly.
/// </summary>
/// <param name="Name">The name in the banner, the log and the memory budget.</param>
/// <param name="IsWanted">Returns whether a configuration asks for the service.</param>
internal sealed record ServiceDefinition(string Name, Func<ConfigValues, bool> IsWanted) : ServiceSettings(Name, IsWanted)
{
    /// <summary>
    /// Gets the function that binds addresses and returns the service; null in a host that lacks it. An exception keeps the nodes from
    /// starting.
    /// </summary>
    public Func<ServiceContext, Task<INodeService>>? PrepareAsync { get; init; }

    /// <inheritdoc/>
    public override bool IsContained => PrepareAsync is not null;

    /// <summary>Gets the prefix of the names of its keys; null if it has none.</summary>
    public string? Prefix { get; init; }

    /// <summary>Gets whether <c>moldau security init --add</c> copies its keys, with their secrets, into the file of a new node.</summary>
    public bool AreKeysCarried { get; init; }

    /// <summary>
    /// Gets the words with which a host that lacks the service warns of its keys, and the command that runs it without a node; null for no
    /// warning.
    /// </summary>
    public (string Title, string? Command)? WarnsIfLacking { get; init; }

    /// <summary>
    /// Gets whether the nodes of a process share one instance, which outlives each of them, as a service with a port needs. Otherwise each
    /// run of a node has its own.
    /// </summary>
    public bool IsShared { get; init; }

    /// <summary>Gets whether it runs in a drill, and so in a detached copy. Only a service that stays within its cluster may.</summary>
    public bool RunsInDrill { get; init; }

    /// <summary>Gets whether it runs in a detached copy, although not in a drill.</summary>
    public bool RunsInCopy { get; init; }

    /// <summary>Gets the names under which it takes requests in DescribeCluster, as an <see cref="IAnsweringService"/>.</summary>
    public IReadOnlyList<string> Endpoints { get; init; } = [];

    /// <summary>Returns whether a key has <see cref="Prefix"/>.</summary>
    public bool Owns(string key) => Prefix is not null && key.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Returns a warning for each of its keys if the host lacks the service. Released programs start with such keys.</summary>
    public IEnumerable<string> WarningsOf(ConfigValues values) =>
        IsContained || WarnsIfLacking is not var (title, command)
            ? []
            : from pair in values.Given.Concat(values.Others).OrderBy(static pair => pair.Key, StringComparer.Ordinal)
            where pair.Value.Length > 0 && Owns(pair.Key)
            select $"{pair.Key} starts nothing: this node runs inside another program, whose package does not contain {title}. "
                + $"{(command is null ? "Run" : $"Run '{command}' against the node, or run")} the node with 'moldau start'";

    /// <summary>Returns why the service does not run in a restored or copied directory; null if it does.</summary>
    /// <param name="read">Returns what a restore or <c>moldau storage detach</c> has left in the directory; null if nothing.</param>
    public string? ObjectionTo(Func<RestoredSettings?> read) =>
        (RunsInDrill ? null : read()) switch
        {
            { DrillOf: not null } => Reason("a drill", RestoredSettings.DrillKey),
            { CopyOf: not null } when !RunsInCopy => Reason("a detached copy", RestoredSettings.CopyKey),
            _ => null,
        };

    private string Reason(string kind, string line) =>
        $"the service '{Name}' is off, because this cluster is {kind} and its original may still run. To keep the cluster for good, "
        + $"remove the line '{line}' from {RestoredSettings.FileName} on each node, and restart the nodes";
}
