using Moldau.Cli.Fixtures.Diagnosing;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Insight;
using Moldau.Operations.Health;
using Moldau.Operations.Integrity;
using Moldau.Processes;
using Moldau.Protocol;
using Moldau.Web.Visitors;

namespace Moldau.Cli.Tests.Integrity;

/// <summary>Runs three nodes as processes, and waits until they have repaired themselves. Their output goes to files.</summary>
internal sealed class DamagedCluster : IAsyncDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    private static readonly Dictionary<string, string> Settings = new()
    {
        ["broker.heartbeat.interval.ms"] = "250",
        ["broker.session.timeout.ms"] = "2000",
        ["offsets.topic.num.partitions"] = "1",
        ["transaction.state.log.num.partitions"] = "1",
        // A repair may roll the segment of one replica, which its cleaner alone would then compact.
        ["log.cleaner.min.compaction.lag.ms"] = "86400000",
        ["log.flush.offset.checkpoint.interval.ms"] = "1000",
        ["metadata.log.max.record.bytes.between.snapshots"] = "4096",
    };

    private static readonly IntegrityOrder FastScrub = new() { Scrub = new() { BytesPerSecond = 0 } };

    private readonly List<TextWriter> logs = [];

    public DamagedCluster(string folder)
    {
        var program = new MoldauProgram(MoldauCli.Executable);
        Nodes = [.. NodeSetup.OfCluster(folder, 3).Select(setup => new NodeProcess(program, setup with { Settings = Settings }))];
        foreach (NodeProcess node in Nodes)
        {
            TextWriter log = TextWriter.Synchronized(new StreamWriter($"{node.Setup.Folder}.log") { AutoFlush = true });
            logs.Add(log);
            node.Said += log.WriteLine;
            node.Start();
        }
    }

    public NodeProcess[] Nodes { get; }

    public string Bootstrap => Nodes[0].Setup.Seat!.Addresses;

    /// <summary>Waits until all nodes run, and all replicas are in sync.</summary>
    public Task HealthyAsync() => UntilAsync(static async access => (await ClusterStatus.ReadAsync(access)).Problems);

    /// <summary>Lets all nodes scrub, and waits until they have repaired what they find and are in sync.</summary>
    public async Task HealAsync()
    {
        ScrubWatch? watch = null;
        await UntilAsync(async access =>
        {
            await access.Admin.Topics.ListAsync(access.Cancellation);
            ClusterDescription cluster = await access.Admin.Cluster.DescribeAsync(access.Cancellation);
            ClusterIntegrity now = await ClusterIntegrity.AskAsync(access, cluster, [1, 2, 3], null, access.Timeout);
            if (watch is null && now.Silent.Count == 0)
                now = await ClusterIntegrity.AskAsync(access, cluster, [1, 2, 3], FastScrub, access.Timeout);
            if (now.Silent.Count > 0)
                return [.. now.Silent.Select(static each => $"{each}")];
            watch ??= new ScrubWatch(now);
            return
            [
                .. watch.Incomplete(now),
                .. now.Damage.Where(static each => each.Entry.EndedMs is null).Select(static each => $"{each}"),
            ];
        });
        await HealthyAsync();
    }

    /// <summary>Waits until the replicas of some partitions have the same bytes.</summary>
    public Task EqualAsync(IEnumerable<TopicPartition> partitions) =>
        UntilAsync(_ =>
            Task.FromResult<IReadOnlyList<string>>([
                .. from partition in partitions
                let first = BytesOf(Nodes[0], partition)
                where Nodes.Skip(1).Any(node => !BytesOf(node, partition).SequenceEqual(first))
                select $"the replicas of {partition} differ",
            ])
        );

    public async ValueTask DisposeAsync()
    {
        foreach (NodeProcess node in Nodes)
            await node.DisposeAsync();
        logs.ForEach(static log => log.Dispose());
    }

    private static byte[] BytesOf(NodeProcess node, TopicPartition partition)
    {
        using var all = new MemoryStream();
        foreach (string segment in Corruption.Segments(node.Setup.DataFolder, $"{partition}"))
        {
            using var file = new FileStream(segment, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            file.CopyTo(all);
        }

        return all.ToArray();
    }

    private async Task UntilAsync(Func<ServerAccess, Task<IReadOnlyList<string>>> problemsOf)
    {
        await using ServerAccess access = Visit.AccessTo(Bootstrap, TimeSpan.FromSeconds(5));
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(250));
        for (long began = access.Time.GetTimestamp(); await pace.WaitForNextTickAsync(access.Cancellation); )
        {
            if (Array.Find(Nodes, static node => !node.IsRunning) is { } ended)
                Assert.Fail($"node {ended.Setup.Seat!.Node} has ended:\n{ended.Log}");
            IReadOnlyList<string> problems;
            try
            {
                problems = await problemsOf(access);
            }
            catch (KafkaException e)
            {
                problems = [e.Message];
            }

            if (problems.Count == 0)
                return;
            Assert.True(access.Time.GetElapsedTime(began) < Patience, string.Join('\n', problems));
        }
    }
}
