namespace Moldau.Client.Telemetry.Pushing;

/// <summary>Measures durations: average and maximum since the last push, and the total. Thread-safe.</summary>
internal sealed class TimeMeter
{
    private readonly Lock gate = new();
    private long count;
    private double sumMs,
        maxMs,
        totalMs;

    /// <summary>Adds a duration.</summary>
    public void Add(TimeSpan time)
    {
        double ms = time.TotalMilliseconds;
        lock (gate)
        {
            count++;
            sumMs += ms;
            totalMs += ms;
            maxMs = Math.Max(maxMs, ms);
        }
    }

    /// <summary>Writes <c>NAME.avg</c> and <c>NAME.max</c> in milliseconds, unless there was none since the last push.</summary>
    /// <returns>The total in milliseconds.</returns>
    public double Write(MetricsData target, string name, params ReadOnlySpan<KeyValuePair<string, string>> labels)
    {
        (long, double, double, double) taken;
        lock (gate)
        {
            taken = (count, sumMs, maxMs, totalMs);
            (count, sumMs, maxMs) = (0, 0, 0);
        }

        (long values, double sum, double max, double total) = taken;
        if (values > 0)
        {
            target.AddGauge($"{name}.avg", sum / values, labels);
            target.AddGauge($"{name}.max", max, labels);
        }

        return total;
    }
}
