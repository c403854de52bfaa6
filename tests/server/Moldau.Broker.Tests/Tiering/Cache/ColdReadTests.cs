using Moldau.Broker.Tests.Tiering.Objects;
using Moldau.Broker.Tiering.Cache;
using Moldau.ObjectStores;
using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Simulation;
using Moldau.Simulation.Disk;

namespace Moldau.Broker.Tests.Tiering.Cache;

public sealed class ColdReadTests
{
    private const int Block = ColdWorld.BlockBytes;

    [Fact]
    public void Reads_and_searches_give_what_the_plain_log_has() => CompareSeeds(1, 25);

    [Fact]
    [Trait("category", "long")]
    public void Reads_and_searches_give_what_the_plain_log_has_for_many_seeds() => CompareSeeds(100, 600);

    // Sizes and the bandwidth of a request (80 MB/s) are a 128th of the real ones, times are not.
    // Aiven's issue 538.
    [Theory]
    [InlineData(32 << 10, false)]
    [InlineData(32, false)]
    [InlineData(32 << 10, true)]
    public void A_sequential_reader_gets_200_MB_a_second_with_one_request_for_4_MiB(int chunkBytes, bool compresses) =>
        ColdWorld.Run(async cold =>
        {
            cold.Plugin = new() { ChunkBytes = chunkBytes, Compresses = compresses };
            SampleSegment first = await cold.AddAsync(2048),
                second = await cold.AddAsync(2048, startOffset: first.Segment.EndOffset + 1);
            cold.Store.BytesPerSecond = 80_000_000 / 128;
            TimeSpan start = cold.Now;
            await cold.ConsumeAsync([first, second]);
            double bytes = 128.0 * (first.Log.Length + second.Log.Length);
            Assert.InRange(bytes / (cold.Now - start).TotalSeconds, 200e6, double.MaxValue);
            Assert.InRange(cold.Gets, 1, bytes / (4 << 20));
            long stored = first.Log.Length + second.Log.Length + first.OffsetIndex.Length + second.OffsetIndex.Length;
            Assert.InRange(cold.BytesRead, compresses ? stored / 2 : stored, compresses ? stored * 2 / 3 : stored);
        });

    [Fact]
    public void Redpanda_11168_What_a_long_scan_has_finished_leaves_the_cache_before_the_disk_has_to_write_it() =>
        ColdWorld.Run(async cold =>
        {
            SampleSegment segment = await cold.AddAsync(2048);
            cold.Options = cold.Options with { ScanBytes = segment.Log.Length / 8, BehindScanBytes = segment.Log.Length / 16 };
            await cold.ConsumeAsync([segment]);
            Assert.InRange(cold.Reads.CachedBytes, 1, segment.Log.Length / 2);
        });

    [Fact]
    public void A_scan_writes_nothing_to_the_disk_and_returns_its_memory() =>
        ColdWorld.Run(async cold =>
        {
            SampleSegment first = await cold.AddAsync(1024),
                second = await cold.AddAsync(2048, startOffset: first.Segment.EndOffset + 1);
            cold.Options = cold.Options with { ScanBytes = Block, BehindScanBytes = 2 * Block };
            long written = 0;
            cold.Disk.BeforeOperation += operation => written += operation.Kind == DiskOperationKind.Write ? operation.Length : 0;

            await cold.ConsumeAsync([first, second]);

            // What was read ahead before the reader counted as a scan.
            Assert.InRange(written, 1, 8 * Block);
            Assert.InRange(cold.Options.Memory.ColdReads.Used, Block, 16 * Block);
            Assert.NotNull(await cold.Reads.Search.ByTimeAsync(second.Segment, 0, second.Segment.EndOffset, default));
            await cold.PassAsync(SequentialReaders.IdleMs + 2000);
            Assert.Equal(0, cold.Options.Memory.ColdReads.Used);
        });

    [Fact]
    public void A_scan_whose_responses_are_not_read_holds_half_of_the_share_and_goes_on_with_files() =>
        ColdWorld.Run(async cold =>
        {
            SampleSegment sample = await cold.AddAsync(2048);
            cold.Options = cold.Options with { ScanBytes = Block, Memory = new MemoryBudget(200 * Block) };
            MemoryShare share = cold.Options.Memory.ColdReads;
            List<ColdBatches> unread = [];
            for (long offset = sample.Segment.StartOffset; offset <= sample.Segment.EndOffset; offset = unread[^1].NextOffset)
                unread.Add(await cold.ReadAsync(sample, offset));

            Assert.InRange(share.Used, share.Limit / 4, share.Limit / 2);
            Assert.Equal(sample.Log, unread.SelectMany(ColdWorld.Take));
        });

    [Fact]
    public void Read_ahead_goes_on_into_the_next_segment() =>
        ColdWorld.Run(async cold =>
        {
            SampleSegment first = await cold.AddAsync(200),
                second = await cold.AddAsync(200, startOffset: first.Segment.EndOffset + 1);
            await cold.ConsumeAsync([first, second], pauseMs: 50);
            // The first read, and the second, which shows that the reader goes on.
            Assert.Equal(2, cold.Reads.Misses);
        });

    [Fact]
    public void A_look_up_downloads_little_within_the_quota_and_is_then_served_at_once() =>
        ColdWorld.Run(async cold =>
        {
            long throttled = 0;
            cold.Options = cold.Options with { Throttle = (bytes, _) => Task.FromResult(throttled += bytes) };
            SampleSegment sample = await cold.AddAsync(1000);
            await ColdWorld.AllAsync(
                Enumerable.Range(0, 20).Select(async _ => ColdWorld.Take(await cold.ReadAsync(sample, 2001, 1 << 20)))
            );
            await cold.PassAsync(1000);
            Assert.Equal((3L, throttled), (cold.Gets, cold.BytesRead));
            Assert.InRange(cold.BytesRead - sample.OffsetIndex.Length, 1, Block / 8);

            ValueTask<ColdBatches> again = cold.ReadAsync(sample, 2001);
            Assert.True(again.IsCompletedSuccessfully);
            ColdWorld.Take(await again);
            Assert.Equal(2500, (await cold.Reads.Search.ByTimeAsync(sample.Segment, 25_000, 0, default))?.Offset.Value);
            Assert.InRange(cold.BytesRead - sample.OffsetIndex.Length - sample.TimeIndex.Length, 1, Block / 4);
        });

    [Fact]
    public void A_cached_read_returns_all_batches_that_its_limits_allow() =>
        ColdWorld.Run(async cold =>
        {
            cold.Options = new() { Folder = ColdWorld.Folder };
            SampleSegment sample = await cold.AddAsync(100);
            Assert.Equal(sample.Log, ColdWorld.Take(await cold.ReadAsync(sample, 1000, 1 << 20)));
            int size = sample.Batches[0].Size;
            Assert.Equal(40 * size, ColdWorld.Take(await cold.ReadAsync(sample, 1011, (41 * size) - 1)).Length);
            Assert.Equal(
                46 * size,
                ColdWorld.Take(await cold.Reads.ReadAsync(sample.Segment, 1010, 1101, 1 << 20, false, null, default)).Length
            );
        });

    [Theory]
    [InlineData(3 * Block, 1024)]
    [InlineData(100 * Block, 24)]
    public void Many_readers_with_a_small_cache_download_little_twice(int maxBytes, int maxFiles) =>
        ColdWorld.Run(async cold =>
        {
            cold.Options = cold.Options with { MaxBytes = maxBytes, MaxFiles = maxFiles };
            List<SampleSegment> samples = [];
            for (int i = 0; i < 12; i++)
                samples.Add(await cold.AddAsync(200, partition: i));
            cold.Store.BeforeRequest = _ =>
            {
                Assert.InRange(cold.FileBytes, 0, maxBytes);
                Assert.InRange(cold.Files.Count, 0, maxFiles);
                return Task.CompletedTask;
            };
            await ColdWorld.AllAsync(samples.Select((sample, i) => cold.ConsumeAsync([sample], 4096, pauseMs: 1 + (i * 10))));
            Assert.InRange(cold.BytesRead, 1, 1.1 * samples.Sum(static sample => sample.Log.Length));
        });

    [Fact]
    public void Without_space_the_cache_shrinks_and_reads_go_on() =>
        ColdWorld.Run(async cold =>
        {
            bool hasSpace = true;
            cold.Options = cold.Options with { HasSpace = () => hasSpace };
            SampleSegment sample = await cold.AddAsync(500);
            await cold.ConsumeAsync([sample]);
            Assert.Equal(sample.Log.Length, cold.FileBytes);
            hasSpace = false;
            await cold.PassAsync(1100);
            Assert.InRange(cold.FileBytes, 0, 2 * Block);
            await cold.ConsumeAsync([sample]);
            Assert.InRange(cold.FileBytes, 0, 2 * Block);
        });

    [Fact]
    public void A_read_waits_while_all_of_the_cache_is_being_sent() =>
        ColdWorld.Run(async cold =>
        {
            cold.Options = cold.Options with { MaxFiles = 1 };
            SampleSegment sample = await cold.AddAsync(100);
            ColdBatches held = await cold.ReadAsync(sample, 1000);
            ValueTask<ColdBatches> waiting = cold.ReadAsync(sample, 1150);
            await cold.PassAsync(2000);
            Assert.False(waiting.IsCompleted);
            Assert.Single(cold.Lines.Of(4522));
            ColdWorld.Take(held);
            Assert.NotEmpty(ColdWorld.Take(await waiting));
        });

    [Fact]
    public void A_region_of_a_forgotten_segment_stays_readable_until_it_is_released() =>
        ColdWorld.Run(async cold =>
        {
            SampleSegment sample = await cold.AddAsync(5);
            ColdBatches held = await cold.ReadAsync(sample, 1000);
            cold.Reads.Forget(sample.Segment);
            await cold.PassAsync(2000);
            Assert.Equal(sample.Log, ColdWorld.Take(held));
            await cold.PassAsync(2000);
            Assert.Equal((0, 0L, 0L), (cold.Files.Count, cold.Reads.CachedBytes, cold.Reads.IndexBytes));
        });

    [Fact]
    public void Indexes_are_bounded_and_unused_content_expires() =>
        ColdWorld.Run(async cold =>
        {
            cold.Options = cold.Options with
            {
                IndexMaxBytes = static () => 4000,
                IndexTtl = TimeSpan.FromSeconds(20),
                Ttl = TimeSpan.FromSeconds(10),
            };
            for (int i = 0; i < 10; i++)
                await cold.ConsumeAsync([await cold.AddAsync(10, partition: i)]);
            Assert.InRange(cold.Reads.IndexBytes, 1, 4000);
            await cold.PassAsync(12_000);
            Assert.Equal((0, true), (cold.Files.Count, cold.Reads.IndexBytes > 0));
            await cold.PassAsync(10_000);
            Assert.Equal(0, cold.Reads.IndexBytes);
        });

    [Fact]
    public void New_files_go_to_another_folder_when_the_disk_of_the_first_has_failed() =>
        ColdWorld.Run(async cold =>
        {
            string? other = null;
            cold.Options = cold.Options with { OtherFolder = () => other };
            await cold.ConsumeAsync([await cold.AddAsync(5)]);
            other = "/second/cache";
            await cold.ConsumeAsync([await cold.AddAsync(5, partition: 1)]);
            Assert.NotEmpty(cold.Disk.ListFiles(other));
        });

    [Fact]
    public void The_start_deletes_the_files_of_earlier_runs_and_no_others() =>
        ColdWorld.Run(async cold =>
        {
            cold.Disk.CreateDirectory(ColdWorld.Folder);
            cold.Disk.Open($"{ColdWorld.Folder}/old-1.cold.tmp", FileOpen.CreateEmpty).Dispose();
            cold.Disk.Open($"{ColdWorld.Folder}/notes.txt", FileOpen.CreateEmpty).Dispose();
            Assert.Equal(0, cold.Reads.CachedBytes);
            await cold.PassAsync(100);
            Assert.Equal("notes.txt", Assert.Single(cold.Files));
        });

    [Fact]
    public void A_segment_without_an_index_is_read_in_bounded_blocks() =>
        ColdWorld.Run(async cold =>
        {
            cold.Options = cold.Options with { MaxBytes = 8 * Block };
            SampleSegment sample = await cold.AddAsync(new SampleShape(1000, 472) { IndexIntervalBytes = int.MaxValue });
            cold.Store.BeforeRequest = static request =>
            {
                Assert.InRange(request.Bytes, 0, 2 * Block);
                return Task.CompletedTask;
            };
            await cold.ConsumeAsync([sample]);
            Assert.InRange(cold.Store.BytesOf(StoreRequestKind.Read), 1, 1.1 * sample.Log.Length);
        });

    private static void CompareSeeds(ulong first, ulong count)
    {
        for (ulong seed = first; seed < first + count; seed++)
            ColdWorld.Run(CompareAsync, seed);
    }

    private static async Task CompareAsync(ColdWorld cold)
    {
        SeededRandom random = cold.Random;
        cold.Store.Jitter = TimeSpan.FromMilliseconds(30);
        cold.Plugin = new() { ChunkBytes = random.Pick([300, 4096, 50_000, 4 << 20]), Compresses = random.Chance(500) };
        cold.Options = cold.Options with
        {
            BlockBytes = random.Pick([1024, 8192, 1 << 20]),
            MaxBytes = random.Pick([0, 30_000, 1 << 30]),
            MaxFiles = random.Pick([2, 1024]),
            MaxDownloads = random.Chance(500) ? static () => 1 : static () => 8,
            IndexMaxBytes = random.Pick<Func<long>>([static () => 0, static () => 1 << 20]),
        };
        var shape = new SampleShape(1 + random.Below(150), random.Pick([10, 300]))
        {
            IsIrregular = true,
            IndexIntervalBytes = random.Pick([0, 4096, int.MaxValue]),
        };
        SampleSegment first = await cold.AddAsync(shape),
            second = await cold.AddAsync(shape with { StartOffset = first.Segment.EndOffset + 1 });
        List<(long, long)> records = first.Records();
        await ColdWorld.AllAsync([cold.ConsumeAsync([first, second], 1 + random.Below(20_000)), JumpAsync(), JumpAsync()]);

        async Task JumpAsync()
        {
            for (int i = 0; i < 4; i++)
            {
                await cold.CompareAsync(first, records);
                if (random.Chance(200))
                    cold.Reads.Forget(first.Segment);
            }
        }
    }
}
