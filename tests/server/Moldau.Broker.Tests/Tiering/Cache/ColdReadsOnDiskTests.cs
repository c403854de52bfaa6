using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Tests.Tiering.Objects;
using Moldau.Broker.Tiering.Cache;
using Moldau.Broker.Tiering.Objects;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Tiering.Cache;

[Trait("category", "full")]
public sealed class ColdReadsOnDiskTests : IDisposable
{
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("moldau-cold");

    public void Dispose() => folder.Delete(recursive: true);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Readers_on_real_threads_get_their_bytes_from_files_that_sendfile_can_use(bool compresses)
    {
        Exception? escaped = null;
        var scheduler = new ThreadPoolScheduler(TimeProvider.System, (_, failure) => escaped = failure);
        using var store = new SimulatedObjectStore(scheduler);
        var objects = new SegmentObjects(store, new() { ChunkBytes = 64 << 10, Compresses = compresses }, scheduler);
        var sample = SampleSegment.Create(new SeededRandom(1), new SampleShape(4000, 1000));
        await objects.UploadAsync(sample.Segment, sample.Content, ColdWorld.Unthrottled, default);
        var options = new ColdReadOptions
        {
            Folder = folder.FullName,
            MaxBytes = 2 << 20,
            BlockBytes = 256 << 10,
        };
        await using (var reads = new ColdReads(objects, options, new PhysicalFileSystem(), scheduler, NullLogger.Instance))
            await Task.WhenAll(Enumerable.Range(0, 8).Select(i => Task.Run(() => ConsumeAsync(reads, sample, sample.Batches[i * 300]))));
        Assert.Null(escaped);
        Assert.Empty(folder.GetFiles());
    }

    private static async Task ConsumeAsync(ColdReads reads, SampleSegment sample, SampleBatch first)
    {
        byte[] bytes = new byte[32 << 10];
        int position = first.Position;
        for (long offset = first.BaseOffset; offset <= sample.Segment.EndOffset; )
        {
            ColdBatches batches = await reads.ReadAsync(sample.Segment, offset, long.MaxValue, bytes.Length, true, null, default);
            FileRegion region = batches.Records.Region!.Value;
            Assert.Equal(region.Length, RandomAccess.Read(region.File.Handle!, bytes.AsSpan(0, region.Length), region.Position));
            region.File.Release();
            Assert.True(sample.Log.AsSpan(position).StartsWith(bytes.AsSpan(0, region.Length)));
            (offset, position) = (batches.NextOffset, position + region.Length);
        }

        Assert.Equal(sample.Log.Length, position);
    }
}
