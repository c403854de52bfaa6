using Confluent.Kafka;
using Moldau.Compat.Confluent;

namespace Moldau.Compat.ExactlyOnce;

/// <summary>Reads the committed records of a topic as they arrive. Not thread-safe.</summary>
internal sealed class CommittedRecords : IDisposable
{
    private readonly IConsumer<byte[], byte[]> _consumer;
    private readonly List<ConsumeResult<byte[], byte[]>> _read = [];

    public CommittedRecords(ConfluentClient client, string topic, int partitions)
    {
        _consumer = client.Consumer("unused", static config => config.ReconnectBackoffMaxMs = 500).Build();
        _consumer.Assign(Enumerable.Range(0, partitions).Select(partition => new TopicPartitionOffset(topic, partition, Offset.Beginning)));
    }

    /// <summary>Gets the records so far, in the order of each partition.</summary>
    public IReadOnlyList<ConsumeResult<byte[], byte[]>> Read => _read;

    /// <summary>Waits until there are that many records, and reads what has arrived with them.</summary>
    /// <returns>False if the time is over first.</returns>
    public Task<bool> ReachAsync(int count, TimeSpan patience, CancellationToken token) =>
        Task.Run(
            () =>
            {
                long start = Environment.TickCount64;
                while (_read.Count < count && Environment.TickCount64 - start < patience.TotalMilliseconds)
                {
                    token.ThrowIfCancellationRequested();
                    if (Next() is { IsPartitionEOF: false } record)
                        _read.Add(record);
                }

                return _read.Count >= count;
            },
            token
        );

    public void Dispose() => _consumer.Dispose();

    private ConsumeResult<byte[], byte[]>? Next()
    {
        try
        {
            return _consumer.Consume(TimeSpan.FromMilliseconds(200));
        }
        // The leader has not learned of the new topic yet. The client asks again.
        catch (ConsumeException early) when (early.Error.Code == ErrorCode.UnknownTopicOrPart)
        {
            return null;
        }
    }
}
