using System.Runtime.InteropServices;
using Microsoft.Extensions.Time.Testing;
using Moldau.Starting;

namespace Moldau.Cli.Tests;

public sealed class StopSignalsTests
{
    [Theory]
    [InlineData(PosixSignal.SIGINT, 130)]
    [InlineData(PosixSignal.SIGTERM, 143)]
    public void A_signal_that_is_delivered_twice_requests_a_stop_and_a_later_one_ends_the_process(PosixSignal signal, int exitCode)
    {
        var time = new FakeTimeProvider();
        List<int> exits = [];
        using var signals = new StopSignals(isWindows: false, time, exits.Add);
        signals.Handle(new PosixSignalContext(signal));
        time.Advance(TimeSpan.FromMilliseconds(5));
        signals.Handle(new PosixSignalContext(signal));
        Assert.True(signals.Token.IsCancellationRequested);
        Assert.Empty(exits);

        time.Advance(TimeSpan.FromMilliseconds(200));
        signals.Handle(new PosixSignalContext(signal));
        Assert.Equal([exitCode], exits);
    }

    [Theory]
    [InlineData(PosixSignal.SIGHUP)]
    [InlineData(PosixSignal.SIGTERM)]
    public async Task On_Windows_the_handler_of_a_closed_console_or_a_shutdown_returns_after_the_stop(PosixSignal signal)
    {
        Thread handler;
        using (var signals = new StopSignals(isWindows: true, TimeProvider.System, static code => Assert.Fail($"exit code {code}")))
        {
            handler = new Thread(() => signals.Handle(new PosixSignalContext(signal))) { IsBackground = true };
            handler.Start();
            Assert.Equal(signal, await signals.First);
            SpinWait.SpinUntil(() =>
                signals.Token.IsCancellationRequested && (!handler.IsAlive || handler.ThreadState.HasFlag(ThreadState.WaitSleepJoin))
            );
            Assert.True(handler.IsAlive);
        }

        Assert.True(handler.Join(TimeSpan.FromMinutes(1)));
    }
}
