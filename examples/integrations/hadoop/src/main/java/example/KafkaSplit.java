package example;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.io.Writable;
import org.apache.hadoop.mapreduce.InputSplit;
import org.apache.kafka.common.TopicPartition;

/** The input of one task: the offsets of a partition from {@code start} up to, but without, {@code end}. */
public final class KafkaSplit extends InputSplit implements Writable {
    private static final String KEY = "kafka.task.split";

    TopicPartition partition;
    long start;
    long end;

    /** For Hadoop, which calls {@link #readFields} next. */
    public KafkaSplit() {}

    KafkaSplit(TopicPartition partition, long start, long end) {
        this.partition = partition;
        this.start = start;
        this.end = end;
    }

    /** Stores the split in the configuration of its task, because Hadoop does not pass it to the output format. */
    void storeIn(Configuration task) {
        task.set(KEY, partition.topic() + "," + partition.partition() + "," + start + "," + end);
    }

    static KafkaSplit storedIn(Configuration task) throws IOException {
        String[] parts = task.getStrings(KEY);
        if (parts == null) {
            throw new IOException("KafkaOutputFormat needs a job with KafkaInputFormat and without reducers");
        }
        return new KafkaSplit(new TopicPartition(parts[0], Integer.parseInt(parts[1])), Long.parseLong(parts[2]), Long.parseLong(parts[3]));
    }

    @Override
    public long getLength() {
        return end - start;
    }

    @Override
    public String[] getLocations() {
        return new String[0];
    }

    @Override
    public void write(DataOutput out) throws IOException {
        out.writeUTF(partition.topic());
        out.writeInt(partition.partition());
        out.writeLong(start);
        out.writeLong(end);
    }

    @Override
    public void readFields(DataInput in) throws IOException {
        partition = new TopicPartition(in.readUTF(), in.readInt());
        start = in.readLong();
        end = in.readLong();
    }

    @Override
    public String toString() {
        return partition + " [" + start + ", " + end + ")";
    }
}
