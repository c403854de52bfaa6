using Moldau.Raft;

namespace Moldau.Broker.Quorum;

/// <summary>Thrown when a node appends in an epoch that it does not lead. Nothing has been appended.</summary>
public sealed class NotLeaderException(int epoch, int currentEpoch)
    : InvalidOperationException($"this node does not lead the KRaft quorum in epoch {epoch}; the epoch is {currentEpoch}");

/// <summary>Thrown when records that must be appended as one batch exceed its maximum size. Nothing has been appended.</summary>
public sealed class MetadataBatchTooLargeException(int records)
    : InvalidOperationException($"{records} records do not fit into one batch of {Moldau.Raft.Limits.BatchBytes} bytes");

/// <summary>Thrown when too many appends or commands are pending. The caller can retry.</summary>
public sealed class QuorumBusyException() : InvalidOperationException("too much is waiting to be written to the metadata log");

/// <summary>
/// Thrown when raft has used the offsets of prepared records for records of its own, such as a change of the voters. Nothing has been
/// appended; the records can be prepared again.
/// </summary>
public sealed class OffsetTakenException(long offset)
    : InvalidOperationException($"offset {offset} of the metadata log has been taken by a record of the quorum itself");

/// <summary>Thrown when this version does not support the voter set.</summary>
public sealed class UnsupportedQuorumException(string reason) : InvalidOperationException(reason);

/// <summary>Thrown when files of the metadata log are damaged or contradict each other. The node does not start.</summary>
public sealed class MetadataLogCorruptException(string path, string reason, Exception? inner = null)
    : IOException($"{path}: {reason}", inner)
{
    /// <summary>Gets the path of the file or folder.</summary>
    public string Path { get; } = path;
}

/// <summary>
/// Thrown when the disk of the metadata log has failed. The node stops, because it could lose what it acknowledges from then on.
/// </summary>
public sealed class MetadataLogFailedException(Exception cause)
    : IOException(
        cause is MetadataLogCorruptException
            ? cause.Message
            : $"the log directory with the metadata log failed: {cause.Message}. {DirectoryAdvice.For(cause)}",
        cause
    );

/// <summary>
/// Thrown when the metadata log cannot be read for lack of descriptors or memory. The disk has not failed; the read can be retried.
/// </summary>
internal sealed class MetadataReadPostponedException(Exception? cause = null)
    : IOException("the metadata log cannot be read for lack of descriptors or memory", cause);

/// <summary>Thrown when a snapshot cannot be created at the requested offset.</summary>
public sealed class SnapshotRefusedException(OffsetAndEpoch id, string reason)
    : InvalidOperationException($"no snapshot at offset {id.Offset}, epoch {id.Epoch}: {reason}");
