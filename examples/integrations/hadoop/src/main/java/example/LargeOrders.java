package example;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.io.IOException;
import java.nio.file.Path;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.conf.Configured;
import org.apache.hadoop.io.BytesWritable;
import org.apache.hadoop.io.LongWritable;
import org.apache.hadoop.mapreduce.Job;
import org.apache.hadoop.mapreduce.Mapper;
import org.apache.hadoop.util.Tool;
import org.apache.hadoop.util.ToolRunner;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Copies the orders with a total of 100 or more to another topic, exactly once. Each run continues where the last one ended. */
public final class LargeOrders extends Configured implements Tool {
    public static void main(String[] args) throws Exception {
        System.exit(ToolRunner.run(new LargeOrders(), args));
    }

    @Override
    public int run(String[] args) throws Exception {
        if (args.length != 3) {
            System.err.println("usage: LargeOrders CLIENT_PROPERTIES INPUT_TOPIC OUTPUT_TOPIC");
            return 2;
        }
        return job(getConf(), Path.of(args[0]), args[1], args[2]).waitForCompletion(true) ? 0 : 1;
    }

    public static Job job(Configuration conf, Path client, String input, String output) throws IOException {
        Job job = Job.getInstance(conf, "large orders");
        job.setJarByClass(LargeOrders.class);
        Clients.configure(job.getConfiguration(), client, "hadoop-" + output);
        KafkaInputFormat.readFrom(job, input);
        job.setMapperClass(Filter.class);
        job.setNumReduceTasks(0);
        KafkaOutputFormat.writeTo(job, output);
        return job;
    }

    public static final class Filter extends Mapper<LongWritable, ConsumerRecord<byte[], byte[]>, BytesWritable, BytesWritable> {
        private static final Logger LOG = LoggerFactory.getLogger(Filter.class);
        private static final ObjectMapper JSON = new ObjectMapper();

        @Override
        protected void map(LongWritable offset, ConsumerRecord<byte[], byte[]> record, Context context)
                throws IOException, InterruptedException {
            JsonNode order = parse(record.value());
            if (!order.path("customer").isTextual() || !order.path("total").isIntegralNumber()) {
                LOG.warn("Skipped offset {} of {}-{}: not an order", offset, record.topic(), record.partition());
                context.getCounter("Orders", "Skipped").increment(1);
            } else if (order.get("total").asLong() >= 100) {
                context.write(record.key() == null ? null : new BytesWritable(record.key()), new BytesWritable(record.value()));
            }
        }

        private static JsonNode parse(byte[] value) {
            try {
                return value == null ? MissingNode.getInstance() : JSON.readTree(value);
            } catch (IOException notJson) {
                return MissingNode.getInstance();
            }
        }
    }
}
