namespace Moldau.Connect.Hosting.Running;

/// <summary>Counts what a task has done. Its loop writes, and any thread reads.</summary>
internal sealed class TaskCounters
{
    /// <summary>Gets or sets the records that a source has polled, or a sink has read.</summary>
    public long Read { get; set; }

    /// <summary>Gets or sets the records that a source has sent, or a sink has put.</summary>
    public long Written { get; set; }

    /// <summary>Gets or sets the records whose offsets are not committed yet.</summary>
    public long Active { get; set; }

    public long Commits { get; set; }

    public long FailedCommits { get; set; }

    public long Partitions { get; set; }

    public long LagMax { get; set; }

    public long Retries { get; set; }

    public long Errors { get; set; }

    public long Skipped { get; set; }

    public long Logged { get; set; }

    public long DeadLetters { get; set; }

    public long LastErrorMs { get; set; }
}
