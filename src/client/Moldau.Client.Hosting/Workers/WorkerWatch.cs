using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Moldau.Client.Telemetry;
using Moldau.Client.Waiting;
using Moldau.Runtime;

namespace Moldau.Client.Hosting.Workers;

/// <summary>Shows in the log, the health check and the metrics that a worker makes no progress. Thread-safe.</summary>
internal sealed class WorkerWatch(
    WorkerSettings settings,
    WorkDispatcher dispatcher,
    WorkPause pause,
    IWorkerProgress group,
    TimeProvider clock,
    ILogger logger
) : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1),
        DefaultWarning = TimeSpan.FromSeconds(30);

    /// <summary>How long a handler may take to end after its time limit has cancelled it.</summary>
    public static readonly TimeSpan CancelledTime = TimeSpan.FromSeconds(2);

    // Weak, because the workers of a simulated process that was killed never stop.
    private static readonly ConditionalWeakTable<WorkerWatch, WorkerSettings> Running = [];

    private readonly CancellationTokenSource stop = new();
    private volatile Exception? failure;

    static WorkerWatch()
    {
        ClientTelemetry.Meter.CreateObservableGauge(
            "kafka.worker.paused",
            static () => Measure(static watch => watch.IsPaused ? 1 : 0),
            "{worker}",
            "Number of workers that pause because a dependency has failed, or at the request of the application."
        );
        ClientTelemetry.Meter.CreateObservableGauge(
            "kafka.worker.hung",
            static () => Measure(static watch => watch.Hung().Count),
            "{handler}",
            "Number of handlers that take longer than expected."
        );
    }

    /// <summary>Gets why the worker is not ready although it has no problem; null if it is.</summary>
    public string? Absence => group.IsMember ? null : $"{Name} is not a member of its group";

    private string Name => $"the worker of group '{settings.Group}' for topic '{settings.Topic}'";

    private string? PauseReason =>
        settings.IsSwitchedOff ? "the application has called KafkaWorkers.Pause" : pause.Reason ?? group.PauseReason;

    private bool IsPaused => PauseReason is not null;

    private TimeSpan? Limit => settings.TimeLimit + CancelledTime;

    private TimeSpan Expected => settings.WarnAfter ?? (Limit > DefaultWarning ? Limit.Value : DefaultWarning);

    /// <summary>Watches the worker until the result is disposed.</summary>
    public IDisposable Start(IScheduler scheduler)
    {
        Running.Add(this, settings);
        _ = scheduler.Start($"watch of group {settings.Group}", () => WarnAsync(scheduler));
        return this;
    }

    /// <summary>Notes the exception at which the worker stops.</summary>
    public void Fail(Exception reason) => failure = reason;

    /// <summary>Returns what is wrong with the worker. A slow handler, a pause or a stall may pass; the rest needs a restart.</summary>
    public IEnumerable<(HealthStatus Status, string Description)> Problems()
    {
        if (failure is { } reason)
            yield return (HealthStatus.Unhealthy, $"{Name} has stopped: {reason.Message}");
        else if (PauseReason is { } cause)
            yield return (HealthStatus.Degraded, $"{Name} is paused: {cause}");
        else if (dispatcher.Offsets.LongestHeld() is { } held && clock.GetElapsedTime(held.Since) >= Expected)
            yield return (
                HealthStatus.Degraded,
                $"{Name} has been {(held.AwaitsOutput ? "waiting for the output of" : "retrying")} {held.Partition}, offset {held.Offset} for {clock.GetElapsedTime(held.Since).TotalSeconds:0} s"
            );
        if (failure is null && group.Stall is { } stall)
            yield return (HealthStatus.Degraded, $"{Name} makes no progress: {stall}");
        if (Hung() is [var (call, time), ..] hung)
            yield return (
                hung.Exists(each => IsOverdue(each.Call)) ? HealthStatus.Unhealthy : HealthStatus.Degraded,
                $"{Name} has been handling {call.Partition}, offset {call.Offset} for {time.TotalSeconds:0} s"
            );
    }

    public void Dispose()
    {
        Running.Remove(this);
        stop.Cancel();
    }

    private static IEnumerable<Measurement<long>> Measure(Func<WorkerWatch, long> value) =>
        Running
            .GroupBy(static each => (each.Value.Group, each.Value.Topic), static each => each.Key)
            .Select(same => new Measurement<long>(
                same.Sum(value),
                new KeyValuePair<string, object?>(MessagingTags.Group, same.Key.Group),
                new KeyValuePair<string, object?>(MessagingTags.Destination, same.Key.Topic)
            ));

    // A slow deserializer, or a dead letter that waits for a broker, is not a handler that ignores its token.
    private bool IsOverdue(HandlerCall call) => call.LimitStartedAt >= 0 && clock.GetElapsedTime(call.LimitStartedAt) >= Limit;

    // Returns the calls that take longer than expected, the longest one first.
    private List<(HandlerCall Call, TimeSpan Time)> Hung() =>
        [
            .. dispatcher
                .Calls()
                .Select(call => (Call: call, Time: clock.GetElapsedTime(call.StartedAt)))
                .Where(each => each.Time >= Expected || IsOverdue(each.Call))
                .OrderByDescending(static each => each.Time),
        ];

    // Warns of each call when it becomes too long, and again whenever its time has doubled.
    private async Task WarnAsync(IScheduler scheduler)
    {
        Dictionary<HandlerCall, TimeSpan> warned = [];
        var stalls = new LogThrottle(scheduler.Time);
        while (true)
        {
            await scheduler.Delay(Interval, stop.Token);
            if (group.Stall is not { } stall)
                stalls.Reset();
            else if (stalls.ShouldLog())
                logger.WorkerStalls(settings.Group, settings.Topic, stall);
            Dictionary<HandlerCall, TimeSpan> before = warned;
            warned = [];
            foreach ((HandlerCall call, TimeSpan time) in Hung())
            {
                bool isDue = !before.TryGetValue(call, out TimeSpan last) || time >= 2 * last;
                warned[call] = isDue ? time : last;
                if (isDue && IsOverdue(call))
                    logger.HandlerIgnoresLimit(
                        call.Partition,
                        call.Offset,
                        settings.Group,
                        (long)time.TotalSeconds,
                        settings.TimeLimit!.Value
                    );
                else if (isDue)
                    logger.HandlerHangs(call.Partition, call.Offset, settings.Group, (long)time.TotalSeconds);
            }
        }
    }
}
