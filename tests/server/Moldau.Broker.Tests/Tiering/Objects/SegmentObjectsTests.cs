using System.Text;
using Moldau.Broker.Tests.Tiering.Cache;
using Moldau.Broker.Tiering;
using Moldau.Broker.Tiering.Objects;
using Moldau.ObjectStores;
using Moldau.Protocol.Compression;
using Moldau.Tiering;
using Moldau.Tiering.Objects;

namespace Moldau.Broker.Tests.Tiering.Objects;

public sealed class SegmentObjectsTests
{
    [Theory]
    [InlineData(".log")]
    [InlineData(".indexes")]
    [InlineData(".rsm-manifest")]
    public void A_failed_upload_leaves_no_manifest_and_can_be_deleted(string failing) =>
        ColdWorld.Run(async cold =>
        {
            var sample = SampleSegment.Create(cold.Random, new SampleShape(20, 500));
            cold.Store.PartBytes = 1000;
            cold.Store.BeforeRequest = request =>
            {
                cold.Store.IsDown = request.Key.EndsWith(failing, StringComparison.Ordinal);
                return Task.CompletedTask;
            };
            Assert.IsType<ObjectStoreException>((await Assert.ThrowsAsync<TierException>(() => cold.AddAsync(sample))).InnerException);
            Assert.Null(cold.Store.Memory.Find(sample.Path + ".rsm-manifest"));
            Assert.NotEmpty(cold.Store.Memory.Keys.Concat(cold.Store.Memory.UnfinishedUploads));

            (cold.Store.BeforeRequest, cold.Store.IsDown) = (null, false);
            await cold.Objects.DeleteAsync(sample.Segment, default);
            Assert.Empty(cold.Store.Memory.Keys.Concat(cold.Store.Memory.UnfinishedUploads));
        });

    [Fact]
    public void A_log_that_is_shorter_than_its_segment_is_not_uploaded() =>
        ColdWorld.Run(async cold =>
        {
            var sample = SampleSegment.Create(cold.Random, new SampleShape(2, 500));
            await Assert.ThrowsAsync<TierException>(() => cold.AddAsync(new SampleSegment(sample.Segment, sample.Log[..^1])));
            Assert.Empty(cold.Store.Memory.Keys);
        });

    [Fact]
    public void The_manifest_is_deleted_first_and_a_deletion_can_be_repeated() =>
        ColdWorld.Run(async cold =>
        {
            SampleSegment sample = await cold.AddAsync(2);
            List<string> left = [];
            cold.Store.AfterRequest = _ =>
            {
                left.Add(string.Concat(cold.Store.Memory.Keys.Select(Path.GetExtension).Order()));
                return Task.CompletedTask;
            };
            await cold.Objects.DeleteAsync(sample.Segment, default);
            await cold.Objects.DeleteAsync(sample.Segment, default);
            Assert.Equal([".indexes.log", ""], left.Distinct());
        });

    [Fact]
    public void A_segment_without_a_producer_snapshot_is_uploaded_and_read() =>
        ColdWorld.Run(async cold =>
        {
            var sample = SampleSegment.Create(cold.Random, new SampleShape(5, 500));
            await cold.Objects.UploadAsync(sample.Segment, sample.Content with { ProducerSnapshot = [] }, ColdWorld.Unthrottled, default);
            Assert.Null(await cold.Objects.ReadIndexAsync(sample.Segment, SegmentIndexKind.ProducerSnapshot, default));
            Assert.Null(await cold.Objects.ReadIndexAsync(sample.Segment, SegmentIndexKind.Transaction, default));
            Assert.Equal(
                sample.Content.LeaderEpochs,
                await cold.Objects.ReadIndexAsync(sample.Segment, SegmentIndexKind.LeaderEpochs, default)
            );
            await cold.ConsumeAsync([sample]);
        });

    [Fact]
    public void An_index_that_only_the_manifest_calls_huge_takes_no_memory() =>
        ColdWorld.Run(async cold =>
        {
            SampleSegment sample = await cold.AddAsync(2);
            string key = sample.Path + ".rsm-manifest",
                json = Encoding.UTF8.GetString(cold.Store.Memory.Find(key)!).Replace("\"size\":3}", "\"size\":2000000000}");
            await cold.Store.PutAsync(key, Encoding.UTF8.GetBytes(json), default);
            long before = GC.GetAllocatedBytesForCurrentThread();
            await Assert.ThrowsAsync<TierException>(() =>
                cold.Objects.ReadIndexAsync(sample.Segment, SegmentIndexKind.ProducerSnapshot, default)
            );
            Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 10 << 20);
        });

    [Fact]
    public void Keys_in_custom_metadata_are_honoured_below_the_prefix_of_the_store() =>
        ColdWorld.Run(async cold =>
        {
            cold.Plugin = new() { KeyPrefix = "prod/" };
            SampleSegment sample = await cold.AddAsync(2);
            foreach (string key in cold.Store.Memory.Keys)
                await cold.Store.PutAsync("old/moved" + Path.GetExtension(key), cold.Store.Memory.Find(key), default);
            await cold.Objects.DeleteAsync(sample.Segment, default);

            await cold.ConsumeAsync([new SampleSegment(Noted("prod/old/", "moved"), sample.Log)]);
            Assert.Contains("key.prefix=test/", await FailureAsync(Noted("test/", "moved")));
            Assert.Contains("leaves the object store", await FailureAsync(Noted("prod/../", "moved")));
            await cold.Objects.DeleteAsync(Noted("prod/old/", "moved"), default);
            Assert.Empty(cold.Store.Memory.Keys);

            RemoteSegment Noted(string prefix, string key) =>
                sample.Segment with
                {
                    CustomMetadata = new CustomMetadata(null, prefix, key).ToBytes(),
                };
            async Task<string> FailureAsync(RemoteSegment segment) =>
                (await Assert.ThrowsAsync<TierException>(() => cold.Objects.ReadManifestAsync(segment, default))).Message;
        });

    [Fact]
    public void An_upload_notes_the_chosen_fields() =>
        ColdWorld.Run(async cold =>
        {
            var sample = SampleSegment.Create(cold.Random, new SampleShape(5, 500));
            Assert.Null(await cold.Objects.UploadAsync(sample.Segment, sample.Content, ColdWorld.Unthrottled, default));
            cold.Plugin = new() { KeyPrefix = "prod/", Noted = NotedFields.RemoteSize | NotedFields.ObjectPrefix | NotedFields.ObjectKey };
            byte[]? noted = await cold.Objects.UploadAsync(sample.Segment, sample.Content, ColdWorld.Unthrottled, default);
            long stored = cold.Store.Memory.Keys.Sum(key => cold.Store.Memory.Find(key)!.Length);
            Assert.Equal(new CustomMetadata(stored, "prod/", sample.Path), CustomMetadata.Parse(noted));
        });

    [Theory]
    [InlineData(CompressionType.None, true, true)]
    [InlineData(CompressionType.Lz4, true, false)]
    [InlineData(CompressionType.Lz4, false, true)]
    public void The_heuristic_skips_segments_of_compressed_batches(CompressionType batches, bool heuristic, bool isCompressed) =>
        ColdWorld.Run(async cold =>
        {
            cold.Plugin = new() { Compresses = true, SkipsCompressedSegments = heuristic };
            SampleSegment sample = await cold.AddAsync(new SampleShape(5, 500) { Compression = batches });
            Assert.Equal(isCompressed, (await cold.Objects.ReadManifestAsync(sample.Segment, default)).Chunks.IsCompressed);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_upload_goes_in_pieces_within_quota_and_rate(bool compresses) =>
        ColdWorld.Run(async cold =>
        {
            cold.Plugin = new()
            {
                UploadBytesPerSecond = 1 << 20,
                Compresses = compresses,
                ChunkBytes = 1_000_000,
            };
            var sample = SampleSegment.Create(cold.Random, new SampleShape(25, 100_000));
            List<int> pieces = [];
            await cold.Objects.UploadAsync(sample.Segment, sample.Content, (bytes, _) => Task.FromResult(Add(bytes)), default);
            Assert.Equal((2, sample.Log.Length), (pieces.Count, pieces.Sum()));
            double seconds = cold.Store.Memory.Find(sample.Path + ".log")!.Length / (double)(1 << 20);
            Assert.InRange(cold.Now.TotalSeconds, seconds, seconds + 0.5);
            cold.Options = new() { Folder = ColdWorld.Folder };
            await cold.ConsumeAsync([sample], 1 << 20);

            bool Add(int bytes)
            {
                pieces.Add(bytes);
                return true;
            }
        });
}
