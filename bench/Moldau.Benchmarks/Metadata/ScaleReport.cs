using Moldau.Metadata;
using Moldau.Metadata.Control;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Benchmarks.Metadata;

/// <summary>
/// Measures the controller and the metadata image with many partitions and brokers. Each step is run once, because a cluster does these
/// things once.
/// </summary>
internal sealed class ScaleReport(int partitions, int brokers)
{
    /// <summary>Runs the report: <c>scale [partitions] [brokers]</c>.</summary>
    internal static void Run(string[] args)
    {
        int partitions = args.Length > 1 ? int.Parse(args[1]) : 1_000_000,
            brokers = args.Length > 2 ? int.Parse(args[2]) : 1_000;
        if (partitions < ScaleCluster.PartitionsPerTopic || brokers <= 2 * ScaleCluster.ReplicationFactor)
            throw new ArgumentException("at least 1000 partitions and 7 brokers");

        // Compiles the methods, so that the first steps are not slower.
        new ScaleReport(ScaleCluster.PartitionsPerTopic * 5, 50).Measure(false);
        new ScaleReport(partitions, brokers).Measure(true);
    }

    private void Measure(bool print)
    {
        var report = new Steps(print);
        if (print)
            Console.WriteLine(
                $"{partitions:N0} partitions with {ScaleCluster.ReplicationFactor} replicas, {brokers:N0} brokers\n\n| step | CPU time |\n|---|---:|"
            );
        var cluster = new ScaleCluster(brokers);
        report.Time("register and unfence all brokers", () => ForEachBroker(cluster, broker =>
            {
                cluster.Register(broker);
                cluster.Heartbeat(broker);
            }));
        long before = GC.GetTotalMemory(true);
        report.Time("replay the records of all partitions", () =>
        {
            for (int topic = 0; topic < partitions / ScaleCluster.PartitionsPerTopic; topic++)
                cluster.Append(cluster.Topic(topic));
        });
        long held = GC.GetTotalMemory(true) - before;
        MetadataImage image = cluster.Controller.Image;
        report.Time("write a snapshot", () => report.Note("snapshot", Encode(image)));
        report.Time("load the snapshot in another controller", () =>
        {
            Controller other = ScaleCluster.New();
            other.LoadSnapshot(ImageWriter.Write(image), cluster.Offset);
        });
        before = GC.GetTotalMemory(true);
        MetadataImage copy = Load(image);
        report.Note("image in a broker", GC.GetTotalMemory(true) - before);
        report.Note("image and index in a controller", held);
        report.Time("a delta with one changed partition", () => ChangeOne(copy), 1_000);
        report.Time("a heartbeat", () => ForEachBroker(cluster, cluster.Heartbeat), brokers);
        report.Time("fail one broker", () => Fail(cluster, 1));
        report.Time("fail a tenth of the brokers", () => Fail(cluster, brokers / 10));
        report.Time("return all failed brokers", () => ForEachBroker(cluster, broker =>
            {
                if (cluster.Controller.Image.Cluster.IsActive(broker))
                    return;
                cluster.Register(broker);
                cluster.Heartbeat(broker);
            }));
        report.Time("fail all brokers", () => Fail(cluster, brokers));
        report.Time("return all brokers", () => ForEachBroker(cluster, broker =>
            {
                cluster.Register(broker);
                cluster.Heartbeat(broker);
            }));
        report.Time("lose and regain leadership of the quorum", () =>
        {
            cluster.Controller.Deactivate();
            cluster.Controller.Activate(cluster.NowMs, cluster.Offset, []);
        });
        report.PrintNotes();
        GC.KeepAlive(copy);
    }

    private static void ForEachBroker(ScaleCluster cluster, Action<int> action)
    {
        for (int broker = 0; broker < cluster.Brokers; broker++)
            action(broker);
    }

    /// <summary>Lets the sessions of the first brokers expire.</summary>
    private static void Fail(ScaleCluster cluster, int count)
    {
        cluster.NowMs += 9_001;
        for (int broker = count; broker < cluster.Brokers; broker++)
            cluster.Heartbeat(broker);
        while (cluster.Append(cluster.Controller.Tick(cluster.NowMs)) == PeriodicTask.FenceStaleBroker) { }
    }

    private static MetadataImage Load(MetadataImage image)
    {
        MetadataDelta delta = MetadataDelta.ForSnapshot(MetadataImage.Empty);
        foreach (MetadataRecord record in ImageWriter.Write(image))
            delta.Replay(record.Message);
        delta.FinishSnapshot();
        return delta.Apply(default);
    }

    private static void ChangeOne(MetadataImage image)
    {
        Uuid topic = image.Topics.Ids.Values.First();
        for (int partition = 0; partition < 1_000; partition++)
        {
            var delta = new MetadataDelta(image);
            delta.Replay(
                new PartitionChangeRecord
                {
                    TopicId = topic,
                    PartitionId = partition,
                    Isr = [0],
                }
            );
            if (delta.Topics().Partitions.Length != 1)
                throw new InvalidOperationException("the delta is wrong");
            image = delta.Apply(default);
        }
    }

    private static long Encode(MetadataImage image)
    {
        long bytes = 0;
        using var writer = new WireWriter();
        foreach (MetadataRecord record in ImageWriter.Write(image))
        {
            writer.Reset();
            RecordFraming.WriteMetadata(writer, record.Message, record.Version);
            bytes += writer.Length;
        }

        return bytes;
    }

    private sealed class Steps(bool print)
    {
        private readonly List<(string Name, long Bytes)> notes = [];

        internal void Time(string name, Action action, int count = 1)
        {
            // Processor time, so that other programs on the machine do not count. That of the garbage collector does.
            TimeSpan start = Environment.CpuUsage.TotalTime;
            action();
            double ms = (Environment.CpuUsage.TotalTime - start).TotalMilliseconds / count;
            if (print)
                Console.WriteLine(ms < 1 ? $"| {name} | {ms * 1_000:N1} µs |" : $"| {name} | {ms:N0} ms |");
        }

        internal void Note(string name, long bytes) => notes.Add((name, bytes));

        internal void PrintNotes()
        {
            if (!print)
                return;
            Console.WriteLine("\n| size | MiB |\n|---|---:|");
            foreach ((string name, long bytes) in notes)
                Console.WriteLine($"| {name} | {bytes / 1_048_576.0:N0} |");
        }
    }
}
