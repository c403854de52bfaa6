using Moldau.Runtime;

namespace Moldau.Storage.Cleaning;

/// <summary>Contains the resources of one cleaner loop: its key map and buffer size, and the I/O budget of all loops.</summary>
internal sealed record CleanerWorker(IScheduler Scheduler, KeyOffsets Keys, int BufferBytes, IoBudget Budget, SegmentCapacity Room)
{
    /// <summary>Gets whether the key map is smaller than <c>log.cleaner.dedupe.buffer.size</c> asks, because of the memory budget.</summary>
    public bool HasLessMemory { get; private init; }

    /// <summary>Gets the token that abandons the cleaning in progress.</summary>
    public CancellationToken Stopping { get; init; }

    /// <summary>Creates a worker with its share of the resources in the options, and of the memory for all key maps.</summary>
    public static CleanerWorker Of(IScheduler scheduler, CleanerOptions options, IoBudget budget, long memoryBytes = long.MaxValue)
    {
        Span<byte> key = stackalloc byte[16];
        scheduler.FillRandom(key);
        long mapBytes = Math.Min(options.DedupeBufferBytes, memoryBytes) / options.Threads;
        var keys = new KeyOffsets(mapBytes, options.DedupeBufferLoadFactor, KeyHash.From(key));
        int bufferBytes = Math.Max(options.IoBufferBytes / options.Threads / 2, Limits.WalkWindowBytes);
        return new CleanerWorker(scheduler, keys, bufferBytes, budget, options.SegmentCapacity)
        {
            HasLessMemory = memoryBytes < options.DedupeBufferBytes,
        };
    }

    /// <summary>Runs blocking work on the threads of the cleaner.</summary>
    public Task RunBlocking(Action work) => Scheduler.RunBlockingOn("cleaner", work);

    /// <summary>As <see cref="RunBlocking"/>, for work with a result.</summary>
    public Task<T> Compute<T>(Func<T> work) => Scheduler.ComputeOn("cleaner", work);
}
