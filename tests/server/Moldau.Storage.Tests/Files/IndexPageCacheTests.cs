using Moldau.Simulation.Disk;
using Moldau.Storage.Indexes;

namespace Moldau.Storage.Tests.Files;

/// <summary>Tests that cached index pages save reads and are never outdated.</summary>
public sealed class IndexPageCacheTests
{
    private const int Entries = 5000,
        IntervalBytes = 4096;

    [Fact]
    public void A_sequential_reader_rarely_opens_the_file() =>
        SimulatedStore.Run(store =>
        {
            OffsetIndex index = Filled(store, out _);
            int opened = 0;
            store.Disk.BeforeOperation += operation => opened += operation.Path.EndsWith(".index", StringComparison.Ordinal) ? 1 : 0;
            for (int i = 1; i <= Entries; i++)
                Assert.Equal(new OffsetPosition(i * 10, i * IntervalBytes), index.Lookup((i * 10) + 5));
            Assert.InRange(opened, 1, 4 * Entries * OffsetIndex.EntryBytes / IndexPageCache.PageBytes);
            return Task.CompletedTask;
        });

    [Fact]
    public void Entries_replaced_after_a_truncation_are_read_again() =>
        SimulatedStore.Run(store =>
        {
            OffsetIndex index = Filled(store, out _);
            Assert.Equal(Entries * IntervalBytes, index.Lookup(long.MaxValue).Position);
            index.TruncateTo(100 * 10);
            for (int i = 100; i <= Entries; i++)
                index.Append((i * 10) + 1, (i * IntervalBytes) + 1);
            index.File.Persist();
            Assert.Equal(new OffsetPosition(99 * 10, 99 * IntervalBytes), index.Lookup(100 * 10));
            for (int i = 100; i <= Entries; i++)
                Assert.Equal(new OffsetPosition((i * 10) + 1, (i * IntervalBytes) + 1), index.Lookup((i * 10) + 5));
            return Task.CompletedTask;
        });

    [Fact]
    public void Entries_added_after_a_cached_page_are_found() =>
        SimulatedStore.Run(store =>
        {
            OffsetIndex index = Filled(store, out _);
            Assert.Equal(Entries * IntervalBytes, index.Lookup(long.MaxValue).Position);
            index.Append((Entries + 1) * 10, (Entries + 1) * IntervalBytes);
            index.File.Persist();
            Assert.Equal((Entries + 1) * IntervalBytes, index.Lookup(long.MaxValue).Position);
            return Task.CompletedTask;
        });

    [Fact]
    public void Files_that_share_a_slot_are_distinguished() =>
        SimulatedStore.Run(store =>
        {
            OffsetIndex one = Filled(store, out IndexPageCache pieces);
            // One file more than there are slots, so two of them share one.
            OffsetIndex[] others = [.. Enumerable.Range(0, Limits.IndexPages + 1).Select(i => Small(store, pieces, i))];
            for (int i = 0; i < others.Length; i++)
                Assert.Equal(i + 1, others[i].Lookup(1).Position);
            Assert.Equal(IntervalBytes, one.Lookup(10).Position);
            for (int i = 0; i < others.Length; i++)
                Assert.Equal(i + 1, others[i].Lookup(1).Position);
            return Task.CompletedTask;
        });

    private static OffsetIndex Filled(SimulatedStore store, out IndexPageCache pieces)
    {
        pieces = new IndexPageCache();
        var index = new OffsetIndex(store.Files, pieces, new("/data"), "0.index", 0);
        for (int i = 1; i <= Entries; i++)
            index.Append(i * 10, i * IntervalBytes);
        index.File.Persist();
        return index;
    }

    private static OffsetIndex Small(SimulatedStore store, IndexPageCache pieces, int number)
    {
        var index = new OffsetIndex(store.Files, pieces, new("/data"), $"{number + 1}.index", 0);
        index.Append(1, number + 1);
        index.File.Persist();
        return index;
    }

    [Fact]
    public async Task Appends_to_more_logs_than_the_cache_has_pages_read_each_time_index_once()
    {
        var disk = new SimulatedDisk(1);
        await using TestStore store = await TestStore.Open(disk, "/data", policy: FlushPolicy.PageCache);
        PartitionLog[] logs = [.. Enumerable.Range(0, 2 * Limits.IndexPages).Select(i => store.Create($"t{i}"))];
        void AppendToAll(int rounds)
        {
            for (int i = 0; i < rounds * logs.Length; i++)
                logs[i % logs.Length].AppendAsLeader(TestBatch.Sized(5000), new AppendContext((Protocol.LeaderEpoch)1));
        }

        AppendToAll(rounds: 2);
        Array.ForEach(logs, static log => log.State.Active.Times.File.Persist());
        int reads = 0;
        disk.BeforeOperation += operation => reads += operation.Kind == DiskOperationKind.Read ? 1 : 0;
        AppendToAll(rounds: 3);

        Assert.Equal(logs.Length, reads);
    }
}
