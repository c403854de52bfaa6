using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations.Clusters;
using Moldau.Operations.Groups;
using Moldau.Operations.Health;
using Moldau.Protocol;

namespace Moldau.Operations.Diagnosing.Observing;

/// <summary>
/// Asks only the brokers that answer, so that one that does not costs one timeout and not one for each question. A question that fails
/// becomes a gap. Thread-safe.
/// </summary>
internal sealed class Probe
{
    // The doctor is needed most when the object store is dead.
    private static readonly TimeSpan StoreWait = TimeSpan.FromSeconds(2);

    private readonly Lock gate = new();
    private readonly List<Gap> gaps = [];
    private readonly HashSet<TopicPartition> usable;
    private readonly Dictionary<int, string> silent = [];
    private Dictionary<TopicPartition, long> cold = [];

    public Probe(IClusterAccess cluster, ClusterStatus status)
    {
        Cluster = cluster;
        Status = status;
        IReadOnlyList<BrokerEndpoint> alive = status.View.Cluster.Brokers;
        BrokerEndpoint[] reached =
        [
            .. alive.Where(broker =>
                status.Failures.TryGetValue(broker.Id, out var failure)
                    ? failure is { IsReached: true, IsRefusal: true }
                    : !status.SharesAddress(broker)
            ),
        ];
        Reached = status.View.Cluster with { Brokers = reached, Fenced = [] };
        HashSet<int> ids = [.. reached.Select(static broker => broker.Id)];
        usable = [.. status.View.Partitions.Where(each => ids.Contains(each.State.LeaderId)).Select(static each => each.Id)];
        usable.ExceptWith(
            status.Partitions.Where(static each => each.Health == PartitionHealth.Offline).Select(static each => each.Partition)
        );
        foreach (BrokerEndpoint broker in alive.Except(reached))
            Skip($"the groups, clients and partitions of broker {broker.Id}", "it cannot be asked");
    }

    public IClusterAccess Cluster { get; }

    public ClusterStatus Status { get; }

    /// <summary>Gets the cluster with the brokers that answer.</summary>
    public ClusterDescription Reached { get; }

    public long NowMs => Cluster.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Gets what could not be examined so far, with one gap for each reason.</summary>
    public IReadOnlyList<Gap> Gaps
    {
        get
        {
            lock (gate)
                return
                [
                    .. gaps.GroupBy(static gap => gap.Why, static gap => gap.What)
                        .Select(static same => new Gap(Phrases.List(same.Distinct()), same.Key)),
                ];
        }
    }

    /// <summary>
    /// Reads the state of the cluster. A problem has to be there twice, because for a moment a broker that has died looks like one with a
    /// wrong address, and a move that has ended like a missing replica.
    /// </summary>
    /// <exception cref="KafkaException">No broker answers.</exception>
    public static async Task<Probe> OpenAsync(IClusterAccess cluster, DoctorOptions options)
    {
        ClusterStatus status = await ClusterStatus.SurveyAsync(cluster);
        if (status.Faults.Count > 0 && status.QuorumFailure is null)
        {
            await Task.Delay(options.Interval, cluster.Time, cluster.Cancellation);
            status = await ClusterStatus.SurveyAsync(cluster);
        }

        return new Probe(cluster, status);
    }

    /// <summary>Notes something that is not examined.</summary>
    public void Skip(string what, string why)
    {
        lock (gate)
            gaps.Add(new Gap(what, why.TrimEnd('.')));
    }

    /// <summary>Returns an answer; null if the question fails.</summary>
    /// <param name="what">What remains unknown then.</param>
    /// <param name="ask">Asks.</param>
    public async Task<T?> TryAsync<T>(string what, Func<Task<T>> ask)
        where T : class
    {
        try
        {
            return await ask();
        }
        catch (KafkaException e)
        {
            Skip(what, e.Message);
            return null;
        }
    }

    /// <summary>
    /// Returns the answer of a broker; null if the question fails, and at once if an earlier one has got no answer in time.
    /// </summary>
    public async Task<T?> TryAsync<T>(int broker, string what, Func<Task<T>> ask)
        where T : class
    {
        string? silence;
        lock (gate)
            silence = silent.GetValueOrDefault(broker);
        try
        {
            if (silence is null)
                return await ask();
        }
        catch (KafkaException e) when (e.IsRetriable || e is KafkaTimeoutException)
        {
            lock (gate)
                silence = silent[broker] = $"broker {broker} has not answered in time";
        }
        catch (KafkaException e)
        {
            silence = e.Message;
        }

        Skip(what, silence);
        return null;
    }

    /// <summary>Asks each broker that answers, and returns the items of all.</summary>
    public async Task<T[]> FromEachAsync<T>(string what, Func<int, Task<IEnumerable<T>>> ask) =>
        [
            .. (
                await Task.WhenAll(Reached.Brokers.Select(each => TryAsync(each.Id, $"{what} of broker {each.Id}", () => ask(each.Id))))
            ).SelectMany(static items => items ?? []),
        ];

    /// <summary>Returns the first local offset of those partitions whose earlier records are only in the object store.</summary>
    public async Task<Dictionary<TopicPartition, long>> FindColdAsync(IReadOnlyCollection<TopicPartition> partitions) =>
        cold = await TierOffsets.FindColdAsync(Cluster, partitions, StoreWait);

    /// <summary>
    /// Returns the first offsets at or after a time. A search that needs the object store gets little time, and may be omitted.
    /// </summary>
    public async Task<Dictionary<TopicPartition, long>> SearchAsync(DateTimeOffset time, IEnumerable<TopicPartition> partitions)
    {
        ILookup<bool, TopicPartition> byPlace = partitions.ToLookup(cold.ContainsKey);
        Dictionary<TopicPartition, long> found = await OffsetsAsync(OffsetSpec.At(time), byPlace[false]);
        if (!byPlace.Contains(true))
            return found;
        IReadOnlyList<ListedOffset>? tiered = await TryAsync("the age of tiered records", () =>
            Cluster.Admin.Partitions.ListOffsetsWithinAsync(byPlace[true], OffsetSpec.At(time), StoreWait, Cluster.Cancellation)
        );
        foreach (ListedOffset each in tiered ?? [])
        {
            if (each.Error == ErrorCode.None)
                found[each.Partition] = each.Offset;
            else
                Skip($"the age of the records of {each.Partition}", "the object store has not answered in time");
        }

        return found;
    }

    /// <summary>Returns the offsets of partitions, or of all. One that fails is omitted, from then on without being asked.</summary>
    public async Task<Dictionary<TopicPartition, long>> OffsetsAsync(
        OffsetSpec spec,
        IEnumerable<TopicPartition>? partitions = null,
        IsolationLevel isolation = IsolationLevel.ReadUncommitted
    )
    {
        TopicPartition[] asked;
        lock (gate)
            asked = [.. (partitions ?? usable).Where(usable.Contains)];
        if (asked.Length == 0)
            return [];
        IReadOnlyList<ListedOffset>? found = await TryAsync("the offsets of partitions", () =>
            Cluster.Admin.Partitions.ListOffsetsAsync(asked, spec, isolation, Cluster.Cancellation)
        );
        if (found is null)
        {
            lock (gate)
                usable.ExceptWith(asked);
            return [];
        }

        foreach (ListedOffset failed in found.Where(static each => each.Error != ErrorCode.None))
        {
            Skip($"{failed.Partition}", failed.Error.KafkaName());
            lock (gate)
                usable.Remove(failed.Partition);
        }

        return LogOffsets.Found(found);
    }
}
