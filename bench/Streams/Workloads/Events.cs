using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace Moldau.Streams.Bench.Workloads;

/// <summary>Holds the durations of the queries. Queries.java has the same.</summary>
internal static class Durations
{
    public const long WindowMs = 10_000;

    public static readonly TimeSpan Window = TimeSpan.FromMilliseconds(WindowMs),
        Advance = TimeSpan.FromSeconds(2);

    /// <summary>More than the event time of any input: the window of query 3, which Nexmark does not bound.</summary>
    public static readonly TimeSpan WholeInput = TimeSpan.FromHours(10);

    /// <summary>The grace periods of queries 8 and 11.</summary>
    public static readonly TimeSpan JoinGrace = TimeSpan.FromMinutes(5),
        SessionGrace = TimeSpan.FromMinutes(1);
}

/// <summary>Represents a value whose bytes are the same in all engines: big-endian numbers, and UTF-8 behind a length of 2 bytes.</summary>
internal interface IEvent<TSelf>
{
    static abstract TSelf Read(FieldReader fields);

    void Write(FieldWriter fields);
}

internal sealed record Person(long Id, long TimeMs, string Name, string Email, string Card, string City, string State, string Extra)
    : IEvent<Person>
{
    public bool IsLocal => State is "OR" or "ID" or "CA";

    public static Person Read(FieldReader fields) =>
        new(fields.Number(), fields.Number(), fields.Text(), fields.Text(), fields.Text(), fields.Text(), fields.Text(), fields.Text());

    public void Write(FieldWriter fields) => fields.Add(Id).Add(TimeMs).Add(Name).Add(Email).Add(Card).Add(City).Add(State).Add(Extra);

    /// <summary>Returns the result of query 3.</summary>
    public string Offers(long auction) => $"{Name},{City},{State},{auction}";

    /// <summary>Returns the result of query 8; null for an auction in another window.</summary>
    public string? SellsAt(long timeMs) =>
        timeMs / Durations.WindowMs == TimeMs / Durations.WindowMs ? $"{Name},{TimeMs - (TimeMs % Durations.WindowMs)}" : null;
}

internal sealed record Auction(
    long Id,
    long TimeMs,
    long Seller,
    long Category,
    long Reserve,
    string Item,
    string Description,
    string Extra
) : IEvent<Auction>
{
    public const long FirstCategory = 10;

    public static Auction Read(FieldReader fields) =>
        new(
            fields.Number(),
            fields.Number(),
            fields.Number(),
            fields.Number(),
            fields.Number(),
            fields.Text(),
            fields.Text(),
            fields.Text()
        );

    public void Write(FieldWriter fields) =>
        fields.Add(Id).Add(TimeMs).Add(Seller).Add(Category).Add(Reserve).Add(Item).Add(Description).Add(Extra);
}

internal sealed record Bid(long Auction, long TimeMs, long Bidder, long Price, string Extra) : IEvent<Bid>
{
    public static Bid Read(FieldReader fields) => new(fields.Number(), fields.Number(), fields.Number(), fields.Number(), fields.Text());

    public void Write(FieldWriter fields) => fields.Add(Auction).Add(TimeMs).Add(Bidder).Add(Price).Add(Extra);

    /// <summary>Returns the result of query 1.</summary>
    public Bid InEuros() => this with { Price = Price * 908 / 1000 };
}

/// <summary>Represents the bids for an auction in the window that begins at a time.</summary>
internal sealed record HotItem(long StartMs, long Auction, long Bids) : IEvent<HotItem>
{
    public static HotItem Read(FieldReader fields) => new(fields.Number(), fields.Number(), fields.Number());

    /// <summary>Returns the item with more bids, or else the older one. Counts only grow, so the order of updates does not matter.</summary>
    public static HotItem Hotter(HotItem first, HotItem second) =>
        second.Bids > first.Bids || (second.Bids == first.Bids && second.Auction < first.Auction) ? second : first;

    public void Write(FieldWriter fields) => fields.Add(StartMs).Add(Auction).Add(Bids);
}

internal ref struct FieldReader(ReadOnlySpan<byte> bytes)
{
    private ReadOnlySpan<byte> rest = bytes;

    public long Number() => BinaryPrimitives.ReadInt64BigEndian(Take(sizeof(long)));

    public string Text() => Encoding.UTF8.GetString(Take(BinaryPrimitives.ReadInt16BigEndian(Take(sizeof(short)))));

    private ReadOnlySpan<byte> Take(int count)
    {
        ReadOnlySpan<byte> taken = rest[..count];
        rest = rest[count..];
        return taken;
    }
}

internal readonly struct FieldWriter(IBufferWriter<byte> target)
{
    public FieldWriter Add(long number)
    {
        BinaryPrimitives.WriteInt64BigEndian(target.GetSpan(sizeof(long)), number);
        target.Advance(sizeof(long));
        return this;
    }

    public FieldWriter Add(string text)
    {
        Span<byte> free = target.GetSpan(sizeof(short) + Encoding.UTF8.GetMaxByteCount(text.Length));
        int length = Encoding.UTF8.GetBytes(text, free[sizeof(short)..]);
        BinaryPrimitives.WriteInt16BigEndian(free, checked((short)length));
        target.Advance(sizeof(short) + length);
        return this;
    }
}
