using Moldau.Runtime;
using Moldau.Simulation;
using Moldau.Streams.Contract;
using Moldau.Streams.Disk;

namespace Moldau.Streams.Cluster.Tests.Disk;

/// <summary>Runs a store on a simulated disk. Its jobs run when the test says so, in an order that the seed decides.</summary>
internal sealed class StoreBench : IScheduler
{
    private readonly List<(Action Work, TaskCompletionSource Done)> jobs = [];
    private readonly int blockBytes;
    private readonly long cacheBytes;

    public StoreBench(int seed, int blockBytes = 4096, long cacheBytes = 64 * 1024)
    {
        // Continuations run within RunJob.
        SynchronizationContext.SetSynchronizationContext(null);
        (this.blockBytes, this.cacheBytes) = (blockBytes, cacheBytes);
        Random = new SeededRandom((ulong)seed);
        Storage = new SimulatedStorage(seed);
        Open();
    }

    public SeededRandom Random { get; }

    public SimulatedStorage Storage { get; }

    public StateDisk Disk { get; private set; } = null!;

    public DiskStore Store { get; private set; } = null!;

    TimeProvider IScheduler.Time => throw new NotSupportedException();

    public static List<(string Key, string Value)> Read(IOrderedReader store, byte[] from, byte[] to, bool backward = false)
    {
        List<(string, string)> entries = [];
        using IStoreCursor cursor = store.Scan(from, to, backward);
        while (cursor.MoveNext())
            entries.Add((Convert.ToHexString(cursor.Key.Span), Convert.ToHexString(cursor.Value.Span)));
        return entries;
    }

    /// <summary>Opens the store as a new process does.</summary>
    public void Open(string identity = "test")
    {
        jobs.Clear();
        Disk = new StateDisk(Storage, this, cacheBytes) { BlockBytes = blockBytes };
        Store = new DiskStore(new StoreFiles(Disk, StoreFiles.PrefixOf("con", 0), identity));
        Await(Store.OpenAsync());
    }

    public bool RunJob()
    {
        if (jobs.Count == 0)
            return false;
        int index = Random.Below(jobs.Count);
        (Action work, TaskCompletionSource done) = jobs[index];
        jobs.RemoveAt(index);
        try
        {
            work();
        }
        catch (Exception e)
        {
            done.SetException(e);
        }

        done.TrySetResult();
        return true;
    }

    /// <summary>Runs jobs until the store has no more.</summary>
    public void Settle()
    {
        do Store.Maintain();
        while (RunJob());
    }

    public void Await(Task task)
    {
        while (!task.IsCompleted)
            Assert.True(RunJob());
        task.GetAwaiter().GetResult();
    }

    void IScheduler.FillRandom(Span<byte> target) => Random.Fill(target);

    Task IScheduler.RunBlocking(Action work)
    {
        jobs.Add((work, new TaskCompletionSource()));
        return jobs[^1].Done.Task;
    }

    Task IScheduler.Start(string name, Func<Task> loop) => throw new NotSupportedException();

    Task IScheduler.Delay(TimeSpan delay, CancellationToken cancellation) => throw new NotSupportedException();
}
