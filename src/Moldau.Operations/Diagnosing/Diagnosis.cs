namespace Moldau.Operations.Diagnosing;

/// <summary>Represents something that could not be examined, so that findings about it may be missing.</summary>
/// <param name="What">What it is, such as <c>the groups of broker 2</c>.</param>
/// <param name="Why">The reason.</param>
internal sealed record Gap(string What, string Why);

/// <summary>Represents the result of an examination.</summary>
/// <param name="Findings">The findings, the most urgent first, and causes before their effects.</param>
/// <param name="Gaps">What could not be examined.</param>
internal sealed record Diagnosis(IReadOnlyList<Finding> Findings, IReadOnlyList<Gap> Gaps)
{
    /// <summary>Gets whether there is no finding other than notices.</summary>
    public bool IsHealthy => Findings.All(static finding => finding.Severity == Severity.Notice);

    /// <summary>Returns the findings about one topic, group, broker, transaction or client.</summary>
    public IEnumerable<Finding> About(Subject subject) => Findings.Where(finding => finding.Subject == subject);
}
