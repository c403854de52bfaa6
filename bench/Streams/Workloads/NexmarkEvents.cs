namespace Moldau.Streams.Bench.Workloads;

/// <summary>
/// Generates the events of Nexmark with its usual parameters: 10,000 a second, and in each round of 50 one person, three auctions and 46 bids
/// of about 200, 500 and 100 bytes. Every hundredth person and auction is hot for a while.
/// </summary>
internal sealed class NexmarkEvents(long startMs)
{
    public const int AuctionsPerRound = 3;

    private const int BidsPerRound = 46,
        RoundMs = 5,
        HotEvery = 100,
        ActivePersons = 1000,
        ActiveAuctions = 100,
        Categories = 5;

    // An event may refer to a person or an auction that comes a little later.
    private const int Lead = 10;

    private static readonly string[] States = ["AZ", "CA", "ID", "OR", "WA", "WY"],
        Cities = ["Phoenix", "Los Angeles", "Boise", "Portland", "Seattle", "Cheyenne"];

    private readonly Random random = new(1);
    private readonly string letters = new Random(2).GetString("abcdefghijklmnopqrstuvwxyz ", 1 << 16);
    private long persons,
        auctions,
        bids;

    public Person NextPerson()
    {
        long id = persons++;
        int place = random.Next(States.Length);
        return new Person(id, TimeOf(id), Text(14), Text(17), Text(19), Cities[place], States[place], Text(112));
    }

    public Auction NextAuction()
    {
        long round = auctions / AuctionsPerRound;
        long seller = Choose(round, ActivePersons, hotShare: 0.75);
        long category = Auction.FirstCategory + random.Next(Categories);
        return new Auction(auctions++, TimeOf(round), seller, category, Price(), Text(20), Text(100), Text(334));
    }

    public Bid NextBid()
    {
        long round = bids++ / BidsPerRound;
        long auction = Choose(((round + 1) * AuctionsPerRound) - 1, ActiveAuctions, hotShare: 0.5);
        return new Bid(auction, TimeOf(round), Choose(round, ActivePersons, hotShare: 0.75), Price(), Text(66));
    }

    private long TimeOf(long round) => startMs + (round * RoundMs);

    private long Choose(long latest, int active, double hotShare) =>
        random.NextDouble() < hotShare ? latest - (latest % HotEvery) : random.NextInt64(Math.Max(0, latest - active), latest + Lead);

    private long Price() => random.Next(100, 100_000_000);

    private string Text(int length) => letters.Substring(random.Next(letters.Length - length), length);
}
