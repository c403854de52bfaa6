using Moldau.Broker.Scheduling;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Storage;

namespace Moldau.Broker.Partitions;

/// <summary>Places replicas in the log directories that an administrator has chosen (KIP-113). Thread-safe.</summary>
internal sealed class DirectoryPlacement(LogStore store, PartitionFinder finder, ReplicaMover mover, IScheduler scheduler)
{
    private readonly DirectoryThreads threads = new(scheduler);

    /// <summary>Begins to move a replica to a directory, or remembers the directory if this node has no such replica yet.</summary>
    public async Task<ErrorCode> PlaceAsync(TopicPartition name, string fullPath)
    {
        if (!DirectoryMoves.CanMove(name))
            return ErrorCode.InvalidTopicException;
        ErrorCode error = ErrorCode.LogDirNotFound;
        if (store.Directories.FirstOrDefault(each => Path.GetFullPath(each.Path) == fullPath) is { } directory)
            await threads.RunAsync(directory.Path, () => error = Place(name, directory));
        return error;
    }

    private ErrorCode Place(TopicPartition name, LogDirectory directory)
    {
        if (directory.IsOffline)
            return ErrorCode.KafkaStorageError;
        if (directory.IsCordoned)
            return ErrorCode.InvalidReplicaAssignment;
        ErrorCode error = finder.Find(name.Topic, name.Partition, out IPartition? found);
        if (found is not HostedPartition hosted)
        {
            if (error != ErrorCode.KafkaStorageError)
                store.Prefer(name, directory);
            return error == ErrorCode.NotLeaderOrFollower ? ErrorCode.ReplicaNotAvailable : error;
        }

        if (error != ErrorCode.None)
            return error;
        LogMove? current = store.Moves.Find(name);
        if (current?.Target == directory)
            return ErrorCode.None;
        current?.Cancel();
        if (hosted.Log.Directory == directory)
            return ErrorCode.None;
        // As in Kafka, because the offline directory may contain a copy of this log.
        if (store.Directories.Any(static each => each.IsOffline))
            return ErrorCode.KafkaStorageError;
        mover.Begin(hosted, directory);
        return ErrorCode.None;
    }
}
