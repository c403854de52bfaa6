using Moldau.Streams.Formats;
using Moldau.Streams.Stores;
using Moldau.Streams.Topologies;

namespace Moldau.Streams.Tasks;

/// <summary>
/// Computes where repartitions and queries look for the keys of an input topic. They hash the bytes that the application writes, which may differ
/// from those of the producer: by the blanks in JSON, the letter case of a GUID, or the id of a schema.
/// </summary>
internal sealed class KeyPlacement<TKey>(BoundSerde<TKey> keys, StateCodec<TKey>? rewriter, int partitions)
{
    /// <summary>Returns the placement of a topic whose keys meet others in a join, or can be queried; otherwise null.</summary>
    public static KeyPlacement<TKey>? IfNeeded(Node source, BoundSerde<TKey> keys)
    {
        HashSet<Step> later = source.Step.Downstream();
        int partitions = source.Task.Host.PartitionCount(keys.Place.Topic);
        if (
            partitions == 1
            || !(source.Step.IsCopartitioned || later.Any(static step => step.Stores.Exists(static store => store.Query is not null)))
        )
            return null;
        BoundSerde<TKey> own = later
            .OrderBy(static step => step.Id)
            .SelectMany(static step => step.Reads.SelectMany(static table => table.Upstream().Prepend(table)).Prepend(step))
            .SelectMany(static step => step.Stores)
            .Select(static store => (store.Types as IStoreTypes<TKey>)?.Keys)
            .FirstOrDefault(static found => found is not null)
            ?? keys;
        return new(own, own == keys || (own.HasOneForm && keys.HasOneForm) ? null : new(own, source.Name), partitions);
    }

    public int PartitionOf(TKey key, ReadOnlySpan<byte> received) =>
        keys.PartitionOf(rewriter is null ? received : rewriter.Write(key).Span, partitions);
}
