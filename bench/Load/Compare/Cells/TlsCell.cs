using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Runs;
using Moldau.Load.Compare.Wire;
using Moldau.Processes;

namespace Moldau.Load.Compare.Cells;

/// <summary>Produces and consumes over TLS, as fast as the broker encrypts.</summary>
internal sealed class TlsCell()
    : LifeCell(
        "tls",
        "TLS 1.3: produce and consume 1 KiB records in batches of 256 and of 8 KiB, 4 connections with a partition each",
        [.. FiguresOf("large"), .. FiguresOf("small")]
    )
{
    private const int Partitions = 4,
        Depth = 5,
        RecordBytes = 1024,
        WarmupPart = 4;

    public override bool IsDefault => false;

    public override async Task<double[]> MeasureAsync(Contender contender, CellScale scale)
    {
        await using BrokerUnderTest broker = await BrokerUnderTest.StartAsync(contender, Tier, isEncrypted: true);
        await Warmup.RunAsync(broker, scale, [Warmup.ReplayAsync]);
        return
        [
            .. await MeasureAsync(broker, scale, BatchTemplate.OfBytes(256 * 1024, RecordBytes)),
            .. await MeasureAsync(broker, scale, BatchTemplate.OfBytes(8 * 1024, RecordBytes)),
        ];
    }

    private static IEnumerable<Figure> FiguresOf(string size) =>
        [
            new($"{size}: MB/s produced"),
            new($"{size}: CPU-s per GB produced"),
            new($"{size}: MB/s consumed"),
            new($"{size}: CPU-s per GB consumed"),
        ];

    private async Task<double[]> MeasureAsync(BrokerUnderTest broker, CellScale scale, BatchTemplate batch)
    {
        await using TestTopic topic = await TestTopic.CreateAsync(broker, TestTopic.Unique(Name), Partitions);
        var ledger = new PartitionLedger(Partitions);
        long requests = scale.BigBytes / 2 / batch.Bytes.Length;
        await ProduceAsync(requests / WarmupPart);
        await ConsumeAsync();
        await broker.SettleAsync(scale.DiskCalmWait);
        Ballast.Recycle(broker.Folder, requests * batch.Bytes.Length);
        Effort produced = await ProduceAsync(requests);
        await Readback.RequireAsync(topic, ledger, batch);
        Disk.Settle();
        (Effort consumed, long read) = await ConsumeAsync();

        long sent = requests * batch.Bytes.Length;
        return
        [
            produced.MegabytesPerSecond(sent),
            produced.SecondsPerGigabyte(sent),
            consumed.MegabytesPerSecond(read),
            consumed.SecondsPerGigabyte(read),
        ];

        async Task<Effort> ProduceAsync(long count)
        {
            var budget = RequestBudget.OfCount(count);
            using ProduceLoad load = await ProduceLoad.ConnectAsync(
                topic,
                new ProducePlan(batch, Partitions, Depth, -1),
                ledger,
                _ => budget,
                broker.Encrypted
            );
            return await Effort.OfAsync(broker, load.Connections);
        }

        async Task<(Effort Effort, long Bytes)> ConsumeAsync()
        {
            long[] ends = await topic.EndsAsync();
            FetchConnection[] readers =
            [
                .. ends.Select((end, partition) => Readback.Reader(topic, [partition], [end], null, broker.Encrypted)),
            ];
            Effort effort = await Effort.OfAsync(broker, readers);
            foreach (FetchConnection reader in readers)
                reader.Dispose();
            return (effort, readers.Sum(static reader => reader.Bytes));
        }
    }
}
