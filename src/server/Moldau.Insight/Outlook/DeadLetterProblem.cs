namespace Moldau.Insight;

/// <summary>Represents a share group whose dead letter topic cannot be written.</summary>
/// <param name="Group">The group id.</param>
/// <param name="Reason">Why, as a phrase.</param>
public sealed record DeadLetterProblem(string Group, string Reason)
{
    /// <summary>Gets or sets the dead letter topic; null if the reader may not see it.</summary>
    public string? Topic { get; set; }

    /// <summary>Gets or sets the number of records that wait for it on this broker.</summary>
    public long Waiting { get; set; }
}
