using System.Collections.Concurrent;
using Moldau.Protocol;

namespace Moldau.Runtime;

/// <summary>
/// The production scheduler: the thread pool, and separate threads for blocking work, some of them for each device. Thread-safe.
/// </summary>
/// <param name="time">The clock; production passes <c>TimeProvider.System</c>.</param>
/// <param name="escaped">Called with the loop's name when an exception escapes a loop. That is a bug, which ends a node. Called on the
/// thread of the loop.</param>
public sealed class ThreadPoolScheduler(TimeProvider time, Action<string, Exception> escaped) : IScheduler
{
    private readonly BlockingThreads blocking = new(TransportLimits.BlockingThreads);
    private readonly ConcurrentDictionary<string, BlockingThreads> devices = new(StringComparer.Ordinal);

    /// <inheritdoc/>
    public TimeProvider Time => time;

    /// <inheritdoc/>
    public void FillRandom(Span<byte> target) => SystemRandom.Fill(target);

    /// <inheritdoc/>
    public Task Start(string name, Func<Task> loop) =>
#pragma warning disable RS0030 // The rule refers all other code to this scheduler.
        Task.Run(() => RunAsync(name, loop));
#pragma warning restore RS0030

    /// <inheritdoc/>
    public Task RunBlocking(Action work) => blocking.Run(work);

    /// <inheritdoc/>
    public Task RunBlockingOn(string device, Action work) => ThreadsOf(device).Run(work);

    // Only the end of the loop is awaited, and only by a stop: a wait for its beginning would wake the thread pool each time.
    Task IScheduler.StartOn(string device, string name, Func<Task> loop) => ThreadsOf(device).Run(new DeviceLoop(this, name, loop));

    Task IScheduler.RunInPlaceOn(string device, Action work) => ThreadsOf(device).RunInPlace(work);

    /// <inheritdoc/>
    public bool RunWithin(string device, TimeSpan time, Action work)
    {
        Task done = RunBlockingOn(device, work);
        if (Task.WaitAny([done], time) < 0)
            return false;
        done.GetAwaiter().GetResult();
        return true;
    }

    void IScheduler.RunOnThreads(string device, int threads, Action work) =>
        Task.WhenAll(Enumerable.Range(0, threads).Select(_ => RunBlockingOn(device, work))).GetAwaiter().GetResult();

    /// <inheritdoc/>
#pragma warning disable RS0030 // The rule refers all other code to this method.
    public void Pause(TimeSpan time) => Thread.Sleep(time);
#pragma warning restore RS0030

    long? IScheduler.CountSleeps() => ThreadSleeps.Count();

    /// <inheritdoc/>
    public Task Delay(TimeSpan delay, CancellationToken cancellation = default) => Task.Delay(delay, time, cancellation);

    private BlockingThreads ThreadsOf(string device)
    {
        if (devices.TryGetValue(device, out BlockingThreads? own))
            return own;
        Invariant.That(devices.Count < TransportLimits.BlockingDevices);
        return devices.GetOrAdd(device, static _ => new BlockingThreads(TransportLimits.DeviceThreads));
    }

    private async Task RunAsync(string name, Func<Task> loop)
    {
        try
        {
            await loop();
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            escaped(name, failure);
            throw;
        }
    }

    private sealed class DeviceLoop(ThreadPoolScheduler scheduler, string name, Func<Task> loop) : BlockingThreads.WorkItem
    {
        public override void Begin() => _ = ReportEndAsync(scheduler.RunAsync(name, loop));

        private async Task ReportEndAsync(Task running)
        {
            await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            SetFromTask(running);
        }
    }
}
