using System.Diagnostics;
using System.Net;
using System.Text;
using Moldau.Processes;

namespace Moldau.Cli.Tests;

/// <summary>Tests what a node sends to an OpenTelemetry collector.</summary>
public sealed class OpenTelemetryTests(MoldauCli cli)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Metrics_and_traces_reach_a_collector()
    {
        string address = $"http://127.0.0.1:{FreePorts.NextPair()}/",
            bootstrap = $"127.0.0.1:{FreePorts.NextPair()}";
        using var collector = new HttpListener { Prefixes = { address } };
        collector.Start();
        var environment = new Dictionary<string, string>
        {
            ["OTEL_EXPORTER_OTLP_ENDPOINT"] = address,
            ["OTEL_EXPORTER_OTLP_PROTOCOL"] = "http/protobuf",
            ["OTEL_METRIC_EXPORT_INTERVAL"] = "500",
            ["OTEL_BSP_SCHEDULE_DELAY"] = "500",
        };
        string[] start =
        [
            "start",
            "--data",
            cli.PathOf(MoldauCli.NewName("otlp")),
            "--listen",
            bootstrap,
            "--set",
            "moldau.trace.slow.ms=0",
        ];
        using Process node = Process.Start(ChildProcess.Describe(MoldauCli.Executable, start, environment))!;
        try
        {
            await DevCluster.ReadUntilAsync(node, static line => line.StartsWith("Stop it", StringComparison.Ordinal));
            Task<Finished> produced = ChildProcess.RunAsync(
                MoldauCli.Executable,
                ["produce", "t"],
                "a\n",
                new Dictionary<string, string> { ["MOLDAU_BOOTSTRAP"] = bootstrap },
                TimeSpan.FromMinutes(1),
                Cancellation
            );
            using var deadline = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
            deadline.CancelAfter(TimeSpan.FromMinutes(1));
            HashSet<string> missing = ["kafka.server.ReplicaManager.LeaderCount", "kafka.network.RequestMetrics.TotalTimeMs", "answered"];
            while (missing.Count > 0)
            {
                HttpListenerContext sent = await collector.GetContextAsync().WaitAsync(deadline.Token);
                using var body = new MemoryStream();
                await sent.Request.InputStream.CopyToAsync(body, deadline.Token);
                missing.RemoveWhere(name => body.ToArray().AsSpan().IndexOf(Encoding.UTF8.GetBytes(name)) >= 0);
                sent.Response.Close();
            }

            (await produced).Succeeded();
        }
        finally
        {
            node.Kill();
            await node.WaitForExitAsync(CancellationToken.None);
        }
    }
}
