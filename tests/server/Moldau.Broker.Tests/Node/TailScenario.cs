using Moldau.Broker.Recovery.Tails;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime.Files;
using Moldau.Simulation;
using Moldau.Simulation.Disk;
using Moldau.Storage;

namespace Moldau.Broker.Tests.Node;

/// <summary>
/// Takes acknowledged records from broker 1 after a crash. The controller runs apart, so that it can be the first broker to return, and no
/// checkpoint shows the loss.
/// </summary>
public abstract class TailScenario
{
    private protected const int Compared = 800,
        Awaited = 801,
        NotCompared = 802,
        Incomplete = 803,
        Waiting = 804,
        Starting = 807,
        StartTaken = 813;
    private protected const int Controller = 4;

    private protected static readonly int BatchBytes = Batches.Of(0, "00").Length;

    private protected LoggedLines Lines { get; } = new();

    private protected ClusterWorld Cluster { get; private set; } = null!;

    private protected int Partitions { get; set; }

    private protected int Written { get; set; }

    private protected IFileSystem Disk => Cluster.Machines[0].Disk;

    private protected static string SegmentOf(int partition) => $"/data/t-{partition}/00000000000000000000.log";

    private protected void Run(Func<Task> scenario, params (string Key, string Value)[] settings) =>
        ClusterWorld.Run(
            1,
            3,
            1,
            async world =>
            {
                Cluster = world;
                Cluster.Calm();
                Cluster.Logs = id => id == 1 ? Lines : new LoggedLines();
                for (int id = 1; id <= Controller; id++)
                    await Cluster.FormatAsync(id, release: null);
                await Cluster.StartAllAsync(1, 2, 3, Controller);
                await scenario();
            },
            [
                // Brokers without a majority then wait for 5 s.
                ("broker.session.timeout.ms", "30000"),
                ("log.initial.task.delay.ms", "3600000"),
                ("replica.high.watermark.checkpoint.interval.ms", "3600000"),
                .. settings,
            ]
        );

    private protected async Task CreateAndWriteAsync(int count, int records, params int[] replicas)
    {
        Partitions = count;
        await Cluster.CreateTopicAsync("t", [.. Enumerable.Repeat(replicas, count)]);
        await WriteAsync(records);
    }

    private protected async Task WriteAsync(int records)
    {
        RawClient producer = await Cluster.ConnectAsync(Registration(0).Leader);
        long now = Cluster.World.Driver.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();
        for (int end = Written + records; Written < end; Written++)
        {
            var request = new ProduceRequest { Acks = -1, TimeoutMs = 30_000 };
            for (int partition = 0; partition < Partitions; partition++)
                Batches.Add(request, "t", partition, Batches.Of(now, $"{Written:D2}"));
            ProduceResponse response = await producer.AskAsync(request, 9);
            Assert.All(response.Responses.SelectMany(static topic => topic.PartitionResponses), static each =>
                Assert.Equal(0, each.ErrorCode)
            );
        }
    }

    private protected void CutPower()
    {
        foreach (SimulatedHost machine in Cluster.Machines)
            machine.PowerCut();
        // Without a node, so that the test can change the disk.
        Cluster.Machines[0].Start();
    }

    private protected async Task RestartAsync(TimeSpan othersAfter, int[]? others = null)
    {
        Task first = Cluster.StartAsync(1);
        await Cluster.StartAsync(Controller);
        await PassAsync(othersAfter);
        await Cluster.StartAllAsync(others ?? [2, 3]);
        await first;
    }

    private protected Task OnBrokerAsync(Func<TailServices, Task> work)
    {
        var node = Cluster.Node(1).Context;
        return node.Scheduler.Start("test", () =>
            work(
                new(
                    node.Options,
                    node.DynamicConfig,
                    node.Metadata,
                    node.Controllers.Active,
                    new Storage.Directories.MarkedReplicas("unused."),
                    node.Scheduler,
                    node.Logger
                )
            )
        );
    }

    private protected void Shorten(int records)
    {
        for (int partition = 0; partition < Partitions; partition++)
            Change(SegmentOf(partition), file => file.SetLength(Math.Min(file.Length, records * BatchBytes)));
    }

    private protected void Change(string path, Action<IFile> change)
    {
        using IFile file = Disk.Open(path, FileOpen.ReadWrite);
        change(file);
        file.Flush();
    }

    private protected Task PassAsync(TimeSpan time) => Cluster.World.Driver.Scheduler.Delay(time);

    private protected PartitionRegistration Registration(int partition) =>
        Cluster.Node(1).Context.Metadata.Image.Topics.Find("t")!.Partition(partition)!;

    // A record that all of them acknowledge shows that they follow the leaders.
    private protected async Task AssertNothingLostAsync(params int[] brokers)
    {
        await Cluster.UntilAsync(() =>
            Enumerable.Range(0, Partitions).Select(Registration).All(each => each.HasLeader && each.Isr.Order().SequenceEqual(brokers))
        );
        for (int partition = 0; partition < Partitions; partition++)
        {
            ProduceRequest last = Batches.Produce("t", partition, Batches.Of(0, $"{Written:D2}"));
            Assert.Equal(
                Written,
                (await Cluster.AskAsync(Registration(partition).Leader, last, 9)).Responses[0].PartitionResponses[0].BaseOffset
            );
            foreach (PartitionLog log in brokers.Select(broker => Cluster.Replica(broker, "t", partition)!.Log))
            {
                // The repair of damaged ranges has tests of its own.
                if (log.Damage.Count > 0)
                    continue;
                int start = (int)log.LogStartOffset.Value;
                Assert.Equal(Enumerable.Range(start, Written + 1 - start).Select(static offset => $"{offset:D2}"), ValuesOf(log));
            }
        }
    }

    private protected List<string> StrayValuesOf(int broker)
    {
        DiskDamage disk = Cluster.Machines[broker - 1].Disk.Damage;
        return
        [
            .. disk.ListFiles()
                .Where(static path => path.Contains("-stray/", StringComparison.Ordinal))
                .Order(StringComparer.Ordinal)
                .SelectMany(path => Batches.Values(new RecordBytes(disk.Read(path)))),
        ];
    }

    private protected static List<string> ValuesOf(PartitionLog log)
    {
        List<string> values = [];
        while (log.LogStartOffset.Value + values.Count is var next && next < log.LogEndOffset)
        {
            LogReadResult read = log.Read((Offset)next, int.MaxValue, log.LogEndOffset, atLeastOneBatch: true);
            Assert.Equal(ErrorCode.None, read.Error);
            values.AddRange(Batches.Values(read.Records));
            read.Records.Region?.File.Release();
        }

        return values;
    }
}
