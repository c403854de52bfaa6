using System.Runtime.InteropServices;
using Moldau.Starting;

namespace Moldau.Cli.Tests;

/// <summary>Tests the signals after whose handler Windows ends the process.</summary>
public sealed class StopSignalsTests
{
    [Theory]
    [InlineData(PosixSignal.SIGHUP)]
    [InlineData(PosixSignal.SIGTERM)]
    public async Task On_Windows_the_handler_of_a_closed_console_or_a_shutdown_returns_after_the_stop(PosixSignal signal)
    {
        Thread handler;
        using (var signals = new StopSignals(isWindows: true))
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
