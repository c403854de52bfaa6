using System.Text;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;
using Moldau.Runtime.Files;
using Moldau.Simulation.Tests.Nodes;
using static Moldau.Simulation.Tests.Backups.BackupTests;
using Record = Moldau.Protocol.Batches.Record;

namespace Moldau.Simulation.Tests.Backups;

/// <summary>Follows the manual's recipe for erasing a person, and searches every file and object for the value.</summary>
[Trait("category", "full")]
public sealed class ErasureTests
{
    private const string Value = "Anna Novak, born on 1 May 1990 in Brno";

    // The terms of docs/concepts/retention.md.
    private const int LagMs = 10_000,
        BackoffMs = 1000,
        FileDelayMs = 2000,
        JournalMs = 120_000,
        WindowMs = 20_000,
        DelayMs = 12_000,
        AgeMs = 3000,
        CompactedMs = LagMs + LagMs / 10 + BackoffMs;

    private static readonly string[] Settings =
    [
        $"moldau.backup.window.ms={WindowMs}",
        $"moldau.backup.delete.delay.ms={DelayMs}",
        $"log.segment.delete.delay.ms={FileDelayMs}",
        "moldau.journal.bytes=1048576",
    ];

    private static readonly byte[] Bytes = Encoding.UTF8.GetBytes(Value);

    [Theory]
    [InlineData(CompressionType.None, 3, 2)]
    [InlineData(CompressionType.Gzip, 1, 60)]
    public void A_replaced_value_leaves_all_files_and_objects_in_time_without_further_writes(
        CompressionType codec,
        int nodes,
        int others
    ) =>
        Play(
            async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, nodes, Settings);
                await cluster.CreateAsync("users", 1, "cleanup.policy=compact");
                // These share the bundle of the value, and get no further records.
                await cluster.CreateAsync("idle", 3);
                await WriteAsync(cluster, codec);
                await cluster.ProduceAsync("users", 0, others);
                long beforeMs = await cluster.PointAsync();
                Assert.NotEmpty(InObjects(store));
                Assert.Equal(nodes, InFiles(cluster).Count(static path => path.EndsWith(".log", StringComparison.Ordinal)));
                Assert.Contains(InFiles(cluster), static path => path.Contains("moldau.journal", StringComparison.Ordinal));

                long erasedMs = await EraseAsync(cluster);
                Task UntilAsync(long ms) => cluster.PauseAsync(TimeSpan.FromMilliseconds(erasedMs + ms - cluster.NowMs));

                await UntilAsync(CompactedMs + FileDelayMs);
                Assert.DoesNotContain(InFiles(cluster), static path => !path.Contains("moldau.journal", StringComparison.Ordinal));
                await cluster.SavedAsync();
                SavedCluster earlier = await SavedCluster.RestoreAsync(world, store, "earlier", 1, options =>
                    options with
                    {
                        AtMs = beforeMs,
                    }
                );
                Assert.Contains(await earlier.ReadAsync("users"), static each =>
                    each.Value?.StartsWith(Value, StringComparison.Ordinal) == true
                );
                await earlier.LoseAsync();

                await UntilAsync(CompactedMs + WindowMs + 3 * DelayMs + 2 * AgeMs);
                Assert.Empty(InObjects(store));
                await UntilAsync(JournalMs);
                Assert.Empty(InFiles(cluster));

                SavedCluster restored = await SavedCluster.RestoreAsync(world, store, "new", 1);
                Assert.Equal(await cluster.ReadAsync("users"), await restored.ReadAsync("users"));
                Assert.Single(await restored.ReadAsync("idle", 2));
            }
        );

    [Fact]
    public void An_erased_log_is_not_saved_again_after_a_restart() =>
        Play(
            static async (world, store) =>
            {
                SavedCluster cluster = await SavedCluster.StartAsync(world, store, 1, Settings);
                await cluster.CreateAsync("users", 1, "cleanup.policy=compact");
                await cluster.CreateAsync("idle", 3);
                await WriteAsync(cluster, CompressionType.None);
                await cluster.SavedAsync();
                await EraseAsync(cluster);
                await cluster.UntilAsync(() => InObjects(store).Count == 0);
                string[] Bundles() =>
                    [.. store.Memory.Keys.Where(static key => key.StartsWith(OwnObjects.BackupBundles, StringComparison.Ordinal))];
                string[] before = Bundles();

                await cluster.Nodes[0].RestartAsync();
                await cluster.PauseAsync(TimeSpan.FromMilliseconds(2 * DelayMs));

                Assert.NotEmpty(before);
                Assert.Empty(Bundles().Except(before));
            }
        );

    private static async Task WriteAsync(SavedCluster cluster, CompressionType codec)
    {
        await using var producer = new Producer(cluster.Client, new ProducerOptions { Compression = codec });
        ProducerRecord[] records =
        [
            SavedCluster.RecordOf("users", 0, "anna", Value),
            .. Enumerable.Range(0, 3).Select(static partition => SavedCluster.RecordOf("idle", partition, "k", "v")),
        ];
        await Task.WhenAll([.. records.Select(record => producer.ProduceAsync(record))]);
    }

    private static async Task<long> EraseAsync(SavedCluster cluster)
    {
        await using (Producer producer = cluster.NewProducer())
            await producer.ProduceAsync(SavedCluster.RecordOf("users", 0, "anna", null));
        long erasedMs = cluster.NowMs;
        await cluster.Client.Admin.Configs.AlterAsync(
            new ConfigResource(ConfigResourceType.Topic, "users"),
            [new ConfigChange("max.compaction.lag.ms", ConfigOperation.Set, $"{LagMs}")]
        );
        return erasedMs;
    }

    private static List<string> InObjects(SimulatedObjectStore store) =>
        [.. store.Memory.Keys.Where(key => HasValue(store.Memory.Find(key)!))];

    private static List<string> InFiles(SavedCluster cluster) =>
        [
            .. from node in cluster.Nodes
            from path in FilesIn(node.Host.Disk, SavedCluster.Data)
            where MayHaveValue(path, Read(node, path))
            select $"{node.Host.Name}:{path}",
        ];

    private static IEnumerable<string> FilesIn(IFileSystem disk, string folder) =>
        disk.ListFiles(folder)
            .Select(name => $"{folder}/{name}")
            .Concat(disk.ListDirectories(folder).SelectMany(name => FilesIn(disk, $"{folder}/{name}")));

    private static byte[] Read(SimulatedNode node, string path)
    {
        using IFile file = node.Host.Disk.Open(path, FileOpen.Read);
        byte[] content = new byte[file.Length];
        for (int done = 0; done < content.Length; )
            done += file.Read(done, content.AsSpan(done));
        return content;
    }

    // Frames of the journal may be compressed, and partly overwritten. Only zeros after its first block prove that they are gone.
    private static bool MayHaveValue(string path, byte[] content) =>
        HasValue(content)
        || (
            path.Contains("moldau.journal-", StringComparison.Ordinal)
            && content.Length > 4096
            && content.AsSpan(4096).ContainsAnyExcept((byte)0)
        );

    // A batch is found by its checksum at any position, whatever file or object it is in.
    private static bool HasValue(byte[] content)
    {
        const int MagicAt = 16;
        if (content.AsSpan().IndexOf(Bytes) >= 0)
            return true;
        for (int start = 0; start + RecordBatchLayout.HeaderBytes <= content.Length; start++)
        {
            if (content[start + MagicAt] != 2)
                continue;
            var batches = new RecordBatchEnumerator(content.AsSpan(start));
            if (batches.MoveNext() && RecordBatch.IsValid(batches.CurrentBytes) && BatchHasValue(batches.CurrentBytes.ToArray()))
                return true;
        }

        return false;
    }

    private static bool BatchHasValue(byte[] batch)
    {
        foreach (Record record in RecordReader.OpenCopying(batch))
        {
            if (record.Value.Span.IndexOf(Bytes) >= 0)
                return true;
        }

        return false;
    }
}
