using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using Moldau.Streams.Contract;

namespace Moldau.Streams;

/// <summary>
/// Defines the name of the metrics and activities of stream processing for OpenTelemetry: <c>AddMeter(StreamsTelemetry.Name)</c> and
/// <c>AddSource(StreamsTelemetry.Name)</c>.
/// </summary>
public static class StreamsTelemetry
{
    /// <summary>The name of the <see cref="System.Diagnostics.Metrics.Meter"/> and the <see cref="ActivitySource"/>.</summary>
    public const string Name = "Moldau.Streams";

    internal static readonly ActivitySource Source = new(Name);

    // Weak, because a simulated process that is killed removes nothing.
    internal static readonly ConditionalWeakTable<StreamsInstance, object?> Running = [];

    private static readonly Meter Meter = CreateMeter();

    internal static readonly Counter<long> Processed = Count("kafka.streams.processed", "Input records whose processing was committed."),
        Produced = Count("kafka.streams.produced", "Committed records in output and repartition topics."),
        Incidents = Count("kafka.streams.incidents", "Records that were dropped or are suspicious, by kind."),
        Restored = Count("kafka.streams.restored", "Records that were read into stores from changelogs and global topics."),
        Restarts = Meter.CreateCounter<long>(
            "kafka.streams.restarts",
            "{restart}",
            "Failures after which tasks went back to their last commit."
        );

    internal static readonly Histogram<double> CommitDuration = Meter.CreateHistogram(
        "kafka.streams.commit.duration",
        "s",
        "Duration of commits, including the wait for asynchronous calls.",
        advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10] }
    );

    internal static KeyValuePair<string, object?> Application(string id) => new("kafka.streams.application", id);

    internal static string NameOf(IncidentKind kind) => System.Text.Json.JsonNamingPolicy.SnakeCaseLower.ConvertName($"{kind}");

    private static Counter<long> Count(string name, string description) => Meter.CreateCounter<long>(name, "{record}", description);

    private static Meter CreateMeter()
    {
        var meter = new Meter(Name);
        meter.CreateObservableGauge("kafka.streams.tasks", TasksByRole, "{task}", "Tasks by their role.");
        meter.CreateObservableGauge(
            "kafka.streams.watermark",
            WatermarksByOperator,
            "s",
            "The earliest event time of an operator, since 1970."
        );
        Observe("kafka.streams.restore.remaining", "{record}", "Offsets to read until all tasks run.", static each =>
            each.Status.RecordsToRestore
        );
        Observe("kafka.streams.state.disk", "By", "Size of the files of the stores.", static each => each.Usage.Disk);
        Observe("kafka.streams.state.memory", "By", "Memory of committed writes and of the cache of blocks.", static each =>
            each.Usage.Memory
        );
        return meter;

        void Observe(string name, string unit, string description, Func<StreamsInstance, long> read) =>
            meter.CreateObservableGauge(
                name,
                () => ByApplication().Select(instances => new Measurement<long>(instances.Sum(read), Application(instances.Key))),
                unit,
                description
            );
    }

    private static IEnumerable<IGrouping<string, StreamsInstance>> ByApplication() =>
        Running.Select(static each => each.Key).GroupBy(static instance => instance.Topology.ApplicationId);

    private static IEnumerable<Measurement<long>> WatermarksByOperator() =>
        from instances in ByApplication()
        from same in instances.SelectMany(static instance => instance.Status.Watermarks).GroupBy(static each => each.Operator)
        let earliest = same.Min(static each => each.Time)
        where earliest is not null
        select new Measurement<long>(earliest.Value.ToUnixTimeSeconds(), Application(instances.Key), new("operator", same.Key));

    private static IEnumerable<Measurement<long>> TasksByRole() =>
        from instances in ByApplication()
        let tasks = instances.SelectMany(static instance => instance.Status.Tasks).ToList()
        from role in Enum.GetValues<TaskRole>()
        select new Measurement<long>(
            tasks.Count(task => task.Role == role),
            Application(instances.Key),
            new("role", $"{role}".ToLowerInvariant())
        );
}
