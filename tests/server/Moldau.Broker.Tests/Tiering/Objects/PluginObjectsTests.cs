using System.Diagnostics;
using Moldau.Broker.Tests.Tiering.Cache;
using Moldau.Broker.Tiering;
using Moldau.Broker.Tiering.Objects;
using Moldau.Processes;
using Moldau.Protocol.Compression;
using Moldau.Tiering;
using Moldau.Tiering.Objects;

namespace Moldau.Broker.Tests.Tiering.Objects;

/// <summary>Reads and writes again the objects that Aiven's plugin 1.0.0 wrote on Apache Kafka 4.3.1.</summary>
public sealed class PluginObjectsTests
{
    [Fact]
    public void An_encrypted_segment_is_refused() =>
        ColdWorld.Run(async cold =>
        {
            SampleSegment sample = await cold.AddAsync(2);
            await cold.Store.PutAsync(sample.Path + ".rsm-manifest", Golden("encrypted.rsm-manifest"), default);
            Assert.Contains("is encrypted", (await Assert.ThrowsAsync<TierException>(() => cold.ReadAsync(sample, 1000).AsTask())).Message);
        });

    [Fact]
    public void A_store_with_an_encrypted_segment_is_not_taken_over() =>
        ColdWorld.Run(async cold =>
        {
            SampleSegment sample = await cold.AddAsync(2);
            Assert.Null(await EncryptedSegments.FindObjectionAsync(cold.Store, default));
            await cold.Store.PutAsync(sample.Path + ".rsm-manifest", Golden("encrypted.rsm-manifest"), default);
            Assert.Contains(sample.Path, await EncryptedSegments.FindObjectionAsync(cold.Store, default));
            // A cluster that has run is not stopped by what it could not read before either.
            await cold.Store.PutAsync(StoreClaim.Key, "id"u8.ToArray(), default);
            Assert.Null(await EncryptedSegments.FindObjectionAsync(cold.Store, default));
        });

    [Theory]
    [InlineData("plain")]
    [InlineData("compressed")]
    public void A_segment_of_the_plugin_is_read_and_written_alike(string name) =>
        ColdWorld.Run(cold => CheckAsync(cold, suffix => Golden(name + suffix)));

    [Fact]
    [Trait("category", "long")]
    public void All_segments_of_a_cluster_that_Kafka_tiered_are_read_and_written_alike()
    {
        string archive = PeerLocator.Recorded("tier/plain-and-compressed.tar.gz");
        DirectoryInfo folder = Directory.CreateTempSubdirectory("moldau-tier");
        try
        {
            // The archive has sparse files, which TarReader refuses.
            using Process tar = Process.Start("tar", ["xzf", archive, "-C", folder.FullName]);
            tar.WaitForExit();
            string root = Path.Combine(folder.FullName, "store", "prod");
            string[] manifests = Directory.GetFiles(root, "*.rsm-manifest", SearchOption.AllDirectories);
            Assert.True(manifests.Length > 40);
            foreach (string manifest in manifests)
            {
                Assert.True(SegmentKey.TryParse(Path.GetRelativePath(root, manifest).Replace('\\', '/'), out SegmentKey key));
                ColdWorld.Run(cold => CheckAsync(cold, suffix => File.ReadAllBytes(Path.Combine(root, key.Path + suffix))));
            }
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static byte[] Golden(string name) =>
        File.ReadAllBytes(
            Path.Combine(RepositoryFolder.Root, "tests", "server", "Moldau.Broker.Tests", "Tiering", "Objects", "Golden", name)
        );

    private static async Task CheckAsync(ColdWorld cold, Func<string, byte[]> golden)
    {
        string[] suffixes = [".log", ".indexes", ".rsm-manifest"];
        var manifest = SegmentManifest.Parse(golden(".rsm-manifest"));
        RemoteSegment segment = manifest.Segment!;
        var sample = new SampleSegment(segment, Decompress(manifest, golden(".log")));
        foreach (string suffix in suffixes)
            await cold.Store.PutAsync(sample.Path + suffix, golden(suffix), default);

        cold.Options = cold.Options with { BlockBytes = 8192 };
        for (int i = 0; i < 10; i++)
            await cold.CompareAsync(sample, sample.Records());
        await cold.ConsumeAsync([sample], 3000);
        Assert.Equal(segment.IsTransactionIndexEmpty, (await cold.Reads.AbortedAsync(segment, default)).Count == 0);

        List<byte[]?> indexes = [];
        foreach (SegmentIndexKind kind in Enum.GetValues<SegmentIndexKind>())
            indexes.Add(await cold.Objects.ReadIndexAsync(segment, kind, default));
        await cold.Objects.DeleteAsync(segment, default);
        cold.Plugin = new() { ChunkBytes = manifest.Chunks.ChunkBytes, Compresses = manifest.Chunks.IsCompressed };
        var content = new SegmentContent(sample, indexes[0] ?? [], indexes[1] ?? [], indexes[2] ?? [], indexes[3] ?? [], indexes[4]);
        await cold.Objects.UploadAsync(segment, content, ColdWorld.Unthrottled, default);
        Assert.Equal(golden(".rsm-manifest"), manifest.ToJson());
        // Versions of zstd compress differently, and the manifest has the sizes.
        foreach (string suffix in manifest.Chunks.IsCompressed ? [".indexes"] : suffixes)
            Assert.Equal(golden(suffix), cold.Store.Memory.Find(sample.Path + suffix));
        // The header of a frame has the size of its content, without which the plugin cannot decompress it.
        byte[] written = cold.Store.Memory.Find(sample.Path + ".log")!;
        Assert.Equal(golden(".log")[..7], written[..7]);
        Assert.Equal(sample.Log, Decompress(manifest, written));
    }

    private static byte[] Decompress(SegmentManifest manifest, byte[] stored)
    {
        using var log = new PooledBuffer();
        RecordCompression.Decompress(manifest.Chunks.IsCompressed ? CompressionType.Zstd : CompressionType.None, stored, 1 << 20, log);
        return log.Span.ToArray();
    }
}
