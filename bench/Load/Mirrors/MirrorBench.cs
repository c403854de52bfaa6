using System.Diagnostics;
using System.Globalization;
using System.Text;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Runs;
using Moldau.Load.Partitions;
using Moldau.Load.Startup;
using Moldau.Processes;
using Moldau.Protocol;
using Moldau.Protocol.Compression;

namespace Moldau.Load.Mirrors;

/// <summary>Measures mirrors of one node of Apache Kafka, each into a new node. bench/README.md has the method.</summary>
internal sealed class MirrorBench(MirrorOptions options, MoldauProgram program, KafkaPeer peer, NodeProcess kafka, KafkaClient source)
{
    private const string Backlog = "backlog";
    private const int Partitions = 6,
        RecordBytes = 500,
        PromotedPartitions = 100,
        RecordsPerPartition = 10,
        Rounds = 3;

    private readonly StringBuilder rows = new();

    private long BacklogRecords => options.BacklogBytes / RecordBytes;

    public static async Task RunAsync(MirrorOptions options)
    {
        KafkaPeer peer = KafkaPeer
            .FindAt(options.Peer)
            ?.WithServer("-Xms1g -Xmx1g", options.IsQuick ? JavaOptions.ForShortRun(isOfServer: true) : "")
            ?? throw new LoadUsageException("mirror needs --peer: the folder of Apache Kafka, and Java");
        var program = new MoldauProgram(
            options.Executable ?? (options.IsQuick ? MoldauProgram.BuiltExecutable() : await PublishedNode.MakeAsync())
        );
        await using var kafka = new Source();
        await kafka.StartAsync(peer, options.BacklogBytes);
        await using var source = KafkaClient.Create(
            ClientOptions.For(kafka.Node.Setup.Bootstrap) with
            {
                RequestTimeout = Limits.PartitionsStep,
                OperationTimeout = Limits.PartitionsStep,
            }
        );
        var bench = new MirrorBench(options, program, peer, kafka.Node, source);
        await (options.Others.Count > 0 ? bench.CompareAsync() : bench.MeasureAllAsync(kafka.Place));
    }

    private async Task MeasureAllAsync(string place)
    {
        // First, because freeing the copies of the backlog stalls the flushes of some disks.
        await MeasureLagAsync();
        await MeasureThroughputAsync();
        await MeasurePromotionAsync();
        await MeasureMemoryAsync();
        string? makerVersion = peer.Distribution.VersionOf("connect-mirror");
        string table = $"""
            ## Mirrors

            {Machine.Describe()}; commit {Machine.Commit(RepositoryFolder.Root)}.
            `dotnet run -c Release --project bench/Load -- mirror --peer $KAFKA_HOME`: from Apache Kafka {peer.Version},
            with its files {place}, into one node, beside MirrorMaker 2 of Kafka {makerVersion}.
            [Method](README.md#mirrors).

            | | mirror | MirrorMaker 2 |
            |---|---:|---:|
            {rows}
            """;
        if (options.Results is { } page)
            ResultsFile.Write(Path.Combine(RepositoryFolder.Root, page), "mirror", table);
    }

    // Orders as JSON, which lz4 shrinks to less than half.
    private static byte[][] Orders()
    {
        var random = new Random(1);
        return
        [
            .. Enumerable
                .Range(0, 1 << 14)
                .Select(id =>
                {
                    var text = new StringBuilder($"{{\"id\":{id},\"customer\":\"{random.GetHexString(32)}\",\"items\":[");
                    while (text.Length < RecordBytes - 80)
                        text.Append(CultureInfo.InvariantCulture, $"{{\"sku\":\"{random.GetHexString(8)}\",\"count\":{random.Next(9)},")
                            .Append(CultureInfo.InvariantCulture, $"\"cents\":{random.Next(9999)},\"currency\":\"EUR\"}},");
                    return Encoding.UTF8.GetBytes((text.ToString().TrimEnd(',') + "]}").PadRight(RecordBytes));
                }),
        ];
    }

    // The programs take turns, so that a drift of the machine or the disk affects all of them.
    private async Task CompareAsync()
    {
        await WriteBacklogAsync();
        MoldauProgram[] programs = [program, .. options.Others.Select(static each => new MoldauProgram(each))];
        Console.WriteLine("| program | MB/s | CPU time (s per GB) | of the source |");
        foreach (MoldauProgram each in Enumerable.Repeat(programs, options.IsQuick ? 1 : Rounds).SelectMany(static round => round))
        {
            Disk.Settle();
            await using var destination = new Destination(each, kafka.Setup.Bootstrap);
            await destination.StartAsync();
            Copying copying = await CopyAsync(destination);
            Add($"{each.Executable} | {copying.Throughput:N0} | {copying.Cpu:0.00} | {copying.SourceCpu:0.00}");
        }
    }

    private async Task<Copying> CopyAsync(Destination destination)
    {
        Task created = destination.MirrorAsync(Backlog);
        Copying copying = await WatchAsync(destination, destination.Node.ProcessId);
        await created;
        return copying;
    }

    private async Task WriteBacklogAsync()
    {
        await CreateAsync(Backlog, Partitions);
        await using var producer = new Producer(source, new ProducerOptions { Compression = CompressionType.Lz4, BatchBytes = 64 << 10 });
        byte[][] orders = Orders();
        for (long i = 0; i < BacklogRecords; i++)
            await producer.EnqueueAsync(new ProducerRecord(Backlog, orders[i % orders.Length]) { Partition = (int)(i % Partitions) });
        await producer.FlushAsync();
    }

    private async Task MeasureThroughputAsync()
    {
        await WriteBacklogAsync();
        Copying ours,
            theirs;
        await using (Destination destination = await StartAsync())
        {
            ours = await CopyAsync(destination);
            await destination.RunAsync("verify");
        }

        await using (Destination destination = await StartAsync())
        {
            using var maker = new MirrorMaker(peer, kafka.Setup.Bootstrap, destination, Backlog);
            theirs = await WatchAsync(destination, destination.Node.ProcessId, maker.ProcessId);
        }

        Add($"Throughput on lz4 batches, before compression (MB/s) | {ours.Throughput:N0} | {theirs.Throughput:N0}");
        Add($"CPU time of the copy, with the Moldau node (s per GB) | {ours.Cpu:0.00} | {theirs.Cpu:0.00}");
        Add($"CPU time of the source (s per GB) | {ours.SourceCpu:0.00} | {theirs.SourceCpu:0.00}");
        await source.Admin.Topics.DeleteAsync([Backlog]);
    }

    private async Task<Copying> WatchAsync(Destination destination, params int[] processes)
    {
        long warm = await destination.UntilAsync([(Backlog, Partitions)], BacklogRecords / 3);
        var watch = Stopwatch.StartNew();
        (double Cpu, double SourceCpu) before = (SecondsOf(processes), SecondsOf(kafka.ProcessId));
        await destination.UntilAsync([(Backlog, Partitions)], BacklogRecords);
        double gigabytes = (BacklogRecords - warm) * RecordBytes / 1e9;
        return new Copying(
            gigabytes * 1000 / watch.Elapsed.TotalSeconds,
            (SecondsOf(processes) - before.Cpu) / gigabytes,
            (SecondsOf(kafka.ProcessId) - before.SourceCpu) / gigabytes
        );

        static double SecondsOf(params int[] ids) => ids.Sum(static id => ProcessTree.ProcessorTime(id).TotalSeconds);
    }

    private async Task MeasureLagAsync()
    {
        const string topic = "steady",
            direct = "direct";
        await CreateAsync(direct, Partitions);
        await CreateAsync(topic, Partitions);
        await AddLagAsync("Lag of a consumer of the source itself", source, direct);
        await using Destination destination = await StartAsync();
        await destination.MirrorAsync(topic);
        await destination.UntilAsync([(topic, Partitions)], 0);
        await AddLagAsync("Lag of a consumer of the copy", destination.Client, topic);
    }

    private async Task AddLagAsync(string title, KafkaClient reader, string topic)
    {
        Disk.Settle();
        await using var producer = new Producer(source, new ProducerOptions { Compression = CompressionType.None });
        await using var consumer = new Consumer(reader, new ConsumerOptions { OffsetReset = OffsetReset.Earliest });
        double[] lags = await MirrorLag.MeasureAsync(producer, consumer, topic, Partitions, options.LagTime);
        Add($"{title} at 10 MB/s: p50; p99 (ms) | {lags[lags.Length / 2]:0}; {lags[lags.Length * 99 / 100]:0} |");
    }

    private async Task MeasurePromotionAsync()
    {
        const string topic = "promoted";
        await CreateAsync(topic, PromotedPartitions);
        TopicPartition[] partitions = [.. Enumerable.Range(0, PromotedPartitions).Select(static i => new TopicPartition(topic, i))];
        await using (var producer = new Producer(source))
            await Task.WhenAll(partitions.Select(each => WriteAsync(producer, each)));
        await source.Admin.Groups.AlterOffsetsAsync("readers", [.. partitions.Select(static each => new CommittedOffset(each, 1))]);
        await using Destination destination = await StartAsync();
        await destination.MirrorAsync(topic);
        await destination.UntilAsync([(topic, PromotedPartitions)], PromotedPartitions);
        var watch = Stopwatch.StartNew();
        await destination.RunAsync("promote", "--yes");
        Add($"Promotion of {PromotedPartitions} partitions (s) | {watch.Elapsed.TotalSeconds:0.0} |");
        await using var here = new Producer(destination.Client);
        await Task.WhenAll(partitions.Select(each => WriteAsync(here, each)));

        static async Task WriteAsync(Producer producer, TopicPartition to) =>
            await producer.ProduceAsync(new ProducerRecord(to.Topic, "one record"u8.ToArray()) { Partition = to.Partition });
    }

    private async Task MeasureMemoryAsync()
    {
        await PartitionsBench.CreateAsync(source, options.Partitions);
        await PartitionsBench.ProduceAsync(source, options.Partitions);
        (string, int)[] topics = [.. PartitionsBench.Topics(options.Partitions)];
        await using Destination destination = await StartAsync(containerBytes: 512 << 20);
        await destination.MirrorAsync("many-*");
        for (int round = 1; round < RecordsPerPartition; round++)
        {
            await destination.UntilAsync(topics, round * options.Partitions);
            await PartitionsBench.ProduceAsync(source, options.Partitions);
        }

        await destination.UntilAsync(topics, RecordsPerPartition * options.Partitions);
        await destination.RunAsync("status");
        Add($"Peak memory with {options.Partitions:N0} partitions (MiB) | {ProcessTree.PeakBytes(destination.Node.ProcessId) >> 20} |");
    }

    private async Task CreateAsync(string topic, int partitions) =>
        (await source.Admin.Topics.CreateAsync([new NewTopic(topic, partitions, 1)]))[0].ThrowIfFailed();

    private async Task<Destination> StartAsync(long? containerBytes = null)
    {
        var destination = new Destination(program, kafka.Setup.Bootstrap);
        await destination.StartAsync(containerBytes);
        return destination;
    }

    private void Add(FormattableString cells)
    {
        string row = $"| {FormattableString.Invariant(cells)} |";
        Console.WriteLine(row);
        rows.AppendLine(row);
    }

    private sealed record Copying(double Throughput, double Cpu, double SourceCpu);
}
