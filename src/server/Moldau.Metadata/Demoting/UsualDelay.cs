namespace Moldau.Metadata.Demoting;

/// <summary>Represents the delay and load that are usual in a cluster, either for processes or for log directories.</summary>
/// <param name="Brokers">The number of brokers that have reported such a delay.</param>
/// <param name="MedianMs">The delay that half of them do not exceed.</param>
/// <param name="BytesPerSecond">The load that half of them do not exceed.</param>
public readonly record struct UsualDelay(int Brokers, int MedianMs, long BytesPerSecond)
{
    /// <summary>Returns the medians of the brokers. Each counts with its slowest directory: all may have disks of several kinds.</summary>
    public static UsualDelay Of(IEnumerable<IEnumerable<RecentDelay>> brokers, bool isOfProcess)
    {
        RecentDelay[][] reports =
        [
            .. brokers
                .Select(delays => delays.Where(each => each.IsOfProcess == isOfProcess).ToArray())
                .Where(static delays => delays.Length > 0),
        ];
        return new(reports.Length, Median(static each => each.MedianMs), Median(static each => each.BytesPerSecond));

        T Median<T>(Func<RecentDelay, T> value)
            where T : struct => reports.Select(delays => delays.Max(value)).Order().ElementAtOrDefault((reports.Length - 1) / 2);
    }
}
