using Moldau.ObjectStores;
using Moldau.Storage.Files;

namespace Moldau.Broker.Backups.Restoring;

/// <summary>Represents the options of a restore.</summary>
/// <param name="Store">The store with the backup.</param>
/// <param name="Url">Its URL, as the nodes of the new cluster open it.</param>
/// <param name="Nodes">The directories of the new nodes, whose ids count from 1.</param>
internal sealed record RestoreOptions(IObjectStore Store, string Url, IReadOnlyList<NewNode> Nodes)
{
    /// <summary>Gets the addresses of the nodes, as for <c>moldau start --cluster</c>; null for a single node without them.</summary>
    public string? Cluster { get; init; }

    /// <summary>Gets what the secrets were encrypted with; null to leave them out.</summary>
    public string? Secret { get; init; }

    /// <summary>Gets how many bytes of segments are downloaded although the cluster could read them from the store.</summary>
    public long DownloadBytes { get; init; } = 1L << 30;

    /// <summary>Gets whether the new cluster becomes the owner of the store. Otherwise it never writes there.</summary>
    public bool TakesOver { get; init; }

    /// <summary>
    /// Gets whether a partition with damaged or missing objects is restored as far as possible. Otherwise the restore fails.
    /// </summary>
    public bool Salvages { get; init; }

    /// <summary>
    /// Gets the function that opens a store from which the saved cluster had itself been restored. The caller disposes it.
    /// </summary>
    public required Func<string, IObjectStore> OpenOrigin { get; init; }

    /// <summary>
    /// Gets an action that is called with the number of partitions that are done, and that of all. Called by many threads.
    /// </summary>
    public Action<int, int>? Progress { get; init; }
}

/// <summary>Represents the data directory of a new node.</summary>
internal sealed record NewNode(IFileSystem Files, string Directory);
