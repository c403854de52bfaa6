package example;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.io.BytesWritable;
import org.apache.hadoop.mapreduce.Job;
import org.apache.hadoop.mapreduce.JobContext;
import org.apache.hadoop.mapreduce.OutputCommitter;
import org.apache.hadoop.mapreduce.OutputFormat;
import org.apache.hadoop.mapreduce.RecordWriter;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;

/**
 * Writes the output of each task, and the end of its {@link KafkaSplit} as the offset of the job's group, in one transaction.
 *
 * <p>An attempt collects its output in a local file, and opens the transaction only when Hadoop lets it commit. Speculative attempts
 * therefore do not fence each other, and a slow mapper does not hold back the consumers of the topic. A null key or value is written as
 * null.
 */
public final class KafkaOutputFormat extends OutputFormat<BytesWritable, BytesWritable> {
    private static final String TOPIC = "kafka.output.topic";
    private static final String SPOOL = "kafka.task.spool";

    public static void writeTo(Job job, String topic) {
        job.setOutputFormatClass(KafkaOutputFormat.class);
        job.getConfiguration().set(TOPIC, topic);
    }

    @Override
    public void checkOutputSpecs(JobContext job) throws IOException {
        if (job.getNumReduceTasks() != 0) {
            throw new IOException("KafkaOutputFormat commits the input offsets of map tasks. Call job.setNumReduceTasks(0)");
        }
        String topic = job.getConfiguration().get(TOPIC);
        try (Consumer<byte[], byte[]> consumer = Clients.consumer(job.getConfiguration())) {
            if (consumer.partitionsFor(topic).isEmpty()) {
                throw new IOException("The topic " + topic + " does not exist. Create it with: moldau topic create " + topic);
            }
        }
    }

    @Override
    public RecordWriter<BytesWritable, BytesWritable> getRecordWriter(TaskAttemptContext task) throws IOException {
        Path spool = Files.createTempFile(task.getTaskAttemptID().toString(), ".spool");
        spool.toFile().deleteOnExit();
        task.getConfiguration().set(SPOOL, spool.toString());
        DataOutputStream out = new DataOutputStream(new BufferedOutputStream(Files.newOutputStream(spool)));
        return new RecordWriter<>() {
            @Override
            public void write(BytesWritable key, BytesWritable value) throws IOException {
                writeBytes(out, key);
                writeBytes(out, value);
            }

            @Override
            public void close(TaskAttemptContext ended) throws IOException {
                out.close();
            }
        };
    }

    @Override
    public OutputCommitter getOutputCommitter(TaskAttemptContext task) {
        return new Committer();
    }

    private static void writeBytes(DataOutputStream out, BytesWritable bytes) throws IOException {
        out.writeInt(bytes == null ? -1 : bytes.getLength());
        if (bytes != null) {
            out.write(bytes.getBytes(), 0, bytes.getLength());
        }
    }

    private static byte[] readBytes(DataInputStream in) throws IOException {
        int length = in.readInt();
        if (length < 0) {
            return null;
        }
        byte[] bytes = new byte[length];
        in.readFully(bytes);
        return bytes;
    }

    private static final class Committer extends OutputCommitter {
        @Override
        public void setupJob(JobContext job) {}

        @Override
        public void setupTask(TaskAttemptContext task) {}

        /** Returns true also for a task without output, which still moves the offset. */
        @Override
        public boolean needsTaskCommit(TaskAttemptContext task) {
            return true;
        }

        @Override
        public void commitTask(TaskAttemptContext task) throws IOException {
            Configuration conf = task.getConfiguration();
            KafkaSplit split = KafkaSplit.storedIn(conf);
            // All attempts for a partition, of all runs of the job, share one transactional id.
            try (Producer<byte[], byte[]> producer = Clients.producer(conf, Clients.group(conf) + "-" + split.partition);
                 Consumer<byte[], byte[]> consumer = Clients.consumer(conf)) {
                // Fences earlier attempts and ends their transaction. The offset must be read after this call: from here on,
                // another attempt can move it only by fencing this one.
                producer.initTransactions();
                OffsetAndMetadata committed = consumer.committed(Set.of(split.partition)).get(split.partition);
                if (committed == null || committed.offset() == split.start) {
                    producer.beginTransaction();
                    send(task, producer);
                    producer.sendOffsetsToTransaction(Map.of(split.partition, new OffsetAndMetadata(split.end)), consumer.groupMetadata());
                    producer.commitTransaction();
                } else if (committed.offset() < split.end) {
                    throw new IOException("Another run moved the offset to " + committed.offset() + " during " + split + ". Run the job again");
                }
                // Otherwise another attempt has committed these records.
            } catch (KafkaException e) {
                // Closing the producer aborts the transaction. If that fails too, the next attempt or the timeout does.
                throw new IOException("The transaction for " + split + " failed", e);
            } finally {
                abortTask(task);
            }
        }

        @Override
        public void abortTask(TaskAttemptContext task) throws IOException {
            String spool = task.getConfiguration().get(SPOOL);
            if (spool != null) {
                Files.deleteIfExists(Path.of(spool));
            }
        }

        private static void send(TaskAttemptContext task, Producer<byte[], byte[]> producer) throws IOException {
            String topic = task.getConfiguration().get(TOPIC);
            Path spool = Path.of(task.getConfiguration().get(SPOOL));
            try (DataInputStream in = new DataInputStream(new BufferedInputStream(Files.newInputStream(spool)))) {
                while (in.available() > 0) {
                    // A record that cannot be sent fails the transaction, so its result needs no check.
                    producer.send(new ProducerRecord<>(topic, readBytes(in), readBytes(in)));
                    task.progress();
                }
            }
        }
    }
}
