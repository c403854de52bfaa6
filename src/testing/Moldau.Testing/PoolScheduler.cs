using System.Security.Cryptography;
using Moldau.Runtime;

namespace Moldau.Testing;

/// <summary>
/// Runs the loops of a node on the thread pool, and its blocking work too: a disk in memory does not block, and hundreds of nodes must not
/// have threads of their own.
/// </summary>
/// <param name="time">The clock.</param>
/// <param name="escaped">Called with the name of the loop when an exception escapes a loop, which is a bug.</param>
internal sealed class PoolScheduler(TimeProvider time, Action<string, Exception> escaped) : IScheduler
{
    public TimeProvider Time => time;

    public void FillRandom(Span<byte> target) => RandomNumberGenerator.Fill(target);

#pragma warning disable RS0030 // The rule refers all other code to the scheduler.
    public Task Start(string name, Func<Task> loop) => Task.Run(() => RunAsync(name, loop));

    public Task RunBlocking(Action work) => Task.Run(work);

    public void Pause(TimeSpan time) => Thread.Sleep(time);
#pragma warning restore RS0030

    public bool RunWithin(string device, TimeSpan time, Action work)
    {
        Task done = RunBlocking(work);
        if (Task.WaitAny([done], time) < 0)
            return false;
        done.GetAwaiter().GetResult();
        return true;
    }

    public Task Delay(TimeSpan delay, CancellationToken cancellation = default) => Task.Delay(delay, time, cancellation);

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
}
