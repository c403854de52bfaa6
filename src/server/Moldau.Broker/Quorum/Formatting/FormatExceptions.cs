using Moldau.Protocol;

namespace Moldau.Broker.Quorum.Formatting;

/// <summary>
/// Thrown when the options of a format are invalid. The messages are those of Kafka's storage tool where it has them. Nothing has been
/// written.
/// </summary>
public sealed class FormatRefusedException(string message) : Exception(message);

/// <summary>Thrown when a log directory cannot be used.</summary>
public abstract class LogDirectoryException(string directory, string message) : IOException(message)
{
    /// <summary>Gets the path of the directory.</summary>
    public string Directory { get; } = directory;
}

/// <summary>Thrown when a log directory has no <c>meta.properties</c>.</summary>
public sealed class NotFormattedException(string directory)
    : LogDirectoryException(
        directory,
        $"No `meta.properties` found in {directory} (have you formatted your directories with `storage format`?)"
    );

/// <summary>
/// Thrown when a log directory without <c>meta.properties</c> contains other files. Formatting it could lead to the deletion of existing
/// data.
/// </summary>
public sealed class DirectoryNotEmptyException(string directory, string found)
    : LogDirectoryException(
        directory,
        $"{directory} is not formatted, but it is not empty: it holds {found}. Name an empty directory, or move that away."
    );

/// <summary>Thrown when a directory belongs to another cluster.</summary>
public sealed class ClusterIdMismatchException(string directory, string expected, string found)
    : LogDirectoryException(directory, $"Invalid cluster.id in: {directory}/meta.properties. Expected {expected}, but read {found}");

/// <summary>Thrown when a directory belongs to another node.</summary>
public sealed class NodeIdMismatchException(string directory, BrokerId expected, BrokerId found)
    : LogDirectoryException(
        directory,
        $"Stored node id {found} doesn't match previous node id {expected} in {directory}/meta.properties. If you moved your data, make sure your "
            + "configured node id matches. If you intend to create a new node, you should remove all data in your data directories."
    );

/// <summary>Thrown when two directories have the same id, because one is a copy of the other.</summary>
public sealed class DuplicateDirectoryIdException(string directory, string other, Uuid id)
    : LogDirectoryException(directory, $"{directory} and {other} have the same directory.id {id}: one is a copy of the other");

/// <summary>Thrown when a directory that the node needs cannot be read or written.</summary>
public sealed class UnusableDirectoryException(string directory, IOException cause)
    : LogDirectoryException(directory, $"{directory} cannot be used: {cause.Message}. {DirectoryAdvice.For(cause)}");

/// <summary>Thrown when the <c>meta.properties</c> of a directory is damaged.</summary>
public sealed class UnreadableMetaPropertiesException(string directory, string reason)
    : LogDirectoryException(directory, $"{directory}/meta.properties: {reason}");
