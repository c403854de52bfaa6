using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
using Moldau.Storage.Files;

namespace Moldau.Storage.Tests.Files;

/// <summary>Tests which files the cache closes when another one is opened.</summary>
public sealed class FileHandleCacheTests
{
    private const int Capacity = 100,
        Crowd = 1000;

    private readonly SimulatedDisk disk = new(1);
    private readonly FileHandleCache cache;
    private int created;

    public FileHandleCacheTests()
    {
        disk.CreateDirectory("/data");
        cache = new FileHandleCache(disk, Capacity);
    }

    [Fact]
    public void A_file_is_closed_even_if_all_were_used_recently()
    {
        for (int i = 0; i <= Capacity; i++)
            Use();
        Assert.Equal(Capacity, cache.Count);
    }

    [Fact]
    public void Held_files_stay_open_beyond_the_capacity()
    {
        OpenFile[] held = [.. Enumerable.Range(0, Crowd).Select(_ => NewFile().Acquire())];
        Assert.Equal(Crowd, cache.Count);
        Assert.DoesNotContain(held, static file => file.IsClosing);
    }

    // A whole search would remove all marks of recent use in its first round, and close files in its second.
    [Fact]
    public void Above_the_capacity_a_search_passes_only_a_few_files()
    {
        UseCrowd();
        Use();
        Assert.Equal(Crowd + 1, cache.Count);
    }

    [Fact]
    public void The_cache_returns_to_its_capacity_and_to_whole_searches_once_the_files_are_released()
    {
        UseCrowd();
        for (int i = 0; i < Crowd / 10; i++)
            Use();
        Assert.Equal(Capacity, cache.Count);
        for (int i = 0; i < 3 * Capacity; i++)
        {
            Use();
            Assert.Equal(Capacity, cache.Count);
        }
    }

    // Leaves more files open than the capacity, none held and all recently used.
    private void UseCrowd()
    {
        (LogFile Log, OpenFile Open)[] crowd = [.. Enumerable.Range(0, Crowd).Select(_ => NewFile()).Select(log => (log, log.Acquire()))];
        foreach ((LogFile log, OpenFile open) in crowd)
        {
            log.Acquire().Release();
            open.Release();
        }
    }

    private void Use() => NewFile().Acquire().Release();

    private LogFile NewFile()
    {
        string name = $"{created++}.log";
        disk.Open($"/data/{name}", FileOpen.CreateEmpty).Dispose();
        return new LogFile(cache, new LogFolder("/data"), name);
    }
}
