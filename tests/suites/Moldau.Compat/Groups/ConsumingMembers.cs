using Confluent.Kafka;
using Moldau.Compat.Confluent;

namespace Moldau.Compat.Groups;

/// <summary>
/// Represents the members of a classic group or of a consumer group (KIP-848), which run without pause while nodes come and go, and what
/// they saw. Nodes that restart, even all of them, are no reason for a rebalance: the members keep their partitions.
/// </summary>
internal sealed class ConsumingMembers : IDisposable
{
    private const int Members = 2;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private readonly ConfluentClient _client;
    private readonly GroupProtocol _protocol;
    private readonly string _topic;
    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stopped = new();
    private readonly int?[] _owners;

    // The next offset of each partition for the group, and the committed one.
    private readonly long[] _next,
        _committed;
    private readonly List<string> _faults = [];
    private readonly Task[] _running;
    private bool _isSettled;

    public ConsumingMembers(ConfluentClient client, GroupProtocol protocol, string topic, int partitions)
    {
        (_client, _protocol, _topic) = (client, protocol, topic);
        _owners = new int?[partitions];
        (_next, _committed) = (new long[partitions], new long[partitions]);
        _running =
        [
            .. Enumerable
                .Range(1, Members)
                .Select(member =>
                    Task.Factory.StartNew(() => Run(member), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)
                ),
        ];
    }

    public string Group => $"{_protocol}-members";

    /// <summary>Waits until each member has partitions. Every later rebalance is a fault.</summary>
    public async Task SettleAsync(CancellationToken token) =>
        await WaitAsync(
            () => _isSettled = _owners.All(static owner => owner != null) && _owners.Distinct().Count() == Members,
            "no assignment",
            token
        );

    /// <summary>Waits until the members have read all records and committed their offsets.</summary>
    public Task CatchUpAsync(long records, CancellationToken token) =>
        WaitAsync(() => _committed.Sum() >= records, $"not all of {records} records were read and committed", token);

    /// <summary>
    /// Stops the members, and returns what was wrong: partitions with two owners, rebalances, records that were skipped or read twice, and
    /// offsets that went back.
    /// </summary>
    public async Task<IReadOnlyList<string>> StopAsync()
    {
        await _stopped.CancelAsync();
        await Task.WhenAll(_running);
        return _faults;
    }

    public void Dispose()
    {
        _stopped.Cancel();
        Task.WaitAll(_running);
        _stopped.Dispose();
    }

    private async Task WaitAsync(Func<bool> isReached, string otherwise, CancellationToken token)
    {
        bool isDone = await Compat.Client.EventuallyAsync(
            () =>
            {
                lock (_gate)
                    return Task.FromResult(isReached());
            },
            done => done || _running.Any(static member => member.IsCompleted),
            token,
            3 * ConfluentClient.Patience
        );
        lock (_gate)
            Assert.True(
                isDone,
                $"{Group}: {otherwise}; owners {string.Join(',', _owners)}, read {string.Join(',', _next)}, committed {string.Join(',', _committed)}\n{string.Join('\n', _faults)}\n{_running.FirstOrDefault(static member => member.IsFaulted)?.Exception}"
            );
    }

    private void Run(int member)
    {
        using IConsumer<byte[], byte[]> consumer = _client
            .Consumer(Group, config => (config.GroupProtocol, config.ReconnectBackoffMaxMs) = (_protocol, 500))
            .SetPartitionsAssignedHandler((_, assigned) => Assign(member, assigned))
            .SetPartitionsRevokedHandler((_, revoked) => Revoke(member, revoked, "revoked"))
            .SetPartitionsLostHandler((_, lost) => Revoke(member, lost, "lost"))
            .Build();
        consumer.Subscribe(_topic);
        var read = new Dictionary<int, long>();
        while (!_stopped.IsCancellationRequested)
        {
            ConsumeResult<byte[], byte[]>? record = consumer.Consume(Pause);
            if (record is { IsPartitionEOF: false })
            {
                Read(record);
                read[record.Partition.Value] = record.Offset.Value + 1;
            }
            else if (read.Count > 0 && TryCommit(consumer, read))
            {
                read.Clear();
            }
        }

        consumer.Close();
    }

    private void Read(ConsumeResult<byte[], byte[]> record)
    {
        lock (_gate)
        {
            ref long next = ref _next[record.Partition.Value];
            if (record.Offset.Value != next)
                _faults.Add($"{Group} was given {record.TopicPartitionOffset} instead of {next}");
            next = record.Offset.Value + 1;
        }
    }

    private bool TryCommit(IConsumer<byte[], byte[]> consumer, Dictionary<int, long> read)
    {
        try
        {
            List<TopicPartitionOffset> stored = consumer.Committed(ConfluentClient.Patience);
            lock (_gate)
            {
                foreach (TopicPartitionOffset each in stored)
                {
                    long before = _committed[each.Partition.Value];
                    if (Math.Max(each.Offset.Value, 0) < before)
                        _faults.Add($"the committed offset of {Group} went back from {before} to {each}");
                }
            }

            consumer.Commit(read.Select(each => new TopicPartitionOffset(_topic, each.Key, each.Value)));
        }
        catch (KafkaException)
        {
            // The coordinator is away or moves. The offsets are committed when the member is idle again.
            return false;
        }

        lock (_gate)
        {
            foreach ((int partition, long offset) in read)
                _committed[partition] = offset;
        }

        return true;
    }

    private void Assign(int member, List<TopicPartition> assigned)
    {
        lock (_gate)
        {
            if (_isSettled && assigned.Count > 0)
                _faults.Add($"{Group} gave {string.Join(',', assigned)} to member {member}");
            foreach (int partition in assigned.Select(static each => each.Partition.Value))
            {
                if (_owners[partition] is { } owner && owner != member)
                    _faults.Add($"{Group} gave partition {partition} to member {member} while member {owner} had it");
                _owners[partition] = member;
            }
        }
    }

    private void Revoke(int member, List<TopicPartitionOffset> revoked, string how)
    {
        lock (_gate)
        {
            if (_isSettled && !_stopped.IsCancellationRequested)
                _faults.Add($"{string.Join(',', revoked)} were {how} at member {member} of {Group}");
            foreach (int partition in revoked.Select(static each => each.Partition.Value))
            {
                if (_owners[partition] == member)
                    _owners[partition] = null;
            }
        }
    }
}
