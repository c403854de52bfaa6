using Moldau.Broker.Tests.Tiering.Objects;
using Moldau.Broker.Tiering;
using Moldau.Broker.Tiering.Cache;
using Moldau.Broker.Tiering.Objects;
using Moldau.Protocol.Batches;
using Moldau.Runtime.Files;

namespace Moldau.Broker.Tests.Tiering.Cache;

/// <summary>Tests that damage in an object, or in a file of the cache, reaches no reader.</summary>
public sealed class ColdDamageTests
{
    /// <summary>Gets bytes of a batch, each with a bit: offsets that rise and fall, length, epoch, magic, checksum and a value.</summary>
    public static TheoryData<int, byte> Flips =>
        new()
        {
            { 0, 0x80 },
            { 7, 0x01 },
            { 7, 0x02 },
            { 7, 0x10 },
            { RecordBatchLayout.Length + 1, 0x01 },
            { RecordBatchLayout.Length + 3, 0x04 },
            { RecordBatchLayout.LeaderEpoch + 3, 0x04 },
            { RecordBatchLayout.Magic, 0x02 },
            { RecordBatchLayout.Crc, 0x01 },
            { 100, 0x01 },
        };

    [Theory]
    [MemberData(nameof(Flips))]
    public void A_cold_read_neither_returns_nor_skips_a_damaged_batch(int at, byte bit) =>
        ColdWorld.Run(async cold =>
        {
            for (int number = 0; number < 12; number++)
            {
                var sample = SampleSegment.Create(cold.Random, new SampleShape(12, 472));
                SampleBatch damaged = sample.Batches[number];
                sample.Log[damaged.Position + at] ^= bit;
                await cold.AddAsync(sample);
                foreach (SampleBatch batch in sample.Batches.OrderBy(_ => cold.Random.Next()))
                {
                    try
                    {
                        byte[] read = await ReadAsync(cold, sample, batch);
                        Assert.NotEqual(damaged, batch);
                        Assert.Equal(sample.Log.AsSpan(batch.Position, batch.Size).ToArray(), read);
                    }
                    catch (TierException failure)
                    {
                        // A read begins at an entry of the index, and may have to pass the damage on its way to a neighbour.
                        AssertNames(sample, failure);
                        Assert.InRange(sample.Batches.IndexOf(batch), number - 2, number + 4);
                    }
                }
            }
        });

    [Theory]
    [MemberData(nameof(Flips))]
    public void A_download_returns_the_batches_before_the_damage_whatever_its_window(int at, byte bit) =>
        ColdWorld.Run(async cold =>
        {
            foreach ((int number, int windowBytes) in ((int, int)[])[(0, 100), (2, 100), (2, 3200), (3, 3200), (5, 100), (5, 9000)])
            {
                var sample = SampleSegment.Create(cold.Random, new SampleShape(6, 472));
                sample.Log[sample.Batches[number].Position + at] ^= bit;
                await cold.AddAsync(sample);
                var download = new SegmentDownload(sample.Segment, cold.Objects, cold.Scheduler, windowBytes);
                List<byte> read = [];
                TierException failure = await Assert.ThrowsAsync<TierException>(async () =>
                {
                    while (await download.NextAsync(default) is { IsEmpty: false } batches)
                        read.AddRange(batches.Span);
                });
                AssertNames(sample, failure);
                Assert.Equal(sample.Log[..sample.Batches[number].Position], read);
            }
        });

    [Theory]
    [InlineData(7)]
    [InlineData(RecordBatchLayout.Length + 2)]
    [InlineData(3000)]
    [InlineData(-1)]
    public void A_damaged_file_of_the_cache_is_not_served_and_is_downloaded_again(int position) =>
        ColdWorld.Run(async cold =>
        {
            SampleSegment sample = await cold.AddAsync(5);
            await cold.ConsumeAsync([sample]);
            Damage();
            await Assert.ThrowsAsync<TierException>(() => cold.ReadAsync(sample, 1000).AsTask());
            await cold.ConsumeAsync([sample]);

            Damage();
            await Assert.ThrowsAsync<TierException>(() => cold.Reads.Search.ByTimeAsync(sample.Segment, 0, 0, default));
            Assert.Equal(1000, (await cold.Reads.Search.ByTimeAsync(sample.Segment, 0, 0, default))?.Offset.Value);
            Assert.NotEmpty(cold.Lines.Of(4521));

            void Damage()
            {
                using IFile file = cold.Disk.Open($"{ColdWorld.Folder}/{Assert.Single(cold.Files)}", FileOpen.ReadWrite);
                if (position < 0)
                    file.SetLength(file.Length - 1);
                else
                    file.Write(position, [(byte)(sample.Log[position] ^ 1)]);
            }
        });

    private static void AssertNames(SampleSegment sample, TierException failure)
    {
        Assert.Contains(sample.Path + ".log", failure.Message, StringComparison.Ordinal);
        Assert.True(SegmentObjects.IsDamage(failure));
    }

    private static async Task<byte[]> ReadAsync(ColdWorld cold, SampleSegment sample, SampleBatch batch)
    {
        ColdBatches batches = await cold.ReadAsync(sample, batch.BaseOffset, maxBytes: 1);
        return ColdWorld.Take(batches);
    }
}
