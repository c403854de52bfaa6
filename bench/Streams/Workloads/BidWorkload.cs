using System.Runtime.InteropServices;

namespace Moldau.Streams.Bench.Workloads;

/// <summary>Generates bids, whose key is their auction.</summary>
internal abstract class BidWorkload(long startMs) : Workload("bids")
{
    private readonly NexmarkEvents events = new(startMs);

    public override InputRecord Next()
    {
        Bid bid = events.NextBid();
        Add(bid);
        return new InputRecord("bids", Key(bid.Auction), Value(bid), bid.TimeMs);
    }

    protected abstract void Add(Bid bid);
}

/// <summary>Query 1: each bid with its price in euros.</summary>
internal sealed class CurrencyConversion(long startMs) : BidWorkload(startMs)
{
    private readonly ResultDigest results = new(isTable: false);

    public override ResultDigest Expected() => results;

    protected override void Add(Bid bid) => results.Add(Key(bid.Auction), Value(bid.InEuros()));
}

/// <summary>Query 5: the auction with the most bids in each hopping window.</summary>
internal sealed class HottestAuction(long startMs) : BidWorkload(startMs)
{
    private readonly long advanceMs = (long)Durations.Advance.TotalMilliseconds;
    private readonly Dictionary<(long StartMs, long Auction), long> counts = [];

    public override ResultDigest Expected()
    {
        var results = new ResultDigest(isTable: true);
        var items = counts.Select(static count => new HotItem(count.Key.StartMs, count.Key.Auction, count.Value));
        foreach (HotItem item in items.GroupBy(static item => item.StartMs).Select(static window => window.Aggregate(HotItem.Hotter)))
            results.Add(Key(item.StartMs), Value(item));
        return results;
    }

    protected override void Add(Bid bid)
    {
        for (long fromMs = bid.TimeMs - (bid.TimeMs % advanceMs); fromMs > bid.TimeMs - Durations.WindowMs; fromMs -= advanceMs)
            CollectionsMarshal.GetValueRefOrAddDefault(counts, (fromMs, bid.Auction), out _)++;
    }
}

/// <summary>Query 11: the number of bids in each session of a bidder.</summary>
internal sealed class BidderSessions(long startMs) : BidWorkload(startMs)
{
    private readonly Dictionary<long, Session> latest = [];
    private readonly List<Session> ended = [];

    public override ResultDigest Expected()
    {
        var results = new ResultDigest(isTable: true);
        foreach (Session session in ended.Concat(latest.Values))
            results.Add(Key(session.Bidder, session.EndMs, session.StartMs), Value(session.Bids));
        return results;
    }

    protected override void Add(Bid bid)
    {
        bool isKnown = latest.TryGetValue(bid.Bidder, out Session session);
        bool continues = isKnown && bid.TimeMs - session.EndMs <= Durations.WindowMs;
        if (isKnown && !continues)
            ended.Add(session);
        latest[bid.Bidder] = new Session(
            bid.Bidder,
            continues ? session.StartMs : bid.TimeMs,
            bid.TimeMs,
            continues ? session.Bids + 1 : 1
        );
    }

    private readonly record struct Session(long Bidder, long StartMs, long EndMs, long Bids);
}
