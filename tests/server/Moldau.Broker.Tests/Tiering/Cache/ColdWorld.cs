using Moldau.Broker.Tests.Node;
using Moldau.Broker.Tests.Tiering.Objects;
using Moldau.Broker.Tiering.Cache;
using Moldau.Broker.Tiering.Objects;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Simulation;
using Moldau.Simulation.Disk;
using Moldau.Tiering;

namespace Moldau.Broker.Tests.Tiering.Cache;

/// <summary>Represents a simulated store with 20 ms to the first byte, and a cache whose blocks are a 128th of the usual size.</summary>
internal sealed class ColdWorld
{
    public const int BlockBytes = 64 << 10;
    public const string Folder = "/data/cache";

    private readonly SimulatedWorld world;
    private ColdReads? reads;

    private ColdWorld(SimulatedWorld world, bool isCalm)
    {
        this.world = world;
        if (isCalm)
            (world.Weather.FlushMax, world.Weather.SpikePermille) = (TimeSpan.FromMilliseconds(1), 0);
        Store = new SimulatedObjectStore(Scheduler, world.Seed) { Latency = TimeSpan.FromMilliseconds(20) };
        Disk = new SimulatedDisk(world.Seed);
        Random = new SeededRandom(world.Seed);
    }

    public SimulatedScheduler Scheduler => world.Driver.Scheduler;
    public SimulatedObjectStore Store { get; }
    public SimulatedDisk Disk { get; }
    public SeededRandom Random { get; }
    public LoggedLines Lines { get; } = new();
    public SegmentObjectOptions Plugin { get; set; } = new();
    public ColdReadOptions Options { get; set; } =
        new()
        {
            Folder = Folder,
            BlockBytes = BlockBytes,
            ReadAheadBytes = 4 * BlockBytes,
        };
    public SegmentObjects Objects => new(Store, Plugin, Scheduler);
    public ColdReads Reads => reads ??= new ColdReads(Objects, Options, Disk, Scheduler, Lines);
    public TimeSpan Now => TimeSpan.FromTicks(world.NowTicks);
    public long Gets => Store.RequestsOf(StoreRequestKind.Read) + Store.RequestsOf(StoreRequestKind.Get);
    public long BytesRead => Store.BytesOf(StoreRequestKind.Read);
    public IReadOnlyList<string> Files => Disk.DirectoryExists(Folder) ? Disk.ListFiles(Folder) : [];
    public long FileBytes => Files.Sum(name => Disk.FileLength($"{Folder}/{name}"));

    /// <summary>Runs a scenario, and checks that the cache leaves no file.</summary>
    public static void Run(Func<ColdWorld, Task> scenario, ulong? seed = null)
    {
        using SimulatedWorld world = new(seed ?? 1);
        world.Run(async () =>
        {
            var cold = new ColdWorld(world, isCalm: seed is null);
            await scenario(cold);
            await cold.Reads.DisposeAsync();
            Assert.DoesNotContain(cold.Files, static name => name.EndsWith(".cold.tmp", StringComparison.Ordinal));
            Assert.Equal(0, cold.Options.Memory.ColdReads.Used);
            Assert.Equal((0L, 0, 0), (cold.Reads.CachedBytes, cold.Reads.RunningDownloads, cold.Reads.PendingReads));
        });
    }

    public static Task Unthrottled(int bytes, CancellationToken cancellation) => Task.CompletedTask;

    /// <summary>Returns the bytes of a read, and releases them.</summary>
    public static byte[] Take(ColdBatches batches)
    {
        byte[] bytes = batches.Records.Region?.ReadAll() ?? [];
        batches.Records.Region?.File.Release();
        return bytes;
    }

    /// <summary>Waits for tasks one after the other: <c>Task.WhenAll</c> may leave the simulation.</summary>
    public static async Task AllAsync(IEnumerable<Task> tasks)
    {
        foreach (Task task in tasks.ToArray())
            await task;
    }

    public Task PassAsync(double ms) => Scheduler.Delay(TimeSpan.FromMilliseconds(ms));

    /// <summary>Uploads a segment with batches of about 1 KiB.</summary>
    public Task<SampleSegment> AddAsync(int kibibytes, int partition = 0, long startOffset = 1000) =>
        AddAsync(new SampleShape(kibibytes, 472) { Partition = partition, StartOffset = startOffset });

    public Task<SampleSegment> AddAsync(SampleShape shape) => AddAsync(SampleSegment.Create(Random, shape));

    public async Task<SampleSegment> AddAsync(SampleSegment sample)
    {
        await Objects.UploadAsync(sample.Segment, sample.Content, Unthrottled, default);
        return sample;
    }

    public ValueTask<ColdBatches> ReadAsync(SampleSegment sample, long offset, int maxBytes = 8 << 10, RemoteSegment? next = null) =>
        Reads.ReadAsync(sample.Segment, offset, long.MaxValue, maxBytes, atLeastOneBatch: true, next, default);

    /// <summary>Reads consecutive segments as a consumer does, and compares the bytes.</summary>
    public async Task ConsumeAsync(IReadOnlyList<SampleSegment> samples, int maxBytes = 8 << 10, double pauseMs = 1)
    {
        for (int i = 0; i < samples.Count; i++)
        {
            SampleSegment sample = samples[i];
            int position = 0;
            for (long offset = sample.Segment.StartOffset; offset <= sample.Segment.EndOffset; )
            {
                ColdBatches batches = await ReadAsync(sample, offset, maxBytes, samples.ElementAtOrDefault(i + 1)?.Segment);
                await PassAsync(pauseMs);
                Assert.True(sample.Log.AsSpan(position).StartsWith(Take(batches)));
                Assert.True(batches.NextOffset > offset);
                (offset, position) = (batches.NextOffset, position + batches.Records.Length);
            }

            Assert.Equal(sample.Log.Length, position);
        }
    }

    /// <summary>Checks a read and both searches against the plain log.</summary>
    public async Task CompareAsync(SampleSegment sample, List<(long TimestampMs, long Offset)> records)
    {
        RemoteSegment segment = sample.Segment;
        long offset = Random.Between(segment.StartOffset, segment.EndOffset),
            end = Random.Chance(500) ? long.MaxValue : offset + Random.Below(300),
            timeMs = Random.Pick(records).TimestampMs + Random.Between(-1, 1);
        await CompareReadAsync(sample, offset, end, Random.Below(Random.Pick([100, 5000, 100_000])), Random.Chance(500));
        (long TimestampMs, long Offset)[] rest = [.. records.Where(record => record.Offset >= offset)];
        Storage.TimestampedOffset? found = await Reads.Search.ByTimeAsync(segment, timeMs, offset, default);
        Assert.Equal(rest.FirstOrDefault(record => record.TimestampMs >= timeMs), (found?.TimestampMs ?? 0, found?.Offset.Value ?? 0));
        Assert.True(found is null || segment.Epochs.Any(epoch => epoch.Epoch == found.Value.LeaderEpoch));
        found = await Reads.Search.LargestAsync(segment, offset, default);
        Assert.Equal(
            rest.OrderByDescending(static record => record.TimestampMs).FirstOrDefault(),
            (found?.TimestampMs ?? 0, found?.Offset.Value ?? 0)
        );
    }

    private async Task CompareReadAsync(SampleSegment sample, long offset, long end, int maxBytes, bool atLeastOneBatch)
    {
        ColdBatches batches = await Reads.ReadAsync(sample.Segment, offset, end, maxBytes, atLeastOneBatch, null, default);
        byte[] bytes = Take(batches);
        SampleBatch? first = sample.Batches.Find(batch => batch.LastOffset >= offset);
        if (first is null || Math.Max(offset, first.BaseOffset) >= end || (first.Size > maxBytes && !atLeastOneBatch))
        {
            Assert.Empty(bytes);
            Assert.Equal(
                first is null && offset < end && (atLeastOneBatch || maxBytes > 0) ? sample.Segment.EndOffset + 1 : offset,
                batches.NextOffset
            );
            return;
        }

        Assert.InRange(bytes.Length, first.Size, Math.Max(first.Size, maxBytes));
        Assert.True(sample.Log.AsSpan(first.Position).StartsWith(bytes));
        SampleBatch last = Assert.Single(sample.Batches, batch => batch.Position + batch.Size == first.Position + bytes.Length);
        Assert.Equal(last.LastOffset + 1, batches.NextOffset);
        Assert.True(last.BaseOffset < end);
    }
}
