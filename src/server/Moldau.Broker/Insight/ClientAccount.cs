using Moldau.Insight;

namespace Moldau.Broker.Insight;

/// <summary>Represents what a client has done at this node, on open and on closed connections. Thread-safe.</summary>
internal sealed class ClientAccount(ClientIdentity identity, bool isNode, long firstMs)
{
    /// <summary>Maximum length of each list of errors, refusals, quotas, groups and transactional ids. The latest are kept.</summary>
    private const int ListLength = 16;

    private readonly HashSet<ConnectionUsage> open = [];
    private readonly UsageSum closed = new();
    private ClientError[] errors = [];
    private RecordRefusal[] refusals = [];
    private Throttling[] throttles = [];
    private string[] transactionalIds = [],
        groups = [];
    private RequestFlow counts;
    private ClientActivity? olderSample,
        newerSample;

    public Lock Gate { get; } = new();

    public ClientIdentity Identity => identity;

    /// <summary>Gets whether the client has the id of a broker, and may act as one.</summary>
    public bool IsNode => isNode;

    /// <summary>Gets what the client holds of the memory budget.</summary>
    public ClientMemory Memory { get; } = new();

    /// <summary>Gets or sets whether it has ever written records with implausible timestamps.</summary>
    public bool HasMisdated { get; set; }

    /// <inheritdoc cref="ClientActivity.Rack"/>
    public string? Rack { get; private set; }

    /// <summary>Gets when its last connection was closed.</summary>
    public long LeftMs { get; private set; }

    /// <summary>Begins to count a connection.</summary>
    public ConnectionUsage Open()
    {
        var usage = new ConnectionUsage(this);
        lock (Gate)
        {
            open.Add(usage);
            counts.Connects++;
        }

        return usage;
    }

    /// <summary>Keeps the counts of a connection that has ended. Returns whether it was the last one.</summary>
    public bool Close(ConnectionUsage usage, long nowMs)
    {
        lock (Gate)
        {
            open.Remove(usage);
            usage.AddTo(closed);
            LeftMs = nowMs;
            if (open.Count == 0)
                closed.Shorten(Limits.TopicsPerDepartedClient);
            return open.Count == 0;
        }
    }

    /// <summary>Counts a response with an error.</summary>
    public void Failed(string api, string error, string? subject, long nowMs)
    {
        lock (Gate)
        {
            counts.Errors++;
            ClientError? before = Array.Find(errors, each => each.Api == api && each.Error == error);
            errors = WithLatest(errors, before, new ClientError(api, error, (before?.Count ?? 0) + 1, nowMs) { Subject = subject });
        }
    }

    /// <summary>Adds the records of a batch that was refused.</summary>
    public void Refused(RecordRefusal refusal)
    {
        lock (Gate)
        {
            RecordRefusal? before = Array.Find(refusals, each => each.Topic == refusal.Topic && each.Error == refusal.Error);
            refusals = WithLatest(refusals, before, refusal with { Records = refusal.Records + (before?.Records ?? 0) });
        }
    }

    /// <summary>Counts a pause for a quota.</summary>
    public void Throttled(string quota, double? limit, int pauseMs, long nowMs)
    {
        lock (Gate)
        {
            counts.ThrottleMs += pauseMs;
            Throttling? before = Array.Find(throttles, each => each.Quota == quota);
            var latest = new Throttling(quota, limit, (before?.Count ?? 0) + 1, (before?.TotalMs ?? 0) + pauseMs, nowMs);
            throttles = WithLatest(throttles, before, latest);
        }
    }

    /// <summary>Notes a transactional id of the client.</summary>
    public void Uses(string transactionalId) => Note(ref transactionalIds, transactionalId);

    /// <summary>Notes a group for which the client commits offsets.</summary>
    public void Commits(string group) => Note(ref groups, group);

    /// <inheritdoc cref="ClientTable.Sweep"/>
    public void Sweep(Func<string, bool> topicExists)
    {
        lock (Gate)
        {
            closed.Sweep(topicExists);
            foreach (ConnectionUsage usage in open)
                usage.Sweep(topicExists, closed);
        }
    }

    /// <summary>Keeps the totals, from which rates are computed after the next call.</summary>
    public void Sample()
    {
        lock (Gate)
        {
            olderSample = newerSample;
            // Most clients that have left stay for an hour without a change.
            if (open.Count > 0 || newerSample is not { Connections: 0 } || newerSample.Requests.Connects != counts.Connects)
                newerSample = Totals();
        }
    }

    /// <summary>Returns the totals, and the rates since the last call of <see cref="Sample"/> but one.</summary>
    public ClientActivity Read(int node, RateWindow window)
    {
        lock (Gate)
        {
            ClientActivity now = Totals() with { Nodes = [node], LastMs = open.Count > 0 ? window.NowMs : LeftMs };
            return now.WithRatesSince(olderSample, (olderSample is null ? window with { StartMs = firstMs } : window).Seconds);
        }
    }

    /// <summary>Notes the rack in a Fetch request. Consumers leave it out of single requests, which are meant for the leader.</summary>
    public void FetchesIn(string rack)
    {
        if (Rack is null || (rack.Length is > 0 and <= Limits.ClientNameLength && rack != Rack))
            Rack = rack.Length <= Limits.ClientNameLength ? rack : "";
    }

    private static T[] WithLatest<T>(T[] list, T? replaced, T latest)
        where T : class => [latest, .. list.Where(each => !ReferenceEquals(each, replaced)).Take(ListLength - 1)];

    private void Note(ref string[] names, string name)
    {
        string id = name[..Math.Min(name.Length, Limits.ClientNameLength)];
        lock (Gate)
            names = WithLatest(names, Array.Find(names, each => each == id), id);
    }

    private ClientActivity Totals()
    {
        UsageSum sum = closed.Copy();
        foreach (ConnectionUsage usage in open)
            usage.AddTo(sum);
        return sum.ToActivity(identity, counts) with
        {
            IsNode = isNode,
            Rack = Rack,
            Connections = open.Count,
            FirstMs = firstMs,
            Errors = errors,
            Refusals = refusals,
            Throttles = throttles,
            TransactionalIds = transactionalIds,
            Groups = groups,
        };
    }
}
