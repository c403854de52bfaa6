using System.CommandLine;
using System.Text.Json;
using Moldau.Commands.Benchmarks;
using Moldau.Operations;

namespace Moldau.Cli.Tests;

public sealed class BenchTests(MoldauCli cli)
{
    [Theory]
    [InlineData("produce", "--data-max", "20M")]
    [InlineData("consume", "--data", "1M")]
    [InlineData("latency", "--rate", "200")]
    public async Task A_benchmark_reports_figures_and_deletes_its_topic(string benchmark, params string[] options)
    {
        JsonElement figures = await cli.JsonAsync([
            "bench",
            benchmark,
            "--seconds",
            "0.5",
            "--warm-up",
            "0.1",
            "--record-size",
            "100",
            "--partitions",
            "2",
            .. options,
        ]);
        Assert.Equal(benchmark, figures.GetProperty("benchmark").GetString());
        long records = figures.GetProperty("records").GetInt64();
        Assert.InRange(
            records / figures.GetProperty("seconds").GetDouble(),
            figures.GetProperty("recordsPerSecond").GetDouble() * 0.98,
            figures.GetProperty("recordsPerSecond").GetDouble() * 1.02
        );
        if (benchmark == "latency")
            Assert.Equal(100, records);
        if (benchmark != "consume")
            Assert.InRange(
                figures.GetProperty("latencyMs").GetProperty("p99").GetDouble(),
                figures.GetProperty("latencyMs").GetProperty("p50").GetDouble(),
                figures.GetProperty("latencyMs").GetProperty("max").GetDouble()
            );
        Assert.DoesNotContain("moldau-bench-", (await cli.RunAsync("topic", "list")).Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--payload text", 1024, 1100)]
    [InlineData("--payload text -X compression.type=zstd", 100, 500)]
    [InlineData("--payload text --config compression.type=zstd", 100, 500)]
    [InlineData("--payload random -X compression.type=zstd", 1024, 1130)]
    public async Task The_stored_size_of_a_record_follows_payload_and_compression(string options, int least, int most)
    {
        JsonElement figures = await cli.JsonAsync(["bench", "produce", "--warm-up", "0", "--data-max", "1M", .. options.Split(' ')]);
        Assert.InRange(figures.GetProperty("storedBytesPerRecord").GetInt64(), least, most);
    }

    [Fact]
    public async Task Records_that_are_still_on_their_way_after_the_last_send_count_as_delivered()
    {
        JsonElement figures = await cli.JsonAsync(
            "bench",
            "produce",
            "--seconds",
            "0.5",
            "--warm-up",
            "0.5",
            "--data-max",
            "40M",
            "-X",
            "acks=0"
        );
        Assert.InRange(figures.GetProperty("records").GetInt64(), 1, 40 * 1024);
    }

    [Theory]
    [InlineData("--record-size 0")]
    [InlineData("--record-size 17M")]
    [InlineData("--partitions 0")]
    [InlineData("--seconds 0")]
    [InlineData("--warm-up -1")]
    public void An_option_out_of_range_is_refused(string option)
    {
        ParseResult parsed = CommandTree.Root.Parse($"bench produce {option}");
        Assert.Throws<UsageException>(() =>
            (BenchOptions.TimesOf(parsed), BenchOptions.RecordBytesOf(parsed, least: 1), BenchOptions.PartitionsOf(parsed))
        );
    }

    [Fact]
    public void Percentiles_are_exact_to_one_percent()
    {
        var times = new LatencyHistogram();
        for (int microseconds = 1; microseconds <= 100_000; microseconds++)
            times.Add(TimeSpan.FromMicroseconds(microseconds));
        foreach (double share in (double[])[0.0001, 0.01, 0.5, 0.9, 0.99, 0.999, 1])
            Assert.InRange(times.Percentile(share).TotalMicroseconds, share * 100_000, share * 101_000 + 1);
        Assert.Equal(100_000, times.Longest.TotalMicroseconds);
        times.Add(TimeSpan.MaxValue);
        Assert.Equal(times.Longest, times.Percentile(1));
    }
}
