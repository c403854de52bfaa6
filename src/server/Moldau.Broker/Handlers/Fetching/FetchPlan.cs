using System.Runtime.InteropServices;
using Moldau.Protocol;

namespace Moldau.Broker.Handlers;

/// <summary>
/// Represents the partitions that a Fetch request reads, in order: those of the session, or those of the request if there is no session.
/// Reused together with the request context.
/// </summary>
internal sealed class FetchPlan
{
    private readonly List<FetchTarget> targets = [];
    private readonly Dictionary<FetchKey, FetchTarget> byKey = [];
    private FetchTarget? first;
    private int count;

    /// <summary>Gets the session; null if the client has none.</summary>
    public FetchSession? Session { get; private set; }

    /// <summary>Gets whether the response contains only partitions that have changed since the last response (KIP-227).</summary>
    public bool IsIncremental { get; private set; }

    /// <summary>Gets or sets whether the last read has found a partition that is <see cref="FetchResult.IsCold"/>.</summary>
    public bool HasCold { get; set; }

    /// <summary>Gets or sets whether the last read has found a partition that is <see cref="FetchResult.IsBeyondEnd"/>.</summary>
    public bool HasBeyondEnd { get; set; }

    /// <summary>Gets whether there are no partitions to read.</summary>
    public bool IsEmpty => First is null;

    /// <summary>Gets the first partition. The others are linked by <see cref="FetchTarget.Next"/>.</summary>
    public FetchTarget? First => Session is null ? first : Session.First;

    /// <summary>Resets the plan for a fetch without a session.</summary>
    public void Begin()
    {
        Session = null;
        IsIncremental = false;
        first = null;
        count = 0;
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
        if (count == targets.Count)
            targets.Add(new FetchTarget());
        FetchTarget target = targets[count];
        target.Topic = topic;
        target.TopicId = topicId;
        target.Partition = partition;
        target.Next = null;
        if (count == 0)
            first = target;
        else
            targets[count - 1].Next = target;
        count++;
        return target;
    }
}
