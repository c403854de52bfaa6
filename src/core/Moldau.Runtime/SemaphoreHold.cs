namespace Moldau.Runtime;

/// <summary>Holds a count of a semaphore for the scope of a <c>using</c>.</summary>
internal readonly struct SemaphoreHold : IDisposable
{
    private readonly SemaphoreSlim semaphore;

    private SemaphoreHold(SemaphoreSlim semaphore) => this.semaphore = semaphore;

    /// <summary>Waits for a count.</summary>
    public static async ValueTask<SemaphoreHold> TakeAsync(SemaphoreSlim semaphore, CancellationToken cancellation)
    {
        await semaphore.WaitAsync(cancellation);
        return new(semaphore);
    }

    public void Dispose() => semaphore.Release();
}
