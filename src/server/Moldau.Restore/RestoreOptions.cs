using Moldau.Broker;
using Moldau.Broker.Recovery.Refills;
using Moldau.ObjectStores;
using Moldau.Runtime.Files;

namespace Moldau.Restore;

/// <summary>Represents the options of a restore.</summary>
/// <param name="Store">The store with the backup.</param>
/// <param name="Url">Its URL, as the nodes of the new cluster open it.</param>
/// <param name="Nodes">The new nodes.</param>
internal sealed record RestoreOptions(IObjectStore Store, string Url, IReadOnlyList<NewNode> Nodes)
{
    /// <summary>Gets the addresses of the nodes, as for <c>moldau start --cluster</c>; null for a single node without them.</summary>
    public string? Cluster { get; init; }

    /// <summary>Gets the time to which the cluster is restored; null for the latest.</summary>
    public long? AtMs { get; init; }

    /// <summary>Gets whether a state will do that may have parts of transactions.</summary>
    public bool AllowsInconsistent { get; init; }

    /// <summary>Gets whether topics keep their <c>retention.ms</c> although it deletes restored records at once.</summary>
    public bool KeepsRetention { get; init; }

    /// <summary>Gets what the secrets were encrypted with; null to leave them out.</summary>
    public string? Secret { get; init; }

    /// <summary>Gets how many bytes of segments are downloaded although the cluster could read them from the store.</summary>
    public long DownloadBytes { get; init; } = 1L << 30;

    /// <summary>Gets whether the new cluster becomes the owner of the store. Otherwise it never writes there.</summary>
    public bool TakesOver { get; init; }

    /// <summary>Gets whether a take-over goes ahead although the old cluster may still write to the store.</summary>
    public bool IsForced { get; init; }

    /// <summary>Gets whether the new nodes may start without the security features of the old ones.</summary>
    public bool IsUnsecured { get; init; }

    /// <summary>
    /// Gets whether a partition with damaged or missing objects is restored as far as possible. Otherwise the restore fails.
    /// </summary>
    public bool Salvages { get; init; }

    /// <summary>
    /// Gets the function that opens a store from which the saved cluster had itself been restored. The caller disposes it.
    /// </summary>
    public required Func<string, IObjectStore> OpenOrigin { get; init; }

    /// <summary>
    /// Gets the function that returns what adds records to a partition of a topic; it returns null for most topics. It is also given
    /// <see cref="RestoreSource.LaterHistories"/>.
    /// </summary>
    public Func<string, int, ILogSupplement?> SupplementOf { get; init; } = static (_, _) => null;

    /// <summary>Gets what is told the progress. Called by many threads.</summary>
    public Action<RestoreProgress>? Progress { get; init; }

    /// <summary>Gets what is told each failure of a store after which the request is repeated. Called by many threads.</summary>
    public Action<ObjectStoreException>? Retrying { get; init; }
}

/// <summary>Represents the data directory of a new node.</summary>
internal sealed record NewNode(IFileSystem Files, string Directory)
{
    /// <summary>Gets the id in the node's configuration; null if it has none, and the nodes count from 1.</summary>
    public int? Id { get; init; }

    /// <summary>Gets whether the node is a broker.</summary>
    public bool IsBroker { get; init; } = true;

    /// <summary>Gets the listener at which the node is a voter of a dynamic quorum (KIP-853); null if it is none.</summary>
    public ListenerOptions? Voter { get; init; }
}
