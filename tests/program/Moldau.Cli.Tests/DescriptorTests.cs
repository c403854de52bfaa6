using System.Net.Sockets;
using Moldau.Processes;

namespace Moldau.Cli.Tests;

public sealed class DescriptorTests(MoldauCli cli)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_node_whose_clients_use_up_the_file_descriptors_still_opens_files()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "needs ulimit");
        string limited = cli.PathOf(MoldauCli.NewName("limited"));
        await File.WriteAllTextAsync(limited, $"#!/bin/sh\nulimit -n 256\nexec '{MoldauCli.Executable}' \"$@\"\n", Cancellation);
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(limited, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        var setup = new NodeSetup(cli.PathOf(MoldauCli.NewName("crowded")), FreePorts.NextPair());
        await using NodeProcess node = await NodeProcess.StartedAsync(new MoldauProgram(limited), setup, Cancellation);
        List<TcpClient> clients = [.. Enumerable.Range(0, 300).Select(_ => new TcpClient())];
        foreach (TcpClient client in clients)
            await client.ConnectAsync(node.EndPoint, Cancellation);
        // The last one is refused, and with it every client that would take the places of those that leave.
        Assert.Equal(0, await clients[^1].GetStream().ReadAsync(new byte[1], Cancellation));
        foreach (TcpClient client in clients[..10])
            client.Dispose();
        var bootstrap = new Dictionary<string, string> { ["MOLDAU_BOOTSTRAP"] = setup.Bootstrap };
        (
            await ChildProcess.RunAsync(
                MoldauCli.Executable,
                ["topic", "create", "t", "--partitions", "10"],
                environment: bootstrap,
                token: Cancellation
            )
        ).Succeeded();
        Assert.Equal(0, await node.StopAsync());
        foreach (TcpClient client in clients)
            client.Dispose();
    }
}
