namespace Moldau.Insight;

/// <summary>Represents the warnings or errors with one event id that a node has logged about its work.</summary>
/// <param name="Work">The work, as the subject of a sentence, such as <c>The audit log</c>.</param>
/// <param name="Message">The last message, which has the cause.</param>
/// <param name="Id">The event id in the log.</param>
public sealed record WorkFailure(string Work, string Message, int Id = 0)
{
    /// <summary>Gets or sets the number of messages since the last long pause between two.</summary>
    public long Count { get; set; }

    /// <summary>Gets or sets the time of the last message, in milliseconds since 1970.</summary>
    public long LastMs { get; set; }

    /// <summary>Gets or sets whether records were lost, so that it matters also when it is over.</summary>
    public bool IsLoss { get; set; }
}
