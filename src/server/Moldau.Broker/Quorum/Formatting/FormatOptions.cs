using Moldau.Protocol;
using Moldau.Storage;

namespace Moldau.Broker.Quorum.Formatting;

/// <summary>Specifies the voters of a new quorum (KIP-853).</summary>
public enum InitialQuorum
{
    /// <summary>Not specified: valid for a node that is only a broker, and with <c>controller.quorum.voters</c>.</summary>
    Unspecified,

    /// <summary><c>--standalone</c>: this node only.</summary>
    Standalone,

    /// <summary><c>--initial-controllers</c>: the specified controllers.</summary>
    InitialControllers,

    /// <summary><c>--no-initial-controllers</c>: none, because the node joins an existing quorum.</summary>
    NoInitialControllers,
}

/// <summary>Represents the options of <c>storage format</c>, from the command line and the node's configuration.</summary>
public sealed record FormatOptions
{
    /// <summary><c>--cluster-id</c>.</summary>
    public required string ClusterId { get; init; }

    /// <summary><c>node.id</c>.</summary>
    public required BrokerId NodeId { get; init; }

    /// <summary><c>log.dirs</c>.</summary>
    public required IReadOnlyList<string> Directories { get; init; }

    /// <summary><c>metadata.log.dir</c>, or the first of <c>log.dirs</c>.</summary>
    public required string MetadataDirectory { get; init; }

    /// <summary>Whether <c>process.roles</c> contains <c>controller</c>.</summary>
    public required bool IsController { get; init; }

    /// <summary>The first of <c>controller.listener.names</c>.</summary>
    public string ControllerListener { get; init; } = "CONTROLLER";

    /// <summary>
    /// The advertised address of that listener, for <see cref="InitialQuorum.Standalone"/>. An empty host stands for localhost.
    /// </summary>
    public (string Host, int Port) ControllerAddress { get; init; }

    /// <summary>Whether <c>controller.quorum.voters</c> is set.</summary>
    public bool HasConfiguredVoters { get; init; }

    /// <summary>The voters of the new quorum.</summary>
    public InitialQuorum Quorum { get; init; }

    /// <summary>The id of a new cluster when a node formats its directories itself; null for a random one.</summary>
    public string? NewClusterId { get; init; }

    /// <summary>How the node has got the cluster id.</summary>
    public ClusterMembership Membership { get; init; }

    /// <summary>The voters of <see cref="InitialQuorum.InitialControllers"/>.</summary>
    public IReadOnlyList<InitialController> InitialControllers { get; init; } = [];

    /// <summary><c>--release-version</c>; null for the latest.</summary>
    public string? ReleaseVersion { get; init; }

    /// <summary><c>--feature</c>, each as <c>name=level</c>.</summary>
    public IReadOnlyList<string> Features { get; init; } = [];

    /// <summary><c>--add-scram</c>: SCRAM users of a new cluster, each as <c>MECHANISM=[name=…,password=…]</c>.</summary>
    public IReadOnlyList<string> ScramCredentials { get; init; } = [];

    /// <summary><c>--ignore-formatted</c>: whether to skip directories that are already formatted, instead of failing.</summary>
    public bool IgnoreFormatted { get; init; }

    /// <summary>
    /// Whether unformatted directories must be empty. Otherwise they must only contain no logs: the tool formats directories that a user
    /// has specified.
    /// </summary>
    public bool RequireEmpty { get; init; }

    /// <summary>Whether to skip data directories that cannot be written, without which a node can start.</summary>
    public bool SkipUnusable { get; init; }
}

/// <summary>Specifies the purpose of a formatted directory.</summary>
public enum FormattedKind
{
    /// <summary>Partition logs only.</summary>
    Data,

    /// <summary>The metadata log, with configured voters.</summary>
    Metadata,

    /// <summary>The metadata log of a node that is not among the initial voters.</summary>
    DynamicMetadata,

    /// <summary>The metadata log of an initial voter.</summary>
    DynamicMetadataVoter,
}

/// <summary>Represents a directory that has been formatted.</summary>
/// <param name="Directory">The path.</param>
/// <param name="Kind">The purpose.</param>
/// <param name="Properties">The <c>meta.properties</c>.</param>
public sealed record FormattedDirectory(string Directory, FormattedKind Kind, Moldau.Storage.MetaProperties Properties)
{
    /// <summary>Gets Kafka's description of the purpose.</summary>
    public string Description =>
        Kind switch
        {
            FormattedKind.Data => "data directory",
            FormattedKind.Metadata => "metadata directory",
            FormattedKind.DynamicMetadata => "dynamic metadata directory",
            _ => "dynamic metadata voter directory",
        };
}

/// <summary>Represents the result of a format.</summary>
/// <param name="Formatted">The directories that were formatted, the metadata directory first; empty if all of them already were.</param>
/// <param name="ReleaseVersion">The name of the <c>metadata.version</c>.</param>
public sealed record FormatResult(IReadOnlyList<FormattedDirectory> Formatted, string ReleaseVersion)
{
    /// <summary>Gets the output of the tool.</summary>
    public IEnumerable<string> Lines =>
        Formatted.Count == 0
            ? ["All of the log directories are already formatted."]
            : Formatted.Select(directory =>
                $"Formatting {directory.Description} {directory.Directory} with metadata.version {ReleaseVersion}."
            );
}
