using System.Text;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Simulation.Tests.Clients;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Corruption;
using Moldau.Simulation.Tests.Tiers;

namespace Moldau.Simulation.Tests.Rewinds;

/// <summary>
/// Writes to a cluster in every way that leaves state behind, remembers each answer, and compares all replicas with the answers. Called
/// from the driver.
/// </summary>
internal sealed class Business(SimulatedWorld world, OperatedCluster cluster)
{
    public const string Events = "events",
        Table = "table",
        Payments = "payments";

    private const string Group = "readers";

    private readonly SeededRandom random = world.Random.Fork();
    private readonly SortedDictionary<string, SortedDictionary<long, string>> streams = new(StringComparer.Ordinal);
    private readonly KeyLedger table = new(new Partition(Table, 0), keepsTombstones: false);
    private readonly List<string> paid = [];
    private readonly HashSet<string> doubtful = [];
    private long trimmed,
        committed = -1;
    private int written;

    /// <summary>Creates the topics.</summary>
    public async Task OpenAsync()
    {
        await CreateAsync(Table, ("cleanup.policy", "compact"), ("min.cleanable.dirty.ratio", "0.01"), ("delete.retention.ms", "1000"));
        await CreateAsync(Payments);
        await AddStreamAsync(Events);
    }

    /// <summary>Creates a topic to which idempotent producers write from now on.</summary>
    public async Task AddStreamAsync(string topic, params (string Key, string Value)[] configs)
    {
        await CreateAsync(topic, configs);
        streams[topic] = [];
    }

    /// <summary>Gives up a topic.</summary>
    public void Forget(string topic) => streams.Remove(topic);

    /// <summary>Does a little of everything, at the same time and with new producers.</summary>
    public async Task WorkAsync()
    {
        Func<Task>[] jobs =
        [
            .. streams.Keys.Select(topic => (Func<Task>)(() => StreamAsync(topic))),
            OverwriteAsync,
            PayAsync,
            CommitAsync,
        ];
        foreach (Task job in jobs.Select(job => world.Driver.Scheduler.Start("business", job)).ToList())
            await job;
    }

    /// <summary>Deletes some of the oldest events.</summary>
    public async Task TrimAsync()
    {
        long before = random.Between(trimmed, Math.Max(trimmed, streams[Events].Keys.LastOrDefault()));
        Dictionary<TopicPartition, long> request = new() { [new(Events, 0)] = before };
        while (
            (await ManagedClient.AskAsync(world.Driver, () => cluster.Client.Admin.Partitions.DeleteRecordsAsync(request)))[0].Error
            != ErrorCode.None
        )
            await cluster.PauseAsync(TimeSpan.FromMilliseconds(200));
        trimmed = before;
    }

    /// <summary>Waits until the cluster is whole, writes once more, and checks all replicas and the committed offset.</summary>
    public async Task ContinueAsync()
    {
        await cluster.WholeAsync();
        await CheckOffsetAsync();
        await WorkAsync();
        await cluster.WholeAsync();
        // Until the followers know the high watermarks, and the markers are written.
        await cluster.PauseAsync(TimeSpan.FromSeconds(3));
        foreach (int id in cluster.Cluster.BrokerIds)
            if (await CheckAsync(id) is { } error)
                throw new BrokenPromiseException(error);
        await CheckOffsetAsync();
    }

    /// <summary>Checks what the replicas on a broker serve. Returns an error with which it has refused a read; null if there was none.</summary>
    public async Task<string?> CheckAsync(int broker)
    {
        string node = cluster[broker].Host.Name;
        string? refused = null;
        foreach (string topic in streams.Keys.Append(Table).Append(Payments))
        {
            if (cluster.Image.Topics.Find(topic)?.Partition(0) is not { } partition)
                throw new BrokenPromiseException($"topic {topic} is gone");
            if (!partition.Replicas.Contains(broker))
                continue;
            (ErrorCode error, long start, List<FetchedRecord> records) = await ReadAsync(node, new Partition(topic, 0));
            if (error != ErrorCode.None)
                refused ??= $"{topic} cannot be read on {node}: {error.KafkaName()}";
            else if (topic == Table)
                table.Compare(node, records);
            else if (topic == Payments)
                Compare(topic, node, paid, [.. records.Select(static each => each.Value!).Where(each => !doubtful.Contains(each))]);
            else
                CheckStream(topic, node, start, records);
        }

        return refused;
    }

    /// <summary>Returns the values that the replica of any partition on a broker serves.</summary>
    public async Task<string[]> ValuesAsync(int broker, Partition partition)
    {
        (ErrorCode error, _, List<FetchedRecord> records) = await ReadAsync(cluster[broker].Host.Name, partition);
        return error == ErrorCode.None
            ? [.. records.Select(static each => each.Value!)]
            : throw new BrokenPromiseException($"{partition} cannot be read on broker {broker}: {error.KafkaName()}");
    }

    /// <summary>Checks the committed offset.</summary>
    public async Task CheckOffsetAsync()
    {
        IReadOnlyList<CommittedOffset> offsets = await ManagedClient.AskAsync(world.Driver, () =>
            cluster.Client.Admin.Groups.OffsetsAsync(Group)
        );
        if (offsets.Select(static each => each.Offset).FirstOrDefault(-1) is var found && found != committed)
            throw new BrokenPromiseException($"the committed offset is {found} instead of {committed}");
    }

    private static void Compare(string topic, string node, List<string> acknowledged, List<string> read)
    {
        if (acknowledged.Except(read).FirstOrDefault() is { } lost)
            throw new BrokenPromiseException($"{topic} on {node}: '{lost.TrimEnd()}' was acknowledged, and is lost");
        if (!acknowledged.SequenceEqual(read))
            throw new BrokenPromiseException(
                $"{topic} on {node}: '{read.Except(acknowledged).FirstOrDefault()?.TrimEnd()}' is served, or the order is wrong"
            );
    }

    private static ProducerRecord RecordOf(string topic, string key, string value) =>
        new(topic, value.Length == 0 ? default : Encoding.UTF8.GetBytes(value)) { Partition = 0, Key = Encoding.UTF8.GetBytes(key) };

    private void CheckStream(string topic, string node, long start, List<FetchedRecord> records)
    {
        long first = topic == Events ? trimmed : 0;
        if (start < first)
            throw new BrokenPromiseException($"{topic} on {node}: the deleted records from offset {start} to before {first} are back");
        Compare(
            topic,
            node,
            [.. streams[topic].Where(each => each.Key >= first).Select(static each => $"{each.Key} {each.Value}")],
            [.. records.Select(static each => $"{each.Offset} {each.Value}")]
        );
        if (records.Zip(records.Skip(1)).Any(static pair => pair.Second.Epoch < pair.First.Epoch))
            throw new BrokenPromiseException($"{topic} on {node}: a leader epoch goes back");
    }

    // Reads with read_committed up to the high watermark, and is patient with errors.
    private async Task<(ErrorCode, long Start, List<FetchedRecord>)> ReadAsync(string node, Partition partition)
    {
        const int AttemptsMax = 20;
        await using WireConnection connection = await WireConnection.OpenAsync(world.Driver, node, Nodes.SimulatedNode.Port);
        List<FetchedRecord> records = [];
        long position = 0;
        for (int failures = 0; ; )
        {
            var request = Requests.Fetch([(partition, position)], maxWaitMs: 0);
            request.IsolationLevel = 1;
            var data = (await connection.AskAsync(request, Requests.FetchVersion)).Responses[0].Partitions[0];
            var error = (ErrorCode)data.ErrorCode;
            long before = position;
            if (error == ErrorCode.OffsetOutOfRange && position == 0)
                position = cluster
                    .Cluster.Nodes.First(each => each.Host.Name == node)
                    .Running!.Part<Broker.Node.Parts.StoragePart>()
                    .Store.Find(new(partition.Topic, 0))
                    ?.LogStartOffset.Value
                    ?? 0;
            if (error == ErrorCode.None)
            {
                records.AddRange(
                    FetchedRecord
                        .Of(partition, data, position)
                        .Where(static each => each is { IsAborted: false, Record.Value: not null })
                        .Select(static each => each.Record)
                );
                for (Protocol.Batches.RecordBatchEnumerator batches = new(data.Records.ToMemory().Span); batches.MoveNext(); )
                    position = Math.Max(position, batches.Current.LastOffset.Value + 1);
                if (position >= data.HighWatermark)
                    return (error, data.LogStartOffset, records);
            }

            if (position > before)
                continue;
            if (++failures == AttemptsMax)
                return (error == ErrorCode.None ? ErrorCode.OffsetNotAvailable : error, 0, records);
            await cluster.PauseAsync(TimeSpan.FromMilliseconds(500));
        }
    }

    private Task CreateAsync(string topic, params (string Key, string Value)[] configs) =>
        TopicKeeper.CreateAsync(
            world.Driver,
            cluster.Client,
            new NewTopic(topic, 1, (short)cluster.Replicas)
            {
                Configs = configs
                    .Append((Key: "internal.segment.bytes", Value: "1024"))
                    .ToDictionary(static each => each.Key, static each => each.Value),
            }
        );

    private Producer NewProducer(string? transactionalId = null) =>
        new(
            cluster.Client,
            new ProducerOptions
            {
                DeliveryTimeout = ManagedClient.Patience,
                BlockTimeout = ManagedClient.Patience,
                TransactionalId = transactionalId,
            }
        );

    // Values have different sizes, as real ones do.
    private string NextValue() => $"value {written++}".PadRight(60 + random.Below(80));

    private Task ThinkAsync() => cluster.PauseAsync(random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(300)));

    private async Task StreamAsync(string topic)
    {
        await using Producer producer = NewProducer();
        for (int count = 3 + random.Below(8); count > 0; count--, await ThinkAsync())
        {
            string value = NextValue();
            long offset = (await producer.ProduceAsync(RecordOf(topic, "", value))).Offset;
            if (!streams[topic].TryAdd(offset, value))
                throw new BrokenPromiseException($"{topic}: offset {offset} is acknowledged twice");
        }
    }

    private async Task OverwriteAsync()
    {
        await using Producer producer = NewProducer();
        for (int count = 5 + random.Below(15); count > 0; count--, await ThinkAsync())
        {
            (string key, string value) = ($"key{random.Below(random.Pick([3, 20]))}", random.Chance(250) ? "" : NextValue());
            table.Send(key, value);
            table.Acknowledge((await producer.ProduceAsync(RecordOf(Table, key, value))).Offset);
        }
    }

    // A transaction that outlasts an outage times out, and its producer does not learn how a commit has ended.
    private async Task PayAsync()
    {
        for (int count = 1 + random.Below(4); count > 0; count--, await ThinkAsync())
        {
            await using Producer producer = NewProducer("payer");
            string value = NextValue();
            bool commits = random.Chance(700);
            try
            {
                Transaction transaction = await producer.BeginTransactionAsync();
                await transaction.ProduceAsync(RecordOf(Payments, "", value));
                await (commits ? transaction.CommitAsync() : transaction.AbortAsync());
                if (commits)
                    paid.Add(value);
            }
            catch (KafkaException failure)
            {
                world.Driver.Note($"cannot end a transaction: {failure.Message}");
                if (commits)
                    doubtful.Add(value);
                count++;
            }
        }
    }

    private async Task CommitAsync()
    {
        for (int count = 1 + random.Below(5); count > 0; await ThinkAsync())
        {
            CommittedOffset[] next = [new(new TopicPartition(Events, 0), committed + 1)];
            if (
                (await ManagedClient.AskAsync(world.Driver, () => cluster.Client.Admin.Groups.AlterOffsetsAsync(Group, next)))[0].Error
                == ErrorCode.None
            )
                (committed, count) = (committed + 1, count - 1);
        }
    }
}
