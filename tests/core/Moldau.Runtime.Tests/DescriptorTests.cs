using System.Net;
using System.Net.Sockets;

namespace Moldau.Runtime.Tests;

/// <summary>Behaviour of a listener when the process runs out of file descriptors.</summary>
public sealed class DescriptorTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(256, 64, 32)]
    [InlineData(1024, 256, 128)]
    [InlineData(100_000, 14_548, 12_500)]
    [InlineData(1_048_576, 18_432, 16_384)]
    public void Files_keep_a_quarter_of_the_descriptors_up_to_a_bound(int limit, int files, int cached)
    {
        var budget = new DescriptorBudget(limit);
        Assert.Equal((files, cached, limit - files), (budget.Files, budget.CachedFiles, budget.ConnectionsBelow));
    }

    [Fact]
    public void The_limit_is_the_hard_one_of_the_process()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs /proc");
        string[] line = File.ReadLines("/proc/self/limits")
            .Single(line => line.StartsWith("Max open files", StringComparison.Ordinal))
            .Split(' ', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(int.Parse(line[4]), DescriptorBudget.OfProcess().Limit);
    }

    [Fact]
    public async Task A_connection_beyond_the_budget_is_refused_and_the_next_within_it_is_accepted()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "sockets have no descriptors on Windows");
        using var all = new Socket(SocketType.Stream, ProtocolType.Tcp);
        int next = (int)all.Handle;
        all.Dispose();
        using IListener full = new SocketTransport { Descriptors = new DescriptorBudget(Math.Max(1, next / 4)) }.Listen("127.0.0.1", 0);
        for (int i = 0; i < 2; i++)
        {
            using var refused = new TcpClient();
            await refused.ConnectAsync(IPAddress.Loopback, full.Local.Port, Token);
            await Assert.ThrowsAsync<OutOfDescriptorsException>(async () => await full.AcceptAsync(Token));
            Assert.Equal(0, await refused.GetStream().ReadAsync(new byte[1], Token));
        }

        using IListener roomy = new SocketTransport { Descriptors = DescriptorBudget.OfProcess() }.Listen("127.0.0.1", 0);
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, roomy.Local.Port, Token);
        await using IConnection? accepted = await roomy.AcceptAsync(Token);
        Assert.NotNull(accepted);
    }

    [Fact]
    public void Loops_whose_creation_failed_are_created_with_the_next_connection()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs epoll");
        int tries = 0;
        var loops = new PollLoopPool(2, (number, _) =>
            ++tries == 2 ? throw new IOException("Too many open files") : new PollLoop($"test-{number}", ring: null)
        );
        Assert.Throws<IOException>(loops.Next);
        Assert.NotSame(loops.Next(), loops.Next());
        Assert.Equal(3, tries);
    }
}
