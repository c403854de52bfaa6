import org.apache.spark.TaskContext;
import org.apache.spark.api.plugin.DriverPlugin;
import org.apache.spark.api.plugin.ExecutorPlugin;
import org.apache.spark.api.plugin.SparkPlugin;
import org.apache.spark.util.TaskCompletionListener;

/** Fails the first attempt of one task in each of the two stages of a batch, after the attempt has done its work. */
public final class FailingSparkTask implements SparkPlugin {
    @Override
    public DriverPlugin driverPlugin() {
        return null;
    }

    @Override
    public ExecutorPlugin executorPlugin() {
        return new ExecutorPlugin() {
            @Override
            public void onTaskStart() {
                TaskContext task = TaskContext.get();
                if (task.partitionId() == 0 && task.attemptNumber() == 0) {
                    task.addTaskCompletionListener((TaskCompletionListener) ended -> {
                        throw new IllegalStateException("injected failure in stage " + task.stageId());
                    });
                }
            }
        };
    }
}
