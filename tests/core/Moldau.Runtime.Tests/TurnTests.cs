using System.Diagnostics;
using Moldau.Protocol;

namespace Moldau.Runtime.Tests;

/// <summary>Connections that share a socket thread take turns.</summary>
public sealed class TurnTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_connection_with_endless_work_yields_its_thread_to_the_others()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs epoll");
        var transport = new SocketTransport { Loops = PollLoopPool.Threads(1) };
        using IListener listener = transport.Listen("127.0.0.1", 0);
        (IConnection busyClient, IConnection busy) = await ConnectAsync();
        (IConnection client, IConnection server) = await ConnectAsync();
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        bool isAnswered = false;
        Task<bool> work = WorkAsync();
        Task answer = AnswerAsync();
        await SendAsync(busyClient);
        await begun.Task;
        await SendAsync(client);
        Assert.True(await work);
        await answer;
        foreach (IConnection connection in new[] { busyClient, busy, client, server })
            await connection.DisposeAsync();

        async Task<(IConnection Client, IConnection Server)> ConnectAsync() =>
            (await transport.ConnectAsync("127.0.0.1", listener.Local.Port, Token), (await listener.AcceptAsync(Token))!);

        // Returns whether the other connection was served meanwhile.
        async Task<bool> WorkAsync()
        {
            await busy.WaitReadableAsync(Token);
            begun.SetResult();
            long since = Stopwatch.GetTimestamp();
            while (!Volatile.Read(ref isAnswered) && Stopwatch.GetElapsedTime(since) < Patience)
            {
                if (busy.TurnTime > TransportLimits.LongestTurn)
                    await busy.YieldAsync();
            }

            return isAnswered;
        }

        async Task AnswerAsync()
        {
            await server.WaitReadableAsync(Token);
            Volatile.Write(ref isAnswered, true);
        }
    }

    private static ValueTask SendAsync(IConnection connection) => connection.SendAsync([new WireSegment(new byte[1])], Token);
}
