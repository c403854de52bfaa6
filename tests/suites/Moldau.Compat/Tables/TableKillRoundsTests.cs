using System.Buffers.Binary;
using System.Diagnostics;
using System.Text;
using Confluent.Kafka;
using Moldau.Client.Producing;
using Moldau.Client.Schemas;
using Moldau.Compat.Adoption;
using Moldau.Compat.ExactlyOnce;
using Moldau.Processes;
using Moldau.Schemas;

namespace Moldau.Compat.Tables;

/// <summary>
/// Tests four tables of one topic on S3, which three nodes and a worker alone share. Each round changes the schema, lets the store fail, and
/// kills or suspends something. <c>MOLDAU_KILL_ROUNDS</c> sets the number of rounds.
/// </summary>
[Trait("category", "long")]
[Collection(nameof(Lake))]
public sealed class TableKillRoundsTests(Lake lake) : IAsyncDisposable
{
    private const string Topic = WriterLedger.Topic;
    private const string Worker = "alone";
    private const string Warehouse = "s3://moldau/kills";
    private const int KeysPerPartition = 7;
    private static readonly string[] Partitionings = ["none", "day", "value(_kafka_partition)"];

    // The requests of a commit, in their order. The worker is suspended during each in turn.
    private static readonly string[] CommitSteps = [".parquet", ".metadata.json", "version-hint.text"];
    private readonly Stack<IAsyncDisposable> _started = [];
    private readonly WriterLedger[] _ledgers = [new("writer-1"), new("writer-2")];
    private readonly List<int> _schemaIds = [];
    private FailingStore _nodeStore = null!;
    private FailingStore _workerStore = null!;
    private MovingCluster _cluster = null!;
    private TableUser _user = null!;
    private RunningProgram _worker = null!;
    private SchemaRegistryClient _registry = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Spark_counts_each_committed_offset_once_while_workers_nodes_and_the_store_fail()
    {
        lake.RequireSpark();
        await StartAsync(await lake.MinioAsync());
        await ChangeSchemaAsync();
        await CreateTablesAsync();
        using var stop = new CancellationTokenSource();
        Task writing = Task.WhenAll(
            _ledgers.Select(ledger =>
                new MoldauWriter(_cluster.Bootstrap, ledger, stop.Token)
                {
                    Format = RecordOf,
                    OpenTime = TimeSpan.FromMilliseconds(50),
                }.RunAsync()
            )
        );
        try
        {
            await ProgressAsync("at the start");
            for (int round = 0; round < KillRoundsTests.Rounds; round++)
                await PlayAsync(round);
        }
        finally
        {
            await stop.CancelAsync();
        }

        await writing;
        await AssertExactAsync(await ReadCommittedAsync());
        Assert.True(_nodeStore.Refused > 0 && _nodeStore.UnansweredCommits > 0, "the object store has not failed");
    }

    public async ValueTask DisposeAsync()
    {
        foreach (IAsyncDisposable started in _started)
            await started.DisposeAsync();
        _registry?.Dispose();
        _nodeStore?.Dispose();
        _workerStore?.Dispose();
    }

    private static void Say(string line) => TestContext.Current.TestOutputHelper?.WriteLine(line);

    private static (string Key, string Value)[] SettingsFor(FailingStore store) =>
        [
            .. TableUser.S3Login,
            ("moldau.tables.places", $"{Warehouse}?region=us-east-1&endpoint={store.Endpoint}"),
            ("moldau.tables.session.timeout.ms", "3000"),
        ];

    private async Task StartAsync(StoreServer minio)
    {
        (_nodeStore, _workerStore) = (new FailingStore(minio.Port), new FailingStore(minio.Port));
        var moldau = new MoldauProgram(MoldauProgram.BuiltExecutable());
        _started.Push(_cluster = new MovingCluster(moldau, [.. SettingsFor(_nodeStore), ("group.min.session.timeout.ms", "3000")]));
        await _cluster.StartAsync(moldau, Token);
        _started.Push(_user = new TableUser(_cluster.Bootstrap));
        IEnumerable<string> settings = SettingsFor(_workerStore).SelectMany(static each => new[] { "--set", $"{each.Key}={each.Value}" });
        _started.Push(_worker = _user.Start(["table", "worker", "--name", Worker, .. settings]));
        string address = $"http://127.0.0.1:{FreePorts.NextPair()}";
        _started.Push(_user.Start("registry", "--listen", address));
        _registry = new SchemaRegistryClient(SchemaRegistryOptions.For(address) with { Retries = 20 });
    }

    private async Task CreateTablesAsync()
    {
        string[] formats = ["--value-format", "registry", "--key-format", "text", "--wait", "0"];
        await _user.CreateTopicAsync(Topic, WriterLedger.Partitions);
        foreach ((int i, string partitioning) in Partitionings.Index())
            await _user.CreateTableAsync(Topic, $"{Warehouse}/all{i}", [.. formats, "--name", $"all{i}", "--partition-by", partitioning]);
        await _user.CreateTableAsync(Topic, $"{Warehouse}/latest", [.. formats, "--name", "latest", "--mode", "latest"]);
    }

    /// <summary>Registers a schema with one more field. In a record, the field <c>addedN</c> has the value N.</summary>
    private async Task ChangeSchemaAsync()
    {
        string added = string.Concat(
            Enumerable.Range(1, _schemaIds.Count).Select(static n => $$""",{"name":"added{{n}}","type":"long","default":0}""")
        );
        string schema = $$"""{"type":"record","name":"Entry","fields":[{"name":"entry","type":"string"}{{added}}]}""";
        int id = await _registry.RegisterAsync($"{Topic}-value", ParsedSchema.Parse(SchemaType.Avro, schema), cancellation: Token);
        lock (_schemaIds)
            _schemaIds.Add(id);
    }

    private ProducerRecord RecordOf(string entry, int partition)
    {
        lock (_schemaIds)
        {
            // One partition keeps the first schema.
            int version = partition == 0 ? 0 : _schemaIds.Count - 1;
            byte[] value = SchemaWire.Frame(_schemaIds[version], SchemaWire.Avro([entry, .. Enumerable.Range(1, version).Cast<object>()]));
            byte[] key = Encoding.UTF8.GetBytes($"{partition}-{entry.Sum(static letter => letter) % KeysPerPartition}");
            return new ProducerRecord(Topic, key, value) { Partition = partition };
        }
    }

    private async Task PlayAsync(int round)
    {
        var watch = Stopwatch.StartNew();
        await ChangeSchemaAsync();
        int unanswered = _nodeStore.UnansweredCommits;
        _nodeStore.IsFailing = _workerStore.IsFailing = true;
        await Client.EventuallyAsync(() => Task.FromResult(_nodeStore.UnansweredCommits), count => count > unanswered, Token);
        _nodeStore.IsFailing = _workerStore.IsFailing = false;
        (int cycle, int turn) = Math.DivRem(round, 4);
        string step = CommitSteps[(cycle + 1) % CommitSteps.Length];
        (string fault, Task caused) = turn switch
        {
            0 => ($"worker killed at {step}", KillWorkerAsync(step)),
            1 => ("node killed", KillNodesAsync([cycle % MovingCluster.Size])),
            2 => ($"worker suspended at {step}", SuspendWorkerAsync(step)),
            _ => ("all killed", KillAllAsync()),
        };
        await caused;
        await ProgressAsync($"after round {round + 1}, {fault}");
        Say($"round {round + 1}: {fault}, {watch.Elapsed.TotalSeconds:0.0} s");
    }

    private async Task KillNodesAsync(int[] nodes)
    {
        await Task.WhenAll(nodes.Select(_cluster.KillAsync));
        await _cluster.RestartAsync(nodes, Token);
    }

    // A worker does not start without a cluster.
    private async Task KillAllAsync()
    {
        await Task.WhenAll(_worker.KillAsync(), KillNodesAsync([.. Enumerable.Range(0, MovingCluster.Size)]));
        _worker.Start();
    }

    /// <summary>Kills the worker while a request of it is on the way.</summary>
    private async Task KillWorkerAsync(string step)
    {
        using IDisposable held = await _workerStore.HoldAsync(step, Token);
        await _worker.KillAsync();
        _worker.Start();
    }

    /// <summary>Suspends the worker until a node has committed to its table. The store gets the worker's request only then.</summary>
    private async Task SuspendWorkerAsync(string step)
    {
        using IDisposable held = await _workerStore.HoldAsync(step, Token);
        _worker.Suspend();
        await _user.UntilAsync("the nodes own all tables", static tables => tables.Where(static table => table.Status.Owner == Worker));
        await ProgressAsync("while the worker is suspended");
        _worker.Resume();
    }

    /// <summary>Waits until each table has more rows than there are committed records now.</summary>
    private async Task ProgressAsync(string when)
    {
        long goal = _ledgers.Sum(static ledger => ledger.Committed) * WriterLedger.Partitions;
        await _user.UntilAsync($"{when} each table has over {goal} rows", tables => tables.Where(table => table.Status.Rows <= goal));
        Assert.False(_worker.HasFailed, _worker.Log);
    }

    /// <summary>Returns the records as librdkafka reads them, when they are those that the writers have committed.</summary>
    private async Task<Entry[]> ReadCommittedAsync()
    {
        Entry[] log = await Client.EventuallyAsync(() => Task.FromResult(ReadLog()), IsComplete, Token);
        Assert.True(IsComplete(log), "the topic does not have exactly the committed records");
        return log;

        Entry[] ReadLog() =>
            [.. Enumerable.Range(0, WriterLedger.Partitions).SelectMany(i => _cluster.Client.ReadAll(Topic, i)).Select(EntryOf)];

        bool IsComplete(Entry[] read)
        {
            HashSet<string> visible = [.. read.Select(static each => each.Text)];
            IEnumerable<string> committed = _ledgers.SelectMany(ledger => ledger.Expected(visible));
            return committed
                .SelectMany(static text => Enumerable.Repeat(text, WriterLedger.Partitions))
                .Order()
                .SequenceEqual(read.Select(static each => each.Text).Order());
        }
    }

    private Entry EntryOf(ConsumeResult<byte[], byte[]> record)
    {
        byte[] value = record.Message.Value;
        int version = _schemaIds.IndexOf(BinaryPrimitives.ReadInt32BigEndian(value.AsSpan(1)));
        // The length of a short string takes one byte, and is doubled.
        string text = Encoding.UTF8.GetString(value, 6, value[5] / 2);
        string row = $"{record.Partition.Value} {record.Offset.Value} {text} {string.Join('+', Enumerable.Range(1, version))}";
        return new Entry(Encoding.UTF8.GetString(record.Message.Key), text, row);
    }

    private async Task AssertExactAsync(Entry[] log)
    {
        await _user.UntilAsync($"each table has {log.Length} rows", tables => tables.Where(table => table.Status.Rows < log.Length));
        string catalog = await lake.FolderCatalogAsync(Warehouse);
        string added = string.Concat(Enumerable.Range(1, _schemaIds.Count - 1).Select(static n => $", added{n}"));
        string query = $"SELECT _kafka_partition, _kafka_offset, entry, concat_ws('+'{added}) FROM {catalog}";
        for (int i = 0; i < Partitionings.Length; i++)
            Assert.Equal(log.Select(static each => each.Row).Order(), await lake.LinesAsync($"{query}.all{i}"));
        Assert.Equal(
            log.GroupBy(static each => each.Key).Select(static same => same.Last().Row).Order(),
            await lake.LinesAsync($"{query}.latest")
        );
        Assert.All(await _user.Admin.ListAsync(Token), table =>
            Assert.Equal((log.Length, 0L, 0L), (table.Status.Rows, table.Status.ErrorRows, table.Status.GapCount))
        );
        Say($"{log.Length} rows; {string.Join("; ", _ledgers.AsEnumerable())}");
        Say(
            $"{_nodeStore.Refused + _workerStore.Refused} requests refused, {_nodeStore.UnansweredCommits + _workerStore.UnansweredCommits} commits without an answer"
        );
    }

    private sealed record Entry(string Key, string Text, string Row);
}
