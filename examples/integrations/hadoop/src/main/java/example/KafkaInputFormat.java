package example;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.hadoop.io.LongWritable;
import org.apache.hadoop.mapreduce.InputFormat;
import org.apache.hadoop.mapreduce.InputSplit;
import org.apache.hadoop.mapreduce.Job;
import org.apache.hadoop.mapreduce.JobContext;
import org.apache.hadoop.mapreduce.RecordReader;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/**
 * Reads the committed records of a topic, with one task for each partition: from the offset of the job's group to the last stable offset
 * at the time of submission. A mapper gets the offset and the record.
 */
public final class KafkaInputFormat extends InputFormat<LongWritable, ConsumerRecord<byte[], byte[]>> {
    private static final String TOPIC = "kafka.input.topic";

    public static void readFrom(Job job, String topic) {
        job.setInputFormatClass(KafkaInputFormat.class);
        job.getConfiguration().set(TOPIC, topic);
    }

    @Override
    public List<InputSplit> getSplits(JobContext job) throws IOException {
        String topic = job.getConfiguration().get(TOPIC);
        try (Consumer<byte[], byte[]> consumer = Clients.consumer(job.getConfiguration())) {
            Set<TopicPartition> partitions = new HashSet<>();
            consumer.partitionsFor(topic).forEach(info -> partitions.add(new TopicPartition(topic, info.partition())));
            if (partitions.isEmpty()) {
                throw new IOException("The topic " + topic + " does not exist. Create it with: moldau topic create " + topic);
            }
            consumer.assign(partitions);
            Map<TopicPartition, OffsetAndMetadata> committed = consumer.committed(partitions);
            Map<TopicPartition, Long> first = consumer.beginningOffsets(partitions);
            Map<TopicPartition, Long> end = consumer.endOffsets(partitions);
            List<InputSplit> splits = new ArrayList<>();
            for (TopicPartition partition : partitions) {
                long start = committed.get(partition) == null ? first.get(partition) : committed.get(partition).offset();
                if (start < first.get(partition) || start > end.get(partition)) {
                    throw new IOException(String.format(
                        "The group %s is at offset %d of %s, which has the offsets %d to %d. Reset the offsets of the group to go on",
                        Clients.group(job.getConfiguration()), start, partition, first.get(partition), end.get(partition)));
                }
                if (start < end.get(partition)) {
                    splits.add(new KafkaSplit(partition, start, end.get(partition)));
                }
            }
            return splits;
        }
    }

    @Override
    public RecordReader<LongWritable, ConsumerRecord<byte[], byte[]>> createRecordReader(InputSplit split, TaskAttemptContext task) {
        return new Reader();
    }

    private static final class Reader extends RecordReader<LongWritable, ConsumerRecord<byte[], byte[]>> {
        private KafkaSplit split;
        private Consumer<byte[], byte[]> consumer;
        private Iterator<ConsumerRecord<byte[], byte[]>> fetched = Collections.emptyIterator();
        private ConsumerRecord<byte[], byte[]> current;

        @Override
        public void initialize(InputSplit input, TaskAttemptContext task) {
            split = (KafkaSplit) input;
            split.storeIn(task.getConfiguration());
            consumer = Clients.consumer(task.getConfiguration());
            consumer.assign(List.of(split.partition));
            consumer.seek(split.partition, split.start);
        }

        @Override
        public boolean nextKeyValue() {
            // The position decides, because a split can end with markers and aborted records, which poll does not return.
            // Hadoop ends an attempt that waits here for longer than mapreduce.task.timeout.
            while (!fetched.hasNext()) {
                if (consumer.position(split.partition) >= split.end) {
                    return false;
                }
                fetched = consumer.poll(Duration.ofSeconds(1)).iterator();
            }
            current = fetched.next();
            return current.offset() < split.end;
        }

        @Override
        public LongWritable getCurrentKey() {
            return new LongWritable(current.offset());
        }

        @Override
        public ConsumerRecord<byte[], byte[]> getCurrentValue() {
            return current;
        }

        @Override
        public float getProgress() {
            return current == null ? 0 : Math.min(1, (float) (current.offset() - split.start) / split.getLength());
        }

        @Override
        public void close() {
            if (consumer != null) {
                consumer.close();
                consumer = null;
            }
        }
    }
}
