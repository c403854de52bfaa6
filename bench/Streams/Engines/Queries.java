import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.Properties;
import java.util.function.Function;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.*;

/** Runs a query in Kafka Streams, until standard input ends: QUERY ID BOOTSTRAP FOLDER. Events.cs has the same values and formats. */
public final class Queries {
    static final long WINDOW_MS = 10_000, FIRST_CATEGORY = 10;
    static final Duration WINDOW = Duration.ofMillis(WINDOW_MS), ADVANCE = Duration.ofSeconds(2), WHOLE_INPUT = Duration.ofHours(10);
    static final Duration JOIN_GRACE = Duration.ofMinutes(5), SESSION_GRACE = Duration.ofMinutes(1);

    static final Serde<Long> LONG = Serdes.Long();
    static final Serde<String> STRING = Serdes.String();
    static final Serde<Person> PERSON =
        serde(in -> new Person(in.getLong(), in.getLong(), text(in), text(in), text(in), text(in), text(in), text(in)));
    static final Serde<Auction> AUCTION =
        serde(in -> new Auction(in.getLong(), in.getLong(), in.getLong(), in.getLong(), in.getLong(), text(in), text(in), text(in)));
    static final Serde<Bid> BID = serde(in -> new Bid(in.getLong(), in.getLong(), in.getLong(), in.getLong(), text(in)));
    static final Serde<HotItem> HOT_ITEM = serde(in -> new HotItem(in.getLong(), in.getLong(), in.getLong()));

    final StreamsBuilder app = new StreamsBuilder();
    final String id, output;

    Queries(String id) {
        this.id = id;
        output = id + ".out";
    }

    public static void main(String[] args) throws Exception {
        var queries = new Queries(args[1]);
        switch (args[0]) {
            case "q1" -> queries.currencyConversion();
            case "q3" -> queries.localItems();
            case "q5" -> queries.hottestAuction();
            case "q8" -> queries.newUsers();
            case "q11" -> queries.sessions();
            case "words" -> queries.words();
            default -> throw new IllegalArgumentException("no query " + args[0]);
        }

        var properties = new Properties();
        properties.put("application.id", args[1]);
        properties.put("bootstrap.servers", args[2]);
        properties.put("state.dir", args[3]);
        properties.put("processing.guarantee", "exactly_once_v2");
        // The largest batch and the cache of Moldau.Streams. The defaults of Kafka Streams are 16 KiB and 10 MiB.
        properties.put("producer.batch.size", 256 << 10);
        properties.put("statestore.cache.max.bytes", 32L << 20);
        try (var streams = new KafkaStreams(queries.app.build(), properties)) {
            streams.setStateListener((now, before) -> {
                if (now == KafkaStreams.State.ERROR)
                    Runtime.getRuntime().halt(1);
            });
            streams.start();
            System.in.readAllBytes();
        }
    }

    void currencyConversion() {
        read("bids", BID).mapValues(Bid::inEuros).to(output, Produced.with(LONG, BID));
    }

    void localItems() {
        read("auctions", AUCTION)
            .filter((key, auction) -> auction.category == FIRST_CATEGORY)
            .map((key, auction) -> KeyValue.pair(auction.seller, auction.id))
            .join(
                read("persons", PERSON).filter((key, person) -> person.isLocal()),
                (auction, person) -> person.offers(auction),
                JoinWindows.ofTimeDifferenceWithNoGrace(WHOLE_INPUT),
                StreamJoined.with(LONG, LONG, PERSON))
            .to(output, Produced.with(LONG, STRING));
    }

    void hottestAuction() {
        read("bids", BID)
            .groupByKey()
            .windowedBy(TimeWindows.ofSizeWithNoGrace(WINDOW).advanceBy(ADVANCE))
            .count()
            .toStream()
            .map((window, count) -> KeyValue.pair(window.window().start(), new HotItem(window.window().start(), window.key(), count)))
            .groupByKey(Grouped.with(LONG, HOT_ITEM))
            .reduce(HotItem::hotter)
            .toStream()
            .to(output, Produced.with(LONG, HOT_ITEM));
    }

    void newUsers() {
        read("auctions", AUCTION)
            .map((key, auction) -> KeyValue.pair(auction.seller, auction.timeMs))
            .join(
                read("persons", PERSON),
                (timeMs, person) -> person.sellsAt(timeMs),
                JoinWindows.ofTimeDifferenceAndGrace(WINDOW, JOIN_GRACE),
                StreamJoined.with(LONG, LONG, PERSON))
            .filter((key, result) -> result != null)
            .to(output, Produced.with(LONG, STRING));
    }

    void sessions() {
        read("bids", BID)
            .groupBy((key, bid) -> bid.bidder, Grouped.with(LONG, BID))
            .windowedBy(SessionWindows.ofInactivityGapAndGrace(WINDOW, SESSION_GRACE))
            .count()
            .toStream()
            .to(output, Produced.with(WindowedSerdes.sessionWindowedSerdeFrom(Long.class), LONG));
    }

    void words() {
        read("lines", STRING)
            .flatMapValues(line -> Arrays.asList(line.split(" ")))
            .groupBy((key, word) -> word, Grouped.with(STRING, STRING))
            .count()
            .toStream()
            .to(output, Produced.with(STRING, LONG));
    }

    <T> KStream<Long, T> read(String topic, Serde<T> values) {
        return app.stream(id + "." + topic, Consumed.with(LONG, values));
    }

    static <T extends Event> Serde<T> serde(Function<ByteBuffer, T> read) {
        // One stream thread calls it.
        var out = ByteBuffer.allocate(4096);
        return Serdes.serdeFrom(
            (topic, value) -> {
                if (value == null)
                    return null;
                value.write(out.clear());
                return Arrays.copyOf(out.array(), out.position());
            },
            (topic, bytes) -> bytes == null ? null : read.apply(ByteBuffer.wrap(bytes)));
    }

    static String text(ByteBuffer in) {
        int length = in.getShort(), start = in.position();
        in.position(start + length);
        return new String(in.array(), start, length, UTF_8);
    }

    static void put(ByteBuffer out, String... texts) {
        for (String text : texts) {
            byte[] bytes = text.getBytes(UTF_8);
            out.putShort((short) bytes.length).put(bytes);
        }
    }

    interface Event {
        void write(ByteBuffer out);
    }

    record Person(long id, long timeMs, String name, String email, String card, String city, String state, String extra) implements Event {
        public void write(ByteBuffer out) {
            put(out.putLong(id).putLong(timeMs), name, email, card, city, state, extra);
        }

        boolean isLocal() {
            return state.equals("OR") || state.equals("ID") || state.equals("CA");
        }

        String offers(long auction) {
            return name + "," + city + "," + state + "," + auction;
        }

        String sellsAt(long auctionMs) {
            return auctionMs / WINDOW_MS == timeMs / WINDOW_MS ? name + "," + (timeMs - timeMs % WINDOW_MS) : null;
        }
    }

    record Auction(long id, long timeMs, long seller, long category, long reserve, String item, String description, String extra)
        implements Event {
        public void write(ByteBuffer out) {
            put(out.putLong(id).putLong(timeMs).putLong(seller).putLong(category).putLong(reserve), item, description, extra);
        }
    }

    record Bid(long auction, long timeMs, long bidder, long price, String extra) implements Event {
        public void write(ByteBuffer out) {
            put(out.putLong(auction).putLong(timeMs).putLong(bidder).putLong(price), extra);
        }

        Bid inEuros() {
            return new Bid(auction, timeMs, bidder, price * 908 / 1000, extra);
        }
    }

    record HotItem(long startMs, long auction, long bids) implements Event {
        public void write(ByteBuffer out) {
            out.putLong(startMs).putLong(auction).putLong(bids);
        }

        HotItem hotter(HotItem other) {
            return other.bids > bids || (other.bids == bids && other.auction < auction) ? other : this;
        }
    }
}
