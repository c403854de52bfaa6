package workload;

import static workload.History.log;
import static workload.History.nameOf;
import static workload.History.now;
import static workload.History.sleep;

import java.time.Duration;
import java.util.Arrays;
import java.util.Random;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;

/** Writes numbered records to the topic "app" at a fixed rate. */
record Appender(Clients clients, int writer) implements Runnable {
    @Override
    public void run() {
        Options options = clients.options;
        Random random = new Random(options.seed * 31L + writer);
        long[] nextSequences = new long[options.topics.get("app")];
        KafkaProducer<byte[], byte[]> producer = clients.producer();
        long began = now();
        for (long sent = 0; clients.isWriting; sent++) {
            long delay = began + sent * 1000 / options.recordsPerSecond - now();
            if (delay > 0) sleep(delay);
            // A producer that was blocked for long does not catch up with a flood.
            if (delay < -3000) began -= delay;
            int partition = random.nextInt(nextSequences.length);
            send(producer, partition, nextSequences[partition]++);
        }
        producer.close(Duration.ofSeconds(70));
        log("sent", writer, Arrays.stream(nextSequences).boxed().toList());
    }

    private void send(KafkaProducer<byte[], byte[]> producer, int partition, long sequence) {
        long began = now();
        Callback callback = (metadata, error) -> {
            if (error == null)
                log("ack", writer, partition, sequence, metadata.offset(), now() - began);
            else
                log("nak", writer, partition, sequence, nameOf(error), now() - began);
        };
        try {
            producer.send(Values.record("app", partition, "A", writer, partition, sequence), callback);
        } catch (RuntimeException error) {
            callback.onCompletion(null, error);
            sleep(50);
        }
    }
}
