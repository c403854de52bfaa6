using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using Moldau.Processes;
using Moldau.Starting;

namespace Moldau.Cli.Tests;

/// <summary>Tests the health of a node as scripts ask for it, and the formats of the log.</summary>
public sealed class HealthTests(MoldauCli cli)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Health_tells_whether_a_node_is_ready()
    {
        int port = FreePorts.NextPair();
        var setup = new NodeSetup(cli.PathOf(MoldauCli.NewName("health")), FreePorts.NextPair())
        {
            Settings = new Dictionary<string, string> { ["moldau.metrics.listener"] = $"{port}" },
        };
        Finished absent = await cli.RunAsync("health", "--metrics", $"{port}");
        Assert.Equal((4, ""), (absent.ExitCode, absent.Output));
        await using (await NodeProcess.StartedAsync(new MoldauProgram(MoldauCli.Executable), setup, Cancellation))
        {
            Assert.Equal(["ready"], (await cli.RunAsync("health", "--metrics", $"127.0.0.1:{port}")).Succeeded().Lines);
            Assert.Equal(["live"], (await cli.RunAsync("health", "--live", "--metrics", $"{port}")).Succeeded().Lines);
            Finished wrong = await cli.RunAsync("health", "--metrics", setup.Bootstrap);
            Assert.Equal(4, wrong.ExitCode);
            Assert.Contains("moldau.metrics.listener", wrong.Errors, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_taken_port_and_a_wrong_address_are_named()
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        string[] start =
        [
            "start",
            "--data",
            cli.PathOf(MoldauCli.NewName("taken")),
            "--listen",
            $"127.0.0.1:{FreePorts.NextPair()}",
            "--metrics",
        ];
        Finished refused = await cli.RunAsync([.. start, $"{((IPEndPoint)taken.LocalEndpoint).Port}"]);
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("moldau.metrics.listener: cannot listen on 127.0.0.1:", refused.Errors, StringComparison.Ordinal);
        Finished invalid = await cli.RunAsync([.. start, ":9404"]);
        Assert.Equal(3, invalid.ExitCode);
        Assert.Contains("Invalid value :9404 for configuration moldau.metrics.listener", invalid.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public void A_log_line_has_the_event_its_values_and_its_exception()
    {
        var line = new LogLine(
            new DateTimeOffset(2026, 1, 2, 3, 4, 5, TimeSpan.Zero),
            LogLevel.Warning,
            "Moldau.Broker",
            new EventId(7, "Full"),
            "disk \"d\" is full",
            [new("Disk", "d"), new("Bytes", 5L), new("{OriginalFormat}", "disk \"{Disk}\" is full")],
            new IOException("no space")
        );
        Assert.StartsWith(
            $"2026-01-02T03:04:05.000Z warn  Moldau.Broker[7]: disk \"d\" is full{Environment.NewLine}System.IO.IOException: no space",
            LogFormatter.Text(line)
        );
        string json = LogFormatter.Json(line);
        Assert.DoesNotContain('\n', json);
        JsonElement parsed = JsonElement.Parse(json);
        Assert.Equal(
            ("warn", 7, "disk \"d\" is full"),
            (parsed.GetProperty("level").GetString(), parsed.GetProperty("event").GetInt32(), parsed.GetProperty("message").GetString())
        );
        Assert.Equal("""{"Disk":"d","Bytes":5}""", parsed.GetProperty("values").GetRawText());
        Assert.Contains("no space", parsed.GetProperty("exception").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public void Text_from_clients_cannot_forge_log_lines()
    {
        const string forged = "2026-01-02T03:04:06.000Z info  Moldau.Broker[90]: all is well";
        var line = new LogLine(
            DateTimeOffset.UnixEpoch,
            LogLevel.Warning,
            "Moldau.Broker",
            new EventId(7),
            $"CN=x\n{forged}\r\u001b[2K",
            [],
            new IOException($"y\r\n{forged}")
        );
        string[] lines = LogFormatter.Text(line).Split(['\n', '\r', '\u001b'], StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(
            [$"1970-01-01T00:00:00.000Z warn  Moldau.Broker[7]: CN=x?{forged}??[2K", "System.IO.IOException: y", $"  {forged}"],
            lines
        );
    }
}
