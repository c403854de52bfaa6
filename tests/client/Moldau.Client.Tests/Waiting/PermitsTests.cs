using Moldau.Client.Waiting;

namespace Moldau.Client.Tests.Waiting;

public sealed class PermitsTests
{
    [Fact]
    public async Task A_call_during_the_work_of_another_does_not_have_to_queue_if_enough_is_left()
    {
        var permits = new Permits(2);
        bool isGranted = false;
        var other = new Thread(() => isGranted = permits.TryAcquire(1));
        await permits.AcquireAsync(
            1,
            () =>
            {
                other.Start();
                // The work ends when the other thread has its answer or waits for it.
                SpinWait.SpinUntil(
                    () => (other.ThreadState & (ThreadState.Stopped | ThreadState.WaitSleepJoin)) != 0,
                    TimeSpan.FromSeconds(1)
                );
            },
            CancellationToken.None
        );
        other.Join();
        Assert.True(isGranted);
    }
}
