using System.Buffers;
using Confluent.Kafka;
using Microsoft.Extensions.Logging;
using Moldau.Streams.Bench.Workloads;
using Streamiz.Kafka.Net;
using Streamiz.Kafka.Net.SerDes;
using Streamiz.Kafka.Net.Stream;
using Streamiz.Kafka.Net.Table;

// Runs a query in Streamiz, until standard input ends: QUERY ID BOOTSTRAP FOLDER.
var app = new StreamBuilder();
var (numbers, texts, persons, bids, items) = (
    new NumberSerDes(),
    new StringSerDes(),
    new EventSerDes<Person>(),
    new EventSerDes<Bid>(),
    new EventSerDes<HotItem>()
);
string output = $"{args[1]}.out";
Action describe = args[0] switch
{
    "q1" => CurrencyConversion,
    "q3" => LocalItems,
    "q5" => HottestAuction,
    "q8" => NewUsers,
    "words" => Words,
    "copy" => Copy,
    _ => throw new ArgumentException($"no query \"{args[0]}\""),
};
describe();
var config = new StreamConfig
{
    ApplicationId = args[1],
    BootstrapServers = args[2],
    StateDir = args[3],
    Guarantee = ProcessingGuarantee.EXACTLY_ONCE,
    AutoOffsetReset = AutoOffsetReset.Earliest,
    // By default librdkafka stops fetching for a second whenever its queue is full.
    FetchQueueBackoffMs = 10,
    Logger = LoggerFactory.Create(static logs => logs.SetMinimumLevel(LogLevel.Warning).AddConsole()),
};
using var stream = new KafkaStream(app.Build(), config);
await stream.StartAsync();
await Console.In.ReadToEndAsync();

void CurrencyConversion() => Read("bids", bids).MapValues((bid, _) => bid.InEuros()).To(output, numbers, bids);

void LocalItems() =>
    Read("auctions", new EventSerDes<Auction>())
        .Filter((_, auction, _) => auction.Category == Auction.FirstCategory)
        .Map((_, auction, _) => KeyValuePair.Create(auction.Seller, auction.Id))
        .Join(
            Read("persons", persons).Filter((_, person, _) => person.IsLocal),
            (auction, person) => person.Offers(auction),
            JoinWindowOptions.Of(Durations.WholeInput, TimeSpan.Zero),
            StreamJoinProps.With(numbers, numbers, persons)
        )
        .To(output, numbers, texts);

void HottestAuction() =>
    Read("bids", bids)
        .GroupByKey()
        .WindowedBy(HoppingWindowOptions.Of(Durations.Window, Durations.Advance, TimeSpan.Zero))
        .Count(RocksDbWindows.As<long, long>("counts").With(numbers, numbers).WithCachingEnabled())
        .ToStream()
        .Map((window, count, _) => KeyValuePair.Create(window.Window.StartMs, new HotItem(window.Window.StartMs, window.Key, count)))
        .GroupByKey<NumberSerDes, EventSerDes<HotItem>>()
        .Reduce(HotItem.Hotter, RocksDb.As<long, HotItem>("hottest").With(numbers, items).WithCachingEnabled())
        .ToStream()
        .To(output, numbers, items);

void NewUsers() =>
    Read("auctions", new EventSerDes<Auction>())
        .Map((_, auction, _) => KeyValuePair.Create(auction.Seller, auction.TimeMs))
        .Join(
            Read("persons", persons),
            (timeMs, person) => person.SellsAt(timeMs)!,
            JoinWindowOptions.Of(Durations.Window, Durations.JoinGrace),
            StreamJoinProps.With(numbers, numbers, persons)
        )
        .Filter((_, result, _) => result is not null)
        .To(output, numbers, texts);

void Words() =>
    Read("lines", texts)
        .FlatMapValues((line, _) => line.Split(' '))
        .GroupBy<string, StringSerDes, StringSerDes>((_, word, _) => word)
        .Count(RocksDb.As<string, long>("counts").With(texts, numbers).WithCachingEnabled())
        .ToStream()
        .To(output, texts, numbers);

// For the tests of a rolling restart.
void Copy() => app.Stream($"{args[1]}.lines", texts, texts).To(output, texts, texts);

IKStream<long, T> Read<T>(string topic, ISerDes<T> values) => app.Stream($"{args[1]}.{topic}", numbers, values);

/// <summary>Serializes numbers as Java does. The serializer of Streamiz is little-endian.</summary>
internal sealed class NumberSerDes : AbstractSerDes<long>
{
    public override byte[] Serialize(long data, SerializationContext context) => Serializers.Int64.Serialize(data, context);

    public override long Deserialize(byte[] data, SerializationContext context) => new FieldReader(data).Number();
}

/// <summary>Serializes events for one stream thread.</summary>
internal sealed class EventSerDes<T> : AbstractSerDes<T>
    where T : class, IEvent<T>
{
    private readonly ArrayBufferWriter<byte> buffer = new();

    public override byte[]? Serialize(T? data, SerializationContext context)
    {
        if (data is null)
            return null;
        buffer.ResetWrittenCount();
        data.Write(new FieldWriter(buffer));
        return buffer.WrittenSpan.ToArray();
    }

    public override T Deserialize(byte[]? data, SerializationContext context) => data is null ? null! : T.Read(new FieldReader(data));
}
