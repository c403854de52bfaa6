using Moldau.Operations.Health;

namespace Moldau.Operations.Diagnosing;

/// <summary>Finds out what is wrong with a cluster.</summary>
internal static class Doctor
{
    /// <summary>Examines a cluster. That takes some seconds, so that a page should show the result of an earlier examination.</summary>
    public static async Task<Diagnosis> ExamineAsync(IClusterAccess cluster)
    {
        ClusterStatus status = await ClusterStatus.ReadAsync(cluster);
        Remedy[] remedies = [.. HealthAdvice.Of(status).Select(static advice => new Remedy(advice))];
        return new Diagnosis(
            [.. status.Problems.Select(problem => new Finding("cluster-unhealthy", Severity.Critical, Subject.Cluster, problem, remedies))],
            []
        );
    }
}
