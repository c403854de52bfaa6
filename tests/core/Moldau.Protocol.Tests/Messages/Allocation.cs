namespace Moldau.Protocol.Tests.Messages;

/// <summary>Measures the memory that an action allocates.</summary>
internal static class Allocation
{
    private const int Attempts = 5;

    /// <summary>
    /// Returns the bytes allocated on this thread, once they are within <paramref name="enough"/> or at the last attempt. A garbage
    /// collection, which any other test may cause, counts the rest of the thread's allocation buffer as allocated.
    /// </summary>
    public static long Of(Action action, long enough)
    {
        long taken = long.MaxValue;
        for (int i = 0; i < Attempts && taken > enough; i++)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            action();
            taken = GC.GetAllocatedBytesForCurrentThread() - before;
        }

        return taken;
    }
}
