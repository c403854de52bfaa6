using System.Diagnostics;
using Moldau.Client.Producing;

namespace Moldau.Load;

/// <summary>Produces 500 records a second in an open loop: each is sent on time, whether or not earlier ones were acknowledged.</summary>
internal static class PacedLoad
{
    /// <summary>Returns the latencies in milliseconds, and prints their quantiles.</summary>
    public static async Task<double[]> MeasureAsync(Producer producer, ProducerRecord record, TimeSpan time)
    {
        List<Task<double>> sent = [];
        await Task.Factory.StartNew(
            () =>
            {
                for (var watch = Stopwatch.StartNew(); watch.Elapsed < time; Thread.Sleep(1))
                {
                    while (sent.Count * 2 < watch.Elapsed.TotalMilliseconds)
                        sent.Add(SendAsync());
                }
            },
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
        double[] measured = [.. (await Task.WhenAll(sent)).Order()];
        Console.WriteLine(
            $"  p50 {measured[measured.Length / 2]:0.0} ms, p99 {measured[measured.Length * 99 / 100]:0.0} ms, most {measured[^1]:0.0} ms"
        );
        return measured;

        async Task<double> SendAsync()
        {
            long began = Stopwatch.GetTimestamp();
            await producer.ProduceAsync(record);
            return Stopwatch.GetElapsedTime(began).TotalMilliseconds;
        }
    }
}
