using Moldau.Broker.Metrics;
using Moldau.Broker.Node.Parts;
using Moldau.Cli.Fixtures.Diagnosing;
using Moldau.Processes;
using Moldau.Starting;
using Moldau.Starting.Tables;

namespace Moldau.Cli.Tests.Manual;

/// <summary>Checks the reference of metrics against those of a node. With MOLDAU_WRITE_DOCS=1 the test updates the page.</summary>
public sealed class MetricPageTests
{
    private const string Head = "| metric | type | unit | meaning |\n|---|---|---|---|\n";

    [Fact]
    public async Task The_table_of_metrics_is_up_to_date()
    {
        string[] settings = [Ward.WithStore, "moldau.backup.enable=true", $"moldau.metrics.listener={FreePorts.NextPair()}"];
        await using Ward ward = await Ward.StartAsync(1, (_, _) => settings);
        MetricFamily[] families =
        [
            .. ward.Nodes.Running.Single().Part<MonitoringPart>().Metrics.Families,
            .. new MirrorMetrics(partitions: null!, points: null!).Create(),
            .. new TableMetrics(static () => []).Create(),
        ];
        string rows = string.Concat(families.Select(RowOf).Order(StringComparer.Ordinal));
        await GeneratedTable.CheckAsync("docs/reference/metrics.md", Head, rows, typeof(MetricPageTests));
    }

    private static string RowOf(MetricFamily family)
    {
        string unit = family.Unit switch
        {
            "1" => "",
            "By" => "byte",
            _ => family.Unit.Replace("{", "").Replace("}", ""),
        };
        return $"| `{family.PrometheusName}` | {family.Kind.ToString().ToLowerInvariant()} | {unit} | {GeneratedTable.Escape(family.Help)} |\n";
    }
}
