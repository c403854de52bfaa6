using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Sharing;

namespace Moldau.Compat.Groups;

/// <summary>
/// Represents the members of a share group, which run without pause while nodes come and go, and what they saw. They release some records,
/// and keep others until their locks end, so that there are deliveries of all states at any time.
/// </summary>
internal sealed class SharingMembers : IAsyncDisposable
{
    public const string Group = "share-members";
    private const int Members = 2,
        ReleasedOf = 5,
        KeptOf = 17;
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private readonly KafkaClient _client;
    private readonly string _topic;
    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stopped = new();
    private readonly HashSet<(int Partition, long Offset)> _handled = [],
        _accepted = [];
    private readonly List<string> _faults = [];
    private Task _running = Task.CompletedTask;

    public SharingMembers(KafkaClient client, string topic) => (_client, _topic) = (client, topic);

    public async Task StartAsync(CancellationToken token)
    {
        await _client.Admin.Configs.AlterAsync(
            new ConfigResource(ConfigResourceType.Group, Group),
            [
                new ConfigChange("share.auto.offset.reset", ConfigOperation.Set, "earliest"),
                new ConfigChange("share.record.lock.duration.ms", ConfigOperation.Set, "15000"),
                // Each restart may cost a delivery.
                new ConfigChange("share.delivery.count.limit", ConfigOperation.Set, "10"),
            ],
            cancellation: token
        );
        _running = Task.WhenAll(Enumerable.Range(0, Members).Select(_ => Task.Run(RunAsync, CancellationToken.None)));
    }

    /// <summary>Waits until the group has finished all records.</summary>
    public async Task CatchUpAsync(long records, CancellationToken token)
    {
        string state = await Compat.Client.EventuallyAsync(
            () => UnfinishedAsync(records, token),
            unfinished => unfinished.Length == 0 || _running.IsCompleted,
            token,
            TimeSpan.FromMinutes(3),
            Second
        );
        lock (_gate)
        {
            Assert.True(state.Length == 0, $"{Group}: {state}\n{string.Join('\n', _faults)}\n{_running.Exception}");
            Assert.Equal(records, _handled.Count);
        }
    }

    /// <summary>Stops the members, and returns the records that were delivered after they had been accepted.</summary>
    public async Task<IReadOnlyList<string>> StopAsync()
    {
        await _stopped.CancelAsync();
        await _running;
        return _faults;
    }

    public async ValueTask DisposeAsync()
    {
        await _stopped.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopped.Dispose();
    }

    private async Task<string> UnfinishedAsync(long records, CancellationToken token)
    {
        try
        {
            // The start offset that is stored is that before the last acknowledgements. The lag is that after them.
            IReadOnlyList<ShareGroupOffset> offsets = await _client.Admin.ShareGroups.OffsetsAsync(Group, cancellation: token);
            lock (_gate)
                return _handled.Count >= records && offsets.All(static each => each.Lag == 0)
                    ? ""
                    : $"{_handled.Count} of {records} records were handled; {string.Join(", ", offsets)}";
        }
        catch (KafkaException moving) when (moving.IsRetriable)
        {
            return moving.Message;
        }
    }

    private async Task RunAsync()
    {
        var options = new ShareConsumerOptions { GroupId = Group, AcknowledgementMode = AcknowledgementMode.Explicit };
        await using var consumer = new ShareConsumer(_client, options);
        consumer.Subscribe([_topic]);
        while (!_stopped.IsCancellationRequested)
        {
            (int Partition, long Offset)[] accepted = [];
            try
            {
                accepted = Handle(consumer, await consumer.PollAsync(Second));
                await consumer.CommitAsync();
            }
            catch (KafkaException)
            {
                // It is not known which acknowledgements were stored. The others are delivered again.
                continue;
            }

            lock (_gate)
                _accepted.UnionWith(accepted);
        }
    }

    private (int Partition, long Offset)[] Handle(ShareConsumer consumer, IReadOnlyList<SharedRecord> records)
    {
        var accepted = new List<(int, long)>();
        foreach (SharedRecord record in records)
        {
            (int Partition, long Offset) place = (record.Partition.Partition, record.Offset);
            lock (_gate)
            {
                if (_accepted.Contains(place))
                    _faults.Add($"{record.Partition} offset {record.Offset} was accepted and delivered again ({record.DeliveryCount})");
            }

            if (record.DeliveryCount == 1 && record.Offset % KeptOf == 0)
                continue;
            if (record.DeliveryCount == 1 && record.Offset % ReleasedOf == 0)
            {
                consumer.Acknowledge(record, Acknowledgement.Release);
                continue;
            }

            consumer.Acknowledge(record);
            accepted.Add(place);
            lock (_gate)
                _handled.Add(place);
        }

        return [.. accepted];
    }
}
