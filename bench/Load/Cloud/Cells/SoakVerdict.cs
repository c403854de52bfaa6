namespace Moldau.Load.Cloud.Cells;

/// <summary>Represents a part of the soak: what was acknowledged of the offered rate, and the p99 of the slowest producer.</summary>
internal readonly record struct SoakWindow(double RatePercent, double P99Ms);

/// <summary>Decides whether a soak has kept its rate and a flat p99.</summary>
internal static class SoakVerdict
{
    private const double RatePercentMin = 95,
        PeakMax = 3,
        DriftMax = 1.5;

    /// <param name="windows">All windows.</param>
    /// <param name="filling">
    /// How many of them begin before retention removes anything. Their load is lighter, so they are no baseline for a drift. At least three
    /// windows follow them.
    /// </param>
    public static Reading[] Of(SoakWindow[] windows, int filling)
    {
        SoakWindow[] steady = windows[filling..];
        int third = steady.Length / 3;
        double rate = windows.Min(static each => each.RatePercent),
            usual = Median(windows),
            peak = windows.Max(static each => each.P99Ms),
            drift = Median(steady[^third..]) / Median(steady[..third]);
        return
        [
            new("% of the rate in the slowest window", rate, IsFailure: rate < RatePercentMin),
            new("p99 ms of the median window", usual),
            new("p99 ms of the worst window", peak, IsFailure: peak > PeakMax * usual),
            new("p99 of the last third against the first, under the whole load", drift, IsFailure: drift > DriftMax),
        ];
    }

    private static double Median(SoakWindow[] windows) => windows.Select(static each => each.P99Ms).Order().ElementAt(windows.Length / 2);
}
