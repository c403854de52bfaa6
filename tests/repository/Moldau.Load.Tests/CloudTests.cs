using Moldau.Load.Cloud;
using Moldau.Load.Cloud.Cells;
using Moldau.Load.Cloud.Rig;
using Moldau.Load.Startup;

namespace Moldau.Load.Tests;

public sealed class CloudTests
{
    [Theory]
    [InlineData(4096, 3000)]
    [InlineData(250_000, 500)]
    public void A_volume_completes_in_a_second_what_its_tighter_cap_allows(int bytes, int operations)
    {
        var queue = new VolumeQueue { Limits = new VolumeLimits(1, 3000, 125) };

        double[] completions = [.. Enumerable.Range(0, operations).Select(_ => queue.Admit(10, bytes, isWrite: true))];

        Assert.Equal(10.001, completions[0], 6);
        Assert.Equal(11.001 - VolumeQueue.CreditSeconds, completions[^1], 6);
        Assert.Equal(1, queue.Limits.SecondsFor(queue.Counts), 6);
    }

    [Fact]
    public void A_stalled_volume_completes_nothing_until_it_resumes()
    {
        var queue = new VolumeQueue();
        queue.StallUntil(13);

        Assert.Equal(13, queue.Admit(10, 4096, isWrite: false));
        Assert.Equal(14, queue.Admit(14, 4096, isWrite: false));
        Assert.Equal(new VolumeCounts(0, 0, 8192), queue.Counts);
    }

    [Theory]
    [InlineData(100, 100, 20, 22, null)]
    [InlineData(90, 100, 20, 22, "slowest window")]
    [InlineData(100, 90, 20, 22, "slowest window")]
    [InlineData(100, 100, 90, 22, "worst window")]
    [InlineData(100, 100, 30, 40, "last third")]
    public void A_soak_fails_with_a_lower_rate_a_peak_or_a_p99_that_rises_under_the_whole_load(
        double fillingRate,
        double rate,
        double middleMs,
        double lastMs,
        string? failure
    )
    {
        SoakWindow[] windows = [new(fillingRate, 10), new(100, 20), new(rate, middleMs), new(100, lastMs)];

        Reading[] failed = [.. SoakVerdict.Of(windows, filling: 1).Where(each => each.IsFailure)];

        Assert.Equal(failure == null ? 0 : 1, failed.Length);
        Assert.All(failed, each => Assert.Contains(failure!, each.Name, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("--node moldau --peer kafka --logs", false, true)]
    [InlineData("--iops 500", false, false)]
    [InlineData("--cells far", false, false)]
    [InlineData("--only moldau", false, false)]
    [InlineData("--set moldau.durability=pagecache", false, false)]
    [InlineData("--cells tail", false, true)]
    [InlineData("--cells tail --only moldau", false, false)]
    [InlineData("--minutes 20", true, true)]
    [InlineData("--minutes 2", true, false)]
    public void Only_the_standard_runs_replace_the_published_results(string line, bool isSoak, bool replaces) =>
        Assert.Equal(replaces, CloudOptions.Parse(line.Split(' '), isSoak).Section is not null);

    [Theory]
    [InlineData("--fs zfs")]
    [InlineData("--cells nothing")]
    [InlineData("--minutes 2")]
    [InlineData("--set key")]
    [InlineData("--iops")]
    public void Wrong_options_are_refused(string line) =>
        Assert.Throws<LoadUsageException>(() => CloudOptions.Parse(line.Split(' '), isSoak: false));

    [Fact]
    public void Cells_are_chosen_by_name_or_else_by_prefix() =>
        Assert.Equal(["stall", "overload_ext4", "overload_xfs"], CloudCatalog.Chosen(["overload", "Stall"]).Select(cell => cell.Name));

    [Fact]
    public void A_missing_cell_or_a_failed_figure_shows_in_the_table_and_fails_the_run()
    {
        CloudCell cell = CloudCatalog.Chosen(["overload_ext4"])[0];
        var report = new CloudReport([cell], ["A", "B"]);

        report.Add(cell, "B", [new("lost", 0), new("records", 2400)]);
        Assert.False(report.HasPassed);
        Assert.EndsWith("|  | records | void | 2,400 |\n", report.Details(), StringComparison.Ordinal);
        report.Add(cell, "A", [new("lost", 3, IsFailure: true), new("records", 800)]);
        Assert.False(report.HasPassed);
        Assert.Contains("| lost | 3 **(failed)** | 0 |\n", report.Details(), StringComparison.Ordinal);
        report.Add(cell, "A", [new("lost", 0), new("records", 800)]);
        Assert.True(report.HasPassed);
    }
}
