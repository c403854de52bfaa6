using Moldau.Broker.Tests.Tiering.Objects;
using Moldau.Broker.Tiering;
using Moldau.Broker.Tiering.Cache;
using Moldau.ObjectStores;
using Moldau.Runtime.Files;

namespace Moldau.Broker.Tests.Tiering.Cache;

public sealed class ColdReadFailureTests
{
    // Aiven's issues 404 and 479.
    [Fact]
    public void A_reader_that_never_waits_long_enough_gets_its_records_from_one_download() =>
        ColdWorld.Run(async cold =>
        {
            SampleSegment sample = await cold.AddAsync(100);
            cold.Store.Latency = TimeSpan.FromSeconds(3);
            int bytes = 0;
            for (int attempt = 0; attempt < 20 && bytes == 0; attempt++)
            {
                using var patience = new CancellationTokenSource(TimeSpan.FromMilliseconds(500), cold.Scheduler.Time);
                try
                {
                    bytes = ColdWorld.Take(await cold.Reads.ReadAsync(sample.Segment, 1050, 9999, 4000, true, null, patience.Token)).Length;
                }
                catch (OperationCanceledException)
                {
                    Assert.Equal(0, cold.Reads.PendingReads);
                    await cold.PassAsync(1000);
                }
            }

            Assert.True(bytes > 0);
            Assert.Equal(3, cold.Gets);
        });

    // Aiven's issue 538.
    [Fact]
    public void A_dead_store_gets_few_requests_and_is_used_again_when_it_returns() =>
        ColdWorld.Run(async cold =>
        {
            List<SampleSegment> samples = [];
            for (int i = 0; i < 40; i++)
                samples.Add(await cold.AddAsync(1, partition: i));
            cold.Store.IsDown = true;
            for (int i = 0; i < 200; i++)
            {
                Assert.Contains("the object store is down", await FailureAsync(cold, samples[i % 40], 1000));
                await cold.PassAsync(100);
            }

            Assert.InRange(cold.Gets, 3, 15);
            Assert.InRange(cold.Lines.Of(4520).Count(), 1, 4);
            cold.Store.IsDown = false;
            await cold.PassAsync(6000);
            await ColdWorld.AllAsync(samples.Take(1).Select(sample => cold.ConsumeAsync([sample])));
            await ColdWorld.AllAsync(samples.Select(sample => cold.ConsumeAsync([sample])));
        });

    [Fact]
    public void A_missing_segment_is_asked_for_seldom_and_delays_no_other() =>
        ColdWorld.Run(async cold =>
        {
            SampleSegment missing = await cold.AddAsync(1),
                other = await cold.AddAsync(1, partition: 1);
            await cold.Objects.DeleteAsync(missing.Segment, default);
            for (int i = 0; i < 100; i++)
            {
                Assert.Contains("has no object", await FailureAsync(cold, missing, 1000));
                await cold.PassAsync(20);
            }

            Assert.InRange(cold.Gets, 3, 7);
            await cold.ConsumeAsync([other]);
        });

    [Fact]
    public void A_damaged_batch_is_not_served_but_those_around_it_are() =>
        ColdWorld.Run(async cold =>
        {
            var sample = SampleSegment.Create(cold.Random, new SampleShape(100, 472));
            SampleBatch damaged = sample.Batches[50];
            sample.Log[damaged.Position + 100] ^= 1;
            await cold.AddAsync(sample);
            long offset = 1000;
            while (offset < damaged.BaseOffset)
            {
                ColdBatches batches = await cold.ReadAsync(sample, offset);
                Assert.NotEmpty(ColdWorld.Take(batches));
                offset = batches.NextOffset;
            }

            Assert.Equal(damaged.BaseOffset, offset);
            Assert.Contains($"no valid batch at byte {damaged.Position}", await FailureAsync(cold, sample, offset));
            Assert.NotEmpty(ColdWorld.Take(await cold.ReadAsync(sample, damaged.LastOffset + 2)));
        });

    [Fact]
    public void An_index_that_points_past_its_offset_skips_no_records() =>
        ColdWorld.Run(async cold =>
        {
            var sample = SampleSegment.Create(cold.Random, new SampleShape(100, 472));
            sample.OffsetIndex = [0, 0, 0, 10, .. sample.OffsetIndex.AsSpan((50 * 8) + 4, 4)];
            await cold.AddAsync(sample);
            Assert.Contains("offset index is damaged", await FailureAsync(cold, sample, 1020));
        });

    [Theory]
    [InlineData(DiskFailure.Io)]
    [InlineData(DiskFailure.Full)]
    public void A_failed_write_to_the_cache_fails_only_its_read(DiskFailure failure) =>
        ColdWorld.Run(async cold =>
        {
            SampleSegment sample = await cold.AddAsync(100);
            cold.Disk.Faults.FailWrite(1, failure, ".cold.tmp");
            Assert.Contains(ColdWorld.Folder, await FailureAsync(cold, sample, 1000));
            Assert.Empty(cold.Files);
            await cold.PassAsync(200);
            await cold.ConsumeAsync([sample]);
        });

    [Fact]
    public void A_file_that_cannot_be_read_is_downloaded_again() =>
        ColdWorld.Run(async cold =>
        {
            SampleSegment sample = await cold.AddAsync(5);
            await cold.ConsumeAsync([sample]);
            cold.Disk.Faults.FailReads(Assert.Single(cold.Files));
            await FailureAsync(cold, sample, 1000);
            await cold.ConsumeAsync([sample]);
            Assert.Single(cold.Lines.Of(4521));
        });

    // KAFKA-15859.
    [Fact]
    public void Searches_that_wait_for_the_store_are_bounded_and_delay_no_cached_read() =>
        ColdWorld.Run(async cold =>
        {
            cold.Options = cold.Options with { MaxPendingReads = 100, MaxDownloads = static () => 2 };
            SampleSegment cached = await cold.AddAsync(5),
                slow = await cold.AddAsync(100, partition: 1);
            await cold.ConsumeAsync([cached]);
            cold.Store.Latency = TimeSpan.FromSeconds(10);
            Task[] searches =
            [
                .. Enumerable.Range(0, 100).Select(i => cold.Reads.Search.ByTimeAsync(slow.Segment, 10_000 + (i * 20), 0, default)),
            ];
            Assert.Equal(100, cold.Reads.PendingReads);
            Assert.Contains("100 cold reads wait", await FailureAsync(cold, slow, 1000));

            ValueTask<ColdBatches> read = cold.ReadAsync(cached, 1000);
            Assert.True(read.IsCompletedSuccessfully);
            ColdWorld.Take(await read);
            cold.Store.Latency = TimeSpan.FromMilliseconds(20);
            cold.Store.BeforeRequest = _ =>
            {
                Assert.InRange(cold.Reads.RunningDownloads, 1, 2);
                return Task.CompletedTask;
            };
            await ColdWorld.AllAsync(searches);
        });

    [Fact]
    public void A_stop_fails_the_reads_that_wait_and_keeps_held_regions() =>
        ColdWorld.Run(async cold =>
        {
            cold.Options = cold.Options with { MaxDownloads = static () => 1 };
            SampleSegment sample = await cold.AddAsync(100);
            ColdBatches held = await cold.ReadAsync(sample, 1000);
            cold.Store.Latency = TimeSpan.FromHours(1);
            Task[] waiting = [FailureAsync(cold, sample, 1100), FailureAsync(cold, sample, 1150)];
            await cold.PassAsync(100);
            await cold.Reads.DisposeAsync();
            await ColdWorld.AllAsync(waiting);
            Assert.True(sample.Log.AsSpan().StartsWith(ColdWorld.Take(held)));
            await cold.PassAsync(100);
            Assert.Empty(cold.Files);
        });

    [Fact]
    public void Aborted_transactions_are_read_once_and_never_from_a_damaged_index() =>
        ColdWorld.Run(async cold =>
        {
            byte[] entry = Convert.FromHexString($"0000{7:X16}{1001:X16}{1003:X16}{1004:X16}");
            SampleSegment good = await cold.AddAsync(2),
                bad = await cold.AddAsync(2);
            await cold.Objects.UploadAsync(good.Segment, good.Content with { TransactionIndex = entry }, ColdWorld.Unthrottled, default);
            await cold.Objects.UploadAsync(
                bad.Segment,
                bad.Content with
                {
                    TransactionIndex = entry[..^1],
                },
                ColdWorld.Unthrottled,
                default
            );
            Assert.Empty(await cold.Reads.AbortedAsync(good.Segment with { IsTransactionIndexEmpty = true }, default));
            Assert.Equal(0, cold.Gets);
            for (int i = 0; i < 2; i++)
                Assert.Equal(new(new(7), 1001, 1003, 1004), Assert.Single(await cold.Reads.AbortedAsync(good.Segment, default)));
            Assert.Equal((1L, 1L), (cold.Store.RequestsOf(StoreRequestKind.Get), cold.Store.RequestsOf(StoreRequestKind.Read)));
            await Assert.ThrowsAsync<TierException>(() => cold.Reads.AbortedAsync(bad.Segment, default).AsTask());
        });

    private static async Task<string> FailureAsync(ColdWorld cold, SampleSegment sample, long offset) =>
        (await Assert.ThrowsAsync<TierException>(() => cold.ReadAsync(sample, offset).AsTask())).Message;
}
