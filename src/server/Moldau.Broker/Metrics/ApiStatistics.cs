namespace Moldau.Broker.Metrics;

/// <summary>Counts the requests of one API. Not thread-safe.</summary>
internal sealed class ApiStatistics
{
    /// <summary>Number of versions of an API that are counted apart; later ones count as the last. Kafka's newest version is 18.</summary>
    private const int VersionsPerApi = 32;

    private readonly long[] versions = new long[VersionsPerApi];
    private readonly SortedDictionary<short, long> errors = [];

    /// <summary>Gets the recent values by <see cref="RequestMeasure"/>.</summary>
    public RecentValues[] Measures { get; } = [.. Enum.GetValues<RequestMeasure>().Select(static _ => new RecentValues())];

    public long Requests => versions.Sum();

    /// <summary>Gets the number of requests by version.</summary>
    public IReadOnlyList<long> Versions => versions;

    /// <summary>Gets the number of errors in responses by code; NONE included.</summary>
    public IEnumerable<KeyValuePair<short, long>> Errors => errors;

    /// <summary>Counts a request.</summary>
    public void Count(short version) => versions[Math.Clamp(version, (short)0, (short)(versions.Length - 1))]++;

    /// <summary>Counts errors in a response.</summary>
    public void Count(short error, long times) => errors[error] = errors.GetValueOrDefault(error) + times;

    /// <summary>Adds the counts of the same API on another thread.</summary>
    public void Add(ApiStatistics other)
    {
        for (int i = 0; i < versions.Length; i++)
            versions[i] += other.versions[i];
        for (int i = 0; i < Measures.Length; i++)
            Measures[i].Add(other.Measures[i]);
        foreach ((short error, long times) in other.errors)
            Count(error, times);
    }
}
