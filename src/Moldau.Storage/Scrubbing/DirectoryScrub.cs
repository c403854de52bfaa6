using Moldau.Storage.Directories;

namespace Moldau.Storage.Scrubbing;

/// <summary>Checks the small files of a log directory, and runs <see cref="LogStore.FileChecks"/>. Blocking.</summary>
internal static class DirectoryScrub
{
    /// <summary>Returns the steps, each with the bytes that it counts.</summary>
    public static IEnumerable<long> Steps(LogStore store, LogDirectory directory)
    {
        MetaPropertiesCopy.Check(directory);
        CheckpointCheck.Scrub(directory, store);
        yield return Limits.ScrubFileBytes;
        // Once for the node: by the directory that it cannot do without.
        if (directory != (store.Find(WellKnown.ClusterMetadata)?.Directory ?? store.AllDirectories[0]))
            yield break;
        foreach (Action check in store.FileChecks)
        {
            check();
            yield return Limits.ScrubFileBytes;
        }
    }
}
