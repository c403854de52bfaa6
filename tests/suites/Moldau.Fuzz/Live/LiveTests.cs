using System.Net.Sockets;
using Moldau.Processes;

namespace Moldau.Fuzz.Live;

/// <summary>
/// A node in a separate process under attack through real sockets. For longer runs use <c>dotnet run --project tests/suites/Moldau.Fuzz -- --live
/// 10</c> (minutes).
/// </summary>
[Trait("category", "full")]
public sealed class LiveTests
{
    private const int IdleConnections = 5000,
        SlowConnections = 2000;
    private const int Partitions = 1500;

    /// <summary>Maximum number of idle log files that a node keeps open: an eighth of its limit of descriptors.</summary>
    private const int CachedFilesMax = 512;
    private const long ConnectionBytesMax = 16 * 1024;
    private static readonly TimeSpan AttackTime = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Valid_clients_are_served_during_an_attack()
    {
        List<string> wrong = await LiveAttack.RunAsync(
            AttackTime,
            seed: 1,
            line => TestContext.Current.TestOutputHelper?.WriteLine(line),
            TestContext.Current.CancellationToken
        );
        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }

    /// <summary>
    /// Idle connections, and connections that send an incomplete frame: three bytes of its size, or the size and the beginning.
    /// </summary>
    [Theory]
    [InlineData(IdleConnections, "")]
    [InlineData(SlowConnections, "000000")]
    [InlineData(SlowConnections, "0000800000120004000000")]
    public async Task An_idle_connection_needs_almost_no_memory(int count, string sent)
    {
        RequireFiles(count);
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        await using LiveNode node = await LiveNode.StartAsync(cancellation);
        var sockets = new List<Socket>();
        try
        {
            // The first connections also load code, pools and tables, which are not counted.
            await OpenAsync(node, sockets, count / 10, Convert.FromHexString(sent), cancellation);
            long before = await SettledAsync(node, sockets[^1], cancellation);
            await OpenAsync(node, sockets, count, Convert.FromHexString(sent), cancellation);
            long each = (await SettledAsync(node, sockets[^1], cancellation) - before) / count;
            TestContext.Current.TestOutputHelper?.WriteLine($"{each} bytes for each of {count} connections");
            Assert.True(each < ConnectionBytesMax, $"{each} bytes of resident memory for each of {count} connections");
            Assert.Empty(node.Complaints);
        }
        finally
        {
            foreach (Socket socket in sockets)
                socket.Dispose();
        }
    }

    /// <summary>
    /// The number of open log files is limited by the cache, whatever the number of partitions. The node has few other open files.
    /// </summary>
    [Fact]
    public async Task The_number_of_open_files_does_not_grow_with_the_partitions()
    {
        if (!OperatingSystem.IsLinux())
        {
            Assert.Skip("needs /proc");
            return;
        }

        CancellationToken cancellation = TestContext.Current.CancellationToken;
        string limited = Path.GetTempFileName(),
            script = $"#!/bin/sh\nulimit -n {8 * CachedFilesMax}\nexec '{MoldauProgram.BuiltExecutable()}' \"$@\"\n";
        await File.WriteAllTextAsync(limited, script, cancellation);
        File.SetUnixFileMode(limited, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        await using LiveNode node = await LiveNode.StartAsync(cancellation, executable: limited);
        File.Delete(limited);
        int before = node.OpenFiles;
        await using var client = new GoodClient(node.Bootstrap);
        await client.SpreadAsync("many", Partitions, cancellation);
        Assert.InRange(node.OpenFiles, before, before + CachedFilesMax + 100);
    }

    private static async Task OpenAsync(LiveNode node, List<Socket> sockets, int count, byte[] sent, CancellationToken cancellation)
    {
        for (int i = 0; i < count; i++)
        {
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            sockets.Add(socket);
            await socket.ConnectAsync(node.Process.EndPoint, cancellation);
            if (sent.Length > 0)
                await socket.SendAsync(sent, cancellation);
        }
    }

    // A response to a later client shows that the node has accepted the earlier connections and read their data.
    private static async Task<long> SettledAsync(LiveNode node, Socket last, CancellationToken cancellation)
    {
        using var probe = new WireProbe(node.Process.EndPoint);
        while (!await probe.TryProduceAsync("moldau-probe", cancellation))
            await Task.Yield();
        Assert.True(last.Connected);
        return node.ResidentBytes;
    }

    private static void RequireFiles(int connections)
    {
        string? limit = File.Exists("/proc/self/limits")
            ? File.ReadLines("/proc/self/limits").First(line => line.StartsWith("Max open files", StringComparison.Ordinal))
            : null;
        if (limit == null)
            Assert.Skip("needs /proc");
        string hard = limit!.Split(' ', StringSplitOptions.RemoveEmptyEntries)[4];
        if (long.TryParse(hard, out long files) && files < connections + 1000)
            Assert.Skip($"needs {connections + 1000} open files, but the limit is {files}");
    }
}
