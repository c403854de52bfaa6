package example;

import java.nio.file.Path;
import org.apache.storm.Config;
import org.apache.storm.StormSubmitter;
import org.apache.storm.kafka.bolt.KafkaBolt;
import org.apache.storm.kafka.bolt.mapper.FieldNameBasedTupleToKafkaMapper;
import org.apache.storm.kafka.spout.KafkaSpout;
import org.apache.storm.kafka.spout.KafkaSpoutConfig;
import org.apache.storm.topology.BasicOutputCollector;
import org.apache.storm.topology.OutputFieldsDeclarer;
import org.apache.storm.topology.TopologyBuilder;
import org.apache.storm.topology.base.BaseBasicBolt;
import org.apache.storm.tuple.Fields;
import org.apache.storm.tuple.Tuple;
import org.apache.storm.tuple.Values;

/** Copies the orders with a total of 100 or more to another topic, at least once: the spout commits an offset when its tuple is acked. */
public final class LargeOrders {
    private LargeOrders() {}

    public static void main(String[] args) throws Exception {
        if (args.length != 3) {
            System.err.println("usage: LargeOrders CLIENT_PROPERTIES INPUT_TOPIC OUTPUT_TOPIC");
            System.exit(2);
        }
        Clients clients = new Clients(Path.of(args[0]));
        KafkaSpoutConfig<String, String> source = KafkaSpoutConfig.builder(clients.bootstrap(), args[1])
            .setProp(clients.consumer())
            .setProp("group.id", "storm-" + args[2])
            .setProcessingGuarantee(KafkaSpoutConfig.ProcessingGuarantee.AT_LEAST_ONCE)
            .setOffsetCommitPeriodMs(1000)
            .build();
        KafkaBolt<String, String> sink = new KafkaBolt<String, String>()
            .withProducerProperties(clients.producer())
            .withTopicSelector(args[2])
            .withTupleToKafkaMapper(new FieldNameBasedTupleToKafkaMapper<>("key", "value"));

        TopologyBuilder topology = new TopologyBuilder();
        topology.setSpout("orders", new KafkaSpout<>(source));
        topology.setBolt("filter", new Filter(), 2).shuffleGrouping("orders");
        topology.setBolt("sink", sink).shuffleGrouping("filter");

        Config config = new Config();
        config.setMaxSpoutPending(1000);
        StormSubmitter.submitTopology("large-orders", config, topology.createTopology());
    }

    /** A basic bolt anchors what it emits and acks its input, so a record that the sink cannot write is replayed. */
    private static final class Filter extends BaseBasicBolt {
        private static final long serialVersionUID = 1;

        @Override
        public void execute(Tuple record, BasicOutputCollector collector) {
            if (Order.of(record).filter(order -> order.total() >= 100).isPresent()) {
                collector.emit(new Values(record.getStringByField("key"), record.getStringByField("value")));
            }
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("key", "value"));
        }
    }
}
