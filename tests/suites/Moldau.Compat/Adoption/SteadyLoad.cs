using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Moldau.Compat.Confluent;

namespace Moldau.Compat.Adoption;

/// <summary>
/// An idempotent producer and a member of a consumer group that run without pause while nodes come and go, and what they saw.
/// </summary>
internal sealed class SteadyLoad : IDisposable
{
    public const string Topic = "load";
    public const int Partitions = 3;
    private const string Group = "load-group";
    private const int RecordsPerTick = 5,
        RecordsPerCommit = 100;
    private readonly ConfluentClient _client;
    private readonly IProducer<byte[]?, byte[]?> _producer;
    private readonly CancellationTokenSource _stopped = new();
    private readonly ConcurrentDictionary<int, TopicPartitionOffset> _acknowledged = new();
    private readonly long[] _next = new long[Partitions],
        _committed = new long[Partitions];
    private readonly List<string> _faults = [];
    private Task _producing = Task.CompletedTask,
        _consuming = Task.CompletedTask;
    private int _written;
    private volatile bool _isDisposed;
    private volatile string? _skippedSequences;

    public SteadyLoad(ConfluentClient client)
    {
        _client = client;
        _producer = client.Producer(
            static config =>
                (config.EnableIdempotence, config.MessageTimeoutMs, config.ReconnectBackoffMaxMs, config.Debug) = (
                    true,
                    180_000,
                    500,
                    "eos"
                ),
            (_, line) =>
            {
                if (line.Message.Contains("due to skipped sequence numbers", StringComparison.Ordinal))
                    _skippedSequences = line.Message;
            }
        );
    }

    /// <summary>Gets the time between two writes of a few records.</summary>
    public TimeSpan Tick { get; init; } = TimeSpan.FromMilliseconds(10);

    public async Task StartAsync(CancellationToken token)
    {
        using IAdminClient admin = _client.Admin();
        await admin.CreateTopicsAsync([
            new TopicSpecification
            {
                Name = Topic,
                NumPartitions = Partitions,
                ReplicationFactor = MovingCluster.Size,
            },
        ]);
        _producing = ProduceAsync(token);
        _consuming = Task.Factory.StartNew(() => Consume(token), token, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    /// <summary>
    /// Stops the producer, waits until the group has read everything, and returns the faults: lost, doubled, reordered or skipped records,
    /// and offsets that went back.
    /// </summary>
    public async Task<IReadOnlyList<string>> StopAsync()
    {
        await _stopped.CancelAsync();
        await _producing;
        await _consuming;
        for (int partition = 0; partition < Partitions; partition++)
            CheckLog(partition);
        return _faults;
    }

    public void Dispose()
    {
        _isDisposed = true;
        _stopped.Cancel();
        _producer.Dispose();
        _stopped.Dispose();
    }

    private async Task ProduceAsync(CancellationToken token)
    {
        var sent = new List<Task>();
        using var pace = new PeriodicTimer(Tick);
        while (!_stopped.IsCancellationRequested && await pace.WaitForNextTickAsync(token))
        {
            for (int i = 0; i < RecordsPerTick; i++)
                sent.Add(ProduceAsync(_written++));
        }

        await Task.WhenAll(sent);
    }

    private async Task ProduceAsync(int number)
    {
        var message = new Message<byte[]?, byte[]?> { Value = Encoding.UTF8.GetBytes(number.ToString(CultureInfo.InvariantCulture)) };
        DeliveryResult<byte[]?, byte[]?> result = await _producer.ProduceAsync(new TopicPartition(Topic, number % Partitions), message);
        _acknowledged[number] = result.TopicPartitionOffset;
    }

    private void Consume(CancellationToken token)
    {
        using IConsumer<byte[], byte[]> consumer = _client.Consumer(Group, static config => config.ReconnectBackoffMaxMs = 500).Build();
        consumer.Subscribe(Topic);
        for (int read = 0; !_isDisposed && !HasReadAll(); token.ThrowIfCancellationRequested())
        {
            bool isLast = _producing.IsCompleted;
            ConsumeResult<byte[], byte[]>? record = consumer.Consume(isLast ? ConfluentClient.Patience : TimeSpan.FromMilliseconds(100));
            if (record == null && isLast)
                break;
            if (record == null || record.IsPartitionEOF)
                continue;
            int partition = record.Partition.Value;
            // After a rebalance the member starts again at the committed offset.
            if (record.Offset.Value > _next[partition])
                _faults.Add($"the group was not given {partition}@{_next[partition]} to {record.Offset.Value - 1}");
            _next[partition] = Math.Max(_next[partition], record.Offset.Value + 1);
            if (++read % RecordsPerCommit == 0)
                Commit(consumer);
        }

        if (!HasReadAll())
            _faults.Add($"the group was given {_next.Sum()} of {_written} records");
        consumer.Close();
    }

    private bool HasReadAll() => _producing.IsCompleted && _next.Sum() >= _written;

    private void Commit(IConsumer<byte[], byte[]> consumer)
    {
        try
        {
            foreach (TopicPartitionOffset stored in consumer.Committed(ConfluentClient.Patience))
            {
                long offset = stored.Offset == Offset.Unset ? 0 : stored.Offset.Value;
                if (offset < _committed[stored.Partition.Value])
                    _faults.Add(
                        $"the committed offset of partition {stored.Partition.Value} went back from {_committed[stored.Partition.Value]} to {offset}"
                    );
            }

            long[] next = [.. _next];
            consumer.Commit(next.Select(static (offset, partition) => new TopicPartitionOffset(Topic, partition, offset)));
            next.CopyTo(_committed, 0);
        }
        catch (KafkaException)
        {
            // The coordinator is moving to another node, or the group rebalances: the next commit covers this one.
        }
    }

    // If a new leader refuses one batch and then gets the next, librdkafka bumps its epoch, and sends all unacknowledged batches with new
    // sequence numbers. No broker can recognize those that it has already (librdkafka's issue 4953).
    private IEnumerable<ConsumeResult<byte[], byte[]>> WithoutDuplicatesOfClient(List<ConsumeResult<byte[], byte[]>> log)
    {
        if (_skippedSequences is not { } cause)
            return log;
        TestContext.Current.TestOutputHelper?.WriteLine($"librdkafka has bumped its epoch: {cause}");
        return Enumerable.Reverse(log).DistinctBy(static record => Encoding.UTF8.GetString(record.Message.Value)).Reverse();
    }

    private void CheckLog(int partition)
    {
        int last = -1;
        foreach (ConsumeResult<byte[], byte[]> record in WithoutDuplicatesOfClient(_client.ReadAll(Topic, partition)))
        {
            int number = int.Parse(Encoding.UTF8.GetString(record.Message.Value), CultureInfo.InvariantCulture);
            if (number <= last)
                _faults.Add($"{number} follows {last} in partition {partition}");
            last = number;
            // A retried batch that the broker already had may be acknowledged without its offset.
            if (!_acknowledged.TryRemove(number, out TopicPartitionOffset? acknowledged))
                _faults.Add($"{number} is at {record.TopicPartitionOffset}, but was not acknowledged, or is there twice");
            else if (acknowledged.Offset != Offset.Unset && acknowledged != record.TopicPartitionOffset)
                _faults.Add($"{number} was acknowledged at {acknowledged} and is at {record.TopicPartitionOffset}");
        }

        _faults.AddRange(
            _acknowledged
                .Where(lost => lost.Value.Partition.Value == partition)
                .Select(static lost => $"{lost.Key} was acknowledged at {lost.Value} and is lost")
        );
    }
}
