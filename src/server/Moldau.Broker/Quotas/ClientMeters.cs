using System.Collections.Concurrent;

namespace Moldau.Broker.Quotas;

/// <summary>
/// Holds the meters of a quota by client. Clients choose their ids, so that their number is unbounded: <see cref="Sweep"/> removes
/// idle meters, and beyond <see cref="Limits.MeasuredClients"/> the least recently used ones are dropped, so that no client pays for the
/// ids of others. Thread-safe; finding a recent meter takes no lock.
/// </summary>
internal sealed class ClientMeters<TKey, TMeter>(Func<TMeter> create)
    where TKey : notnull
    where TMeter : class, IMeter
{
    // Half of the meters are in each generation. A meter that is used again moves to the recent one; when that is full, the other is
    // dropped.
    private const int GenerationSize = Limits.MeasuredClients / 2;

    private readonly Lock gate = new();
    private volatile ConcurrentDictionary<TKey, TMeter> recent = new();
    private ConcurrentDictionary<TKey, TMeter> earlier = new();
    private int recentCount,
        earlierCount;

    /// <summary>Gets the number of clients that have a meter.</summary>
    public int Count
    {
        get
        {
            lock (gate)
                return recentCount + earlierCount;
        }
    }

    /// <summary>Gets the meters of the clients that have one of their own.</summary>
    public IEnumerable<KeyValuePair<TKey, TMeter>> All => recent.Concat(earlier);

    public TMeter Of(TKey client) => recent.TryGetValue(client, out TMeter? known) ? known : Renew(client);

    /// <summary>Removes the idle meters.</summary>
    /// <remarks>A request that is just being counted may be lost with its meter. That is harmless, as its client was idle.</remarks>
    public void Sweep(long nowMs)
    {
        lock (gate)
        {
            recentCount -= RemoveIdle(recent, nowMs);
            earlierCount -= RemoveIdle(earlier, nowMs);
        }
    }

    private TMeter Renew(TKey client)
    {
        lock (gate)
        {
            if (recent.TryGetValue(client, out TMeter? meter))
                return meter;
            if (earlier.TryRemove(client, out meter))
                earlierCount--;
            else
                meter = create();
            if (recentCount == GenerationSize)
            {
                (earlier, earlierCount) = (recent, recentCount);
                (recent, recentCount) = (new ConcurrentDictionary<TKey, TMeter>(), 0);
            }

            recent[client] = meter;
            recentCount++;
            return meter;
        }
    }

    private static int RemoveIdle(ConcurrentDictionary<TKey, TMeter> meters, long nowMs)
    {
        int removed = 0;
        foreach ((TKey client, TMeter meter) in meters)
        {
            if (meter.IsIdle(nowMs) && meters.TryRemove(client, out _))
                removed++;
        }

        return removed;
    }
}
