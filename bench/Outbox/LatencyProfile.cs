using System.Collections.Concurrent;
using System.Runtime;

namespace OutboxBench;

/// <summary>Samples the process each second, so that a slow second can be attributed to the compiler, the collector or neither.</summary>
internal sealed class LatencyProfile : IDisposable
{
    private readonly ConcurrentQueue<(TimeSpan Cpu, TimeSpan Jit, TimeSpan Gc)> samples = [];
    private readonly Timer timer;

    public LatencyProfile() =>
        timer = new Timer(
            _ => samples.Enqueue((Environment.CpuUsage.TotalTime, JitInfo.GetCompilationTime(), GC.GetTotalPauseDuration())),
            null,
            0,
            1000
        );

    /// <param name="seconds">The latencies of each second, in milliseconds.</param>
    public void Print(IEnumerable<double[]> seconds)
    {
        Console.WriteLine("second   p50   max   CPU   JIT    GC (ms)");
        foreach (var (second, (ms, from, to)) in seconds.Zip(samples, samples.Skip(1)).Index())
            Console.WriteLine(
                $"{second, 6}{ms.Order().ElementAt(ms.Length / 2), 6:0}{ms.Max(), 6:0}{(to.Cpu - from.Cpu).TotalMilliseconds, 6:0}{(to.Jit - from.Jit).TotalMilliseconds, 6:0}{(to.Gc - from.Gc).TotalMilliseconds, 6:0}"
            );
    }

    public void Dispose() => timer.Dispose();
}
