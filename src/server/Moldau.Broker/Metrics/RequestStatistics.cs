using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker.Metrics;

/// <summary>
/// Sums up requests for scrapes. Each socket thread counts in its own stripe, so that they do not wait for each other. Of an API with
/// many requests a part is timed, and stands for the others: reading the clock costs more than counting. Thread-safe.
/// </summary>
internal sealed class RequestStatistics(TimeProvider time)
{
    /// <summary>Requests of an API that are timed each second. Of more requests, each timed one stands for several.</summary>
    private const int TimedRequestsPerSecond = 1000;

    /// <summary>Maximum number of requests that a timed one stands for.</summary>
    private const int RequestsPerTimedOne = 255;

    /// <summary>The consumers' and the followers' part of Fetch, which Kafka reports in addition to the whole.</summary>
    public const int FetchConsumer = LastKey + 1,
        FetchFollower = LastKey + 2;

    /// <summary>Sums of times have this unit, so that quantiles are exact enough for short times.</summary>
    public const double MicrosecondsPerMs = 1000;

    private const int LastKey = 127,
        Slots = FetchFollower + 1;

    /// <summary>The time after which a value counts half for quantiles.</summary>
    public static readonly TimeSpan HalfLife = TimeSpan.FromMinutes(1);

    [ThreadStatic]
    private static uint turn;

    private readonly PerLoop<Stripe> stripes = new(new Stripe(), static () => new Stripe());
    private readonly uint[] timedMasks = new uint[Slots];
    private readonly long[] requestsBefore = new long[Slots];
    private readonly Lock reading = new();
    private long readAt = time.GetTimestamp(),
        agedAt = time.GetTimestamp();

    /// <summary>Returns for how many requests the next one of an API stands, if it is to be timed; 0 if not.</summary>
    public int WeightOfNext(ApiKey api)
    {
        uint mask = timedMasks[(int)api];
        // Steps of 2^32 / golden ratio: with steps of 1, one of two APIs that alternate on a thread would never be timed.
        return (((turn += 0x9E3779B9) >> 24) & mask) == 0 ? (int)mask + 1 : 0;
    }

    /// <summary>Counts a request.</summary>
    /// <param name="api">The API.</param>
    /// <param name="part">For Fetch <see cref="FetchConsumer"/> or <see cref="FetchFollower"/>; otherwise -1.</param>
    /// <param name="version">The version.</param>
    /// <param name="sortedErrors">The error codes in the response, in order.</param>
    /// <param name="measures">The measurements by <see cref="RequestMeasure"/>; empty if the request was not timed.</param>
    /// <param name="weight">The result of <see cref="WeightOfNext"/>.</param>
    public void Record(ApiKey api, int part, short version, List<short> sortedErrors, ReadOnlySpan<double> measures, int weight)
    {
        Stripe stripe = stripes.Current;
        lock (stripe.Gate)
        {
            Record(stripe.Of((int)api), version, sortedErrors, measures, weight);
            if (part >= 0)
                Record(stripe.Of(part), version, sortedErrors, measures, weight);
        }
    }

    /// <summary>Returns the sums of all APIs that were requested, by name.</summary>
    public IReadOnlyList<(string Name, ApiStatistics Sums)> Read()
    {
        lock (reading)
        {
            bool isAging = time.GetElapsedTime(agedAt) >= HalfLife;
            if (isAging)
                agedAt = time.GetTimestamp();
            ApiStatistics?[] sums = new ApiStatistics?[Slots];
            foreach (Stripe stripe in stripes.All)
                stripe.AddTo(sums, isAging);
            Adapt(sums);
            return [.. Enumerable.Range(0, Slots).Where(slot => sums[slot] is not null).Select(slot => (NameOf(slot), sums[slot]!))];
        }
    }

    private static void Record(ApiStatistics api, short version, List<short> sortedErrors, ReadOnlySpan<double> measures, int weight)
    {
        api.Count(version);
        // One call for each error and not for each partition.
        for (int from = 0, to; from < sortedErrors.Count; from = to)
        {
            for (to = from + 1; to < sortedErrors.Count && sortedErrors[to] == sortedErrors[from]; )
                to++;
            api.Count(sortedErrors[from], to - from);
        }

        for (int i = 0; i < measures.Length; i++)
            api.Measures[i].Add(i == (int)RequestMeasure.RequestBytes ? measures[i] : measures[i] * MicrosecondsPerMs, weight);
    }

    // The number of timed requests a second stays below a limit.
    private void Adapt(ApiStatistics?[] sums)
    {
        double seconds = time.GetElapsedTime(readAt).TotalSeconds;
        if (seconds < 1)
            return;
        readAt = time.GetTimestamp();
        for (int slot = 0; slot < Slots; slot++)
        {
            long requests = sums[slot]?.Requests ?? 0;
            uint ratio = (uint)Math.Min(RequestsPerTimedOne, (requests - requestsBefore[slot]) / seconds / TimedRequestsPerSecond);
            Volatile.Write(ref timedMasks[slot], ratio < 1 ? 0 : System.Numerics.BitOperations.RoundUpToPowerOf2(ratio + 1) - 1);
            requestsBefore[slot] = requests;
        }
    }

    private static string NameOf(int slot) =>
        slot switch
        {
            FetchConsumer => nameof(FetchConsumer),
            FetchFollower => nameof(FetchFollower),
            _ => ((ApiKey)slot).ToString(),
        };

    private sealed class Stripe
    {
        private readonly ApiStatistics?[] apis = new ApiStatistics?[Slots];

        public Lock Gate { get; } = new();

        public ApiStatistics Of(int slot) => apis[slot] ??= new ApiStatistics();

        public void AddTo(ApiStatistics?[] sums, bool isAging)
        {
            lock (Gate)
            {
                for (int slot = 0; slot < Slots; slot++)
                {
                    if (apis[slot] is not { } own)
                        continue;
                    (sums[slot] ??= new ApiStatistics()).Add(own);
                    if (!isAging)
                        continue;
                    foreach (RecentValues values in own.Measures)
                        values.Age();
                }
            }
        }
    }
}
