using Microsoft.Extensions.Logging;
using Moldau.Broker.Publishing;
using Moldau.Broker.Requests.Connections;
using Moldau.Coordinators.Transactions;
using Moldau.Metadata;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker.Handlers;

/// <summary>Wakes producers of librdkafka that hang in <c>send_offsets_to_transaction</c>, by closing their connection. Thread-safe.</summary>
/// <remarks>
/// That client closes a broker that Metadata has left out, but keeps it in its cache of group coordinators. After AddOffsetsToTxn it waits
/// for the closed broker, and looks for the coordinator again only when one of its connections opens or closes (librdkafka's issue 5511).
/// Listing the stopped broker for longer is no cure: an admin client sends the same Metadata request as a producer, and its ListGroups
/// waits for every listed broker. The broker's id with a live address would make ListGroups return groups twice.
/// <para>
/// A group coordinator has the transaction verified before it writes its first offsets (KIP-890). The transaction coordinator therefore
/// knows that the offsets have arrived, and leaves such a producer alone, however long it works before its commit.
/// </para>
/// </remarks>
/// <param name="metadata">The metadata.</param>
/// <param name="areVerified">Returns whether transactions are verified. Otherwise nothing tells that offsets have arrived.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">The logger.</param>
internal sealed class StalledOffsets(MetadataCache metadata, Func<bool> areVerified, TimeProvider time, ILogger logger) : IMetadataObserver
{
    /// <summary>librdkafka drops an unused coordinator after <c>metadata.max.age.ms</c>, by default 15 minutes.</summary>
    private const long CachedMs = 16 * 60_000;

    /// <summary>Longer than the second that librdkafka lets pass between two searches for a coordinator.</summary>
    private const long WaitMs = 2000;

    private readonly Lock gate = new();

    // By transactional id, from the first AddOffsetsToTxn of a transaction until its EndTxn.
    private readonly Dictionary<string, WatchedTransaction> watched = new(StringComparer.Ordinal);

    // The transactional ids whose producers were woken since the brokers have changed.
    private readonly HashSet<string> woken = new(StringComparer.Ordinal);
    private long brokersChangedMs = time.MonotonicMs - CachedMs;

    private long SinceChangeMs => time.MonotonicMs - Volatile.Read(ref brokersChangedMs);

    /// <summary>Waits for the offsets that a producer has announced with AddOffsetsToTxn.</summary>
    /// <param name="client">The producer's connection to the transaction coordinator.</param>
    /// <param name="owner">The producer.</param>
    /// <param name="shard">Its partition of <c>__transaction_state</c>.</param>
    /// <param name="offsets">The group's partition of <c>__consumer_offsets</c>.</param>
    public void Expect(ClientConnection client, TransactionOwner owner, int shard, int offsets)
    {
        if (!client.IsLibrdkafka || !areVerified())
            return;
        lock (gate)
        {
            if (!watched.TryGetValue(owner.TransactionalId, out WatchedTransaction? transaction) || transaction.Owner != owner)
            {
                transaction?.Timer?.Dispose();
                watched[owner.TransactionalId] = transaction = new WatchedTransaction(owner, shard, EpochOf(shard));
            }

            transaction.Client = client;
            // Only the first offsets in a partition are verified.
            if (!transaction.Announced.Add(offsets))
                return;
            var wait = TimeSpan.FromMilliseconds(WaitMs);
            transaction.Awaited = offsets;
            transaction.Timer?.Dispose();
            transaction.Timer = time.CreateTimer(_ => Look(transaction), null, wait, wait);
        }
    }

    /// <summary>Notes that the leader of some partitions has got a write of a transaction.</summary>
    public void Arrived(TransactionOwner owner, IReadOnlyList<TopicPartition> partitions)
    {
        if (partitions is not [{ Topic: TopicNames.ConsumerOffsets } offsets])
            return;
        lock (gate)
        {
            if (watched.GetValueOrDefault(owner.TransactionalId) is { } transaction && transaction.Awaited == offsets.Partition)
                transaction.StopWaiting();
        }
    }

    /// <summary>Notes that a producer ends its transaction.</summary>
    public void Ended(string transactionalId)
    {
        lock (gate)
        {
            if (watched.Remove(transactionalId, out WatchedTransaction? transaction))
                transaction.StopWaiting();
        }
    }

    /// <summary>Forgets the producers that are gone.</summary>
    public void Sweep()
    {
        lock (gate)
        {
            foreach (WatchedTransaction gone in watched.Values.Where(static each => each.Client.IsClosed).ToArray())
                Ended(gone.Owner.TransactionalId);
            if (SinceChangeMs >= CachedMs)
                woken.Clear();
        }
    }

    // A start is a change too: a node that has just started does not know which brokers were away meanwhile.
    public void MetadataChanged(MetadataDelta delta, MetadataImage image)
    {
        (ClusterImage before, ClusterImage after) = (delta.Image.Cluster, image.Cluster);
        if (ReferenceEquals(before, after))
            return;
        int[] brokers = [.. before.Brokers.Keys.Union(after.Brokers.Keys)];
        if (brokers.Length <= 1 || Array.TrueForAll(brokers, id => IsListed(before, id) == IsListed(after, id)))
            return;
        lock (gate)
        {
            Volatile.Write(ref brokersChangedMs, time.MonotonicMs);
            woken.Clear();
        }
    }

    /// <summary>Returns whether a producer that waits for the group of a partition is woken now.</summary>
    /// <remarks>It is woken only once, and therefore only when it will find the group's coordinator.</remarks>
    internal bool IsDue(int offsets) =>
        SinceChangeMs is >= WaitMs and < CachedMs
        && metadata.Image.Topics.Find(TopicNames.ConsumerOffsets)?.Partition(offsets) is { Leader: >= 0 };

    private static bool IsListed(ClusterImage cluster, int broker) => cluster.Broker(broker) is { Fenced: false };

    private int? EpochOf(int shard) => metadata.Image.Topics.Find(TopicNames.TransactionState)?.Partition(shard)?.LeaderEpoch;

    private void Look(WatchedTransaction transaction)
    {
        string id = transaction.Owner.TransactionalId;
        lock (gate)
        {
            // A later coordinator gets the verification instead of this one.
            if (transaction.Client.IsClosed || EpochOf(transaction.Shard) != transaction.ShardEpoch)
                transaction.StopWaiting();
            if (transaction.Awaited is not { } offsets || !IsDue(offsets) || !woken.Add(id))
                return;
            transaction.StopWaiting();
        }

        logger.StalledProducerWoken(transaction.Client.Remote, id);
        _ = transaction.Client.DrainAsync();
    }

    private sealed class WatchedTransaction(TransactionOwner owner, int shard, int? shardEpoch)
    {
        public TransactionOwner Owner => owner;

        public int Shard => shard;

        public int? ShardEpoch => shardEpoch;

        public ClientConnection Client { get; set; } = null!;

        /// <summary>Gets the partitions of <c>__consumer_offsets</c> that the transaction has.</summary>
        public HashSet<int> Announced { get; } = [];

        /// <summary>Gets or sets the partition whose offsets have not arrived; null if there is none.</summary>
        public int? Awaited { get; set; }

        public ITimer? Timer { get; set; }

        public void StopWaiting()
        {
            Awaited = null;
            Timer?.Dispose();
        }
    }
}
