using Moldau.Runtime;
using Moldau.Storage.Cleaning;
using Moldau.Storage.Files;

namespace Moldau.Storage.Directories;

/// <summary>
/// Represents the logs of a node for its <see cref="GuardedScheduler"/>. A change is whatever holds a lock of a log, of a journal or of
/// the checkpoints. Changes expect the failures of disks, and nothing else.
/// </summary>
internal sealed class GuardedStore(LogStore store) : IGuardedState
{
    private int isFrozen;

    public bool IsInterruptedBy(Exception failure) =>
        failure is not (IOException or OperationCanceledException or CleaningAbandonedException or ColdReadException)
        && (store.AllDirectories.Any(static each => each.IsHeldByThisThread) || store.AnyLog(static log => log.State.IsHeldByThisThread));

    public bool Freeze(Exception cause)
    {
        for (int i = 0; i < store.AllDirectories.Count; i++)
            store.AllDirectories[i].Freeze(cause);
        return Interlocked.Exchange(ref isFrozen, 1) == 0;
    }
}
