using System.Diagnostics;
using Moldau.Protocol;

namespace Moldau.Runtime.Tests;

/// <summary>Tests how long data is said to have waited for a socket thread that was busy with another connection.</summary>
public sealed class WaitTimeTests
{
    private const int Attempts = 10;

    private static readonly TimeSpan Work = TimeSpan.FromMilliseconds(100);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Data_that_arrives_while_the_thread_serves_another_connection_has_waited()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs epoll");
        // A thread that loses its processor while it asks for events concludes that it has waited for them, and that they are new.
        (TimeSpan turn, TimeSpan wait) = await MeasureAsync();
        for (int attempt = 1; attempt < Attempts && wait < Work / 2; attempt++)
            (turn, wait) = await MeasureAsync();

        // Half of the time at least: the system does not tell when the data has arrived.
        Assert.InRange(wait, Work / 2, TimeSpan.FromMinutes(1));
        Assert.True(turn < wait);
    }

    private static async Task<(TimeSpan Turn, TimeSpan Wait)> MeasureAsync()
    {
        var transport = new SocketTransport { Loops = PollLoopPool.Threads(1) };
        using IListener listener = transport.Listen("127.0.0.1", 0);
        (IConnection busyClient, IConnection busy) = await ConnectAsync();
        (IConnection client, IConnection server) = await ConnectAsync();
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var sent = new ManualResetEventSlim();
        Task work = WorkAsync();
        Task<(TimeSpan Turn, TimeSpan Wait)> answer = AnswerAsync();
        await SendAsync(busyClient);
        await begun.Task;
        await SendAsync(client);
        sent.Set();
        await work;
        (TimeSpan Turn, TimeSpan Wait) times = await answer;
        foreach (IConnection connection in new[] { busyClient, busy, client, server })
            await connection.DisposeAsync();
        return times;

        async Task<(IConnection Client, IConnection Server)> ConnectAsync() =>
            (await transport.ConnectAsync("127.0.0.1", listener.Local.Port, Token), (await listener.AcceptAsync(Token))!);

        // Keeps the thread, as a slow handler would.
        async Task WorkAsync()
        {
            await busy.WaitReadableAsync(Token);
            begun.SetResult();
            sent.Wait(Token);
            long since = Stopwatch.GetTimestamp();
            while (Stopwatch.GetElapsedTime(since) < Work)
                Thread.SpinWait(1000);
        }

        async Task<(TimeSpan Turn, TimeSpan Wait)> AnswerAsync()
        {
            await server.WaitReadableAsync(Token);
            return (server.TurnTime, server.WaitTime);
        }
    }

    private static ValueTask SendAsync(IConnection connection) => connection.SendAsync([new WireSegment(new byte[1])], Token);
}
