using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json;
using Moldau.Processes;

namespace Moldau.Cli.Tests;

/// <summary>Runs Prometheus with the configuration and the alerts of deploy/monitoring against a cluster of three nodes.</summary>
public sealed class PrometheusTests : IDisposable
{
    private static readonly string Shipped = Path.Combine(RepositoryFolder.Root, "deploy", "monitoring");

    private readonly string folder = Directory.CreateTempSubdirectory("moldau-prometheus-").FullName;
    private readonly HttpClient http = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_shipped_rules_see_a_consumer_that_has_stopped()
    {
        Assert.SkipUnless(ForeignProgramFinder.Prometheus.IsHere, $"not on this machine: {ForeignProgramFinder.Prometheus.Absence}");
        int[] ports = [.. Enumerable.Range(0, 3).Select(static _ => FreePorts.NextPair())];
        NodeSetup[] setups =
        [
            .. NodeSetup
                .OfCluster(folder, 3)
                .Select(
                    (setup, i) => setup with { Settings = new Dictionary<string, string> { ["moldau.metrics.listener"] = $"{ports[i]}" } }
                ),
        ];
        NodeProcess[] nodes = [.. setups.Select(static setup => new NodeProcess(new MoldauProgram(MoldauCli.Executable), setup))];
        try
        {
            foreach (NodeProcess node in nodes)
            {
                await node.Program.PrepareAsync(node.Setup, Cancellation);
                node.Start();
            }

            foreach (int port in ports)
                await ReadyAsync(port);
            await StopConsumerAsync(setups[0].Bootstrap);
            await ExpectAlertAsync(ports);
        }
        finally
        {
            foreach (NodeProcess node in nodes)
                await node.DisposeAsync();
        }
    }

    public void Dispose()
    {
        http.Dispose();
        Directory.Delete(folder, recursive: true);
    }

    private async Task ReadyAsync(int port)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        deadline.CancelAfter(TimeSpan.FromMinutes(1));
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (await pace.WaitForNextTickAsync(deadline.Token))
        {
            try
            {
                using HttpResponseMessage answer = await http.GetAsync(new Uri($"http://127.0.0.1:{port}/health/ready"), deadline.Token);
                if (answer.IsSuccessStatusCode)
                    return;
            }
            catch (HttpRequestException)
            {
                // The node has just been started.
            }
        }
    }

    // Reads the first of three records. The next one is an hour old.
    private static async Task StopConsumerAsync(string bootstrap)
    {
        long time = DateTimeOffset.UtcNow.AddHours(-1).ToUnixTimeMilliseconds();
        string lines = string.Concat(Enumerable.Range(0, 3).Select(i => $$"""{"value":"{{i}}","timestamp":{{time}}}""" + "\n"));
        var environment = new Dictionary<string, string> { ["MOLDAU_BOOTSTRAP"] = bootstrap };
        (
            await ChildProcess.RunAsync(
                MoldauCli.Executable,
                ["produce", "orders", "--format", "json"],
                lines,
                environment,
                TimeSpan.FromMinutes(1),
                Cancellation
            )
        ).Succeeded();
        string[] consume = ["consume", "orders", "--group", "billing", "--from", "beginning", "--max", "1"];
        (await ChildProcess.RunAsync(MoldauCli.Executable, consume, null, environment, TimeSpan.FromMinutes(1), Cancellation)).Succeeded();
        Finished described = (
            await ChildProcess.RunAsync(
                MoldauCli.Executable,
                ["group", "describe", "billing", "--json"],
                null,
                environment,
                TimeSpan.FromMinutes(1),
                Cancellation
            )
        ).Succeeded();
        Assert.InRange(JsonElement.Parse(described.Output).GetProperty("partitions")[0].GetProperty("lagSeconds").GetInt64(), 3600, 3700);
    }

    private async Task ExpectAlertAsync(int[] ports)
    {
        string config = (await File.ReadAllTextAsync(Path.Combine(Shipped, "prometheus.yml"), Cancellation))
            .Replace("15s", "1s", StringComparison.Ordinal)
            .Replace("alerts.yml", Path.Combine(Shipped, "alerts.yml"), StringComparison.Ordinal);
        for (int i = 0; i < ports.Length; i++)
            config = config.Replace($"broker{i + 1}.example:9404", $"127.0.0.1:{ports[i]}", StringComparison.Ordinal);
        string file = Path.Combine(folder, "prometheus.yml");
        await File.WriteAllTextAsync(file, config, Cancellation);
        int port = FreePorts.NextPair();
        string[] arguments =
        [
            $"--config.file={file}",
            $"--storage.tsdb.path={Path.Combine(folder, "series")}",
            $"--web.listen-address=127.0.0.1:{port}",
            "--log.level=error",
        ];
        using Process prometheus = Process.Start(ChildProcess.Describe(ForeignProgramFinder.Prometheus.Path!, arguments))!;
        try
        {
            using var deadline = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
            deadline.CancelAfter(TimeSpan.FromMinutes(1));
            JsonElement alert = await FindAsync($"http://127.0.0.1:{port}/api/v1/alerts", "alerts", IsExpected, deadline.Token);
            Assert.Equal("billing", alert.GetProperty("labels").GetProperty("group").GetString());
            JsonElement rules = (await GetAsync($"http://127.0.0.1:{port}/api/v1/rules", deadline.Token))
                .GetProperty("groups")[0]
                .GetProperty("rules");
            Assert.All(rules.EnumerateArray(), static rule =>
                Assert.Contains(rule.GetProperty("health").GetString(), (string[])["ok", "unknown"])
            );
            for (int i = 0; i < ports.Length; i++)
            {
                string instance = $"127.0.0.1:{ports[i]}";
                JsonElement target = await FindAsync(
                    $"http://127.0.0.1:{port}/api/v1/targets",
                    "activeTargets",
                    each =>
                        each.GetProperty("labels").GetProperty("instance").GetString() == instance
                        && each.GetProperty("health").GetString() != "unknown",
                    deadline.Token
                );
                Assert.Equal("up", target.GetProperty("health").GetString());
            }
        }
        finally
        {
            prometheus.Kill();
            await prometheus.WaitForExitAsync(CancellationToken.None);
        }
    }

    private static bool IsExpected(JsonElement alert) =>
        alert.GetProperty("labels").GetProperty("alertname").GetString() == "MoldauConsumerBehind"
        && alert.GetProperty("state").GetString() == "firing";

    private async Task<JsonElement> FindAsync(
        string address,
        string list,
        Func<JsonElement, bool> isExpected,
        CancellationToken cancellation
    )
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        while (await pace.WaitForNextTickAsync(cancellation))
        {
            try
            {
                JsonElement[] found = [.. (await GetAsync(address, cancellation)).GetProperty(list).EnumerateArray().Where(isExpected)];
                if (found.Length > 0)
                    return found[0];
            }
            catch (HttpRequestException)
            {
                // Prometheus is starting.
            }
        }

        throw new InvalidOperationException("the timer does not end");
    }

    private async Task<JsonElement> GetAsync(string address, CancellationToken cancellation) =>
        (await http.GetFromJsonAsync<JsonElement>(address, cancellation)).GetProperty("data");
}
