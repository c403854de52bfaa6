using Confluent.Kafka;
using Moldau.Compat.Confluent;

namespace Moldau.Compat.Groups;

/// <summary>
/// Represents a transaction with records and the offsets of a group, which is open while the node changes. Both are visible when it is
/// committed, and not before.
/// </summary>
internal sealed class OpenTransaction(ConfluentClient client) : IDisposable
{
    private const string Topic = "open",
        Group = "open-offsets";
    private static readonly TopicPartition Partition = new(Topic, 0);
    private static readonly TimeSpan Patience = 2 * ConfluentClient.Patience;
    private readonly IProducer<byte[]?, byte[]?> _producer = client.Producer(static config =>
        (config.TransactionalId, config.TransactionTimeoutMs, config.ReconnectBackoffMaxMs) = ("open", 15 * 60_000, 500)
    );
    private int _committed;

    public async Task BeginAsync()
    {
        await client.CreateTopicAsync(Topic);
        _producer.InitTransactions(Patience);
        _producer.BeginTransaction();
        await ConfluentClient.ProduceAsync(_producer, Topic, ["0"]);
        using IConsumer<byte[], byte[]> consumer = client.Consumer(Group).Build();
        _producer.SendOffsetsToTransaction([new TopicPartitionOffset(Partition, 1)], consumer.ConsumerGroupMetadata, Patience);
        AssertCommitted();
    }

    public async Task EndAsync(CancellationToken token)
    {
        AssertCommitted();
        _producer.CommitTransaction(Patience);
        _committed = 1;
        // The markers follow the decision.
        await Compat.Client.EventuallyAsync(() => Task.FromResult(client.ReadAll(Topic).Count), read => read >= _committed, token);
        AssertCommitted();
    }

    /// <summary>Checks that records and offsets are visible if the transaction was committed, and otherwise not.</summary>
    public void AssertCommitted()
    {
        Assert.Equal(Enumerable.Range(0, _committed).Select(static i => $"{i}"), ConfluentClient.Text(client.ReadAll(Topic)));
        // With read_committed the answer would wait for the transaction.
        using IConsumer<byte[], byte[]> consumer = client
            .Consumer(Group, static config => config.IsolationLevel = IsolationLevel.ReadUncommitted)
            .Build();
        Offset stored = consumer.Committed([Partition], Patience)[0].Offset;
        Assert.Equal(_committed, stored == Offset.Unset ? 0 : stored.Value);
    }

    public void Dispose() => _producer.Dispose();
}
