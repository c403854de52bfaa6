using Moldau.Protocol;

namespace Moldau.Storage;

/// <summary>The exception for a log that is closed or whose directory is offline. In the second case it has the cause.</summary>
public sealed class LogUnavailableException(TopicPartition partition, Exception? cause = null)
    : IOException($"the log of {partition} is closed or its directory is offline", cause);

/// <summary>The exception for a log that cannot be created, since its folder contains another one. Nothing was changed.</summary>
public sealed class FolderTakenException(TopicPartition partition, string folder)
    : IOException(
        $"the log of {partition} cannot be created: folder {folder} belongs to another topic. On a volume that ignores case, topic names must differ in more than case"
    );

/// <summary>
/// The exception for a partition with logs in two log directories, if nothing shows which of them has the acknowledged records. The store
/// does not open.
/// </summary>
public sealed class DuplicateLogException(TopicPartition partition, string first, string second)
    : Exception(
        $"{partition} is in two log directories, {first} and {second}: rename the outdated folder to end in -stray (an earlier copy, or that on a disk that had failed or was not mounted), then start the node again"
    )
{
    /// <summary>Gets the partition.</summary>
    public TopicPartition Partition { get; } = partition;
}

/// <summary>The exception for a journal that a crash has left on a volume of its own, and that is not there. The store does not open.</summary>
public sealed class JournalMissingException(string message, string code) : Exception(message)
{
    /// <summary>Gets the <see cref="ConsentCode"/> with which the operator can give up this journal.</summary>
    public string Code { get; } = code;
}

/// <summary>The exception for a <c>moldau.journal.dir</c> that is missing, or would not keep a journal. The store does not open.</summary>
public sealed class JournalVolumeException(string message) : Exception(message);

/// <summary>The exception for records of a follower that start below the log end.</summary>
public sealed class UnexpectedAppendOffsetException(TopicPartition partition, long first, long end)
    : IOException($"records for {partition} start at offset {first}, below the log end {end}");
