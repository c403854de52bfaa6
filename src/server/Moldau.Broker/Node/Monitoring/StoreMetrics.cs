using Moldau.Broker.Metrics;
using Moldau.ObjectStores;
using static Moldau.Broker.Metrics.MetricFamily;

namespace Moldau.Broker.Node.Monitoring;

/// <summary>Counts the requests to the object store, by kind. Thread-safe.</summary>
internal sealed class StoreMetrics(TimeProvider time)
{
    private static readonly StoreRequestKind[] Kinds = Enum.GetValues<StoreRequestKind>();
    private static readonly ObjectStoreFailure[] Failures = Enum.GetValues<ObjectStoreFailure>();

    private readonly long[] requests = new long[Kinds.Length];
    private readonly long[] bytes = new long[Kinds.Length];
    private readonly long[] ticks = new long[Kinds.Length];
    private readonly long[,] errors = new long[Kinds.Length, Failures.Length];

    public IEnumerable<MetricFamily> Create() =>
        [
            ByKind(
                "Requests",
                "{request}",
                "Requests to the object store. An upload, a listing or a deletion is one, whatever its size.",
                requests
            ),
            ByKind("Bytes", "By", "Bytes of objects that were written to the object store or read from it.", bytes),
            ByKind("Seconds", "s", "Time that requests to the object store have taken, with retries.", ticks, TimeSpan.TicksPerSecond),
            Counter("moldau.store.Errors", "{error}", "Requests to the object store that failed after retries.", AddErrors),
        ];

    public void Count(StoreRequestKind kind) => Interlocked.Increment(ref requests[(int)kind]);

    /// <summary>Adds the time of a call, and its bytes or its failure.</summary>
    public async Task<T> MeasureAsync<T>(StoreRequestKind kind, Func<Task<T>> call, Func<T, long> bytesOf)
    {
        long begin = time.GetTimestamp();
        try
        {
            T result = await call();
            Interlocked.Add(ref bytes[(int)kind], bytesOf(result));
            return result;
        }
        catch (ObjectStoreException e)
        {
            Interlocked.Increment(ref errors[(int)kind, (int)e.Failure]);
            throw;
        }
        finally
        {
            Interlocked.Add(ref ticks[(int)kind], time.GetElapsedTime(begin).Ticks);
        }
    }

    /// <summary>Adds the time of a call that writes a number of bytes, and those or its failure.</summary>
    public Task MeasureAsync(StoreRequestKind kind, Func<Task> call, long written) =>
        MeasureAsync(
            kind,
            async () =>
            {
                await call();
                return written;
            },
            static count => count
        );

    private static MetricFamily ByKind(string name, string unit, string help, long[] sums, double divisor = 1) =>
        Counter($"moldau.store.{name}", unit, help, sink =>
            sink.AddEach(Kinds, kind => Volatile.Read(ref sums[(int)kind]) / divisor, "request", static kind => kind.ToString())
        );

    private void AddErrors(MetricSink sink)
    {
        foreach (StoreRequestKind kind in Kinds)
        {
            foreach (ObjectStoreFailure failure in Failures)
                sink.Add(
                    Volatile.Read(ref errors[(int)kind, (int)failure]),
                    [new("request", kind.ToString()), new("error", failure.ToString())]
                );
        }
    }
}
