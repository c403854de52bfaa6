import example.KafkaInputFormat;
import example.KafkaOutputFormat;
import example.LargeOrders;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.io.BytesWritable;
import org.apache.hadoop.io.LongWritable;
import org.apache.hadoop.mapreduce.InputSplit;
import org.apache.hadoop.mapreduce.Job;
import org.apache.hadoop.mapreduce.TaskAttemptContext;
import org.apache.hadoop.mapreduce.TaskAttemptID;
import org.apache.hadoop.mapreduce.TaskType;
import org.apache.hadoop.mapreduce.lib.map.WrappedMapper;
import org.apache.hadoop.mapreduce.task.MapContextImpl;
import org.apache.hadoop.mapreduce.task.TaskAttemptContextImpl;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * Runs attempts of the tasks of the Hadoop example in the orders that YARN can cause; the local job runner never repeats a task.
 * Arguments: as for the example, with an input of three partitions. Prints the outcome of each commit.
 */
public final class HadoopAttempts {
    private static Job job;
    private static int attempts;

    public static void main(String[] args) throws Exception {
        job = LargeOrders.job(new Configuration(), Path.of(args[0]), args[1], args[2]);
        List<InputSplit> splits = new KafkaInputFormat().getSplits(job);

        // Two attempts run side by side, and even the loser commits.
        Attempt first = new Attempt(splits.get(0)).map();
        Attempt speculative = new Attempt(splits.get(0)).map();
        speculative.commit("speculative");
        first.commit("overtaken");

        // An attempt is killed before its commit. The next commits, but is repeated because its report is lost.
        Attempt killed = new Attempt(splits.get(1)).map();
        new KafkaOutputFormat().getOutputCommitter(killed).abortTask(killed);
        new Attempt(splits.get(1)).map().commit("unreported");
        new Attempt(splits.get(1)).map().commit("repeated");

        // An attempt stalls within its transaction, and goes on after its successor has committed.
        Attempt successor = new Attempt(splits.get(2)).map();
        Attempt stalled = new Attempt(splits.get(2)).map();
        stalled.duringCommit = () -> successor.commit("successor");
        stalled.commit("stalled");
    }

    private static final class Attempt extends TaskAttemptContextImpl {
        private final InputSplit split;
        private Runnable duringCommit;
        private int sent;

        Attempt(InputSplit split) {
            super(new Configuration(job.getConfiguration()), new TaskAttemptID("test", 1, TaskType.MAP, 0, attempts++));
            this.split = split;
        }

        Attempt map() throws Exception {
            KafkaOutputFormat output = new KafkaOutputFormat();
            var writer = output.getRecordWriter(this);
            try (var reader = new KafkaInputFormat().createRecordReader(split, this)) {
                reader.initialize(split, this);
                var context = new MapContextImpl<>(
                    getConfiguration(), getTaskAttemptID(), reader, writer, output.getOutputCommitter(this), new DummyReporter(), split);
                new LargeOrders.Filter().run(
                    new WrappedMapper<LongWritable, ConsumerRecord<byte[], byte[]>, BytesWritable, BytesWritable>().getMapContext(context));
            }
            writer.close(this);
            return this;
        }

        void commit(String name) {
            try {
                new KafkaOutputFormat().getOutputCommitter(this).commitTask(this);
                System.out.println(name + (sent > 0 ? " wrote" : " wrote nothing"));
            } catch (IOException e) {
                e.printStackTrace();
                System.out.println(name + " failed");
            }
        }

        /** Counts records: the committer reports progress after each. */
        @Override
        public void progress() {
            if (++sent == 100 && duringCommit != null) {
                duringCommit.run();
            }
        }
    }
}
