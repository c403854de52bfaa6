using Moldau.Client.Waiting;

namespace Moldau.Mirroring.Hosting.Copying;

/// <summary>Waits for work on the threads of disks, but not for a disk that hangs.</summary>
internal static class DiskWait
{
    /// <summary>Returns whether all work has ended within <see cref="Limits.DiskWait"/>.</summary>
    public static async Task<bool> EndsAsync(MirrorHost host, List<Task> work, CancellationToken stopped)
    {
        if (work.Count == 0)
            return true;
        using var limit = new CancellationTokenSource(Limits.DiskWait, host.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, stopped);
        try
        {
            foreach (Task each in work)
                await each.OrCancelled(either.Token);
            return true;
        }
        catch (OperationCanceledException) when (!stopped.IsCancellationRequested)
        {
            return false;
        }
    }
}
