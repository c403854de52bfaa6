using System.Runtime.InteropServices;
using Moldau.Protocol;

namespace Moldau.Broker.Handlers;

/// <summary>
/// Represents the partitions that a Fetch request reads, in order: those of the session that are not idle, or those of the request if
/// there is no session. Reused together with the request context.
/// </summary>
internal sealed class FetchPlan
{
    private readonly List<FetchTarget> targets = [],
        reusable = [];
    private readonly Dictionary<FetchKey, FetchTarget> byKey = [];

    /// <summary>Gets the session; null if the client has none.</summary>
    public FetchSession? Session { get; private set; }

    /// <summary>Gets whether the response contains only partitions that have changed since the last response (KIP-227).</summary>
    public bool IsIncremental { get; private set; }

    /// <summary>Gets or sets whether the last read has found a partition that is <see cref="FetchResult.IsCold"/>.</summary>
    public bool HasCold { get; set; }

    /// <summary>Gets or sets whether the last read has found a partition that is <see cref="FetchResult.IsBeyondEnd"/>.</summary>
    public bool HasBeyondEnd { get; set; }

    /// <summary>Gets whether there are no partitions to wait for. A session is never empty.</summary>
    public bool IsEmpty => Session is null && targets.Count == 0;

    /// <summary>Gets the partitions to read.</summary>
    public List<FetchTarget> Targets => Session?.Changes.Due ?? targets;

    /// <summary>Resets the plan for a fetch without a session.</summary>
    public void Begin()
    {
        Session = null;
        IsIncremental = false;
        targets.Clear();
        byKey.Clear();
    }

    /// <summary>Resets the plan for a fetch in a session.</summary>
    public void Begin(FetchSession session, bool isIncremental)
    {
        Begin();
        Session = session;
        IsIncremental = isIncremental;
    }

    /// <summary>
    /// Returns a partition of a full fetch, adding it if necessary. A duplicate partition keeps its first position, and the last values
    /// win, as in a session.
    /// </summary>
    public FetchTarget Add(string? topic, Uuid topicId, int partition)
    {
        if (Session is not null)
            return Session.GetOrAdd(topic, topicId, partition);
        ref FetchTarget? known = ref CollectionsMarshal.GetValueRefOrAddDefault(byKey, new FetchKey(topic, topicId, partition), out _);
        return known ??= Append(topic, topicId, partition);
    }

    private FetchTarget Append(string? topic, Uuid topicId, int partition)
    {
        if (targets.Count == reusable.Count)
            reusable.Add(new FetchTarget());
        FetchTarget target = reusable[targets.Count];
        target.Topic = topic;
        target.TopicId = topicId;
        target.Partition = partition;
        targets.Add(target);
        return target;
    }
}
