using System.Collections.Concurrent;
using System.Diagnostics.Tracing;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Moldau.Load.Requests;

/// <summary>
/// Counts allocations and locks inside a node that <see cref="CountedBuild"/> has prepared. At each SIGCONT it prints the counts since the
/// previous one, as lines of <see cref="Prefix"/>, kind, count and subject.
/// </summary>
public static class Census
{
    internal const string Prefix = "census",
        Allocated = "allocated",
        Locked = "locked",
        Total = "total";

    private static readonly ConditionalWeakTable<object, LockUse> Locks = new();
    private static readonly ConcurrentDictionary<string, long> BytesByType = new();
    private static readonly List<IDisposable> Subscriptions = [];
    private static long allocatedBefore;

    /// <summary>Counts that a lock is about to be taken in a class.</summary>
    public static void Taking(object gate, string place)
    {
        if (Thread.CurrentThread.Name?.StartsWith("moldau-sockets", StringComparison.Ordinal) == true)
            Locks.GetOrAdd(gate, static (_, place) => new LockUse(place), place).Count();
    }

    /// <summary>Begins to count.</summary>
    internal static void Start()
    {
        if (OperatingSystem.IsLinux())
            Subscriptions.AddRange(new AllocationSamples(), PosixSignalRegistration.Create(PosixSignal.SIGCONT, static _ => Print()));
    }

    private static void Print()
    {
        long allocated = GC.GetTotalAllocatedBytes(precise: true) - allocatedBefore;
        foreach ((string type, long bytes) in BytesByType)
            Console.WriteLine($"{Prefix} {Allocated} {bytes} {type}");
        foreach (IGrouping<string, LockUse> place in Locks.Select(static each => each.Value).GroupBy(static use => use.Place))
            Console.WriteLine($"{Prefix} {Locked} {place.Sum(static use => use.TakeSharedCount())} {place.Key}");
        BytesByType.Clear();
        allocatedBefore = GC.GetTotalAllocatedBytes(precise: true);
        Console.WriteLine($"{Prefix} {Total} {allocated} bytes");
    }

    private sealed class LockUse(string place)
    {
        private readonly ConcurrentDictionary<int, int> byThread = new();

        public string Place => place;

        public void Count() => byThread.AddOrUpdate(Environment.CurrentManagedThreadId, 1, static (_, count) => count + 1);

        /// <summary>Returns how often the lock was taken, or 0 if nine times in ten by the same loop, and starts again.</summary>
        public int TakeSharedCount()
        {
            int[] counts = [0, .. byThread.Values];
            foreach (int thread in byThread.Keys)
                byThread[thread] = 0;
            return counts.Max() < 0.9 * counts.Sum() ? counts.Sum() : 0;
        }
    }

    // The runtime names the type of one allocation in each 100 KB.
    private sealed class AllocationSamples : EventListener
    {
        private const EventKeywords GarbageCollection = (EventKeywords)1;

        protected override void OnEventSourceCreated(EventSource eventSource)
        {
            if (eventSource.Name == "Microsoft-Windows-DotNETRuntime")
                EnableEvents(eventSource, EventLevel.Verbose, GarbageCollection);
        }

        protected override void OnEventWritten(EventWrittenEventArgs eventData)
        {
            const int AllocationTick = 10;
            if (eventData is { EventId: AllocationTick, Payload: [uint bytes, _, _, _, _, string type, ..] })
                BytesByType[type] = BytesByType.GetValueOrDefault(type) + bytes;
        }
    }
}
