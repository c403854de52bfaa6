package example;

import java.nio.file.Path;
import org.apache.storm.Config;
import org.apache.storm.StormSubmitter;
import org.apache.storm.kafka.spout.FirstPollOffsetStrategy;
import org.apache.storm.kafka.spout.trident.KafkaTridentSpoutConfig;
import org.apache.storm.kafka.spout.trident.KafkaTridentSpoutOpaque;
import org.apache.storm.kafka.trident.TridentKafkaStateFactory;
import org.apache.storm.kafka.trident.TridentKafkaStateUpdater;
import org.apache.storm.kafka.trident.mapper.FieldNameBasedTupleToKafkaMapper;
import org.apache.storm.kafka.trident.selector.DefaultTopicSelector;
import org.apache.storm.trident.TridentTopology;
import org.apache.storm.trident.operation.builtin.Sum;
import org.apache.storm.trident.testing.MemoryMapState;
import org.apache.storm.trident.tuple.TridentTuple;
import org.apache.storm.tuple.Fields;
import org.apache.storm.tuple.Values;

/**
 * Sums the orders of each customer with Trident, and writes the totals that changed to a topic, with the customer as the key.
 *
 * <p>The opaque state keeps the previous sum, so a replayed batch does not count twice. Totals are written at least once. The state is in
 * the memory of the worker; a topology that must survive its worker needs an opaque state in a database.
 */
public final class CustomerTotals {
    private CustomerTotals() {}

    @SuppressWarnings("unchecked") // Storm's mapper for Trident implements a raw type.
    public static void main(String[] args) throws Exception {
        if (args.length != 3) {
            System.err.println("usage: CustomerTotals CLIENT_PROPERTIES INPUT_TOPIC OUTPUT_TOPIC");
            System.exit(2);
        }
        Clients clients = new Clients(Path.of(args[0]));
        KafkaTridentSpoutConfig<String, String> source = KafkaTridentSpoutConfig.builder(clients.bootstrap(), args[1])
            .setProp(clients.consumer())
            // A new topology has no sums, so it reads the whole topic.
            .setFirstPollOffsetStrategy(FirstPollOffsetStrategy.EARLIEST)
            // A batch is one poll of each partition. The poll must outlast a waiting fetch, or a replayed batch comes back empty.
            .setProp("fetch.max.wait.ms", 100)
            .setPollTimeoutMs(1000)
            .build();
        TridentKafkaStateFactory<String, String> sink = new TridentKafkaStateFactory<String, String>()
            .withProducerProperties(clients.producer())
            .withKafkaTopicSelector(new DefaultTopicSelector(args[2]))
            .withTridentTupleToKafkaMapper(new FieldNameBasedTupleToKafkaMapper<>("key", "value"));

        Fields record = new Fields("key", "value");
        TridentTopology topology = new TridentTopology();
        topology.newStream("orders-for-" + args[2], new KafkaTridentSpoutOpaque<>(source))
            .flatMap(CustomerTotals::parse, new Fields("customer", "total"))
            .groupBy(new Fields("customer"))
            .persistentAggregate(new MemoryMapState.Factory(), new Fields("total"), new Sum(), new Fields("sum"))
            .newValuesStream()
            .map(total -> new Values(total.getStringByField("customer"), total.getValueByField("sum").toString()), record)
            .partitionPersist(sink, record, new TridentKafkaStateUpdater<String, String>(), new Fields());

        // With several batches in flight, Storm 2.8.3 can miscount after a failed batch.
        Config config = new Config();
        config.setMaxSpoutPending(1);
        StormSubmitter.submitTopology("customer-totals", config, topology.build());
    }

    private static Iterable<Values> parse(TridentTuple record) {
        return Order.of(record).map(order -> new Values(order.customer(), order.total())).stream().toList();
    }
}
