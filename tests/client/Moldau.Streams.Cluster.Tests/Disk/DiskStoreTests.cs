using System.Buffers.Binary;
using Moldau.Streams.Disk;

namespace Moldau.Streams.Cluster.Tests.Disk;

public sealed class DiskStoreTests
{
    [Fact]
    public void A_changed_byte_anywhere_in_the_files_is_found_before_it_is_returned()
    {
        var bench = new StoreBench(seed: 1, blockBytes: 64);
        Write(bench, 0, 6);
        bench.Await(bench.Store.CloseAsync());
        foreach (string file in bench.Storage.List())
        {
            for (long position = 0; position < bench.Storage.Disk.FileLength($"/state/{file}"); position++)
            {
                bench.Storage.Damage(file, position);
                Assert.Throws<StoreDamagedException>(() =>
                {
                    bench.Open();
                    StoreBench.Read(bench.Store, [], [255]);
                });
                bench.Storage.Disk.Kill();
                bench.Storage.Damage(file, position);
            }
        }
    }

    [Fact]
    public void Damage_that_a_reader_has_found_reaches_the_owner_and_clearing_removes_it()
    {
        var bench = new StoreBench(seed: 1);
        Write(bench, 0, 1000);
        bench.Store.BeginFlush();
        bench.Settle();
        bench.Storage.Damage(bench.Storage.Tables.Single(), 10);
        Assert.Throws<StoreDamagedException>(() => bench.Store.TryGet(Key(0), out _));
        Assert.Throws<StoreDamagedException>(bench.Store.Maintain);
        bench.Await(bench.Store.ClearAsync());
        Assert.Equal((0, true), (bench.Store.Checkpoint.Progress, bench.Store.IsEmpty));
        Assert.Empty(bench.Storage.List());
    }

    [Fact]
    public void A_missing_table_and_files_of_another_topic_are_refused()
    {
        var bench = new StoreBench(seed: 1);
        Write(bench, 0, 10);
        bench.Await(bench.Store.CloseAsync());
        Assert.Contains("'other'", Assert.Throws<StoreDamagedException>(() => bench.Open("other")).Message, StringComparison.Ordinal);
        bench.Storage.Delete(bench.Storage.Tables.Single());
        Assert.Throws<StoreDamagedException>(() => bench.Open());
    }

    [Fact]
    public void A_full_disk_is_reported_with_the_folder_and_leaves_the_last_checkpoint()
    {
        var bench = new StoreBench(seed: 1);
        Write(bench, 0, 10);
        bench.Store.BeginFlush();
        bench.Settle();
        bench.Storage.Disk.Faults.FailWrite(failure: Moldau.Runtime.Files.DiskFailure.Full);
        Write(bench, 10, 10);
        Assert.Contains(
            "cannot keep the state in /state",
            Assert.Throws<IOException>(() => bench.Await(bench.Store.CloseAsync())).Message,
            StringComparison.Ordinal
        );
        bench.Open();
        Assert.Equal((10, 10), (bench.Store.Checkpoint.Progress, StoreBench.Read(bench.Store, [], [255]).Count));
    }

    [Fact]
    public void State_of_twenty_times_the_memory_stays_within_it_and_is_written_a_few_times_only()
    {
        const int Memory = 64 * 1024,
            Keys = 60_000,
            Batch = 100;
        var bench = new StoreBench(seed: 1, cacheBytes: Memory);
        var budget = new WriteBudget(Memory);
        for (int first = 0; first < Keys; first += Batch)
        {
            Write(bench, first, Batch, scatters: true);
            for (bench.Store.Maintain(); !budget.Apply([bench.Store]); bench.Store.Maintain())
                Assert.True(bench.RunJob());
            Assert.InRange(bench.Store.MemoryBytes, 0, Memory);
        }

        bench.Settle();
        long before = bench.Storage.BytesRead;
        for (int i = 0; i < Keys; i += 60)
            Assert.True(bench.Store.TryGet(Key(Scatter(i)), out ReadOnlyMemory<byte> value) && value.Span.SequenceEqual(Value(i)));
        Assert.InRange(bench.Disk.Cache.Bytes, 1, Memory);
        Assert.InRange(bench.Store.DiskBytes, 20 * 2 * Memory, long.MaxValue);
        Assert.InRange(bench.Storage.BytesWritten, 0, 8 * bench.Store.DiskBytes);
        Assert.InRange(bench.Storage.BytesRead - before, 0, 1000 * 40_000);
    }

    [Fact]
    public void Expired_windows_leave_the_disk_without_being_read_or_written()
    {
        var bench = new StoreBench(seed: 1);
        for (int window = 0; window < 2; window++)
        {
            Write(bench, window * 10_000, 10_000);
            bench.Store.BeginFlush();
            bench.Settle();
        }

        (long size, long read, long written) = (bench.Store.DiskBytes, bench.Storage.BytesRead, bench.Storage.BytesWritten);
        bench.Store.DeleteRange(Key(0), Key(19_999));
        Assert.Single(StoreBench.Read(bench.Store, [], [255]));
        bench.Store.BeginFlush();
        bench.Settle();
        Assert.InRange(bench.Store.DiskBytes, 0, (size / 2) + 1000);
        Assert.Equal(2, bench.Storage.Tables.Count());
        Assert.InRange(bench.Storage.BytesRead - read + bench.Storage.BytesWritten - written, 0, size / 20);
    }

    [Fact]
    public void Keys_that_are_deleted_before_they_reach_the_disk_leave_no_tombstones()
    {
        var bench = new StoreBench(seed: 1);
        Write(bench, 0, 100);
        var writes = new UncommittedStore(bench.Store);
        for (int i = 0; i < 100; i++)
            writes.Delete(Key(i));
        writes.Commit(Checkpoint.Start);
        Assert.Equal(0, bench.Store.MemoryBytes);
    }

    [Fact]
    public void Instances_that_share_a_directory_get_a_folder_each_and_the_next_one_gets_the_first_again()
    {
        DirectoryInfo root = Directory.CreateTempSubdirectory();
        try
        {
            StateStorage storage = StateStorage.InDirectory(root.FullName);
            using (IStateFolder first = storage.Open("shop"))
            {
                CheckedFile.Write(first, "instance", "one"u8);
                using IStateFolder second = storage.Open("shop");
                Assert.Null(CheckedFile.Read(second, "instance"));
            }

            using IStateFolder again = storage.Open("shop");
            Assert.Equal("one"u8.ToArray(), CheckedFile.Read(again, "instance"));
            StateStorage inFile = StateStorage.InDirectory(Path.Combine(again.Name, "instance"));
            Assert.Contains(
                "StreamsOptions.Storage",
                Assert.Throws<IOException>(() => inFile.Open("shop")).Message,
                StringComparison.Ordinal
            );
        }
        finally
        {
            root.Delete(recursive: true);
        }
    }

    private static void Write(StoreBench bench, int first, int count, bool scatters = false)
    {
        var writes = new UncommittedStore(bench.Store);
        for (int i = first; i < first + count; i++)
            writes.Put(Key(scatters ? Scatter(i) : i), Value(i));
        writes.Commit(Checkpoint.Start.With(0, first + count));
    }

    private static int Scatter(int number) => (int)(number * 7919L % 1_000_003);

    private static byte[] Key(int number)
    {
        byte[] key = new byte[4];
        BinaryPrimitives.WriteInt32BigEndian(key, number);
        return key;
    }

    private static byte[] Value(int number) => [.. Key(number), .. new byte[32]];
}
