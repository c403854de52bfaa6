using System.Diagnostics;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Moldau.Processes;

namespace Moldau.Cli.Tests;

public sealed class NodeTests(MoldauCli cli)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Start_prints_data_and_client_addresses_and_stops_on_SIGTERM()
    {
        string data = cli.PathOf(MoldauCli.NewName("data"));
        string address = $"127.0.0.1:{FreePorts.NextPair()}";
        using Process process = Process.Start(ChildProcess.Describe(MoldauCli.Executable, ["start", "--data", data, "--listen", address]))!;
        List<string> output = [];
        while (await process.StandardOutput.ReadLineAsync(Cancellation) is { } line)
        {
            output.Add(line);
            if (line.StartsWith("Stop it", StringComparison.Ordinal))
                break;
        }

        Assert.Contains(output, line => line.Contains(data, StringComparison.Ordinal));
        Assert.Contains(output, line => line.Contains($"kcat -b {address}", StringComparison.Ordinal));
        Assert.Contains(output, line => line.Contains($"bootstrap.servers={address}", StringComparison.Ordinal));
        UnixSignal.Terminate(process);
        await process.WaitForExitAsync(Cancellation);
        Assert.Equal(0, process.ExitCode);
        Assert.True(File.Exists(Path.Combine(data, ".kafka_cleanshutdown")));
    }

    // systemd uses either a socket at a path or an abstract socket.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_node_notifies_systemd_and_shuts_down_cleanly_on_SIGHUP(bool isAbstract)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs Linux's abstract sockets");
        string data = cli.PathOf(MoldauCli.NewName("data")),
            name = isAbstract ? $"@moldau-{Guid.NewGuid():N}" : Path.Combine(Path.GetTempPath(), $"moldau-{Guid.NewGuid():N}");
        using var manager = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        manager.Bind(new UnixDomainSocketEndPoint(isAbstract ? $"\0{name[1..]}" : name));
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        deadline.CancelAfter(TimeSpan.FromMinutes(1));
        // If the tests run under nohup, the node would inherit the ignored SIGHUP.
        string[] command =
        [
            "--default-signal=HUP",
            MoldauCli.Executable,
            "start",
            "--data",
            data,
            "--listen",
            $"127.0.0.1:{FreePorts.NextPair()}",
        ];
        using Process process = Process.Start(
            ChildProcess.Describe("env", command, new Dictionary<string, string> { ["NOTIFY_SOCKET"] = name })
        )!;
        Assert.Equal("READY=1", await ReceiveAsync());
        UnixSignal.HangUp(process);
        UnixSignal.HangUp(process);
        Assert.Equal("STOPPING=1", await ReceiveAsync());
        await process.WaitForExitAsync(deadline.Token);
        Assert.Equal((0, true), (process.ExitCode, File.Exists(Path.Combine(data, ".kafka_cleanshutdown"))));
        if (!isAbstract)
            File.Delete(name);

        async Task<string> ReceiveAsync()
        {
            byte[] state = new byte[100];
            return Encoding.UTF8.GetString(state, 0, await manager.ReceiveAsync(state, deadline.Token));
        }
    }

    [Fact]
    public async Task A_second_node_on_the_same_data_directory_fails()
    {
        var setup = new NodeSetup(cli.PathOf(MoldauCli.NewName("shared")), FreePorts.NextPair());
        await using NodeProcess first = await NodeProcess.StartedAsync(new MoldauProgram(MoldauCli.Executable), setup, Cancellation);
        Finished second = await cli.RunAsync("start", "--data", setup.DataFolder, "--listen", "127.0.0.1:0", "--log-level", "none");
        Assert.NotEqual(0, second.ExitCode);
        Assert.Single(second.Errors.Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }

    [Fact]
    public async Task The_log_level_can_be_lowered_while_the_node_runs()
    {
        var setup = new NodeSetup(cli.PathOf(MoldauCli.NewName("quiet")), FreePorts.NextPair()) { LogLevel = "warning" };
        await using NodeProcess node = await NodeProcess.StartedAsync(new MoldauProgram(MoldauCli.Executable), setup, Cancellation);
        (
            await cli.RunAsync("config", "set", "broker-logger", "Moldau.Broker=DEBUG", "--name", "1", "--bootstrap", setup.Bootstrap)
        ).Succeeded();
        Assert.Equal(0, await node.StopAsync());
        Assert.Contains("Logger Moldau.Broker has the level DEBUG", node.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_formatted_directory_is_described_and_started()
    {
        var setup = new NodeSetup(cli.PathOf(MoldauCli.NewName("formatted")), FreePorts.NextPair()) { ByPropertiesFile = true };
        var program = new MoldauProgram(MoldauCli.Executable);
        await program.PrepareAsync(setup, Cancellation);
        JsonElement info = (await cli.JsonAsync("storage", "info", "--config", setup.PropertiesFile))[0];
        Assert.Equal(
            (true, NodeSetup.ClusterId, 1),
            (info.GetProperty("formatted").GetBoolean(), info.GetProperty("clusterId").GetString(), info.GetProperty("nodeId").GetInt32())
        );
        string[] again = ["storage", "format", "-t", NodeSetup.ClusterId, "-c", setup.PropertiesFile, "--standalone"];
        Assert.Equal(3, (await cli.RunAsync(again)).ExitCode);
        Assert.Contains(
            "already formatted",
            (await cli.RunAsync([.. again, "--ignore-formatted"])).Succeeded().Output,
            StringComparison.Ordinal
        );
        await using NodeProcess node = await NodeProcess.StartedAsync(program, setup, Cancellation);
        Assert.Equal(0, await node.StopAsync());
    }

    [Fact]
    public async Task Random_uuids_have_the_length_of_a_cluster_id_and_differ()
    {
        string first = (await cli.RunAsync("storage", "random-uuid")).Succeeded().Lines.Single(),
            second = (await cli.RunAsync("storage", "random-uuid")).Succeeded().Lines.Single();
        Assert.Equal((22, 22), (first.Length, second.Length));
        Assert.NotEqual(first, second);
    }
}
