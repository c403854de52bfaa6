using Moldau.Load.Compare;
using Moldau.Load.Startup;

namespace Moldau.Load.Tests;

public sealed class CompareOptionsTests
{
    [Theory]
    [InlineData("--runs")]
    [InlineData("--runs", "0")]
    [InlineData("--runs", "many")]
    [InlineData("--gib", "-1")]
    [InlineData("--driver", "fast")]
    [InlineData("--unheard-of", "1")]
    public void An_option_that_makes_no_sense_is_refused(params string[] args) =>
        Assert.Throws<LoadUsageException>(() => CompareOptions.Parse(args));

    [Fact]
    public void By_default_all_drivers_run_five_times()
    {
        CompareOptions options = CompareOptions.Parse(["--peer", "there"]);

        Assert.Equal((5, Driver.Both, false), (options.Runs, options.Driver, options.IsBusyAccepted));
        Assert.Empty(options.Cells);
    }

    [Theory]
    [InlineData(true, "--cells", "headline", "--peer", "there")]
    [InlineData(true, "--cells", "features", "--peer", "there")]
    [InlineData(false, "--cells", "headline")]
    [InlineData(false, "--cells", "headline", "--peer", "there", "--quick")]
    [InlineData(false, "--cells", "headline", "--peer", "there", "--driver", "wire")]
    [InlineData(false, "--cells", "headline", "--peer", "there", "--baseline", "old")]
    [InlineData(false, "--cells", "headline", "--peer", "there", "--alone")]
    [InlineData(false, "--cells", "soak", "--peer", "there")]
    public void Only_a_whole_comparison_of_the_headline_or_the_features_replaces_results(bool replaces, params string[] args) =>
        Assert.Equal(replaces, CompareOptions.Parse(args).Section is not null);

    [Theory]
    [InlineData("--quick", "--runs", "3")]
    [InlineData("--runs", "3", "--quick")]
    public void Explicit_options_override_quick_in_any_order(params string[] args)
    {
        CompareOptions options = CompareOptions.Parse(args);

        Assert.Equal(3, options.Runs);
        Assert.True(options.IsQuick);
        Assert.Null(options.Section);
    }

    [Fact]
    public void Short_gives_any_cells_the_times_of_the_headline_cells() =>
        Assert.Equal(CompareOptions.Parse(["--cells", "headline"]).Scale, CompareOptions.Parse(["--cells", "width", "--short"]).Scale);

    [Fact]
    public void Cells_and_the_rest_are_read()
    {
        CompareOptions options = CompareOptions.Parse([
            "--cells",
            "produce-big, consume-cold",
            "--busy-ok",
            "--driver",
            "stock",
            "--gib",
            "0.5",
            "--peer",
            "there",
            "--node",
            "here",
        ]);

        Assert.Equal(["produce-big", "consume-cold"], options.Cells);
        Assert.Equal(
            (true, Driver.Stock, 0.5, "there", "here"),
            (options.IsBusyAccepted, options.Driver, options.Gibibytes, options.Peer, options.Executable)
        );
    }
}
