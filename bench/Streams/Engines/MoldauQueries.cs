using System.Buffers;
using Moldau.Client;
using Moldau.Client.Serialization;
using Moldau.Streams.Bench.Workloads;

namespace Moldau.Streams.Bench.Engines;

/// <summary>Runs a query in Moldau.Streams, until standard input ends.</summary>
internal static class MoldauQueries
{
    public static async Task RunAsync(string query, string id, string bootstrap, string folder)
    {
        SerdeSet serdes = SerdeSet
            .Default.With(new EventSerde<Person>())
            .With(new EventSerde<Auction>())
            .With(new EventSerde<Bid>())
            .With(new EventSerde<HotItem>());
        var app = new TopologyBuilder(id, serdes);
        Describe(app, query, id);
        await using KafkaClient client = KafkaClient.Create(bootstrap);
        using var stopping = new CancellationTokenSource();
        var options = new StreamsOptions { Storage = StateStorage.InDirectory(folder) };
        Task running = new StreamsInstance(client, app.Build(), options).RunAsync(stopping.Token);
        await Task.WhenAny(running, Task.Factory.StartNew(Console.In.ReadToEnd, TaskCreationOptions.LongRunning));
        await stopping.CancelAsync();
        await running;
    }

    private static void Describe(TopologyBuilder app, string query, string id)
    {
        string output = $"{id}.out";
        Action describe = query switch
        {
            "q1" => () => Read<Bid>("bids").Select(static bid => bid.InEuros()).To(output),
            "q3" => () => LocalItems(Read<Person>("persons"), Read<Auction>("auctions")).To(output),
            "q5" => () => HottestAuction(Read<Bid>("bids")).To(output),
            "q8" => () => NewUsers(Read<Person>("persons"), Read<Auction>("auctions")).To(output),
            "q11" => () => Sessions(Read<Bid>("bids")).To(output),
            "words" => () => Words(Read<string>("lines")).To(output),
            "state" => () => Replaced(Read<byte[]>("rows")).To(output),
            _ => throw new UsageException($"no query \"{query}\""),
        };
        describe();

        RecordStream<long, T> Read<T>(string topic) => app.Stream<long, T>($"{id}.{topic}");
    }

    private static RecordStream<long, string> LocalItems(RecordStream<long, Person> persons, RecordStream<long, Auction> auctions) =>
        auctions
            .Where(static auction => auction.Category == Auction.FirstCategory)
            .KeyBy(static auction => auction.Seller)
            .Select(static auction => auction.Id)
            .Repartition("by-seller")
            .Join(
                persons.Where(static person => person.IsLocal),
                Windowing.Within(Durations.WholeInput, grace: TimeSpan.Zero),
                static (auction, person) => person.Offers(auction),
                "sellers"
            );

    private static RecordStream<long, HotItem> HottestAuction(RecordStream<long, Bid> bids) =>
        bids.GroupByKey()
            .Window(Windowing.Hopping(Durations.Window, Durations.Advance, grace: TimeSpan.Zero))
            .Count("counts")
            .ToStream()
            .Select(static (window, count) => new HotItem(window.Start.ToUnixTimeMilliseconds(), window.Key, count))
            .GroupBy(static item => item.StartMs, "by-window")
            .Aggregate("hottest", HotItem.Hotter)
            .ToStream();

    private static RecordStream<long, string?> NewUsers(RecordStream<long, Person> persons, RecordStream<long, Auction> auctions) =>
        auctions
            .KeyBy(static auction => auction.Seller)
            .Select(static auction => auction.TimeMs)
            .Repartition("by-seller")
            .Join(
                persons,
                Windowing.Within(Durations.Window, Durations.JoinGrace),
                static (timeMs, person) => person.SellsAt(timeMs),
                "sellers"
            )
            .Where(static result => result is not null);

    private static RecordStream<Windowed<long>, long> Sessions(RecordStream<long, Bid> bids) =>
        bids.GroupBy(static bid => bid.Bidder, "by-bidder")
            .Window(Windowing.Session(Durations.Window, Durations.SessionGrace))
            .Count("sessions")
            .ToStream();

    private static RecordStream<string, long> Words(RecordStream<long, string> lines) =>
        lines.SelectMany(static line => line.Split(' ')).GroupBy(static word => word, "by-word").Count("counts").ToStream();

    private static RecordStream<long, long> Replaced(RecordStream<long, byte[]> rows) =>
        rows.Process<byte[], long>("rows", static (row, context) =>
        {
            if (context.HasState)
                context.Emit(LargeState.Hash(context.State));
            context.State = row;
        });

    private sealed class EventSerde<T> : ISerde<T>
        where T : IEvent<T>
    {
        public void Serialize(T value, IBufferWriter<byte> target, SerializationContext context) => value.Write(new FieldWriter(target));

        public T Deserialize(ReadOnlyMemory<byte> data, SerializationContext context) => T.Read(new FieldReader(data.Span));
    }
}
