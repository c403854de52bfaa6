using Moldau.Coordinators.Runtime;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Transactions;

/// <summary>Represents a transactional id: its producer, and the state of its last transaction. Immutable.</summary>
internal sealed record Transaction
{
    /// <summary>The epoch that is left for fencing: no producer gets it, so that each one can be replaced.</summary>
    public const short FencingEpoch = short.MaxValue;

    private const short LastEpoch = FencingEpoch - 1;

    public required string Id { get; init; }

    public required ProducerId Producer { get; init; }

    /// <summary>Gets the producer id before the last change.</summary>
    public ProducerId Previous { get; init; } = ProducerId.None;

    /// <summary>Gets the producer id after the end of this transaction; none if it stays the same.</summary>
    public ProducerId Next { get; init; } = ProducerId.None;

    /// <summary>Gets the epoch of the producer; -1 if it was never initialized.</summary>
    public required short Epoch { get; init; }

    public required int TimeoutMs { get; init; }

    public TransactionStatus Status { get; init; }

    /// <summary>Gets the partitions of the transaction. The set is never changed.</summary>
    public IReadOnlySet<TopicPartition> Partitions { get; init; } = new HashSet<TopicPartition>();

    /// <summary>Gets when the transaction began; -1 without one.</summary>
    public long StartMs { get; init; } = -1;

    /// <summary>Gets when the id was last used, from which on it expires.</summary>
    public required long UpdatedMs { get; init; }

    /// <summary>Gets the level of <c>transaction.version</c> that the producer used.</summary>
    public short ClientVersion { get; init; }

    /// <summary>Gets the offset of the record that this state was replayed from.</summary>
    public long Offset { get; init; } = -1;

    /// <summary>
    /// Gets those partitions of the open transaction whose records were committed before this one was appended; null for none.
    /// </summary>
    public IReadOnlySet<TopicPartition>? SettledPartitions { get; init; }

    /// <summary>
    /// Gets whether the decision was replayed before a gap in the log. Its producer is fenced only after the markers, which would end a later
    /// transaction if they had a later epoch.
    /// </summary>
    public bool PrecedesGap { get; init; }

    /// <summary>Gets whether each transaction of the producer has an epoch of its own.</summary>
    public bool HasOwnEpochs => ClientVersion >= TransactionVersions.WithOwnEpochs;

    /// <summary>Gets whether the producer id has no epoch left for another producer.</summary>
    public bool IsExhausted => Epoch >= LastEpoch;

    /// <summary>Gets whether the transaction is decided, and its markers have yet to be written.</summary>
    public bool IsPrepared => Status is TransactionStatus.PrepareCommit or TransactionStatus.PrepareAbort;

    /// <summary>Gets whether no transaction is open.</summary>
    public bool IsIdle => Status is TransactionStatus.Empty or TransactionStatus.CompleteCommit or TransactionStatus.CompleteAbort;

    /// <summary>Gets the epoch in which a transaction with an epoch of its own was written, after its end.</summary>
    public short EpochBeforeEnd => Epoch == 0 && Previous != Producer ? LastEpoch : (short)(Epoch - 1);

    /// <summary>Returns whether a producer has used the last epoch of its id.</summary>
    public static bool IsLastEpoch(short epoch) => epoch >= LastEpoch;

    /// <summary>Returns the state that a record describes.</summary>
    public static Transaction From(string id, TransactionLogValue value)
    {
        var partitions = new HashSet<TopicPartition>();
        foreach (TransactionLogValue.PartitionsSchema topic in value.TransactionPartitions ?? [])
        {
            foreach (int partition in topic.PartitionIds)
                partitions.Add(new TopicPartition(topic.Topic, partition));
        }

        return new Transaction
        {
            Id = id,
            Producer = new ProducerId(value.ProducerId),
            Previous = new ProducerId(value.PreviousProducerId),
            Next = new ProducerId(value.NextProducerId),
            Epoch = value.ProducerEpoch,
            TimeoutMs = value.TransactionTimeoutMs,
            Status = (TransactionStatus)value.TransactionStatus,
            Partitions = partitions,
            StartMs = value.TransactionStartTimestampMs,
            UpdatedMs = value.TransactionLastUpdateTimestampMs,
            ClientVersion = value.ClientTransactionVersion,
        };
    }

    /// <summary>Returns the record of this state.</summary>
    /// <param name="level">The level of <c>transaction.version</c>: Kafka's brokers may not know later records.</param>
    public CoordinatorRecord ToRecord(short level)
    {
        bool isFlexible = level >= TransactionVersions.WithFlexibleRecords;
        var value = new TransactionLogValue
        {
            ProducerId = Producer,
            ProducerEpoch = Epoch,
            TransactionTimeoutMs = TimeoutMs,
            TransactionStatus = (sbyte)Status,
            TransactionLastUpdateTimestampMs = UpdatedMs,
            TransactionStartTimestampMs = StartMs,
        };
        if (isFlexible)
        {
            value.PreviousProducerId = Previous;
            value.NextProducerId = Next;
            value.ClientTransactionVersion = ClientVersion;
        }

        if (Status != TransactionStatus.Empty)
        {
            value.TransactionPartitions = new();
            foreach (IGrouping<string, TopicPartition> topic in ByTopic())
            {
                TransactionLogValue.PartitionsSchema entry = value.TransactionPartitions.Add();
                entry.Topic = topic.Key;
                foreach (int partition in topic.Select(static partition => partition.Partition).Order())
                    entry.PartitionIds.Add(partition);
            }
        }

        return new CoordinatorRecord(new TransactionLogKey { TransactionalId = Id }, value, (short)(isFlexible ? 1 : 0));
    }

    /// <summary>Returns the partitions by topic, in ordinal order.</summary>
    public IEnumerable<IGrouping<string, TopicPartition>> ByTopic() => ByTopic(Partitions);

    /// <inheritdoc cref="ByTopic()"/>
    public static IEnumerable<IGrouping<string, TopicPartition>> ByTopic(IEnumerable<TopicPartition> partitions) =>
        partitions
            .GroupBy(static partition => partition.Topic, StringComparer.Ordinal)
            .OrderBy(static topic => topic.Key, StringComparer.Ordinal);
}
