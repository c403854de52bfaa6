using System.Globalization;
using System.Text.RegularExpressions;
using Moldau.Client;
using Moldau.Processes;
using Moldau.Protocol;

namespace Moldau.Cli.Tests.Integrity;

/// <summary>
/// Damages the files of three real nodes under load, in rounds that each leave an intact copy of every batch. <c>MOLDAU_MINUTES</c> bounds
/// the rounds by time instead of by count, and <c>MOLDAU_FIRST_SEED</c> chooses other ones. A failure keeps the files of the nodes.
/// </summary>
public sealed partial class RandomDamageTests(MoldauCli cli, ITestOutputHelper output)
{
    private enum Fault
    {
        /// <summary>Any files of one running node.</summary>
        WhileRunning,

        /// <summary>Any files of one node, after <c>kill -9</c>.</summary>
        AfterKill,

        /// <summary>A different batch of one segment on each node.</summary>
        OnAllNodes,

        /// <summary>Any files of one node, after a graceful shutdown.</summary>
        AfterStop,

        /// <summary>Any files of one running node, which is then killed.</summary>
        BeforeKill,

        /// <summary>Any files of one node, after <c>kill -9</c> of all.</summary>
        AfterKillOfAll,
    }

    [Fact]
    public async Task Three_nodes_under_load_lose_nothing_and_end_equal()
    {
        int seed = (int)(Setting("MOLDAU_FIRST_SEED") ?? 1);
        string folder = Directory.CreateTempSubdirectory("moldau-damage-").FullName;
        output.WriteLine($"seed {seed}, in {folder}");
        await using (var cluster = new DamagedCluster(folder))
        {
            await cluster.HealthyAsync();
            await RunRoundsAsync(cluster, new Random(seed));
            await cluster.EqualAsync([.. CheckedLoad.AllPartitions, new("__consumer_offsets", 0), new("__transaction_state", 0)]);
            Assert.All(await Task.WhenAll(cluster.Nodes.Select(static node => node.StopAsync())), static code => Assert.Equal(0, code));
            foreach (NodeProcess node in cluster.Nodes)
                (await cli.RunAsync("log", "verify", node.Setup.DataFolder)).Succeeded();
        }

        Directory.Delete(folder, recursive: true);
    }

    private static double? Setting(string name) =>
        Environment.GetEnvironmentVariable(name) is { } text ? double.Parse(text, CultureInfo.InvariantCulture) : null;

    // Files of one kind are many, and those of most kinds are few.
    private static string KindOf(string path) =>
        (path.Contains("__cluster_metadata", StringComparison.Ordinal) ? "metadata " : "") + Varying().Replace(Path.GetFileName(path), "");

    [GeneratedRegex(@"\+.*|\d+|[\w-]{22}$")]
    private static partial Regex Varying();

    private async Task RunRoundsAsync(DamagedCluster cluster, Random random)
    {
        await using KafkaClient client = KafkaClient.Create(cluster.Bootstrap);
        await using var load = new CheckedLoad(client);
        await load.StartAsync();
        double? minutes = Setting("MOLDAU_MINUTES");
        long began = TimeProvider.System.GetTimestamp();
        for (int round = 0; minutes is null ? round < 3 : TimeProvider.System.GetElapsedTime(began).TotalMinutes < minutes; round++)
        {
            var fault = (Fault)(round % Enum.GetValues<Fault>().Length);
            output.WriteLine($"{TimeProvider.System.GetUtcNow():HH:mm:ss.fff} round {round}: {fault}, after {load.Acknowledged} records");
            await InflictAsync(cluster.Nodes, fault, new Random(random.Next()));
            await cluster.HealAsync();
            await load.VerifyAsync();
        }

        await load.StopAsync();
        await load.VerifyAsync();
    }

    private async Task InflictAsync(NodeProcess[] nodes, Fault fault, Random random)
    {
        NodeProcess victim = nodes[random.Next(nodes.Length)];
        if (fault == Fault.AfterStop)
            Assert.Equal(0, await victim.StopAsync());
        else if (fault is Fault.AfterKill or Fault.AfterKillOfAll)
            await Task.WhenAll((fault == Fault.AfterKill ? [victim] : nodes).Select(static node => node.KillAsync()));
        if (fault == Fault.OnAllNodes)
            DamageBatches(nodes, random);
        else
            DamageFiles(victim.Setup.DataFolder, random);
        if (fault == Fault.BeforeKill)
            await victim.KillAsync();
        foreach (NodeProcess node in nodes.Where(static node => !node.IsRunning))
            node.Start();
    }

    // A segment, and files of up to three other kinds.
    private void DamageFiles(string dataFolder, Random random)
    {
        ILookup<string, string> files = Directory
            .EnumerateFiles(dataFolder, "*", SearchOption.AllDirectories)
            .Order(StringComparer.Ordinal)
            .ToLookup(KindOf);
        string[] kinds = [.. files.Select(static kind => kind.Key).Order(StringComparer.Ordinal)];
        foreach (string kind in random.GetItems(kinds, random.Next(1, 4)).Prepend(".log"))
        {
            // Half of the time the newest file of a folder, which is being written.
            string[] same = [.. files[kind]];
            string any = same[random.Next(same.Length)],
                path = random.Next(2) == 0 ? any : same.Last(each => Path.GetDirectoryName(each) == Path.GetDirectoryName(any));
            try
            {
                output.WriteLine($"  {path}: {Corruption.Any(path, random)}");
            }
            catch (IOException e)
            {
                // The node has removed the file meanwhile, or holds its lock.
                output.WriteLine($"  {path}: not damaged: {e.Message}");
            }
        }
    }

    private void DamageBatches(NodeProcess[] nodes, Random random)
    {
        TopicPartition partition = random.GetItems([.. CheckedLoad.AllPartitions], 1)[0];
        string[] segments = Corruption.Segments(nodes[0].Setup.DataFolder, $"{partition}");
        // Replicas may roll their segments at different batches.
        long[] offsets =
        [
            .. segments
                .Skip(random.Next(segments.Length - 1))
                .SelectMany(SegmentFile.Batches)
                .Take(8)
                .Select(static batch => batch.BaseOffset),
        ];
        random.Shuffle(offsets);
        foreach ((NodeProcess node, long offset) in nodes.Zip(offsets))
        {
            string segment = Corruption
                .Segments(node.Setup.DataFolder, $"{partition}")
                .Last(each => long.Parse(Path.GetFileNameWithoutExtension(each), CultureInfo.InvariantCulture) <= offset);
            long[] positions = Corruption.Positions(segment);
            int batch = SegmentFile.Batches(segment).TakeWhile(each => each.BaseOffset < offset).Count();
            // Half of the time in the fields that the checksum does not cover.
            long position = positions[batch] + random.NextInt64(random.Next(2) == 0 ? 17 : positions[batch + 1] - positions[batch]);
            int bit = random.Next(8);
            Corruption.Flip(segment, position, bit);
            output.WriteLine(
                $"  {segment}: bit {bit} at {position} flipped, byte {position - positions[batch]} of the batch at offset {offset}"
            );
        }
    }
}
