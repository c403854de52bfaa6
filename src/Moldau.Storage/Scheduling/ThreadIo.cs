namespace Moldau.Storage.Scheduling;

/// <summary>Counts the bytes of segments that each thread reads and writes back, so that work need not tell its own cost.</summary>
internal static class ThreadIo
{
    [ThreadStatic]
    private static long read;

    [ThreadStatic]
    private static IoCost written;

    /// <summary>Counts bytes that were read.</summary>
    public static void Read(long bytes) => read += bytes;

    /// <summary>Counts bytes that were written to the volume.</summary>
    public static void WroteBack(long bytes) => written = written.And(IoCost.OfWrite(bytes));

    /// <summary>Runs work, and returns its cost. Its writes count as concurrent.</summary>
    public static IoCost Measure(Action work)
    {
        (read, written) = (0, default);
        work();
        return IoCost.OfRead(read).And(written with { Steps = Math.Min(1, written.Steps) });
    }
}
