using System.Text.Json;
using Moldau.Client;
using Moldau.Client.Producing;
using Moldau.Connect.Hosting.Configuration;
using Moldau.Connect.Hosting.Storage;
using Moldau.Connect.Sources;

namespace Moldau.Connect.Hosting.Running;

/// <summary>
/// Reads and writes the offsets of one source connector. They are in the worker's topic, or in one of the connector's (KIP-618), which
/// then takes precedence, and of which the worker's gets a copy.
/// </summary>
internal sealed class SourceOffsets : IAsyncDisposable
{
    private readonly Worker worker;
    private readonly string connector;
    private readonly KafkaClient? client;
    private readonly FollowedTopic<OffsetState>? own;
    private Producer? producer;

    public SourceOffsets(Worker worker, string connector, ConnectorSettings settings)
    {
        this.worker = worker;
        this.connector = connector;
        ClientOptions options = settings.Clients.Client(ClientSettings.Producer, $"connector-offsets-{connector}");
        string topic = settings.Source.OffsetTopic;
        // A transaction covers one cluster.
        bool isElsewhere = worker.Config.IsExactlyOnce && !options.BootstrapServers.SequenceEqual(worker.Config.Client.BootstrapServers);
        if (topic == worker.Offsets.Name && !isElsewhere)
            return;
        client = worker.Connect(options);
        OffsetLog log = new(client, worker.Config.OffsetTopic with { Name = topic }, worker.Logger)
        {
            IsCreated = worker.Config.CreatesInternalTopics,
        };
        own = new(log, worker.Scheduler, worker.Logger);
    }

    private FollowedTopic<OffsetState> Primary => own ?? worker.Offsets;

    /// <summary>Returns the offset of a partition as the worker has last read it from its own topic, or null.</summary>
    public static IReadOnlyDictionary<string, object?>? Peek(
        Worker worker,
        string connector,
        IReadOnlyDictionary<string, object?> partition
    )
    {
        OffsetKey key = OffsetKey.Of(connector, OffsetJson.Write(partition));
        return worker.Offsets.Follower.View?.State.Offsets.GetValueOrDefault(key) is { } stored
            ? OffsetJson.Read(Parse(key, stored))
            : null;
    }

    /// <summary>Creates and reads the connector's own topic, if it has one.</summary>
    public Task StartAsync(CancellationToken cancellation) => own?.StartAsync(cancellation) ?? Task.CompletedTask;

    /// <summary>Returns all committed offsets, after the transactions that are open have ended.</summary>
    public async Task<Dictionary<OffsetKey, JsonElement>> ReadAsync(CancellationToken cancellation)
    {
        Dictionary<OffsetKey, JsonElement> found = [];
        foreach (FollowedTopic<OffsetState> topic in (FollowedTopic<OffsetState>[])(own is null ? [worker.Offsets] : [worker.Offsets, own]))
        {
            OffsetState state = (await topic.Follower.ReadSettledAsync(cancellation)).State;
            foreach ((OffsetKey key, StoredOffset[] stored) in state.Offsets.Where(each => each.Key.Connector == connector))
                found[key] = Parse(key, stored);
        }

        return found;
    }

    /// <summary>Returns the key of a partition.</summary>
    public OffsetKey KeyOf(IReadOnlyDictionary<string, object?> partition) => OffsetKey.Of(connector, OffsetJson.Write(partition));

    /// <summary>Returns the changes that store positions. A value of null removes an offset.</summary>
    public (OffsetKey Key, byte[]? Value)[] ChangesOf(IEnumerable<SourcePosition> positions) =>
        [
            .. positions.Select(each =>
                (KeyOf(each.Partition), each.Offset is null ? null : JsonText.ToBytes(OffsetJson.Write(each.Offset)))
            ),
        ];

    /// <summary>Returns the records that a transaction has to include.</summary>
    public IEnumerable<ProducerRecord> RecordsOf((OffsetKey Key, byte[]? Value)[] changes) => RecordsOf(Primary, changes);

    /// <summary>Stores offsets without a transaction.</summary>
    public async Task WriteAsync((OffsetKey Key, byte[]? Value)[] changes, CancellationToken cancellation)
    {
        if (own is not null)
        {
            // First, because the worker's copy would take the place of a removed offset.
            await worker.Producer.ProduceAllAsync(
                RecordsOf(worker.Offsets, changes.Where(static each => each.Value is null)),
                cancellation
            );
            producer ??= new Producer(client!, Worker.StateProducer);
        }

        await (producer ?? worker.Producer).ProduceAllAsync(RecordsOf(changes), cancellation);
        await CopyAsync(changes, cancellation);
    }

    /// <summary>Copies committed offsets to the worker's topic, without waiting for them, so that the connector can give up its own.</summary>
    public async Task CopyAsync((OffsetKey Key, byte[]? Value)[] changes, CancellationToken cancellation)
    {
        foreach (ProducerRecord record in own is null ? [] : RecordsOf(worker.Offsets, changes))
            await worker.Producer.EnqueueAsync(record, cancellation);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (own is null)
            return;
        await own.DisposeAsync();
        await (producer?.DropAsync() ?? Task.CompletedTask);
        await client!.DisposeAsync();
    }

    private static IEnumerable<ProducerRecord> RecordsOf(
        FollowedTopic<OffsetState> topic,
        IEnumerable<(OffsetKey Key, byte[]? Value)> changes
    ) =>
        from change in changes
        from key in topic.State.Offsets.GetValueOrDefault(change.Key)?.Select(static each => each.Key) ?? [change.Key.ToBytes()]
        select new ProducerRecord(topic.Name, key, change.Value);

    // An offset that cannot be read must not count as none: the source would start again.
    private static JsonElement Parse(OffsetKey key, StoredOffset[] spellings)
    {
        try
        {
            return JsonText.Parse(spellings.MaxBy(static each => each.TimestampMs)!.Value);
        }
        catch (JsonException e)
        {
            throw new ConnectException(
                $"the stored offset of {key.Partition} is no JSON: stop the connector, and set it with PATCH /offsets",
                e
            );
        }
    }
}
