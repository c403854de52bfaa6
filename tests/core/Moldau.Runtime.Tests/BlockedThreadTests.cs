using System.Net.Sockets;
using Moldau.Protocol;

namespace Moldau.Runtime.Tests;

/// <summary>Tests that a disk that hangs does not stop the connections whose thread it has caught.</summary>
public sealed class BlockedThreadTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_thread_that_is_blocked_is_replaced_and_its_clients_can_connect_again()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "other systems have no threads of their own for connections");
        var loops = PollLoopPool.Threads(1);
        var transport = new SocketTransport { Loops = loops };
        using IListener listener = transport.Listen("127.0.0.1", 0);
        using var over = new ManualResetEventSlim();
        var caught = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using IConnection client = await transport.ConnectAsync("127.0.0.1", listener.Local.Port, Token),
            idle = await transport.ConnectAsync("127.0.0.1", listener.Local.Port, Token);
        IConnection served = (await listener.AcceptAsync(Token))!;
        _ = (await listener.AcceptAsync(Token))!;
        Task serving = ServeAsync();
        await client.SendAsync([new WireSegment(new byte[1])], Token);
        await caught.Task;

        loops.ReplaceBlocked(TimeSpan.Zero);
        loops.ReplaceBlocked(TimeSpan.Zero);
        Assert.Equal(0, await ReceiveAsync(idle));
        await using IConnection next = await transport.ConnectAsync("127.0.0.1", listener.Local.Port, Token);
        IConnection accepted = (await listener.AcceptAsync(Token))!;
        await next.SendAsync([new WireSegment(new byte[1])], Token);
        Assert.Equal(1, await accepted.ReceiveAsync(new byte[10], Token));
        over.Set();
        await serving;

        async Task ServeAsync()
        {
            await served.WaitReadableAsync(Token);
            caught.SetResult();
            over.Wait(Token);
        }
    }

    [Fact]
    public async Task Connections_that_wait_for_a_blocked_thread_end()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "other systems have no threads of their own for connections");
        var loops = PollLoopPool.Threads(1);
        var transport = new SocketTransport { Loops = loops };
        using IListener listener = transport.Listen("127.0.0.1", 0);
        using ManualResetEventSlim sent = new(),
            over = new();
        TaskCompletionSource begun = new(TaskCreationOptions.RunContinuationsAsynchronously),
            caught = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using IConnection first = await transport.ConnectAsync("127.0.0.1", listener.Local.Port, Token);
        IConnection yielding = (await listener.AcceptAsync(Token))!;
        await using IConnection second = await transport.ConnectAsync("127.0.0.1", listener.Local.Port, Token);
        IConnection blocking = (await listener.AcceptAsync(Token))!;
        Task yielded = YieldAsync(),
            blocked = BlockAsync();
        await first.SendAsync([new WireSegment(new byte[1])], Token);
        await begun.Task;
        await second.SendAsync([new WireSegment(new byte[1])], Token);
        sent.Set();
        await caught.Task;

        loops.ReplaceBlocked(TimeSpan.Zero);
        loops.ReplaceBlocked(TimeSpan.Zero);
        await Assert.ThrowsAsync<IOException>(() => yielded.WaitAsync(TimeSpan.FromMinutes(1), Token));
        over.Set();
        await blocked.WaitAsync(TimeSpan.FromMinutes(1), Token);

        async Task YieldAsync()
        {
            await yielding.WaitReadableAsync(Token);
            begun.SetResult();
            sent.Wait(Token);
            // After a short turn the loop would go on with this connection before it looks at the other one.
            SpinWait.SpinUntil(() => yielding.TurnTime > TransportLimits.LongestTurn);
            await yielding.YieldAsync();
        }

        async Task BlockAsync()
        {
            await blocking.WaitReadableAsync(Token);
            caught.SetResult();
            over.Wait(Token);
            await blocking.YieldAsync();
        }
    }

    // The connection may have been closed with a reset.
    private static async Task<int> ReceiveAsync(IConnection connection)
    {
        try
        {
            return await connection.ReceiveAsync(new byte[1], Token);
        }
        catch (IOException)
        {
            return 0;
        }
    }
}
