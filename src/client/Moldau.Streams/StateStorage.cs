using Moldau.Streams.Disk;

namespace Moldau.Streams;

/// <summary>Represents the place where an instance keeps its stores. What is missing or damaged there is restored from Kafka.</summary>
public abstract class StateStorage
{
    internal StateStorage() { }

    /// <summary>
    /// Returns a directory, which is created if it is missing. Applications and instances may share it: each one locks a folder in it.
    /// </summary>
    public static StateStorage InDirectory(string path)
    {
        ArgumentException.ThrowIfNullOrEmpty(path);
        return new DirectoryStorage(Path.GetFullPath(path));
    }

    /// <summary>
    /// Returns files in memory, for tests and simulations. An instance that gets the same object as an earlier one finds its state, and
    /// takes it away from that one. <see cref="StreamsOptions.MemoryBytes"/> does not limit these files.
    /// </summary>
    public static StateStorage InMemory() => new MemoryStorage();

    /// <summary>Returns a folder that no other instance uses until it is disposed.</summary>
    /// <exception cref="IOException">There is none.</exception>
    internal abstract IStateFolder Open(string applicationId);
}
