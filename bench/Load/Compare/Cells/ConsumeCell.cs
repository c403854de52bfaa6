using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Runs;
using Moldau.Load.Compare.Wire;

namespace Moldau.Load.Compare.Cells;

/// <summary>
/// Reads what was written before: each consumer its own partition, from the beginning. Beside it bare sendfile loops give the same bytes of
/// the same files.
/// </summary>
internal sealed class ConsumeCell(
    string name,
    string what,
    Func<BatchTemplate> batch,
    int consumers,
    ConsumeKind kind,
    IReadOnlyList<Figure> figures,
    FlushTier tier = FlushTier.PageCache
) : ServedCell(name, what, tier, figures)
{
    public override async Task<double[]> MeasureAsync(BrokerUnderTest broker, CellScale scale)
    {
        BatchTemplate template = batch();
        await using TestTopic topic = await TestTopic.CreateAsync(broker, Name, consumers);
        var ledger = new PartitionLedger(consumers);
        long bytes = kind == ConsumeKind.Small ? scale.SmallBytes : scale.BigBytes;
        await Filling.WriteAsync(topic, template, ledger, bytes);
        await Readback.RequireAsync(topic, ledger, template);
        Disk.Settle();
        long[] ends = await topic.EndsAsync();
        double bare = 0;
        // Whatever stands below a virtual disk has a cache of its own: the first read of all is not counted, so that the others find the
        // same there.
        for (int i = 0; kind == ConsumeKind.Cold && i < 2; i++)
        {
            Disk.Forget(Segments(broker, topic));
            bare = await BareMegabytesPerSecondAsync(broker, topic, template, ends, TimeSpan.Zero);
        }

        if (kind == ConsumeKind.Cold)
            Disk.Forget(Segments(broker, topic));
        // From the cache a pass takes too little time to be measured alone; from the disk there is only one that is cold.
        Passes passes = await ReadAsync(broker, topic, ends, kind == ConsumeKind.Cold ? TimeSpan.Zero : scale.Time);
        double megabytes = passes.Effort.MegabytesPerSecond(passes.Bytes);
        double[] own =
        [
            kind == ConsumeKind.Small ? passes.Effort.PerSecond(passes.Records) : megabytes,
            passes.Effort.SecondsPerGigabyte(passes.Bytes),
        ];
        if (Figures.Count == own.Length)
            return own;
        if (kind != ConsumeKind.Cold)
            bare = await BareMegabytesPerSecondAsync(broker, topic, template, ends, scale.Time);
        return [.. own, 100 * megabytes / bare];
    }

    private static async Task<Passes> ReadAsync(BrokerUnderTest broker, TestTopic topic, long[] ends, TimeSpan atLeast)
    {
        var passes = new Passes();
        do
        {
            FetchConnection[] readers = [.. ends.Select((end, partition) => Readback.Reader(topic, [partition], [end], null))];
            passes.Add(await Effort.OfAsync(broker, readers), readers);
            foreach (FetchConnection reader in readers)
                reader.Dispose();
        } while (passes.Effort.Elapsed < atLeast);
        return passes;
    }

    private static async Task<double> BareMegabytesPerSecondAsync(
        BrokerUnderTest broker,
        TestTopic topic,
        BatchTemplate template,
        long[] ends,
        TimeSpan atLeast
    )
    {
        var sizes = new FetchSizes();
        BareSendfile[] loops =
        [
            .. ends.Select(
                (end, partition) =>
                    BareSendfile.Start(FirstSegment(broker, topic, partition), new FetchFrame(topic.Id, [0], sizes), template, end)
            ),
        ];
        var passes = new Passes();
        do
        {
            FetchConnection[] readers =
            [
                .. loops.Select(loop => new FetchConnection(
                    loop.EndPoint,
                    new FetchFrame(topic.Id, [0], sizes),
                    sizes,
                    [0],
                    [0],
                    [loop.End],
                    null
                )),
            ];
            passes.Add(await Effort.OfAsync(broker, readers), readers);
            foreach (FetchConnection reader in readers)
                reader.Dispose();
        } while (passes.Effort.Elapsed < atLeast);
        foreach (BareSendfile loop in loops)
            loop.Dispose();
        return passes.Effort.MegabytesPerSecond(passes.Bytes);
    }

    private static string FirstSegment(BrokerUnderTest broker, TestTopic topic, int partition) =>
        SegmentsOf(broker, topic, partition).Order(StringComparer.Ordinal).First();

    private static IEnumerable<string> Segments(BrokerUnderTest broker, TestTopic topic) =>
        Enumerable.Range(0, topic.Partitions).SelectMany(partition => SegmentsOf(broker, topic, partition));

    private static IEnumerable<string> SegmentsOf(BrokerUnderTest broker, TestTopic topic, int partition) =>
        Directory.EnumerateFiles(Path.Combine(broker.DataFolder, $"{topic.Name}-{partition}"), "*.log");

    private sealed class Passes
    {
        public Effort Effort { get; private set; }

        public long Bytes { get; private set; }

        public long Records { get; private set; }

        public void Add(Effort effort, IReadOnlyList<FetchConnection> readers)
        {
            Effort = new Effort(Effort.Elapsed + effort.Elapsed, Effort.Processor + effort.Processor);
            Bytes += readers.Sum(reader => reader.Bytes);
            Records += readers.Sum(reader => reader.Records);
        }
    }
}

/// <summary>What a <see cref="ConsumeCell"/> is about.</summary>
internal enum ConsumeKind
{
    /// <summary>Large batches from the page cache: MB/s.</summary>
    Big,

    /// <summary>Small batches: records/s.</summary>
    Small,

    /// <summary>Large batches that are on the disk only; for the bare loop too.</summary>
    Cold,
}
