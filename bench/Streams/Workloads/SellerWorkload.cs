namespace Moldau.Streams.Bench.Workloads;

/// <summary>Generates persons and auctions, whose keys are their ids, for a join of each auction with its seller.</summary>
/// <param name="startMs">The time of the first event.</param>
/// <param name="join">Returns the result of a pair, or null.</param>
internal sealed class SellerWorkload(long startMs, Func<Person, Auction, string?> join) : Workload("persons", "auctions")
{
    private readonly NexmarkEvents events = new(startMs);
    private readonly List<Person> persons = [];
    private readonly List<Auction> auctions = [];

    /// <summary>Query 3: who sells in one category in three states.</summary>
    public static SellerWorkload LocalItems(long startMs) =>
        new(startMs, static (person, auction) =>
            person.IsLocal && auction.Category == Auction.FirstCategory ? person.Offers(auction.Id) : null
        );

    /// <summary>Query 8: the auctions that persons open in the window in which they have registered.</summary>
    public static SellerWorkload NewUsers(long startMs) => new(startMs, static (person, auction) => person.SellsAt(auction.TimeMs));

    public override InputRecord Next()
    {
        if (auctions.Count == persons.Count * NexmarkEvents.AuctionsPerRound)
        {
            Person person = events.NextPerson();
            persons.Add(person with { Email = "", Card = "", Extra = "" });
            return new InputRecord("persons", Key(person.Id), Value(person), person.TimeMs);
        }

        Auction auction = events.NextAuction();
        auctions.Add(auction with { Item = "", Description = "", Extra = "" });
        return new InputRecord("auctions", Key(auction.Id), Value(auction), auction.TimeMs);
    }

    public override ResultDigest Expected()
    {
        var results = new ResultDigest(isTable: false);
        foreach (Auction auction in auctions.Where(auction => auction.Seller < persons.Count))
        {
            if (join(persons[(int)auction.Seller], auction) is { } result)
                results.Add(Key(auction.Seller), Text(result));
        }

        return results;
    }
}
