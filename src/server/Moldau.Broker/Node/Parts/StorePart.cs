using Moldau.Broker.Configuration;
using Moldau.Broker.Metrics;
using Moldau.Broker.Node.Monitoring;
using Moldau.Broker.Tiering;
using Moldau.Broker.Tiering.Objects;
using Moldau.Configuration;
using Moldau.ObjectStores;

namespace Moldau.Broker.Node.Parts;

/// <summary>
/// Opens the object store of a broker as <see cref="NodeContext.Store"/>, in its constructor. At the start a store that refuses the node
/// stops it, and one that does not answer is a warning: a dead store stops nothing but cold reads.
/// </summary>
internal sealed class StorePart : NodePart
{
    /// <summary>How long a store that hangs delays the start. A connection that is refused delays it far less.</summary>
    public static readonly TimeSpan ProbeTime = TimeSpan.FromSeconds(10);

    // Where a drill without an object store keeps the new copies of damaged segments. A log directory allows no other folder.
    private const string RepairedSegments = Storage.LogDirectory.TierCacheFolder + "/repaired/";

    private readonly NodeContext node;
    private readonly IObjectStore? opened;
    private readonly DirectoryObjectStore? local;
    private readonly IObjectStore[] origins;
    private readonly StoreMetrics metrics;

    public StorePart(NodeContext node)
    {
        this.node = node;
        metrics = new StoreMetrics(node.Scheduler.Time);
        try
        {
            opened = node.ReadyStore is null ? StoreOptions.Open(node.Options.Values, node.Scheduler, node.StoreProviders) : null;
            origins = node.ReadyStore is null ? StoreOptions.OpenOrigins(node.Options.Values, node.Scheduler, node.StoreProviders) : [];
        }
        catch (ConfigException e)
        {
            throw new NodeStartException(e.Message, e);
        }

        local = origins.Length > 0 ? new DirectoryObjectStore(node.Options.MetadataLogDir, node.Scheduler, RepairedSegments) : null;
        IObjectStore? whole = origins.Length > 0 ? new ReadThroughStore(opened, origins) { Local = local } : opened;
        node.Store = (node.ReadyStore ?? whole) is { } store ? new MeteredStore(store, metrics) : null;
    }

    /// <summary>Gets the metrics of the store; none without one.</summary>
    public IEnumerable<MetricFamily> Metrics => node.Store is null ? [] : metrics.Create();

    public override async Task StartAsync(CancellationToken cancellation)
    {
        if (node.Store is not { } store || node.IsRestarted)
            return;
        node.Logger.UsingStore(node.Options.NodeId, store.Address);
        if (opened is not null)
            await ProbeAsync(opened, cancellation);
    }

    public override Task StopAsync(bool clean)
    {
        opened?.Dispose();
        local?.Dispose();
        Array.ForEach(origins, static origin => origin.Dispose());
        return Task.CompletedTask;
    }

    private async Task ProbeAsync(IObjectStore store, CancellationToken cancellation)
    {
        var memory = new ClaimMemory(node.Files, node.Options.MetadataLogDir);
        string? claimant = null;
        await node.Scheduler.RunBlocking(() => claimant = memory.FindClaimant());
        using var late = new CancellationTokenSource(ProbeTime, node.Scheduler.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellation);
        try
        {
            await StoreCheck.ProbeAsync(store, either.Token);
            if (claimant is not null && await StoreClaim.ReadOwnerAsync(store, either.Token) is null)
                throw new ObjectStoreException(ObjectStoreFailure.NoSuchStore, memory.Objection(store, claimant));
            if (await EncryptedSegments.FindObjectionAsync(store, either.Token) is { } objection)
                throw new ObjectStoreException(ObjectStoreFailure.Invalid, objection);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            node.Logger.StoreUnreachable($"the object store {store.Address} has not answered within {ProbeTime.TotalSeconds} s");
        }
        catch (ObjectStoreException e) when (e.Failure is ObjectStoreFailure.Unavailable or ObjectStoreFailure.Throttled)
        {
            node.Logger.StoreUnreachable(e.Message);
        }
        catch (ObjectStoreException e)
        {
            node.Logger.StoreRefused(node.Options.NodeId, e.Message);
            throw new NodeStartException(e.Message, e);
        }
    }
}
