using Moldau.Runtime;

namespace Moldau.Broker.Tests.Scheduling;

/// <summary>
/// A disk that hangs: no work runs on the threads of its log directory, nor on the shared ones, as if all of them waited for it.
/// </summary>
internal sealed class HangingScheduler(IScheduler inner, string directory) : IScheduler
{
    private TaskCompletionSource over = new();

    public TimeProvider Time => inner.Time;

    /// <summary>Ends the hang.</summary>
    public void Continue() => over.SetResult();

    /// <summary>Makes the disk hang again.</summary>
    public void Hang() => over = new TaskCompletionSource();

    public void FillRandom(Span<byte> target) => inner.FillRandom(target);

    public Task Start(string name, Func<Task> loop) => inner.Start(name, loop);

    public Task RunBlocking(Action work) => RunBlockingOn(directory, work);

    public async Task RunBlockingOn(string device, Action work)
    {
        if (device.EndsWith(directory, StringComparison.Ordinal))
            await over.Task;
        await inner.RunBlocking(work);
    }

    public Task Delay(TimeSpan delay, CancellationToken cancellation = default) => inner.Delay(delay, cancellation);
}
