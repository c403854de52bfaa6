using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Moldau.Client.Hosting;

/// <summary>Reports whether a broker answers the client, and whether its workers make progress.</summary>
/// <param name="source">The client.</param>
/// <param name="isReadiness">
/// Whether every problem fails the check. Otherwise only those do that a restart solves, so that a liveness probe does not restart all
/// instances for an outage of the brokers.
/// </param>
internal sealed class KafkaHealthCheck(KafkaSource source, bool isReadiness = false) : IHealthCheck
{
    /// <summary>Less than the time after which orchestrators give up a check, which is often 10 s.</summary>
    private static readonly TimeSpan AnswerTime = TimeSpan.FromSeconds(5);

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        List<(HealthStatus Status, string Description)> problems = [];
        KafkaException? unreached = await AskBrokerAsync(cancellationToken);
        if (unreached is not null)
            problems.Add((HealthStatus.Degraded, unreached.Message));
        problems.AddRange(source.Workers.SelectMany(static worker => worker.Problems()));
        if (isReadiness)
            problems.AddRange(
                source
                    .Workers.Select(static worker => worker.Absence)
                    .OfType<string>()
                    .Select(static absence => (HealthStatus.Degraded, absence))
            );
        return problems.Count == 0
            ? HealthCheckResult.Healthy()
            : new HealthCheckResult(
                isReadiness ? context.Registration.FailureStatus : problems.Min(static problem => problem.Status),
                string.Join("; ", problems.Select(static problem => problem.Description)),
                unreached
            );
    }

    // An open connection proves nothing: its broker may have vanished.
    private async Task<KafkaException?> AskBrokerAsync(CancellationToken cancellation)
    {
        using var over = new CancellationTokenSource(AnswerTime, source.Client.Scheduler.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(over.Token, cancellation);
        try
        {
            await source.Client.Cluster.RefreshAsync(either.Token);
            return null;
        }
        catch (KafkaException e)
        {
            return e;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return new KafkaTimeoutException($"no broker has answered within {AnswerTime.TotalSeconds:0} s");
        }
    }
}
