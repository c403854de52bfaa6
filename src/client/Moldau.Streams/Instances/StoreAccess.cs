using Moldau.Client.Waiting;
using Moldau.Streams.Assignment;
using Moldau.Streams.Contract;
using Moldau.Streams.Disk;

namespace Moldau.Streams.Instances;

/// <summary>Finds the partitions of a store for queries, and reads their committed state. Thread-safe.</summary>
internal sealed class StoreAccess
{
    private const int Global = -1;

    private readonly Func<Session?> current;
    private readonly int subTopology;

    // A topic whose partitions decide where the keys are. Other topics of the sub-topology may have more.
    private readonly string? source;

    /// <exception cref="ArgumentException">The topology has no such store.</exception>
    public StoreAccess(Topology topology, string store, Func<Session?> current)
    {
        this.current = current;
        (StoreDescription Store, int SubTopology)[] all =
        [
            .. topology.SubTopologies.SelectMany(static sub => sub.Stores, static (sub, each) => (each, sub.Id)),
            .. topology.GlobalStores.Select(static each => (each, Global)),
        ];
        (Store, subTopology) = Array.Find(all, each => each.Store.Name == topology.Graph.Versions.Current(store));
        if (Store is null)
            throw new ArgumentException(
                $"there is no store '{store}', only: {string.Join(", ", all.Select(static each => each.Store.Name))}",
                nameof(store)
            );
        source = topology.Graph.Steps.Find(step => step.Stores.Exists(each => each == Store))?.Sources().First();
    }

    public StoreDescription Store { get; }

    public IEnumerable<int> Partitions => source is null ? [Global] : Enumerable.Range(0, Session.Topics.Layout.Partitions[source]);

    private Session Session =>
        current() ?? throw new StateUnavailableException($"'{Store.Name}' cannot be read: the instance does not run");

    public async ValueTask<int> PartitionOfAsync<TKey>(IStoreQuery<TKey> query, TKey key, CancellationToken cancellation) =>
        source is null
            ? Global
            : await WithSchemasAsync(() => query.PartitionOf(key, Session.Topics.Layout.Partitions[source]), cancellation);

    public async ValueTask<KeyLocation> LocateAsync<TKey>(IStoreQuery<TKey> query, TKey key, CancellationToken cancellation) =>
        Locate(await PartitionOfAsync(query, key, cancellation));

    public List<int> LocalPartitions() => [.. Partitions.Where(partition => Locate(partition).IsLocal)];

    public List<StoreInstance> Instances()
    {
        Session session = Session;
        IReadOnlyDictionary<TaskId, InstanceAddress>? placement = session.Placement;
        return
        [
            .. Partitions
                .GroupBy(partition => OwnerOf(partition, session, placement))
                .Select(same => new StoreInstance(same.Key.Id == session.Address.Id, EndpointOf(same.Key), [.. same])),
        ];
    }

    public ValueTask<T> ReadAsync<T>(int partition, Func<IOrderedReader, T> read, CancellationToken cancellation) =>
        WithSchemasAsync(() => Read(partition, read), cancellation);

    /// <summary>
    /// Reads the partition of a key. If that lacks it, reads the other ones that this instance serves: a producer with another partitioner than
    /// Java's has put the key elsewhere.
    /// </summary>
    public async ValueTask<T> FindAsync<TKey, T>(
        IStoreQuery<TKey> query,
        TKey key,
        Func<IOrderedReader, T> read,
        Func<T, bool> isFound,
        CancellationToken cancellation
    )
    {
        int own = await PartitionOfAsync(query, key, cancellation);
        T result = await ReadAsync(own, read, cancellation);
        if (isFound(result) || own == Global)
            return result;
        foreach (int other in LocalPartitions().Where(each => each != own && StoreOf(each).IsServing))
        {
            if (await ReadAsync(other, read, cancellation) is var found && isFound(found))
                return found;
        }

        return result;
    }

    private static async ValueTask<T> WithSchemasAsync<T>(Func<T> query, CancellationToken cancellation)
    {
        while (true)
        {
            cancellation.ThrowIfCancellationRequested();
            try
            {
                return query();
            }
            catch (SerdeNotReadyException e)
            {
                await e.Ready.OrCancelled(cancellation);
            }
        }
    }

    private KeptStore StoreOf(int partition) =>
        (partition == Global ? Session.State.Globals : Session.State.Tasks[new TaskId(subTopology, partition)].Stores).First(store =>
            store.Description == Store
        );

    private T Read<T>(int partition, Func<IOrderedReader, T> read)
    {
        StoreDamagedException? damage = null;
        try
        {
            if (StoreOf(partition).Read(read, out T? result))
                return result!;
        }
        catch (StoreDamagedException e)
        {
            // Its owner finds that too, and has it restored.
            damage = e;
        }

        KeyLocation location = Locate(partition);
        string reason = location.IsLocal ? "is being restored or filled" : $"belongs to {location.Endpoint ?? "another instance"}";
        throw new StateUnavailableException(
            partition == Global ? $"'{Store.Name}' {reason}" : $"partition {partition} of '{Store.Name}' {reason}",
            location,
            damage
        );
    }

    private KeyLocation Locate(int partition)
    {
        Session session = Session;
        InstanceAddress owner = OwnerOf(partition, session, session.Placement);
        return new KeyLocation(partition, owner.Id == session.Address.Id, EndpointOf(owner));
    }

    private InstanceAddress OwnerOf(int partition, Session session, IReadOnlyDictionary<TaskId, InstanceAddress>? placement) =>
        partition == Global
            ? session.Address
            : placement?.GetValueOrDefault(new TaskId(subTopology, partition))
                ?? throw new StateUnavailableException($"'{Store.Name}' cannot be read: the instance has no assignment yet");

    private static string? EndpointOf(InstanceAddress instance) => instance.Endpoint.Length > 0 ? instance.Endpoint : null;
}
