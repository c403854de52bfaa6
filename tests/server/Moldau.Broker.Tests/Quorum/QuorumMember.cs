using Moldau.Broker.Quorum;
using Moldau.Broker.Quorum.Formatting;
using Moldau.Broker.Quorum.Snapshots;
using Moldau.Protocol;
using Moldau.Raft;

namespace Moldau.Broker.Tests.Quorum;

/// <summary>Describes how a node of a <see cref="QuorumCluster"/> is formatted and configured.</summary>
internal sealed record QuorumMember(int Id)
{
    public const string Directory = "/data";
    public const string ClusterId = "MkU3OEVBNTcwNTJENDM2Qg";
    public const string Listener = "CONTROLLER";
    public const int Port = 9093;

    /// <summary>Gets whether the voters are those of <c>controller.quorum.voters</c> (kraft.version 0).</summary>
    public bool HasStaticVoters { get; init; }

    /// <summary>
    /// Gets whether the node is formatted with <c>--no-initial-controllers</c> and finds the quorum through the bootstrap servers.
    /// </summary>
    public bool Joins { get; init; }

    /// <summary>Gets whether the node is a controller, which can become a voter.</summary>
    public bool IsController { get; init; } = true;

    public bool AutoJoin { get; init; }

    public VoterEndpoint Endpoint => new(Listener, HostOf(Id), Port);

    public static string HostOf(int id) => $"c{id}";

    public FormatOptions Format =>
        new()
        {
            ClusterId = ClusterId,
            NodeId = (BrokerId)Id,
            Directories = [Directory],
            MetadataDirectory = Directory,
            IsController = IsController,
            HasConfiguredVoters = HasStaticVoters,
            Quorum =
                HasStaticVoters ? InitialQuorum.Unspecified
                : Joins ? InitialQuorum.NoInitialControllers
                : InitialQuorum.InitialControllers,
            InitialControllers =
                HasStaticVoters || Joins
                    ? []
                    : [.. Enumerable.Range(1, 3).Select(id => new InitialController((BrokerId)id, HostOf(id), Port, new Uuid(7, id)))],
            IgnoreFormatted = true,
        };

    public RaftNodeOptions Options(Uuid directoryId) =>
        new()
        {
            NodeId = (BrokerId)Id,
            ClusterId = ClusterId,
            MetadataDirectory = Directory,
            DirectoryId = directoryId,
            ControllerListener = Listener,
            Endpoints = IsController ? [Endpoint] : [],
            ConfiguredVoters = StaticVoters.Parse(
                HasStaticVoters ? [.. Enumerable.Range(1, 3).Select(id => $"{id}@{HostOf(id)}:{Port}")] : [],
                Listener
            ),
            BootstrapServers = HasStaticVoters
                ? []
                : StaticVoters.ParseServers([.. Enumerable.Range(1, 3).Select(id => $"{HostOf(id)}:{Port}")], Listener),
            AutoJoin = AutoJoin,
            Retention = new MetadataRetention(MaxBytes: 0, MaxAgeMs: -1),
        };
}
