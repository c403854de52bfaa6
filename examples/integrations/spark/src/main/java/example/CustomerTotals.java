package example;

import static org.apache.spark.sql.functions.col;
import static org.apache.spark.sql.functions.count_if;
import static org.apache.spark.sql.functions.not;
import static org.apache.spark.sql.functions.sum;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.apache.spark.sql.streaming.StreamingQueryProgress;
import org.apache.spark.sql.streaming.Trigger;

/**
 * Sums the orders of each customer, and writes the totals that changed to a topic, with the customer as the key.
 *
 * <p>Each order counts once, because offsets and sums are in one checkpoint. Spark's Kafka sink writes at least once, so a record holds
 * the total and not the increment: a repeated record changes nothing.
 */
public final class CustomerTotals {
    private CustomerTotals() {}

    public static void main(String[] args) throws Exception {
        if (args.length != 4) {
            System.err.println("usage: CustomerTotals CLIENT_PROPERTIES INPUT_TOPIC OUTPUT_TOPIC CHECKPOINT_FOLDER");
            System.exit(2);
        }
        Map<String, String> client = options(Path.of(args[0]));
        SparkSession spark = SparkSession.builder().appName("customer totals").getOrCreate();

        Dataset<Row> records = spark.readStream().format("kafka")
            .options(client)
            .option("subscribe", args[1])
            .option("startingOffsets", "earliest")
            // The default would count the orders of aborted transactions.
            .option("kafka.isolation.level", "read_committed")
            .load();

        Column isOrder = col("customer").isNotNull().and(col("total").isNotNull());
        Dataset<Row> totals = records
            .selectExpr("from_json(CAST(value AS STRING), 'customer STRING, total BIGINT') AS parsed")
            .select("parsed.*")
            .observe("skipped", count_if(not(isOrder)))
            .where(isOrder)
            .groupBy("customer")
            .agg(sum("total").as("total"));

        StreamingQuery query = totals.selectExpr("customer AS key", "CAST(total AS STRING) AS value")
            .writeStream().format("kafka")
            .options(client)
            .option("topic", args[2])
            .option("checkpointLocation", args[3])
            .outputMode("update")
            // Ends at the present end of the topic. Without a trigger the query runs until it is stopped.
            .trigger(Trigger.AvailableNow())
            .start();
        query.awaitTermination();

        for (StreamingQueryProgress batch : query.recentProgress()) {
            Row skipped = batch.observedMetrics().get("skipped");
            if (skipped != null && skipped.getLong(0) > 0) {
                System.err.println("Skipped records that are not orders in batch " + batch.batchId() + ": " + skipped.getLong(0));
            }
        }
        spark.stop();
    }

    /** Reads a client properties file. Spark passes options with the prefix {@code kafka.} to its clients. */
    private static Map<String, String> options(Path file) throws IOException {
        Properties settings = new Properties();
        try (InputStream in = Files.newInputStream(file)) {
            settings.load(in);
        }
        if (!settings.containsKey("bootstrap.servers")) {
            throw new IOException(file + " has no bootstrap.servers. Add a line such as bootstrap.servers=127.0.0.1:9092");
        }
        Map<String, String> options = new HashMap<>();
        settings.stringPropertyNames().forEach(key -> options.put("kafka." + key, settings.getProperty(key)));
        return options;
    }
}
