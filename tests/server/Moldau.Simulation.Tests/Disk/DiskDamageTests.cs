using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;

namespace Moldau.Simulation.Tests.Disk;

public sealed class DiskDamageTests
{
    private const int Page = 4096;

    private readonly SimulatedDisk disk = new(1);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_flipped_bit_shows_only_after_its_page_has_left_the_cache(bool powerCut)
    {
        Write("/a", [1, 1, 1]).Dispose();
        disk.Damage.FlipBit("/a", 1, 7);
        disk.Kill();
        Assert.Equal([1, 1, 1], Read("/a"));
        if (powerCut)
            disk.PowerCut();
        else
            disk.Damage.Evict("/a");
        Assert.Equal([1, 129, 1], Read("/a"));
    }

    [Fact]
    public void An_uncached_read_sees_the_platter_and_unflushed_writes_and_loads_no_page()
    {
        using IFile file = Write("/a", new byte[Page]);
        disk.Damage.FlipBit("/a", 0, 0);
        file.Write(Page, [7]);
        using IFile uncached = disk.OpenUncached("/a");
        byte[] bytes = new byte[Page + 1];
        Assert.Equal(Page + 1, uncached.Read(0, bytes));
        Assert.Equal((1, 7), (bytes[0], bytes[Page]));
        Assert.Equal(0, Read("/a")[0]);
        disk.Damage.Evict("/a");
        uncached.Read(0, bytes);
        Assert.Equal(-1, file.ReadCached(0, bytes));
    }

    [Fact]
    public void An_evicted_page_is_cold_until_it_is_read_or_written()
    {
        using IFile file = Write("/a", new byte[4 * Page]);
        byte[] one = new byte[1];
        disk.Damage.Evict("/a");
        file.Read(0, one);
        file.Write(Page, one);
        Assert.Equal([1, 1, -1, 1, -1, 0], new[] { 0, 1, 2, 2, 3, 4 }.Select(page => file.ReadCached(page * Page, one)));
    }

    [Fact]
    public void Damage_to_a_cold_page_shows_at_the_next_read()
    {
        Write("/a", [1, 1]).Dispose();
        disk.Damage.Evict("/a");
        disk.Damage.Zero("/a", 1, 512);
        Assert.Equal([1, 0], Read("/a"));
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public void A_write_to_a_damaged_page_heals_it_only_if_the_page_was_cached(bool evicts, byte expected)
    {
        using IFile file = Write("/a", [1, 1]);
        disk.Damage.FlipBit("/a", 0, 0);
        if (evicts)
            disk.Damage.Evict("/a");
        file.Write(2, [1]);
        file.Flush();
        Assert.Equal([expected, 1, 1], disk.Damage.Read("/a"));
    }

    [Fact]
    public void A_misdirected_write_replaces_a_block_and_keeps_the_length()
    {
        Write("/a", [1, 2, 3]).Dispose();
        Write("/b", [9, 9, 9, 9]).Dispose();
        disk.Damage.Misdirect("/a", 2, "/b", 2, 512);
        disk.Damage.Misdirect("/a", 0, "/a", 1, 1);
        disk.PowerCut();
        Assert.Equal([9, 9, 3, 0], Read("/b"));
        Assert.Equal([1, 1, 3], Read("/a"));
    }

    [Fact]
    public void Lost_and_shortened_files_stay_so_after_a_power_cut()
    {
        using IFile lost = Write("/a", [1, 2]),
            shortened = Write("/b", [1, 2]);
        disk.Damage.Lose("/a");
        disk.Damage.Shorten("/b", 1);
        Assert.Equal((2, 1), (lost.Length, shortened.Length));
        disk.PowerCut();
        Assert.Equal(["/b"], disk.Damage.ListFiles());
        Assert.Equal([1], Read("/b"));
    }

    [Fact]
    public void Damage_is_no_operation_and_changes_neither_times_nor_copies()
    {
        Write("/a", [1]).Dispose();
        disk.SetLastModified("/a", DateTimeOffset.UnixEpoch);
        SimulatedDisk copy = disk.Clone(2);
        disk.Faults.FailWrite();
        disk.Damage.Zero("/a", 0, 1);
        Assert.Equal(copy.OperationCount, disk.OperationCount);
        Assert.Equal(DateTimeOffset.UnixEpoch, disk.LastModified("/a"));
        Assert.Equal([1], copy.Damage.Read("/a"));
    }

    private IFile Write(string path, byte[] bytes)
    {
        IFile file = disk.Open(path, FileOpen.CreateEmpty);
        file.Write(0, bytes);
        file.Flush();
        disk.FlushDirectory("/");
        return file;
    }

    private byte[] Read(string path)
    {
        using IFile file = disk.Open(path, FileOpen.Read);
        byte[] bytes = new byte[file.Length];
        file.Read(0, bytes);
        return bytes;
    }
}
