using Moldau.Streams.Testing;

namespace Moldau.Streams.Tests;

/// <summary>Tests that a new version continues exactly, or is refused.</summary>
public sealed class DeployTests
{
    [Fact]
    public async Task A_regrouping_of_a_table_that_has_rows_is_refused()
    {
        TopologyDriver driver = Drive(static app => app.Table<string, string>("in"));
        await driver.SendAsync("in a north", "in b north");
        Topology next = Build(static app => app.Table<string, string>("in").GroupBy(static region => region, "by-region").Count("n"));
        var refusal = await Assert.ThrowsAsync<TopologyException>(() => driver.RestartAsync(next));
        Assert.Contains("regroups the table 'in'", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_regrouping_of_a_new_store_counts_the_rows_that_change_from_then_on()
    {
        TopologyDriver driver = Drive(static app => app.Table<string, string>("in"));
        await driver.SendAsync("in a north", "in b north");
        await driver.RestartAsync(
            Build(static app => app.Table<string, string>("in").Materialize("new").GroupBy(static region => region, "by-region").Count("n"))
        );
        await driver.SendAsync("in c north", "in a south", "in b ~");
        var counts = driver.ReadStore<string, long>("n");
        Assert.Equal((1, 1), (counts["north"], counts["south"]));
    }

    [Fact]
    public async Task A_version_that_added_a_store_can_be_rolled_back_and_its_stale_state_is_refused_later()
    {
        var driver = new TopologyDriver(Counting("old"));
        await driver.SendAsync("in a x");
        await driver.RestartAsync(Counting("old", "new"));
        await driver.SendAsync("in a x");
        await driver.RestartAsync(Counting("old"));
        await driver.SendAsync("in a x");
        Assert.Equal(3, driver.ReadStore<string, long>("old")["a"]);
        var refusal = await Assert.ThrowsAsync<TopologyException>(() => driver.RestartAsync(Counting("old", "new")));
        Assert.Contains("'new' has missed the records", refusal.Message, StringComparison.Ordinal);
    }

    private static Topology Counting(params string[] stores) =>
        Build(app =>
        {
            var grouped = app.Stream<string, string>("in").GroupByKey();
            Array.ForEach(stores, store => grouped.Count(store));
        });
}
