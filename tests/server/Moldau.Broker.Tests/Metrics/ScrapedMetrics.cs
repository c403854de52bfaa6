using System.Globalization;
using System.Text.RegularExpressions;
using Moldau.Simulation;

namespace Moldau.Broker.Tests.Metrics;

/// <summary>Parses and checks Prometheus's text format.</summary>
internal sealed partial class ScrapedMetrics
{
    private readonly Dictionary<string, double> series = new(StringComparer.Ordinal);

    public ScrapedMetrics(string text)
    {
        Assert.EndsWith("\n", text);
        string family = "",
            type = "";
        HashSet<string> families = [];
        foreach (string line in text.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            if (line.StartsWith("# HELP ", StringComparison.Ordinal))
            {
                family = line.Split(' ')[2];
                Assert.True(families.Add(family), $"{family} appears twice");
                continue;
            }

            if (line.StartsWith("# TYPE ", StringComparison.Ordinal))
            {
                Assert.Equal(family, line.Split(' ')[2]);
                type = line.Split(' ')[3];
                Assert.Equal(type == "counter", family.EndsWith("_total", StringComparison.Ordinal));
                continue;
            }

            Match match = Sample().Match(line);
            Assert.True(match.Success, line);
            string name = match.Groups[1].Value;
            Assert.True(name == family || (type == "summary" && (name == $"{family}_sum" || name == $"{family}_count")), line);
            Assert.True(
                series.TryAdd(name + match.Groups[2].Value, double.Parse(match.Groups[3].Value, CultureInfo.InvariantCulture)),
                $"{line} appears twice"
            );
        }
    }

    /// <summary>Gets the names of all series with their labels.</summary>
    public IEnumerable<string> Names => series.Keys;

    /// <summary>Gets the value of a series, named with its labels.</summary>
    public double this[string name] =>
        series.TryGetValue(name, out double value)
            ? value
            : throw new KeyNotFoundException(
                $"{name} is not among {string.Join('\n', series.Keys.Where(key => key.Split('{')[0] == name.Split('{')[0]))}"
            );

    /// <summary>Scrapes port 9404 of a host.</summary>
    public static async Task<ScrapedMetrics> ReadAsync(SimulatedWorld world, string host) =>
        new((await new HttpClientOfWorld(world.Driver.Transport, host, 9404).GetAsync("/metrics")).Body);

    [GeneratedRegex("""^([a-zA-Z_][a-zA-Z0-9_]*)(\{(?:[a-zA-Z_]\w*="(?:[^"\\]|\\[\\"n])*",?)+\})? (\S+)$""")]
    private static partial Regex Sample();
}
