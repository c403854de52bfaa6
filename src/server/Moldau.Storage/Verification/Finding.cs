using Moldau.Protocol;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Inspection;

namespace Moldau.Storage.Verification;

/// <summary>Specifies what a start of the node does about a finding.</summary>
public enum StartOutcome
{
    /// <summary>The file is kept unchanged.</summary>
    Kept,

    /// <summary>The file is truncated.</summary>
    Cut,

    /// <summary>The file is rebuilt from the log.</summary>
    Rebuilt,

    /// <summary>The file is deleted, possibly after the usual delay.</summary>
    Removed,

    /// <summary>The file is renamed to its final name.</summary>
    Renamed,

    /// <summary>The file, or a part of it, is not used.</summary>
    Ignored,

    /// <summary>The log directory goes offline.</summary>
    Offline,
}

/// <summary>Describes a difference between a log directory and its state after a clean stop.</summary>
/// <param name="Damage">The file, the position and the problem.</param>
/// <param name="IsDamage">Whether it is damage. False for files that a node leaves in normal operation.</param>
/// <param name="Outcome">What a start does about it.</param>
/// <param name="Recovery">A description of that.</param>
/// <param name="LengthAfter">The length of the file after the start, if it is truncated.</param>
public sealed record Finding(FileDamage Damage, bool IsDamage, StartOutcome Outcome, string Recovery, long? LengthAfter);

/// <summary>Contains the result of a verification.</summary>
/// <param name="Directories">The number of log directories.</param>
/// <param name="Partitions">The number of partition folders.</param>
/// <param name="Segments">The number of segments. Each was read completely.</param>
/// <param name="Bytes">The size of the segments.</param>
/// <param name="Findings">The findings, ordered by file.</param>
/// <param name="Losses">Logs that end earlier after a start.</param>
/// <param name="StartMessages">The warnings that a start would log.</param>
public sealed record VerifyReport(
    int Directories,
    int Partitions,
    int Segments,
    long Bytes,
    IReadOnlyList<Finding> Findings,
    IReadOnlyList<LogLoss> Losses,
    IReadOnlyList<string> StartMessages
)
{
    /// <summary>Gets whether there is any damage.</summary>
    public bool HasDamage => Findings.Any(static finding => finding.IsDamage);
}

/// <summary>Describes a log that ends earlier after a start.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="EndOffset">The end offset before the start.</param>
/// <param name="EndOffsetAfter">The end offset after the start.</param>
public sealed record LogLoss(TopicPartition Partition, long EndOffset, long EndOffsetAfter);

/// <summary>Collects the findings of a verification, each with what a start does if it leaves the file unchanged.</summary>
internal sealed class FindingList : List<Finding>
{
    /// <summary>Adds damage.</summary>
    public void Damage(FileDamage damage, Response untouched) => Add(damage, isDamage: true, untouched);

    /// <summary>Adds damage that concerns a whole file.</summary>
    public void Damage(string path, string problem, Response untouched) => Damage(new FileDamage(path, null, problem), untouched);

    /// <summary>Reads a small file. Adds damage and returns false if it is malformed.</summary>
    public bool Read(string path, Action read, Response untouched)
    {
        try
        {
            read();
            return true;
        }
        catch (CheckpointException unreadable)
        {
            Damage(path, unreadable.Reason, untouched);
            return false;
        }
    }

    /// <summary>Adds something that a node leaves in normal operation.</summary>
    public void Note(string path, string what, Response untouched) => Add(new FileDamage(path, null, what), isDamage: false, untouched);

    private void Add(FileDamage damage, bool isDamage, Response untouched) =>
        Add(new Finding(damage, isDamage, untouched.Outcome, untouched.Text, untouched.LengthAfter));
}

/// <summary>Describes what a start does.</summary>
/// <param name="Outcome">The outcome.</param>
/// <param name="Text">The description.</param>
/// <param name="LengthAfter">The length to which the file is truncated.</param>
internal readonly record struct Response(StartOutcome Outcome, string Text, long? LengthAfter = null)
{
    public static Response Kept(string? why = null) => new(StartOutcome.Kept, why is null ? "kept" : $"kept: {why}");

    public static Response Ignored(string why) => new(StartOutcome.Ignored, $"not used: {why}");

    public static Response Removed(string? when = null) => new(StartOutcome.Removed, when is null ? "removed" : $"removed {when}");

    public static Response Rebuilt(string from = "from the log") => new(StartOutcome.Rebuilt, $"rebuilt {from}");
}
