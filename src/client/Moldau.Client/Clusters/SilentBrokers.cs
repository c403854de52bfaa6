using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Client.Clusters;

/// <summary>
/// Ends the wait for a broker that is frozen, or has lost power, as soon as the cluster has replaced it. Its connections stay open, so that
/// only the request timeout would end it otherwise. While a broker is silent (<see cref="BrokerWatch"/>), the others are asked for
/// metadata. If that shows it fenced, or one of its partitions with another leader, its connections fail with a retriable error.
/// Thread-safe.
/// </summary>
/// <remarks>Silence alone fails no request: the broker may continue, and no other one could take the request.</remarks>
internal sealed class SilentBrokers
{
    private readonly Cluster cluster;
    private readonly Signal work;
    private readonly BackgroundTask refresh;
    private readonly Dictionary<(string Host, int Port), BrokerWatch> watches = [];
    private volatile HashSet<(string Host, int Port)> silent = [];
    private volatile CancellationTokenSource found = new();
    private ClusterSnapshot? refreshed;
    private long? refreshedAt;
    private int isIdle = 1;
    private bool isStarted;

    public SilentBrokers(Cluster cluster)
    {
        this.cluster = cluster;
        work = new Signal(cluster.Scheduler.Time);
        refresh = new BackgroundTask(cluster.Scheduler, work);
    }

    /// <summary>Gets a token that is cancelled when the next broker is found to be silent.</summary>
    public CancellationToken NextFound => found.Token;

    /// <summary>Returns whether the broker at an address is silent.</summary>
    public bool Includes(BrokerEndpoint broker) => silent.Contains(AddressOf(broker));

    /// <summary>Wakes the loop if it is idle. Called for every request.</summary>
    public void Watch()
    {
        // A client with BrokerWaitMax gives up by itself.
        if (Volatile.Read(ref isIdle) == 0 || !cluster.MayGuess || Interlocked.Exchange(ref isIdle, 0) == 0)
            return;
        if (isStarted)
        {
            work.Set();
            return;
        }

        isStarted = true;
        _ = cluster.Scheduler.Start("silent brokers", RunAsync);
    }

    private static (string Host, int Port) AddressOf(BrokerEndpoint broker) => (broker.Host, broker.Port);

    private static bool IsListed(BrokerLink link, ClusterSnapshot known) => known.Brokers.Any(link.IsAt);

    private static bool HasLostPartition(int broker, ClusterSnapshot before, ClusterSnapshot now) =>
        before.Topics.Any(topic =>
            topic.Partitions.Any(partition =>
                partition.LeaderId == broker
                && now.LeaderOf(new TopicPartition(topic.Name, partition.Number)) is { } leader
                && leader.Id != broker
            )
        );

    private async Task RunAsync()
    {
        CancellationToken closing = cluster.Links.Closing;
        using Signal signal = work;
        using CancellationTokenRegistration closed = closing.UnsafeRegister(static wake => ((Signal)wake!).Set(), work);
        try
        {
            // No request that is sent during a pause can be overdue before its end.
            for (TimeSpan? next = null; !closing.IsCancellationRequested; )
            {
                await work.WaitAsync(next < Limits.OverdueResponse ? next.Value + TimeSpan.FromMilliseconds(1) : Limits.OverdueResponse);
                next = Check();
                if (next is not null)
                    continue;
                // A request that was queued before the flag is set does not wake the loop.
                Interlocked.Exchange(ref isIdle, 1);
                next = Check();
                if (next is null && !closing.IsCancellationRequested)
                    await work.WaitAsync();
                Volatile.Write(ref isIdle, 0);
            }
        }
        catch (Exception e)
        {
            cluster.Fail("silent brokers", e);
        }
    }

    // Returns the time until the next check; null if no request waits.
    private TimeSpan? Check()
    {
        ClusterSnapshot? fresh = Interlocked.Exchange(ref refreshed, null);
        HashSet<(string Host, int Port)> addresses = [];
        List<TimeSpan?> times = [];
        foreach (
            IGrouping<(string Host, int Port), BrokerLink> group in cluster.Links.All().GroupBy(static link => AddressOf(link.Endpoint))
        )
        {
            BrokerLink[] links = [.. group];
            if (!HasOthers(links[0]))
                continue;
            addresses.Add(group.Key);
            if (!watches.TryGetValue(group.Key, out BrokerWatch? watch))
                watches[group.Key] = watch = new BrokerWatch(cluster, work);
            watch.WasListed |= IsListed(links[0], cluster.Snapshot);
            times.Add(watch.Check(links));
            if (watch.IsSilent && fresh is not null)
                AbandonIfReplaced(links, watch, fresh);
        }

        foreach ((string Host, int Port) unused in watches.Keys.Except(addresses).ToArray())
            watches.Remove(unused);
        Publish([.. watches.Where(static each => each.Value.IsSilent).Select(static each => each.Key)]);
        times.Add(RefreshIfDue());
        return times.Min();
    }

    // A bootstrap address that the metadata does not list is another name of a broker.
    private bool HasOthers(BrokerLink link) =>
        cluster.Links.Bootstrap.Count > 1
        || cluster.Snapshot.Brokers.Count > 1
        || (link.Endpoint.Id >= 0 && !IsListed(link, cluster.Snapshot));

    private void Publish(HashSet<(string Host, int Port)> addresses)
    {
        bool hasNew = !addresses.IsSubsetOf(silent);
        silent = addresses;
        if (!hasNew)
            return;
        ClusterSnapshot known = cluster.Snapshot;
        foreach (BrokerLink alias in cluster.Links.Bootstrap.Where(link => known.Brokers.Count > 0 && !IsListed(link, known)))
            alias.Doubt();
        CancellationTokenSource earlier = found;
        found = new CancellationTokenSource();
        earlier.Cancel();
    }

    private TimeSpan? RefreshIfDue()
    {
        if (silent.Count == 0 || refresh.IsRunning)
            return null;
        bool isElectionNear = watches.Values.Any(static watch => watch.IsSilent && watch.SuspectedFor < Limits.ElectionTime);
        TimeSpan interval = isElectionNear ? Limits.ElectionCheck : Limits.LateElectionCheck;
        if (refreshedAt is { } last && interval - cluster.Scheduler.Time.GetElapsedTime(last) is var left && left > TimeSpan.Zero)
            return left;
        refresh.Start("metadata for a silent broker", RefreshAsync);
        return null;
    }

    private async Task RefreshAsync()
    {
        try
        {
            await cluster.RefreshAsync(CancellationToken.None);
            Volatile.Write(ref refreshed, cluster.Snapshot);
        }
        catch (KafkaException)
        {
            // The refresh has logged it, and the loop starts the next one.
        }

        refreshedAt = cluster.Scheduler.Time.GetTimestamp();
    }

    private void AbandonIfReplaced(BrokerLink[] links, BrokerWatch watch, ClusterSnapshot now)
    {
        bool isReplaced = (watch.WasListed || links[0].Endpoint.Id < 0) && IsReplaced(links[0], watch.Before, now);
        watch.Before = now;
        if (!isReplaced)
            return;
        (string host, int port) = AddressOf(links[0].Endpoint);
        cluster.Logger.SilentBrokerAbandoned(host, port);
        var reason = new KafkaConnectionException($"the broker at {host}:{port} does not answer, and the cluster has replaced it");
        foreach (BrokerLink link in links)
            link.Abandon(reason);
    }

    private bool IsReplaced(BrokerLink link, ClusterSnapshot before, ClusterSnapshot now)
    {
        if (now.Brokers.FirstOrDefault(link.IsAt) is { } listed)
            return HasLostPartition(listed.Id, before, now);
        if (link.Endpoint.Id >= 0 || before.Brokers.Any(broker => now.Broker(broker.Id) is null))
            return true;
        // A bootstrap address is missed in the metadata only if the others have the names that brokers advertise.
        BrokerLink[] others = [.. cluster.Links.Bootstrap.Where(other => !other.IsAt(link.Endpoint))];
        return others.Length > 0 && others.All(other => IsListed(other, now));
    }
}
