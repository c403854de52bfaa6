using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Clients;
using Moldau.Load.Compare.Stock;
using Moldau.Load.Compare.Wire;
using Moldau.Protocol.Compression;

namespace Moldau.Load.Compare.Cells;

/// <summary>All cells, in the order of the report and of a run.</summary>
internal static class CellCatalog
{
    /// <summary>The name that chooses the cells of the published results.</summary>
    public const string Headline = "headline";

    /// <summary>The name that chooses a cell for each part of the data path, to compare two builds.</summary>
    public const string DataPath = "data-path";

    /// <summary>The name that chooses a cell for each feature beside plain producing and consuming.</summary>
    public const string Features = "features";

    private const int BigBatch = 256 * 1024,
        BigRecord = 1024,
        SmallBatch = 8 * 1024,
        SmallRecord = 100;

    /// <summary>As many as Kafka's producer has at most, and all that an idempotent one may have.</summary>
    private const int BigDepth = 5;

    private const int BigConnections = 4;
    private const string Throughput = "MB/s",
        Cost = "CPU-s per GB",
        Records = "records/s",
        BareAppend = "% of a bare append loop",
        BareSend = "% of a bare sendfile loop";

    public static IReadOnlyList<Cell> All { get; } =
    [
        new EverydayCell(EverydayCell.OneNode),
        new ProductionCell { Nodes = 3 },
        new EverydayCell(EverydayCell.ThreeNodes) { Nodes = 3 },
        new ProductionWidthCell(ProductionWidthCell.OneNode),
        new ProductionWidthCell(ProductionWidthCell.ThreeNodes) { Nodes = 3 },
        new IdleNeighboursCell { Nodes = 3 },
        Big("produce-big-1-acks1", 1, 1, FlushTier.PageCache),
        Big("produce-big-1-all", 1, -1, FlushTier.PageCache),
        Big("produce-big-50-acks1", 50, 1, FlushTier.PageCache),
        Big("produce-big-50-all", 50, -1, FlushTier.PageCache),
        new ProduceCell(
            "produce-small",
            "produce, 100 B records in 8 KiB batches, 6 partitions",
            FlushTier.PageCache,
            6,
            SmallTemplate,
            batch => new ProducePlan(batch, 6, BigDepth, 1),
            ProduceVolume.Small,
            [new(Records), new(Cost)]
        ),
        .. OneRecord(),
        .. CodecCells,
        new ProduceCell(
            "produce-idempotent",
            "produce, 1 KiB records in 256 KiB batches, 1 partition, acks=all, idempotent",
            FlushTier.PageCache,
            1,
            BigTemplate,
            batch => new ProducePlan(batch, BigConnections, BigDepth, -1) { IsIdempotent = true },
            ProduceVolume.Big,
            [.. BigFigures, new(BareAppend)]
        ),
        new ConsumeCell(
            "consume-big",
            "consume from the page cache, 256 KiB batches, 1 consumer",
            BigTemplate,
            1,
            ConsumeKind.Big,
            [new(Throughput), new(Cost), new(BareSend)]
        ),
        new ConsumeCell(
            "consume-small",
            "consume from the page cache, 8 KiB batches of 100 B records, 1 consumer",
            SmallTemplate,
            1,
            ConsumeKind.Small,
            [new(Records), new(Cost), new(BareSend)]
        ),
        new ConsumeCell(
            "catch-up",
            "catch-up of 4 consumers from the page cache, 256 KiB batches, a partition each",
            BigTemplate,
            4,
            ConsumeKind.Big,
            [new(Throughput), new(Cost), new(BareSend)]
        ),
        new ConsumeCell(
            "consume-cold",
            "consume from the disk, 256 KiB batches, 1 consumer",
            BigTemplate,
            1,
            ConsumeKind.Cold,
            [new(Throughput), new(Cost), new(BareSend)]
        ),
        new EndToEndCell(1000),
        new EndToEndCell(10_000),
        new EndToEndCell(50_000),
        new MemoryCell(
            "memory",
            "resident memory after the cells above on the same node, and its peak",
            FlushTier.PageCache,
            [new("MB under load"), new("MB at the peak")]
        ),
        .. Stock("librdkafka"),
        .. Stock("java"),
        new ProduceCell(
            "t1-produce-big",
            "produce, 1 KiB records in 256 KiB batches, 1 partition, acks=all",
            FlushTier.Synced,
            1,
            BigTemplate,
            batch => new ProducePlan(batch, BigConnections, BigDepth, -1),
            ProduceVolume.Big,
            [
                new(Throughput),
                new(Cost),
                new("MB/s, against Kafka on the page cache") { Against = ("produce-big-1-all", Throughput) },
                new("% of a bare loop that appends and syncs"),
            ]
        ),
        new KeyedCell(),
        new DefaultsCell(),
        .. WidthCatalog.All,
        new MemoryCell("memory-defaults", "resident memory after the cells above", FlushTier.Defaults, [new("MB under load")]),
        .. OneCore(),
        .. Clients(),
        new LatencyCell(
            "t1-latency",
            "acknowledgement at 1,000 records/s of 1 KiB from 10 producers, one record a request, acks=all, open loop",
            requestsPerSecond: 1000,
            FlushTier.Synced,
            [new("p50 ms"), new("p99 ms"), new("p99.9 ms"), new(LatencyCell.BareP99)]
        ),
        new TransactionsCell("transactions", 1, FlushTier.PageCache),
        new TransactionsCell("transactions-large", 1, FlushTier.PageCache, recordsEach: 3000),
        .. RequestCell.All,
        new CommandCell(1),
        new CommandCell(1000),
        new CompactionCell("compaction-small", SmallRecord, Confluent.Kafka.CompressionType.None),
        new CompactionCell("compaction-lz4", BigRecord, Confluent.Kafka.CompressionType.Lz4),
        new RebalanceCell("rebalance", width: 1),
        new RebalanceCell("rebalance-large", width: 10),
        new ShareCell("share", JobBacklog.SmallJobBytes),
        new ShareCell("share-large", jobBytes: 10_000),
        new SlowJobCell(),
        new ScheduleCell(),
        new StartCell(),
        new RecoveryCell(1, isStoppedToo: false),
        new RecoveryCell(50, isStoppedToo: false),
        new RecoveryCell(1000, isStoppedToo: true),
        new ManyPartitionsCell(),
        new IdlePartitionsCell(),
        new ColdReaderCell(),
        new ConnectionsCell(),
        new TlsCell(),
        new SoakCell(),
        new ConsoleCell(),
        new ConsolePagesCell(),
        .. ClusterCells.All,
    ];

    /// <summary>The cells of bench/RESULTS.md, which <see cref="Headline"/> chooses.</summary>
    private static readonly string[] HeadlineCells =
    [
        EverydayCell.OneNode,
        EverydayCell.ThreeNodes,
        ProductionWidthCell.OneNode,
        IdleNeighboursCell.CellName,
        "librdkafka-produce-big",
        "librdkafka-consume-big",
        "librdkafka-keyed",
        "producer-perf",
        "wide-full",
        "wide-full-pagecache",
        "one-core",
        "commands-1",
        "memory-defaults",
        "start",
    ];

    private static readonly string[] DataPathCells =
    [
        "produce-big-1-all",
        "produce-small",
        "one-record-100",
        "consume-big",
        "wide-full",
        "wide-full-pagecache",
        "cluster-produce-big",
        "failover-kill-broker",
    ];

    private static readonly string[] FeatureCells =
    [
        .. CodecCells.Select(static cell => cell.Name),
        "tls",
        "compaction",
        "transactions",
        "transactions-large",
        "share",
        "share-large",
        "metadata",
        "offset-commit",
        "rebalance",
        "rebalance-large",
        "recovery-1",
        "recovery-1000",
        "commands",
    ];

    private static IReadOnlyList<Figure> BigFigures => [new(Throughput), new(Cost)];

    private static IEnumerable<Cell> CodecCells =>
        [
            .. Compressed("lz4", CompressionType.Lz4),
            .. Compressed("zstd", CompressionType.Zstd),
            .. Compressed("snappy", CompressionType.Snappy),
            .. Compressed("gzip", CompressionType.Gzip),
        ];

    /// <summary>The cells that names choose: a whole name, or how names begin.</summary>
    /// <exception cref="Startup.LoadUsageException">A name chooses none.</exception>
    public static IReadOnlyList<Cell> Chosen(IReadOnlyList<string> names, Driver driver)
    {
        if (names.Count == 0)
            return [.. All.Where(cell => cell.IsDefault && Drives(driver, cell))];
        names = names switch
        {
            [Headline] => HeadlineCells,
            [DataPath] => DataPathCells,
            [Features] => FeatureCells,
            _ => names,
        };
        foreach (string name in names)
            if (!All.Any(cell => Matches(cell, name)))
                throw new Startup.LoadUsageException($"no cell \"{name}\"; there are {string.Join(", ", All.Select(cell => cell.Name))}");
        return [.. All.Where(cell => Drives(driver, cell) && names.Any(name => Matches(cell, name)))];
    }

    private static bool Drives(Driver driver, Cell cell) => driver == Driver.Both || driver == Driver.Stock == cell.HasStockClients;

    private static bool Matches(Cell cell, string name) =>
        All.Any(each => each.Name == name) ? cell.Name == name : cell.Name.StartsWith(name + "-", StringComparison.Ordinal);

    private static BatchTemplate BigTemplate() => BatchTemplate.OfBytes(BigBatch, BigRecord);

    private static BatchTemplate SmallTemplate() => BatchTemplate.OfBytes(SmallBatch, SmallRecord);

    private static ProduceCell Big(string name, int partitions, short acks, FlushTier tier) =>
        new(
            name,
            $"produce, 1 KiB records in 256 KiB batches, {partitions} partition{(partitions == 1 ? "" : "s")}, acks={(acks == 1 ? "1" : "all")}",
            tier,
            partitions,
            BigTemplate,
            batch => new ProducePlan(batch, BigConnections, BigDepth, acks),
            ProduceVolume.Big,
            [.. BigFigures, new(BareAppend)]
        );

    private static IEnumerable<Cell> Compressed(string codec, CompressionType type) =>
        [
            new ProduceCell(
                $"produce-{codec}",
                $"produce, 1 KiB records in 256 KiB batches compressed with {codec}, 1 partition, acks=all; MB as sent",
                FlushTier.PageCache,
                1,
                () => BatchTemplate.OfBytes(BigBatch, BigRecord, type),
                batch => new ProducePlan(batch, BigConnections, BigDepth, -1),
                ProduceVolume.Compressed,
                BigFigures
            ),
            new ProduceCell(
                $"produce-{codec}-small",
                "the same with 100 B records in 8 KiB batches",
                FlushTier.PageCache,
                1,
                () => BatchTemplate.OfBytes(SmallBatch, SmallRecord, type),
                batch => new ProducePlan(batch, BigConnections, BigDepth, -1),
                ProduceVolume.Compressed,
                BigFigures
            ),
        ];

    private static IEnumerable<Cell> OneCore() =>
        [
            new ProduceCell(
                "one-core-produce-big",
                "produce, 1 KiB records in 256 KiB batches, 6 partitions, acks=all",
                FlushTier.Defaults,
                6,
                BigTemplate,
                batch => new ProducePlan(batch, 6, BigDepth, -1),
                ProduceVolume.Big,
                BigFigures
            )
            {
                IsOnOneCore = true,
            },
            new ProduceCell(
                "one-core-produce-small",
                "produce, 100 B records in 8 KiB batches, 6 partitions, acks=all, 48 connections",
                FlushTier.Defaults,
                6,
                SmallTemplate,
                batch => new ProducePlan(batch, 48, BigDepth, -1),
                ProduceVolume.Small,
                [new(Records), new(Cost)]
            )
            {
                IsOnOneCore = true,
            },
            WidthCatalog.OnOneCore("one-core-wide-full"),
            new ConsumeCell(
                "one-core-consume-big",
                "consume from the page cache, 256 KiB batches, 4 consumers",
                BigTemplate,
                4,
                ConsumeKind.Big,
                BigFigures,
                FlushTier.Defaults
            )
            {
                IsOnOneCore = true,
            },
            new ConsumeCell(
                "one-core-consume-small",
                "consume from the page cache, 8 KiB batches of 100 B records, 4 consumers",
                SmallTemplate,
                4,
                ConsumeKind.Small,
                [new(Records), new(Cost)],
                FlushTier.Defaults
            )
            {
                IsOnOneCore = true,
            },
        ];

    private static IEnumerable<Cell> Stock(string client)
    {
        var big = new StockLoad(0, BigRecord, BigBatch, -1);
        var small = new StockLoad(0, SmallRecord, SmallBatch, 1);
        return
        [
            new StockCell(client, big, 1, isConsumer: false),
            new StockCell(client, small, 6, isConsumer: false),
            new StockCell(client, big, 1, isConsumer: true),
            new StockCell(client, small, 1, isConsumer: true),
        ];
    }

    private static IEnumerable<Cell> Clients() =>
        [
            new ClientsCell(new PlainWork(BigRecord, isConsumer: false)),
            new ClientsCell(new PlainWork(SmallRecord, isConsumer: false)),
            new ClientsCell(new JsonWork(isConsumer: false)),
            new ClientsCell(new PlainWork(BigRecord, isConsumer: true)),
            new ClientsCell(new PlainWork(SmallRecord, isConsumer: true)),
            new ClientsCell(new JsonWork(isConsumer: true)),
            new ClientsCell(new WorkerWork()),
        ];

    private static IEnumerable<Cell> OneRecord()
    {
        foreach (int depth in (int[])[1, 16])
        foreach (int connections in (int[])[1, 10, 100])
            yield return new OneRecordCell(connections, depth);
    }
}
