using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Moldau.Client.Hosting;

/// <summary>Reports whether the client reaches a broker, and whether its workers make progress.</summary>
internal sealed class KafkaHealthCheck(KafkaSource source) : IHealthCheck
{
    /// <summary>Less than the time after which orchestrators give up a check, which is often 10 s.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        List<(HealthStatus Status, string Description)> problems = [];
        KafkaException? unreached = null;
        try
        {
            await source.Client.ConnectAsync(cancellationToken);
        }
        catch (KafkaException e)
        {
            unreached = e;
            problems.Add((context.Registration.FailureStatus, e.Message));
        }

        problems.AddRange(source.Workers.SelectMany(static worker => worker.Problems()));
        return problems.Count == 0
            ? HealthCheckResult.Healthy()
            : new HealthCheckResult(
                problems.Min(static problem => problem.Status),
                string.Join("; ", problems.Select(static problem => problem.Description)),
                unreached
            );
    }
}
