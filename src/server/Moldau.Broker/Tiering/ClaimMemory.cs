using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage;
using Moldau.Storage.Checkpoints;

namespace Moldau.Broker.Tiering;

/// <summary>
/// Remembers on the disk that the cluster has claimed a store. A mount point without its volume, or a mistyped prefix, looks like a new
/// store: segments would be copied there, leave the disks, and be missing when the right store is back. Blocking.
/// </summary>
internal sealed class ClaimMemory(IFileSystem files, string directory)
{
    private const string FileName = OwnFiles.StoreOwned;
    private const int FileBytesMax = 1024;

    /// <summary>Returns the cluster of the directory if it has claimed a store; otherwise null. That of a detached copy has not.</summary>
    public string? FindClaimant()
    {
        try
        {
            return
                AtomicFile.Read(files, directory, FileName, FileBytesMax) is { } id
                && id == MetaProperties.Read(files, directory)?.ClusterId
                ? id
                : null;
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            // The start reports such a directory.
            return null;
        }
    }

    /// <summary>Remembers the claim.</summary>
    /// <exception cref="IOException">The disk has failed.</exception>
    public void Remember(string clusterId)
    {
        if (FindClaimant() is null)
            AtomicFile.Write(files, directory, FileName, clusterId);
    }

    /// <summary>Returns why the node does not start with a store that has no marker.</summary>
    public string Objection(IObjectStore store, string clusterId) =>
        $"{StoreClaim.MissingMarker(store, clusterId)}. To begin with an empty object store, without the records of the old one, delete {Path.Join(directory, FileName)}";
}
