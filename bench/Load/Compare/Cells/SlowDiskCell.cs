using System.Diagnostics;
using HdrHistogram;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Hosting;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Stock;

namespace Moldau.Load.Compare.Cells;

/// <summary>A <see cref="WideLoad"/> on a node in this process, whose flushes take as long as on a <see cref="SlowDisk"/>.</summary>
internal sealed class SlowDiskCell(int partitions)
    : LifeCell(
        $"slow-disk-{partitions}",
        $"as wide-{partitions}, on a simulated disk with 2 ms and 3,000 operations/s",
        [new("p50 ms"), new("p99 ms"), new("disk writes/s")]
    )
{
    public override FlushTier Tier => FlushTier.Defaults;

    public override bool IsDefault => false;

    public override bool HasStockClients => true;

    public override bool NeedsPeer => false;

    public override async Task<double[]> MeasureAsync(Contender contender, CellScale scale)
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory("moldau-load-");
        try
        {
            return await MeasureAsync(folder.FullName, scale);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private async Task<double[]> MeasureAsync(string folder, CellScale scale)
    {
        var disk = new SlowDisk();
        await using KafkaServer server = await KafkaServer.StartAsync(
            new KafkaServerOptions
            {
                DataDirectory = folder,
                Listen = "127.0.0.1:0",
                Files = disk,
            }
        );
        await using (KafkaClient client = KafkaClient.Create(server.BootstrapServers))
            (await client.Admin.Topics.CreateAsync([new NewTopic(Name, partitions, 1)]))[0].ThrowIfFailed();
        using var load = new WideLoad(server.BootstrapServers, Name);
        await load.BeginAsync(partitions, TimeSpan.FromSeconds(1));
        // Only now, to save the time that creating the logs and closing them would take.
        disk.IsSlow = true;
        await load.RunAsync(scale.Warmup / 2);
        (long writes, long began) = (disk.Writes, Stopwatch.GetTimestamp());
        LongHistogram latency = await load.RunAsync(scale.CheckpointTime);
        double perSecond = (disk.Writes - writes) / Stopwatch.GetElapsedTime(began).TotalSeconds;
        disk.IsSlow = false;
        return [Latencies.Milliseconds(latency, 50), Latencies.Milliseconds(latency, 99), perSecond];
    }
}
