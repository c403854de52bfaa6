using System.Diagnostics;
using System.Globalization;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>
/// Measures for how long the threads that serve sockets run or wait for a processor. Reads what Linux counts anyway, so that the threads
/// need not. Other systems have no such threads of their own: there it is the processor time of the process on all processors. Thread-safe.
/// </summary>
internal sealed class SocketThreads
{
    /// <summary>Shortest time over which the idle share of threads is measured.</summary>
    private static readonly TimeSpan ShortestIdlePeriod = TimeSpan.FromSeconds(1);

    // Linux keeps 15 characters of a thread's name, which are the same for all of these threads.
    private const string Tasks = "/proc/self/task",
        Name = "moldau-sockets-";

    private readonly Lock gate = new();
    private TimeSpan busyBefore;
    private long readAt;
    private double last = 1;

    /// <summary>Returns the share of time in which the threads were idle since an earlier call.</summary>
    public double IdleShare()
    {
        lock (gate)
        {
            // Several metrics of one scrape have the same value.
            TimeSpan passed = readAt == 0 ? TimeSpan.Zero : Stopwatch.GetElapsedTime(readAt);
            if (readAt != 0 && passed < ShortestIdlePeriod)
                return last;
            (int threads, TimeSpan busy) = Read();
            if (readAt != 0)
                last = Math.Clamp(1 - ((busy - busyBefore) / (passed * threads)), 0, 1);
            (busyBefore, readAt) = (busy, Stopwatch.GetTimestamp());
            return last;
        }
    }

    /// <summary>
    /// Returns the time for which a thread has run or waited for a processor. With few processors, as in many containers, threads that are
    /// overloaded mostly wait.
    /// </summary>
    /// <param name="schedstat">The file of the thread: time on a processor and time on the run queue, both in nanoseconds, and the number
    /// of time slices.</param>
    public static long BusyNanoseconds(string schedstat)
    {
        string[] fields = schedstat.Split(' ');
        return long.Parse(fields[0], CultureInfo.InvariantCulture) + long.Parse(fields[1], CultureInfo.InvariantCulture);
    }

    private static (int Threads, TimeSpan Busy) Read()
    {
        if (!Directory.Exists(Tasks))
            return OfProcess();
        int threads = 0;
        long nanoseconds = 0;
        foreach (string task in Directory.EnumerateDirectories(Tasks))
        {
            try
            {
                if (!File.ReadAllText($"{task}/comm").StartsWith(Name, StringComparison.Ordinal))
                    continue;
                nanoseconds += BusyNanoseconds(File.ReadAllText($"{task}/schedstat"));
                threads++;
            }
            catch (IOException)
            {
                // The thread has ended.
            }
        }

        return threads == 0 ? OfProcess() : (threads, TimeSpan.FromMicroseconds(nanoseconds / 1000.0));
    }

    private static (int Threads, TimeSpan Busy) OfProcess() => (Environment.ProcessorCount, Environment.CpuUsage.TotalTime);
}
