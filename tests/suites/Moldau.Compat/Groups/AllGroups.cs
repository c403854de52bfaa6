using System.Globalization;
using System.Text;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Compat.Confluent;
using Moldau.Compat.ExactlyOnce;
using Moldau.Processes;

namespace Moldau.Compat.Groups;

/// <summary>
/// Represents a group of each kind that reads the same topic while nodes come and go: classic, consumer (KIP-848), share (KIP-932) and
/// streams (KIP-1071).
/// </summary>
internal sealed class AllGroups : IAsyncDisposable
{
    private const string Topic = "work";
    private const int Partitions = 3,
        Round = 300;
    private readonly ConfluentClient _client;
    private readonly KafkaClient _admin;
    private readonly int _replicas;
    private readonly IProducer<byte[]?, byte[]?> _producer;
    private readonly SharingMembers _share;
    private readonly RunningSums _sums;
    private ConsumingMembers? _classic,
        _consumer;
    private Dictionary<string, int> _epochs = [];
    private int _written;

    public AllGroups(KafkaPeer peer, ConfluentClient client, string bootstrap, int replicas)
    {
        (_client, _replicas) = (client, replicas);
        _admin = KafkaClient.Create(bootstrap);
        _producer = client.ExactProducer();
        _share = new SharingMembers(_admin, Topic);
        _sums = new RunningSums(peer, client, bootstrap, replicas, "group.protocol=streams");
    }

    private string[] EpochGroups => [_consumer!.Group, SharingMembers.Group, RunningSums.Group];

    /// <summary>Creates the topics and starts the members. Returns when all have worked.</summary>
    public async Task StartAsync(CancellationToken token)
    {
        using (IAdminClient admin = _client.Admin())
        {
            await admin.CreateTopicsAsync([
                new TopicSpecification
                {
                    Name = Topic,
                    NumPartitions = Partitions,
                    ReplicationFactor = (short)_replicas,
                },
            ]);
        }

        await _sums.CreateTopicsAsync();
        _sums.Start();
        _classic = new ConsumingMembers(_client, GroupProtocol.Classic, Topic, Partitions);
        _consumer = new ConsumingMembers(_client, GroupProtocol.Consumer, Topic, Partitions);
        await _share.StartAsync(token);
        await _classic.SettleAsync(token);
        await _consumer.SettleAsync(token);
        await WriteAsync();
        await CatchUpAsync("at the start", token);
        _epochs = await EpochsAsync(token);
    }

    /// <summary>Writes records, slowly enough that it takes some seconds.</summary>
    public async Task WriteAsync()
    {
        var sent = new List<Task> { _sums.WriteAsync() };
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
        for (int i = 0; i < Round; i++)
        {
            await pace.WaitForNextTickAsync();
            var message = new Message<byte[]?, byte[]?> { Value = Encoding.UTF8.GetBytes(i.ToString(CultureInfo.InvariantCulture)) };
            sent.Add(_producer.ProduceAsync(new TopicPartition(Topic, _written++ % Partitions), message));
        }

        await Task.WhenAll(sent);
    }

    /// <summary>Waits until each group has handled all records.</summary>
    public async Task CatchUpAsync(string state, CancellationToken token)
    {
        await _classic!.CatchUpAsync(_written, token);
        await _consumer!.CatchUpAsync(_written, token);
        await _sums.CatchUpAsync(state, token);
        await _share.CatchUpAsync(_written, token);
    }

    /// <summary>Stops all members, and returns what was wrong.</summary>
    public async Task<string> StopAsync(CancellationToken token)
    {
        // Each rebalance of these groups raises the epoch.
        Dictionary<string, int> epochs = await EpochsAsync(token);
        IEnumerable<string> rebalanced = EpochGroups
            .Where(group => epochs[group] != _epochs[group])
            .Select(group => $"the epoch of {group} rose from {_epochs[group]} to {epochs[group]}");
        string[] faults = [.. rebalanced, .. await _classic!.StopAsync(), .. await _consumer!.StopAsync(), .. await _share.StopAsync()];
        await _sums.StopAsync();
        return string.Join('\n', faults);
    }

    public async ValueTask DisposeAsync()
    {
        _classic?.Dispose();
        _consumer?.Dispose();
        await _share.DisposeAsync();
        await _sums.DisposeAsync();
        _producer.Dispose();
        await _admin.DisposeAsync();
    }

    private async Task<Dictionary<string, int>> EpochsAsync(CancellationToken token)
    {
        Dictionary<string, int> epochs = [];
        foreach (string group in EpochGroups)
        {
            GroupDescription described = await _admin.Admin.Groups.DescribeAsync(group, token);
            Assert.NotEmpty(described.Members);
            epochs[group] = described.Members.Max(static member => member.Epoch);
        }

        return epochs;
    }
}
