using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Moldau.Client.Telemetry;

namespace Moldau.Client.EntityFrameworkCore.Sending;

/// <summary>
/// Reports the state of an outbox as metrics and a health check. The check is at worst degraded, because no restart solves these problems.
/// Thread-safe.
/// </summary>
internal sealed class OutboxMonitor : IHealthCheck, IDisposable
{
    /// <summary>The number of rows from which counting them is a load, and is done at most once in <see cref="LargeInterval"/>.</summary>
    private const int LargeRows = 50_000;

    private static readonly TimeSpan LargeInterval = TimeSpan.FromSeconds(30);

    /// <summary>Less than the time after which orchestrators give up a check, which is often 10 s.</summary>
    private static readonly TimeSpan AnswerTime = TimeSpan.FromSeconds(5);

    private readonly OutboxParts parts;
    private readonly Meter meter = new(ClientTelemetry.Name);
    private volatile Sample? last;

    public OutboxMonitor(OutboxParts parts)
    {
        this.parts = parts;
        Gauge("backlog", "{message}", "Number of records that are due and not sent.", static status => status.Backlog);
        Gauge("backlog.age", "s", "Time for which the oldest record of the backlog has been due.", static status =>
            status.BacklogAge.TotalSeconds
        );
        Gauge("parked", "{message}", "Number of records that were refused.", static status => status.Parked);
        Gauge("held", "{message}", "Number of records that wait behind a parked one with their key.", static status => status.HeldBack);
        Gauge("stopped", "{relay}", "1 if the relay has stopped because database and cluster do not match.", static status =>
            status.StopReason is null ? 0 : 1
        );
        Gauge("active", "{relay}", "1 in the instance whose relay is active.", _ => parts.Signal.IsRelayHere ? 1 : 0);
    }

    /// <summary>Gets the last failures of the loops that have not succeeded since.</summary>
    public ConcurrentDictionary<string, Exception> Failures { get; } = [];

    public async Task<OutboxStatus> MeasureAsync(CancellationToken cancellation)
    {
        if (
            last is { Status: var known } sample
            && known.Backlog + known.Parked + known.HeldBack >= LargeRows
            && parts.Time.GetElapsedTime(sample.At) < LargeInterval
        )
            return known;
        try
        {
            OutboxStatus status = await new OutboxAdmin(parts).GetStatusAsync(cancellation);
            last = new Sample(status, parts.Time.GetTimestamp());
            return status;
        }
        catch (Exception) when (!cancellation.IsCancellationRequested)
        {
            // No value is better than an old one.
            last = null;
            throw;
        }
    }

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        OutboxStatus status;
        try
        {
            status = await parts.WithinAsync(AnswerTime, "the query", MeasureAsync, cancellationToken);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            return HealthCheckResult.Degraded($"the outbox cannot be read: {e.Message}", e);
        }

        Dictionary<string, object> data = new()
        {
            ["backlog"] = status.Backlog,
            ["backlogAge"] = status.BacklogAge,
            ["parked"] = status.Parked,
            ["heldBack"] = status.HeldBack,
        };
        string problems = string.Join("; ", ProblemsOf(status));
        return problems.Length == 0 ? HealthCheckResult.Healthy(data: data) : HealthCheckResult.Degraded(problems, data: data);
    }

    public void Dispose() => meter.Dispose();

    private IEnumerable<string> ProblemsOf(OutboxStatus status)
    {
        if (status.StopReason is not null)
            yield return $"the relay has stopped: {status.StopReason}";
        if (status.Parked > 0)
            yield return $"records are parked (parked: {status.Parked}, waiting behind them: {status.HeldBack}): see OutboxAdmin.ListParkedAsync";
        if (status.BacklogAge > parts.Options.WarnAfter)
            yield return $"records wait, the oldest for {(long)status.BacklogAge.TotalSeconds} s (records: {status.Backlog})";
        foreach ((string work, Exception failure) in Failures.Where(static each => each.Value is not RelayStoppedException))
            yield return $"{work} has failed: {failure.Message}";
    }

    private void Gauge(string name, string unit, string description, Func<OutboxStatus, double> value) =>
        meter.CreateObservableGauge<double>(
            $"kafka.outbox.{name}",
            () =>
                last is { } sample
                    ? [new Measurement<double>(value(sample.Status), new KeyValuePair<string, object?>("db.context", parts.Database.Name))]
                    : [],
            unit,
            description
        );

    private sealed record Sample(OutboxStatus Status, long At);
}
