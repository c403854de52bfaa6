using System.Text;
using System.Text.Json.Nodes;
using Moldau.Client;
using Moldau.Client.Producing;
using Moldau.Client.Schemas;
using Moldau.DataFiles;
using Moldau.DataFiles.Columns;
using Moldau.ObjectStores;
using Moldau.Runtime;
using Moldau.Simulation;
using Moldau.Tables.Iceberg;
using Moldau.Tables.Lake;
using Moldau.Tables.Working;
using Moldau.Testing;

namespace Moldau.Tables.Tests;

/// <summary>Represents a simulated cluster with a store, a registry and a catalog, and the table <c>t</c> of the topic <c>t</c>.</summary>
internal sealed class Scene
{
    public const string Folder = "s3://bucket/lake/t";

    private readonly WorkerContext reading;
    private int workers;
    private int produced;

    private Scene(SimulatedKafka kafka)
    {
        (Kafka, Admin) = (kafka, new TableAdmin(kafka.Client));
        Store = new SimulatedObjectStore(kafka.Client.Scheduler, (ulong)kafka.Seed) { Latency = TimeSpan.FromMilliseconds(4) };
        reading = new WorkerContext(
            kafka.Client,
            OptionsOf("reader", Store.Inner, new() { Uri = new Uri("http://catalog.test"), Handler = Catalog.Direct })
        );
    }

    public static TableDefinition Definition { get; } =
        new("t", "t", Folder)
        {
            KeyFormat = ColumnFormat.Text,
            ValueFormat = ColumnFormat.Json,
            ValueSchema = """{"properties":{"n":{"type":"integer"},"g":{"type":"string"}}}""",
            CommitInterval = TimeSpan.FromSeconds(1),
        };

    public SimulatedKafka Kafka { get; }

    public TableAdmin Admin { get; }

    /// <summary>Gets an admin that has the registry.</summary>
    public TableAdmin Proposer => new(Kafka.Client, reading.Options.Registry);

    public SimulatedObjectStore Store { get; }

    public ScriptedRegistry Registry { get; } = new();

    public ScriptedCatalog Catalog { get; } = new();

    public TableCatalogOptions? CatalogOptions { get; set; }

    public Pacing Pacing { get; set; } = new() { Check = TimeSpan.FromSeconds(3) };

    public TableDefinition Table { get; private set; } = Definition;

    public static Task RunAsync(Func<Scene, Task> test, int nodes = 1, int seeds = 1, bool hasTier = false, int firstSeed = 0) =>
        SimulatedKafka.RunAsync(
            firstSeed..(firstSeed + seeds),
            kafka => test(new Scene(kafka)),
            new SimulatedKafkaOptions { Nodes = nodes, HasStore = hasTier }
        );

    /// <summary>Runs a test on a node with an authorizer, whose clients are all super users.</summary>
    public static Task RunWithAclsAsync(Func<Scene, Task> test, bool opensTopics = false, string? auditTopic = null)
    {
        Dictionary<string, string> keys = new()
        {
            ["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            ["super.users"] = "User:ANONYMOUS",
            ["allow.everyone.if.no.acl.found"] = $"{opensTopics}",
        };
        if (auditTopic is not null)
            keys["moldau.audit.topic"] = auditTopic;
        return SimulatedKafka.RunAsync(..1, kafka => test(new Scene(kafka)), new SimulatedKafkaOptions { Nodes = 1, Configuration = keys });
    }

    public async Task CreateAsync(TableDefinition? table = null, int partitions = 1)
    {
        if (partitions > 0)
            await Kafka.CreateTopicAsync("t", partitions);
        await Admin.CreateAsync(Table = table ?? Definition);
    }

    /// <summary>Creates the table that the records of the topic suggest.</summary>
    public async Task ProposeAndCreateAsync(TableMode mode = TableMode.Append, Func<TableDefinition, TableDefinition>? change = null)
    {
        var wanted = new TableDefinition("t", "t", Folder) { Mode = mode, CommitInterval = TimeSpan.FromSeconds(1) };
        await CreateAsync((await Proposer.ProposeAsync(change?.Invoke(wanted) ?? wanted)).Definition, partitions: 0);
    }

    /// <summary>Creates the topic with some records and the table that they suggest, and waits for their rows.</summary>
    public async Task<SimulatedService> BeginAsync(TableMode mode, params ProducerRecord[] records)
    {
        await Kafka.CreateTopicAsync("t", 1 + records.Max(static record => record.Partition ?? 0));
        await ProduceAsync(records);
        await ProposeAndCreateAsync(mode);
        SimulatedService worker = StartWorker();
        await UntilTakenAsync();
        return worker;
    }

    public Task<SimulatedService> BeginAsync(params string[] values) =>
        BeginAsync(TableMode.Append, [.. values.Select(static each => RecordOf("k", each))]);

    public Task<TableStatus> WriteAsync(params string[] values) => WriteAsync(values.Select(static each => RecordOf("k", each)));

    /// <summary>Writes records, and waits until the table or its errors have all.</summary>
    public async Task<TableStatus> WriteAsync(params IEnumerable<ProducerRecord> records)
    {
        await ProduceAsync(records);
        return await UntilTakenAsync();
    }

    public Task<TableStatus> UntilTakenAsync() => UntilAsync(status => status.Rows + status.ErrorRows == produced);

    public async Task<TableStatus> RetryAsync()
    {
        DateTimeOffset asked = await Admin.RetryAsync("t");
        return await UntilAsync(status => status.LastRetry == asked);
    }

    /// <summary>Deletes the definition, and stores another one.</summary>
    public async Task RedefineAsync(TableDefinition table)
    {
        await Admin.DeleteAsync("t");
        await CreateAsync(table, partitions: 0);
    }

    public async Task<ForeignReader> ForeignAsync(bool errors = false) =>
        new(JsonNode.Parse((await OpenAsync(errors)).Metadata.CopyJson().ToUtf8(), null, new() { MaxDepth = 256 })!, path =>
            Store.Memory.Find(KeyOf(path))!
        );

    /// <summary>Returns the columns of values with their types.</summary>
    public async Task<string> ColumnsAsync() =>
        string.Join(", ", (await OpenAsync()).Metadata.Schema.Fields.Where(static f => !f.IsOwn).Select(static f => $"{f.Name}: {f.Type}"));

    public async Task<string[]> ColumnAsync(string name) => [.. (await RowsAsync()).Select(row => ParquetRows.Show(row[name]))];

    public SimulatedService StartWorker(CancellationToken stopping = default)
    {
        string name = $"worker-{++workers}";
        return Kafka.StartService(name, async service =>
        {
            KafkaClient client = service.CreateClient();
            TableCatalogOptions catalog = CatalogOptions ?? new() { Uri = new Uri("http://catalog.test"), Handler = Catalog };
            using var worker = new TableWorker(client, OptionsOf(name, Store, catalog));
            await worker.RunAsync(stopping);
        });
    }

    public static ProducerRecord RecordOf(string? key, string? value) =>
        new("t", key is null ? null : Encoding.UTF8.GetBytes(key), value is null ? null : Encoding.UTF8.GetBytes(MemoryTable.Quote(value)));

    public Task ProduceAsync(int from, int count, int? partition = null) =>
        ProduceAsync(Enumerable.Range(from, count).Select(n => RecordOf($"k{n}", $"{{'n':{n}}}") with { Partition = partition }));

    public async Task ProduceAsync(params IEnumerable<ProducerRecord> records)
    {
        await using var producer = new Producer(Kafka.Client);
        List<Delivery> sent = [];
        foreach (ProducerRecord record in records)
            sent.Add(await producer.EnqueueAsync(record));
        foreach (Delivery delivery in sent)
            await delivery;
        produced += sent.Count;
    }

    public async Task AddPartitionsAsync(int total)
    {
        (await Kafka.Client.Admin.Topics.AddPartitionsAsync("t", total)).ThrowIfFailed();
        await PassAsync(1);
    }

    public Task PassAsync(double seconds) => Kafka.AdvanceAsync(TimeSpan.FromSeconds(seconds));

    public async Task<TableStatus> UntilAsync(Func<TableStatus, bool> condition)
    {
        TableStatus status = new();
        await UntilAsync(async () => condition(status = (await Admin.DescribeAsync(Table.Name)).Status), () => status.ToString());
        return status;
    }

    public async Task UntilAsync(Func<Task<bool>> condition, Func<string>? describe = null)
    {
        for (int left = 200; !await condition(); left--)
        {
            if (left == 0)
                Assert.Fail(describe?.Invoke() ?? (await Admin.DescribeAsync(Table.Name)).Status.ToString());
            await PassAsync(1);
        }
    }

    public Task<TableStatus> UntilRowsAsync(long rows, long errors = 0) =>
        UntilAsync(status => (status.Rows, status.ErrorRows) == (rows, errors));

    public async Task<TableProblem> UntilFailingAsync() => (await UntilAsync(static status => status.State == TableState.Failing)).Problem!;

    /// <summary>Opens the table without the faults and delays of the store.</summary>
    public async Task<LakeTable> OpenAsync(bool errors = false)
    {
        Catalogs.ICatalog catalog = reading.OpenCatalog(errors ? Table.ErrorDestination : Table.Destination);
        return new LakeTable(reading, catalog, (await catalog.LoadAsync(default))!);
    }

    public async Task<List<ManifestEntry>> FilesAsync(bool errors = false)
    {
        LakeTable lake = await OpenAsync(errors);
        List<ManifestEntry> files = [];
        foreach (ManifestFile manifest in await lake.ReadManifestsAsync(lake.Metadata.Current, default))
            await lake.ScanAsync(manifest, files.Add, default);
        return files;
    }

    /// <summary>Returns the rows that no delete removes.</summary>
    public async Task<List<JsonObject>> RowsAsync(bool errors = false)
    {
        List<ManifestEntry> files = await FilesAsync(errors);
        IcebergType schema = (await OpenAsync(errors)).Metadata.Schema;
        IcebergType positions = IcebergType.StructOf([
            new(2147483546, "path", new(TypeKind.String, []), true),
            new(2147483545, "pos", new(TypeKind.Long, []), true),
        ]);
        HashSet<(string, long)> deleted =
        [
            .. files
                .Where(static file => file.Content == FileContent.PositionDeletes)
                .SelectMany(file => Read(file, positions))
                .Select(static row => ((string)row["path"]!, (long)row["pos"]!)),
        ];
        Assert.DoesNotContain(files, static file => file.Content == FileContent.EqualityDeletes);
        return
        [
            .. files
                .Where(static file => file.Content == FileContent.Data)
                .SelectMany(file => Read(file, schema).Where((_, position) => !deleted.Contains((file.Path, position))))
                .OrderBy(static row => ((long)row["_kafka_partition"]!, (long)row["_kafka_offset"]!)),
        ];

        // Other readers know nothing of replaced columns.
        List<JsonObject> Read(ManifestEntry file, IcebergType type) =>
            ParquetRows.Read(Store.Memory.Find(KeyOf(file.Path))!, type.Select(static field => field with { Origin = new(field.Name) }));
    }

    public async Task<string[]> ValuesAsync() => [.. (await RowsAsync()).Select(ParquetRows.ValueOf)];

    public async Task AssertNumbersAsync(params IEnumerable<int> expected) =>
        Assert.Equal(expected.Order(), (await RowsAsync()).Select(static row => (int)(long)row["n"]!).Order());

    public static string KeyOf(string path) => path.Split('/', path.StartsWith("s3://bucket/", StringComparison.Ordinal) ? 5 : 4)[^1];

    /// <summary>Commits other metadata to the folder, as another engine would.</summary>
    public async Task EditAsync(Action<JsonObject, TableMetadata> edit)
    {
        TableMetadata table;
        JsonObject json;
        do
        {
            table = (await OpenAsync()).Metadata;
            edit(json = table.CopyJson(), table);
        } while (!await Store.Inner.PutIfAbsentAsync($"t/metadata/v{table.Version + 1}.metadata.json", json.ToUtf8(), default));
    }

    public Task RollBackAsync(long snapshot) =>
        EditAsync((json, _) => (json["current-snapshot-id"], json["refs"]!["main"]!["snapshot-id"]) = (snapshot, snapshot));

    /// <summary>Commits a snapshot without a checkpoint, with the files of the current one.</summary>
    public async Task CommitForeignAsync(string operation, bool expiresOthers = false)
    {
        LakeTable lake = await OpenAsync();
        long id = reading.NextId();
        await lake.CommitAsync(
            async table =>
            {
                Snapshot parent = table.Current!;
                string key = $"metadata/snap-{id}.avro";
                await lake.Folder.PutAsync(key, await lake.Folder.GetAsync(lake.Folder.KeyOf(parent.ManifestList), default), default);
                var snapshot = new Snapshot(
                    id,
                    parent.Id,
                    table.LastSequence + 1,
                    parent.TimeMs,
                    lake.Folder.PathOf(key),
                    new() { ["operation"] = operation }
                );
                return table.Snapshots.ContainsKey(id)
                    ? null
                    : new MetadataChange { Snapshot = snapshot, Expired = expiresOthers ? [.. table.Snapshots.Keys] : [] };
            },
            default
        );
    }

    private TableWorkerOptions OptionsOf(string name, IObjectStore store, TableCatalogOptions catalog) =>
        new()
        {
            Name = name,
            AllowedPlaces = ["s3://bucket/lake?region=test", TableBuckets.Pattern + "?region=test"],
            StoreProviders = [new GivenStore(store)],
            Catalogs = new Dictionary<string, TableCatalogOptions> { ["c"] = catalog },
            Registry = new SchemaRegistryClient(SchemaRegistryOptions.For("http://registry.test") with { Handler = Registry, Retries = 0 }),
            MemoryBytesMax = 8 * 1024 * 1024,
            SessionTimeout = TimeSpan.FromSeconds(6),
            Pacing = Pacing,
        };

    private sealed class GivenStore(IObjectStore store) : IStoreProvider
    {
        public StoreKind Kind => StoreKind.S3;

        public IObjectStore Open(StoreSettings settings, IScheduler scheduler) => store;

        public IRequestSigner CreateSigner(SigningOptions options, IScheduler scheduler) => new RoleSigner(options.Service);
    }

    private sealed class RoleSigner(string service) : IRequestSigner
    {
        private int sessions;

        public Task SignAsync(HttpRequestMessage request, byte[] body, CancellationToken cancellation)
        {
            request.Headers.Add("X-Amz-Security-Token", $"{service}-session-{++sessions}");
            return Task.CompletedTask;
        }
    }
}
