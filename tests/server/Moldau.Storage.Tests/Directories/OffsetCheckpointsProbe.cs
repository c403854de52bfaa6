using Moldau.Storage.Directories;

namespace Moldau.Storage.Tests.Directories;

/// <summary>Writes all checkpoints of a store, as the housekeeping loop does periodically.</summary>
internal static class OffsetCheckpointsProbe
{
    public static void WriteAll(TestStore store)
    {
        foreach (LogDirectory directory in store.Logs.Directories)
            directory.Checkpoints.WriteAll();
    }
}
