using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Moldau.Compat.Confluent;

namespace Moldau.Compat.Adoption;

/// <summary>
/// Copies the records of a topic in transactions, together with the offsets of its group, while nodes come and go. Some transactions are
/// aborted on purpose.
/// </summary>
internal sealed class CopyJob(ConfluentClient client, string source, int partitions) : IDisposable
{
    private const string Target = "copies";
    private const int BatchRecords = 2000,
        CommitsPerAbort = 5;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private readonly CancellationTokenSource _stopped = new();

    // The committed offsets of the source.
    private readonly long[] _next = new long[partitions];
    private Task _running = Task.CompletedTask;
    private int _transactions;

    // For the report of a stall.
    private volatile Note _step = new("its start"),
        _failure = new("none");

    public async Task StartAsync()
    {
        using IAdminClient admin = client.Admin();
        await admin.CreateTopicsAsync([
            new TopicSpecification
            {
                Name = Target,
                NumPartitions = partitions,
                ReplicationFactor = MovingCluster.Size,
            },
        ]);
        _running = Task.Factory.StartNew(Run, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    /// <summary>Waits until everything is copied, stops, and returns the partitions whose copy differs from the source.</summary>
    /// <exception cref="TimeoutException">The job has stalled.</exception>
    public async Task<IReadOnlyList<string>> StopAsync(CancellationToken token)
    {
        string[][] expected = Read(source);
        bool hasEnded = await Compat.Client.EventuallyAsync(
            () => Task.FromResult(_running.IsCompleted || _next.Sum() >= expected.Sum(static records => records.Length)),
            static hasEnded => hasEnded,
            token,
            ConfluentClient.Patience * 2
        );
        if (!hasEnded)
            throw new TimeoutException(
                $"the copy job has stalled at the offsets [{string.Join(", ", _next)}] "
                    + $"of [{string.Join(", ", expected.Select(static records => records.Length))}], "
                    + $"after {_transactions} transactions. It waits for {_step}. Its last error: {_failure}"
            );
        await _stopped.CancelAsync();
        await _running;

        // The markers of the last transaction follow its commit.
        return await Compat.Client.EventuallyAsync(
            () => Task.FromResult(Differences(expected)),
            static differences => differences.Count == 0,
            token,
            ConfluentClient.Patience
        );
    }

    public void Dispose()
    {
        _stopped.Cancel();
        _stopped.Dispose();
    }

    private IReadOnlyList<string> Differences(string[][] expected) =>
        [
            .. Read(Target)
                .Zip(expected)
                .Select(
                    (pair, partition) =>
                        pair.First.SequenceEqual(pair.Second)
                            ? ""
                            : $"partition {partition}: {pair.First.Length} records, {pair.First.Distinct().Count()} of them distinct, are copies of {pair.Second.Length}"
                )
                .Where(static difference => difference.Length > 0),
        ];

    private string[][] Read(string topic) =>
        [.. Enumerable.Range(0, partitions).Select(partition => ConfluentClient.Text(client.ReadAll(topic, partition)))];

    // If the group coordinator has left the metadata since the last transaction, SendOffsetsToTransaction ignores its timeout and waits
    // until some connection opens or closes (librdkafka's issues 5456 and 5511). With the last two settings, one does every few seconds.
    private static void Configure(ProducerConfig config)
    {
        (config.TransactionalId, config.ReconnectBackoffMaxMs) = ("copier", 500);
        (config.ConnectionsMaxIdleMs, config.TopicMetadataRefreshIntervalMs) = (3000, 5000);
    }

    private void Run()
    {
        while (!_stopped.IsCancellationRequested)
        {
            using IProducer<byte[]?, byte[]?> producer = client.Producer(Configure);
            using IConsumer<byte[], byte[]> consumer = client
                .Consumer("copier", static config => config.ReconnectBackoffMaxMs = 500)
                .Build();
            try
            {
                Repeat("InitTransactions", () => producer.InitTransactions(ConfluentClient.Patience));
                Rewind(consumer);
                while (!_stopped.IsCancellationRequested)
                    Copy(consumer, producer);
            }
            catch (KafkaException fatal) when (fatal.Error.IsFatal)
            {
                // Such a producer cannot go on. The next one has the same transactional id.
                Report(fatal);
            }
        }
    }

    private void Copy(IConsumer<byte[], byte[]> consumer, IProducer<byte[]?, byte[]?> producer)
    {
        Begin("records");
        var batch = new List<ConsumeResult<byte[], byte[]>>();
        while (batch.Count < BatchRecords && consumer.Consume(Pause) is { } record)
        {
            if (!record.IsPartitionEOF)
                batch.Add(record);
        }

        if (batch.Count == 0)
            return;
        producer.BeginTransaction();
        try
        {
            foreach (ConsumeResult<byte[], byte[]> record in batch)
                producer.Produce(
                    new TopicPartition(Target, record.Partition),
                    new Message<byte[]?, byte[]?> { Value = record.Message.Value }
                );
            TopicPartitionOffset[] next =
            [
                .. batch
                    .GroupBy(static record => record.TopicPartition)
                    .Select(static records => new TopicPartitionOffset(records.Key, records.Last().Offset + 1)),
            ];
            Repeat("SendOffsetsToTransaction", () =>
                producer.SendOffsetsToTransaction(next, consumer.ConsumerGroupMetadata, ConfluentClient.Patience)
            );
            if (++_transactions % CommitsPerAbort != 0)
            {
                Repeat("CommitTransaction", () => producer.CommitTransaction(ConfluentClient.Patience));
                Array.ForEach(next, committed => _next[committed.Partition.Value] = committed.Offset.Value);
                return;
            }
        }
        catch (KafkaException failed) when (!failed.Error.IsFatal)
        {
            // Aborted below, and copied again.
            Report(failed);
        }

        Repeat("AbortTransaction", () => producer.AbortTransaction(ConfluentClient.Patience));
        Rewind(consumer);
    }

    /// <summary>Continues at the offsets of the last committed transaction.</summary>
    private void Rewind(IConsumer<byte[], byte[]> consumer) => Repeat("the committed offsets", () =>
        {
            IEnumerable<TopicPartition> all = Enumerable.Range(0, partitions).Select(partition => new TopicPartition(source, partition));
            foreach (TopicPartitionOffset stored in consumer.Committed(all, ConfluentClient.Patience))
                _next[stored.Partition.Value] = stored.Offset == Offset.Unset ? 0 : stored.Offset.Value;
            consumer.Assign(_next.Select((offset, partition) => new TopicPartitionOffset(source, partition, offset)));
        });

    private void Begin(string step)
    {
        if (_step.Text != step)
            _step = new Note(step);
    }

    private void Report(KafkaException failure) =>
        _failure = new Note($"{failure.GetType().Name} {failure.Error.Code} \"{failure.Message}\" after {_step.Text}");

    private void Repeat(string step, Action operation)
    {
        Begin(step);
        while (true)
        {
            try
            {
                operation();
                return;
            }
            catch (KafkaException passing) when (IsPassing(passing) && !_stopped.IsCancellationRequested)
            {
                // The coordinator is moving to another node.
                Report(passing);
                _stopped.Token.WaitHandle.WaitOne(Pause);
            }
        }
    }

    // The code alone does not tell: after a record has timed out, each commit fails with Local_TimedOut until the transaction is aborted.
    private static bool IsPassing(KafkaException exception) =>
        exception is KafkaRetriableException
        || (exception is not KafkaTxnRequiresAbortException && !exception.Error.IsFatal && IsPassing(exception.Error.Code));

    private static bool IsPassing(ErrorCode code) =>
        code
            is ErrorCode.Local_TimedOut
                or ErrorCode.Local_WaitCoord
                or ErrorCode.Local_Transport
                or ErrorCode.GroupLoadInProgress
                or ErrorCode.GroupCoordinatorNotAvailable
                or ErrorCode.NotCoordinatorForGroup;

    private sealed record Note(string Text)
    {
        private readonly DateTime _time = DateTime.UtcNow;

        public override string ToString() => $"{Text} ({(DateTime.UtcNow - _time).TotalSeconds:0} s ago)";
    }
}
