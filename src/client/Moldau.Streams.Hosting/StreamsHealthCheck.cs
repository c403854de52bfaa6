using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Moldau.Streams.Hosting;

/// <summary>Reports an instance that waits or restores as degraded: a restart would not help it, and would begin the wait again.</summary>
internal sealed class StreamsHealthCheck(StreamsInstance instance) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        StreamsStatus status = instance.Status;
        HealthStatus health = status switch
        {
            { Phase: StreamsPhase.Failed or StreamsPhase.Stopped or StreamsPhase.Blocked } => context.Registration.FailureStatus,
            { Phase: StreamsPhase.Running, Problems.Count: 0 } => HealthStatus.Healthy,
            _ => HealthStatus.Degraded,
        };
        return Task.FromResult(new HealthCheckResult(health, status.ToString()));
    }
}
