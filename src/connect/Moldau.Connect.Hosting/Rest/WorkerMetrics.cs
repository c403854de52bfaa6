using System.Diagnostics.Metrics;
using System.Globalization;
using System.Text;
using Moldau.Connect.Hosting.Running;
using Moldau.Connect.Hosting.Storage;
using Moldau.ServiceSupport.Metrics;
using Label = System.Collections.Generic.KeyValuePair<string, object?>;

namespace Moldau.Connect.Hosting.Rest;

/// <summary>
/// Offers the metrics of the jobs on this worker, as text for Prometheus and through the meter <c>Moldau.Connect</c>. The names are those
/// that the JMX exporter makes of Connect's with Strimzi's rules. Thread-safe.
/// </summary>
internal sealed class WorkerMetrics : IDisposable
{
    private const string Prefix = "kafka_connect_";

    private readonly Meter meter = new("Moldau.Connect");
    private readonly Herder herder;
    private readonly List<(string Name, bool IsCounter, string Help, Func<IEnumerable<Measurement<long>>> Read)> families = [];

    public WorkerMetrics(Herder herder)
    {
        this.herder = herder;
        AddWorker();
        AddTasks();
    }

    private IEnumerable<JobRunner> Connectors => herder.Runners.Values.Where(static job => !job.Id.IsTask);

    private IEnumerable<JobRunner> Tasks => herder.Runners.Values.Where(static job => job.Id.IsTask);

    /// <summary>Returns all metrics in Prometheus' text format.</summary>
    public string ToText()
    {
        TextBuffer text = new();
        PrometheusWriter writer = new(text);
        foreach ((string name, bool isCounter, string help, Func<IEnumerable<Measurement<long>>> read) in families)
        {
            writer.BeginMetric(name, help, isCounter ? "counter" : "gauge");
            foreach (Measurement<long> sample in read())
            {
                writer.BeginSample();
                foreach (Label label in sample.Tags)
                    writer.AddLabel(label.Key, Convert.ToString(label.Value, CultureInfo.InvariantCulture)!);
                writer.EndSample(sample.Value);
            }
        }

        return Encoding.UTF8.GetString(text.Written.Span);
    }

    /// <inheritdoc/>
    public void Dispose() => meter.Dispose();

    private static Measurement<long> Of(JobRunner job, long value, params Label[] more) =>
        new(
            value,
            (Label[])
                [new("connector", job.Id.Connector), .. job.Id.IsTask ? [new Label("task", job.Id.Task)] : Array.Empty<Label>(), .. more]
        );

    private static Measurement<long> StatusOf(JobRunner job) => Of(job, 1, new Label("status", job.Status.StateName.ToLowerInvariant()));

    private void AddWorker()
    {
        Add("worker_connector_count", false, "The connectors on this worker.", () => [new(Connectors.Count())]);
        Add("worker_task_count", false, "The tasks on this worker.", () => [new(Tasks.Count())]);
        Add("worker_rebalance_completed_rebalances_total", true, "The assignments that this worker has got.", () =>
            [new(herder.Rebalances)]
        );
        Add("worker_rebalance_epoch", false, "The generation of the group; -1 without a membership.", () =>
            [new(herder.Assignment?.Generation ?? -1)]
        );
        Add("connector_status", false, "Always 1; the label has the state of the connector.", () => Connectors.Select(StatusOf));
        Add("connector_task_status", false, "Always 1; the label has the state of the task.", () => Tasks.Select(StatusOf));
        Add("connector_task_gauge", false, "The figures that a task reports itself.", () =>
            Tasks.SelectMany(static job => job.Context.Gauges.Select(gauge => Of(job, gauge.Value, new Label("name", gauge.Key))))
        );
        AddCount("total", static _ => true);
        foreach (JobState state in Enum.GetValues<JobState>().Where(static state => state != JobState.Stopped))
            AddCount(state.ToString().ToLowerInvariant(), job => job.Status.State == state);

        void AddCount(string kind, Func<JobRunner, bool> counts) =>
            Add($"worker_connector_{kind}_task_count", false, $"The tasks of a connector on this worker: {kind}.", () =>
                Tasks
                    .GroupBy(static job => job.Id.Connector)
                    .Select(tasks => new Measurement<long>(tasks.Count(counts), new Label("connector", tasks.Key)))
            );
    }

    private void AddTasks()
    {
        const PluginKind Source = PluginKind.Source,
            Sink = PluginKind.Sink,
            Both = PluginKind.Connector;
        Task(Source, "source_task_source_record_poll_total", true, "The records that were polled.", static each => each.Read);
        Task(Source, "source_task_source_record_write_total", true, "The records that were sent.", static each => each.Written);
        Task(Source, "source_task_source_record_active_count", false, "The records since the last commit.", static each => each.Active);
        Task(Sink, "sink_task_sink_record_read_total", true, "The records that were read.", static each => each.Read);
        Task(Sink, "sink_task_sink_record_send_total", true, "The records that were put.", static each => each.Written);
        Task(Sink, "sink_task_sink_record_active_count", false, "The records that are not committed.", static each => each.Active);
        Task(Sink, "sink_task_sink_record_lag_max", false, "The largest lag of a partition.", static each => each.LagMax);
        Task(Sink, "sink_task_partition_count", false, "The assigned partitions.", static each => each.Partitions);
        Task(Sink, "sink_task_offset_commit_completion_total", true, "The commits.", static each => each.Commits);
        Task(Both, "connector_task_offset_commit_failure_percentage", false, "The share of commits that have failed.", static each =>
            100 * each.FailedCommits / Math.Max(1, each.Commits + each.FailedCommits)
        );
        Task(Both, "task_error_total_record_errors", true, "The records that have failed.", static each => each.Errors);
        Task(Both, "task_error_total_records_skipped", true, "The records that were skipped.", static each => each.Skipped);
        Task(Both, "task_error_total_errors_logged", true, "The skipped records that were logged.", static each => each.Logged);
        Task(Both, "task_error_total_retries", true, "The retries after failures that may pass.", static each => each.Retries);
        Task(Both, "task_error_last_error_timestamp", false, "When a record has last failed, in ms since 1970.", static each =>
            each.LastErrorMs
        );
        Task(Sink, "task_error_deadletterqueue_produce_requests", true, "The dead letters.", static each => each.DeadLetters);

        void Task(PluginKind kinds, string name, bool isCounter, string help, Func<TaskCounters, long> read) =>
            Add(name, isCounter, help, () =>
                Tasks
                    .Where(job => herder.Worker.PluginOf(job.Entry) is { } plugin && kinds.HasFlag(plugin.Kind))
                    .Select(job => Of(job, read(job.Counters)))
            );
    }

    private void Add(string name, bool isCounter, string help, Func<IEnumerable<Measurement<long>>> read)
    {
        families.Add((Prefix + name, isCounter, help, read));
        if (isCounter)
            meter.CreateObservableCounter(Prefix + name, read, description: help);
        else
            meter.CreateObservableGauge(Prefix + name, read, description: help);
    }
}
